/* Judges the responses to the driver's requests, and passes them to the core. Each td_driver_on_
 * function is the callback of a request, whose userdata is the driver. */
#ifndef TD_DRAIN_DRIVER_RESPONSES_H
#define TD_DRAIN_DRIVER_RESPONSES_H

#include "drain/driver_state.h"

/* Ends a request, passes its response to the core, and has the core run. */
void td_driver_deliver(struct td_driver *driver, const struct td_response *response);

void td_driver_on_response(const struct td_response *response, const struct td_error *err,
			   void *userdata);

void td_driver_on_status(const struct td_reading *reading, void *userdata);
void td_driver_on_load(const struct td_reading *reading, void *userdata);
void td_driver_on_checkpoints(const struct td_reading *list, void *userdata);
void td_driver_on_pause_checked(const struct td_reading *list, void *userdata);

void td_driver_on_captures(struct td_survey *survey, void *userdata);

void td_driver_on_sinks_checked(const char *changefeed, void *userdata);

void td_driver_on_pass_settled(const struct td_response *response, void *userdata);

void td_driver_on_probed(const struct td_peer_probe *probe, void *userdata);

void td_driver_on_election_probed(const char *winner, void *userdata);

/* Handles the result of the network check. Any HTTP response from the API server, even an error,
 * shows that the network works. */
void td_driver_on_network_checked(json_t *object, const struct td_error *err, void *userdata);

void td_driver_on_pods_listed(json_t *list, const struct td_error *err, void *userdata);

/* Receives the end of driver->inventory. */
void td_driver_on_inventory(void *userdata);

/* Serves TD_REQUEST_DETAILS. The next two functions receive the ends of its two reads. */
void td_driver_read_details(struct td_driver *driver, const struct td_ticdc_endpoint *through);
void td_driver_on_cluster_size(struct td_survey *survey, void *userdata);
void td_driver_on_details(const struct td_error *err, void *userdata);

#endif
