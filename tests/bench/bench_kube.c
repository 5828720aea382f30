/* What watching pods costs: memory and CPU time of an informer with 10, 1,000 and 10,000 of them, 8 KiB each, read over
 * loopback from a stand-in for the API server in a process of its own. Each line is a fresh process: nothing is left over
 * from before. While nothing changes, idle is measured; then 1,000 changes come that leave what is kept of a pod as it
 * was. */
#include "base/buf.h"
#include "kube/informer.h"
#include "api/pod.h"

#include <netinet/in.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#define SETTLE_MS 1000
#define IDLE_MS 5000
#define CHANGES 1000

/* ---- the server ---- */

/* Parts of a pod for each container, whose name is %s. Here and below ' stands for ". */
static const char container[] =
	"{'name':'%s','image':'registry.example/ticdc:v8.5.7','imagePullPolicy':'IfNotPresent','command':['/cdc','server',"
	"'--addr=0.0.0.0:8300'],'ports':[{'name':'cdc','containerPort':8300}],'env':[{'name':'POD_NAME','valueFrom':{"
	"'fieldRef':{'apiVersion':'v1','fieldPath':'metadata.name'}}},{'name':'TZ','value':'UTC'}],'resources':{'limits':{"
	"'cpu':'4','memory':'8Gi'},'requests':{'cpu':'4','memory':'8Gi'}},'volumeMounts':[{'name':'data','mountPath':'/"
	"data'},"
	"{'name':'api','mountPath':'/var/run/secrets'}]}";
static const char managed[] =
	"'k:{\\'name\\':\\'%s\\'}':{'.':{},'f:command':{},'f:env':{'.':{},'k:{\\'name\\':\\'TZ\\'}':{'.':{},'f:name':{},"
	"'f:value':{}}},'f:image':{},'f:imagePullPolicy':{},'f:name':{},'f:ports':{'.':{},'k:{\\'containerPort\\':8300}':{"
	"'.':{},'f:containerPort':{},'f:name':{}}},'f:resources':{'.':{},'f:limits':{'.':{},'f:cpu':{},'f:memory':{}},"
	"'f:requests':{'.':{},'f:cpu':{},'f:memory':{}}}}";
static const char running[] =
	"{'name':'%s','ready':true,'started':true,'restartCount':0,'image':'registry.example/ticdc:v8.5.7','imageID':"
	"'sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef','lastState':{},'state':{'running':{"
	"'startedAt':'2026-11-23T13:18:38Z'}}}";

static void append_each(struct td_buf *pod, const char *format)
{
	static const char *const names[] = {"ticdc", "drain", "log", "metrics", "proxy", "backup", "debug"};

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		const char *name = strstr(format, "%s");

		(void)td_buf_append(pod, ",", i > 0);
		(void)td_buf_append(pod, format, (size_t)(name - format));
		(void)td_buf_append_str(pod, names[i]);
		(void)td_buf_append_str(pod, name + 2);
	}
}

static void send_chunk(FILE *to, const char *text)
{
	(void)fprintf(to, "%zx\r\n", strlen(text));
	for (; *text; text++)
		(void)fputc(*text == '\'' ? '"' : *text, to);
	(void)fputs("\r\n", to);
}

static void send_pod(FILE *to, const char *before, int number, int version, int ip, const char *after)
{
	struct td_buf pod;

	td_buf_init(&pod, 16384);
	(void)td_buf_append_format(
		&pod,
		"%s{'metadata':{'name':'ticdc-%05d','uid':'11111111-2222-3333-4444-%012d',"
		"'resourceVersion':'%d','managedFields':[{'manager':'operator','fieldsV1':{'f:containers':{",
		before, number, number, version);
	append_each(&pod, managed);
	(void)td_buf_append_str(&pod, "}}}]},'spec':{'containers':[");
	append_each(&pod, container);
	(void)td_buf_append_format(&pod, "]},'status':{'podIP':'10.0.0.%d','conditions':[{'type':'Ready','status':'True'}],",
				   ip);
	(void)td_buf_append_str(&pod, "'containerStatuses':[");
	append_each(&pod, running);
	(void)td_buf_append_format(&pod, "]}}%s", after);
	send_chunk(to, td_buf_str(&pod));
	td_buf_done(&pod);
}

static void answer_list(FILE *to, int pods)
{
	send_chunk(to, "{'kind':'PodList','apiVersion':'v1','metadata':{'resourceVersion':'1'},'items':[");
	for (int i = 0; i < pods; i++)
		send_pod(to, i ? "," : "", i, 1, 0, "");
	send_chunk(to, "]}\n");
	(void)fputs("0\r\n\r\n", to);
}

/* Silence, then the changes. The first and the last one are such as are told. */
static void answer_watch(FILE *to)
{
	(void)fflush(to);
	(void)usleep((SETTLE_MS + IDLE_MS + 1000) * 1000);
	for (int i = 0; i <= CHANGES; i++)
		send_pod(to, "{'type':'MODIFIED','object':", 0, 2 + i, i == CHANGES ? 2 : 1, "}\n");
	(void)fflush(to);
	(void)pause();
}

static void serve(int listener, int pods)
{
	for (;;) {
		int fd = accept(listener, NULL, NULL);
		FILE *from = fdopen(fd, "r"), *to = fdopen(dup(fd), "w");
		bool is_watch = false;
		char line[1024];

		while (fgets(line, sizeof(line), from)) {
			is_watch = is_watch || strstr(line, "watch=1");
			if (line[0] != '\r')
				continue;
			(void)fputs("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n", to);
			if (is_watch)
				answer_watch(to);
			else
				answer_list(to, pods);
			(void)fflush(to);
		}
		(void)fclose(from);
		(void)fclose(to);
	}
}

/* ---- the client ---- */

struct bench {
	struct td_loop *loop;
	struct td_timer *timer;
	int pods;
	double since_s; /* CPU time when what is measured now began */
	double list_s, idle_s;
	double anonymous_mib, resident_mib;
	enum { LISTING, SETTLING, IDLE, CHANGING } step;
};

/* CPU time since the last call. */
static double lap_s(struct bench *bench)
{
	struct rusage usage;
	double now_s, before_s = bench->since_s;

	(void)getrusage(RUSAGE_SELF, &usage);
	now_s = (double)(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) +
		(double)(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec) / 1e6;
	bench->since_s = now_s;
	return now_s - before_s;
}

static double status_mib(const char *field)
{
	FILE *status = fopen("/proc/self/status", "re");
	char line[200];
	double kib = 0;

	while (status && fgets(line, sizeof(line), status))
		if (!strncmp(line, field, strlen(field)))
			kib = strtod(line + strlen(field), NULL);
	if (status)
		(void)fclose(status);
	return kib / 1024;
}

static void on_timer(void *userdata)
{
	struct bench *bench = userdata;
	double lap = lap_s(bench);

	if (bench->step == SETTLING) {
		bench->step = IDLE;
		td_timer_arm(bench->timer, IDLE_MS);
		return;
	}
	bench->idle_s = lap;
	bench->anonymous_mib = status_mib("RssAnon:");
	bench->resident_mib = status_mib("VmRSS:");
}

static void changed(void *userdata)
{
	struct bench *bench = userdata;
	double lap = lap_s(bench);

	if (bench->step == LISTING) {
		bench->list_s = lap;
		bench->step = SETTLING;
		td_timer_arm(bench->timer, SETTLE_MS);
		return;
	}
	if (bench->step == IDLE) {
		bench->step = CHANGING;
		return;
	}
	printf("%6d pods: %5.1f MiB anonymous, %5.1f resident; list %.3f s of CPU time, idle %.3f %%, a change %.0f us\n",
	       bench->pods, bench->anonymous_mib, bench->resident_mib, bench->list_s, bench->idle_s * 1e5 / IDLE_MS,
	       lap * 1e6 / CHANGES);
	td_loop_stop(bench->loop);
}

static void failed(const struct td_error *err, void *userdata)
{
	(void)userdata;
	(void)fprintf(stderr, "%s\n", err->text);
	exit(1);
}

static void measure(char *server, int pods)
{
	const struct td_kube_config config = {.server = server};
	struct bench bench = {.loop = td_loop_new(), .pods = pods};
	const struct td_informer_options options = {.resource = &td_pods,
						    .namespace_ = "ns",
						    .value_size = sizeof(struct td_pod),
						    .transform = td_pod_from_json,
						    .changed = changed,
						    .failed = failed,
						    .userdata = &bench};
	struct td_http_client *http = td_http_client_new(bench.loop);
	struct td_kube_client *client = td_kube_client_new(http, &config, "User-Agent: bench");

	bench.timer = td_timer_new(bench.loop, on_timer, &bench);
	if (client && bench.timer && td_informer_new(bench.loop, client, &options))
		td_loop_run(bench.loop);
	exit(0);
}

int main(void)
{
	static const int sizes[] = {10, 1000, 10000};

	for (size_t i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++) {
		struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
		socklen_t len = sizeof(address);
		int listener = socket(AF_INET, SOCK_STREAM, 0), status = 1;
		char server[64];
		pid_t children[2];

		if (bind(listener, (struct sockaddr *)&address, len) || listen(listener, 1) ||
		    getsockname(listener, (struct sockaddr *)&address, &len))
			return 1;
		(void)snprintf(server, sizeof(server), "http://127.0.0.1:%d", ntohs(address.sin_port));
		children[0] = fork();
		if (!children[0])
			serve(listener, sizes[i]);
		children[1] = fork();
		if (!children[1])
			measure(server, sizes[i]);
		(void)close(listener);
		(void)waitpid(children[1], &status, 0);
		(void)kill(children[0], SIGTERM);
		(void)waitpid(children[0], NULL, 0);
		if (status)
			return 1;
	}
	return 0;
}
