/* Pods and DrainRequests for drain_cluster.h. The daemon's own pod is ticdc-0, and ticdc-1 may need
 * it. */
#ifndef DRAIN_OBJECTS_H
#define DRAIN_OBJECTS_H

/* Deleted at 10:00:00. */
#define TERMINATING "'deletionTimestamp':'2026-01-01T10:10:00Z','deletionGracePeriodSeconds':600,"
#define RUNS "'state':{'running':{'startedAt':'2026-01-01T09:00:00Z'}}"
#define DOWN "'state':{'terminated':{}}"
#define READY "'conditions':[{'type':'Ready','status':'True'}]"
#define NOT_READY "'conditions':[]"
#define NODE_LOST "'conditions':[{'type':'Ready','status':'False'},{'type':'ContainersReady','status':'True'}]"

#define POD_WITH(n, metadata, spec, status)                                                                                 \
	"{'metadata':{" metadata "'name':'ticdc-" #n "','uid':'u-" #n "'},'spec':{'nodeName':'node-" #n "'," spec "},"      \
	"'status':{'podIP':'127.0.0.1'," status "}}"
#define BOTH_CONTAINERS "'containers':[{'name':'ticdc'},{'name':'ticdc-drain'}]"
#define STATES(ticdc, sidecar) "'containerStatuses':[{'name':'ticdc'," ticdc "},{'name':'ticdc-drain'," sidecar "}]"
#define POD(n, metadata, ticdc, sidecar, status) POD_WITH(n, metadata, BOTH_CONTAINERS, STATES(ticdc, sidecar) "," status)
#define POD_WITHOUT_SIDECAR(n, metadata, spec) POD_WITH(n, metadata, spec "'containers':[{'name':'ticdc'}]", READY)

#define REPORT_NAME(n) "ticdc-" #n "-u-" #n
#define REPORT(n, status)                                                                                                   \
	"{'metadata':{'name':'ticdc-" #n "-u-" #n "','uid':'report'},'spec':{'podName':'ticdc-" #n "','podUID':'u-" #n      \
	"'},"                                                                                                               \
	"'status':{" status "}}"
#define NEW_REPORT(n)                                                                                                       \
	"{'metadata':{'name':'" REPORT_NAME(n) "','uid':'new'},'spec':{'podName':'ticdc-" #n "','podUID':'u-" #n "'}}"
#define REQUEST(n, spec, status)                                                                                            \
	"{'metadata':{'name':'r','uid':'r'},'spec':{" spec "'podName':'ticdc-" #n "'},'status':{" status "}}"

#define DRAINING "'phase':'Draining'"
#define HELP_WANTED DRAINING ",'conditions':[{'type':'Helped','status':'False'}]"
#define HELPED_BY(pod) DRAINING ",'conditions':[{'type':'Helped','status':'True','message':'" pod "'}]"
#define CLOSED_AT(time)                                                                                                     \
	"'phase':'Drained','captureID':'old','tables':'9/9','startTime':'2026-01-01T" time ":00Z',"                         \
	"'completionTime':'2026-01-01T" time ":09Z'"
#define CLOSED CLOSED_AT("10:00")
#define CLOSED_BEFORE_A_RESTART CLOSED_AT("08:00")

#endif
