/* Finds the SidecarTemplate that has given a pod its sidecar, or that would give it one. A pod's
 * made-with annotation begins with the name of the template that its sidecar came from. */
#include "controller/objects/templates.h"

#include "base/text.h"

#include <string.h>

bool td_made_with_names(const char *made_with, const char *template_name)
{
	size_t len = strlen(template_name);

	return strncmp(made_with, template_name, len) == 0 && made_with[len] == '/';
}

const struct td_kube_object *td_template_of_sidecar(const struct td_informer *templates,
						    const struct td_pod_info *pod)
{
	char name[TD_MADE_WITH_MAX];

	(void)td_strlcpy_utf8(name, sizeof(name), pod->made_with);
	name[strcspn(name, "/")] = '\0';
	return td_informer_get(templates, name);
}

const struct td_kube_object *td_template_injecting(const struct td_informer *templates,
						   const struct td_pod_info *pod,
						   const struct td_kube_object *except)
{
	const struct td_kube_object *object;

	for (size_t i = 0; (object = td_informer_at(templates, i)); i++) {
		const struct td_sidecartemplate *template = td_sidecartemplate_of(object);

		if (object != except && td_sidecartemplate_injects(template) &&
		    td_sidecartemplate_selects(template, pod))
			return object;
	}
	return NULL;
}
