/* ticdc/changefeed.h. No life sets pause-lagging-seconds, so none may send these requests. */
#include "ticdc/changefeed.h"

#include <stdlib.h>

struct td_ticdc_call *td_ticdc_get_changefeed(struct td_ticdc_client *client, const struct td_ticdc_endpoint *endpoint,
					      const char *changefeed, td_ticdc_changefeed_fn done, void *userdata)
{
	(void)client, (void)endpoint, (void)changefeed, (void)done, (void)userdata;
	abort();
}

struct td_ticdc_call *td_ticdc_post_pause(struct td_ticdc_client *client, const struct td_ticdc_endpoint *endpoint,
					  const char *changefeed, td_ticdc_done_fn done, void *userdata)
{
	(void)client, (void)endpoint, (void)changefeed, (void)done, (void)userdata;
	abort();
}

struct td_ticdc_call *td_ticdc_post_resume(struct td_ticdc_client *client, const struct td_ticdc_endpoint *endpoint,
					   const char *changefeed, td_ticdc_done_fn done, void *userdata)
{
	(void)client, (void)endpoint, (void)changefeed, (void)done, (void)userdata;
	abort();
}
