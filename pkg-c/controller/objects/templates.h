/* Searches the SidecarTemplates of the namespace, which may belong to several releases. */
#ifndef TD_CONTROLLER_TEMPLATES_H
#define TD_CONTROLLER_TEMPLATES_H

#include "controller/objects/sidecartemplate.h"

/* True if a pod's made-with annotation says that its sidecar came from the SidecarTemplate named
 * template_name. */
bool td_made_with_names(const char *made_with, const char *template_name);

/* Returns the SidecarTemplate from which the pod got its sidecar. Returns NULL if the pod has no
 * injected sidecar, or if that template has been deleted. */
const struct td_kube_object *td_template_of_sidecar(const struct td_informer *templates,
						    const struct td_pod_info *pod);

/* Returns a SidecarTemplate, other than `except`, that would inject a sidecar into a new pod with
 * this pod's labels. Returns NULL if there is none. */
const struct td_kube_object *td_template_injecting(const struct td_informer *templates,
						   const struct td_pod_info *pod,
						   const struct td_kube_object *except);

#endif
