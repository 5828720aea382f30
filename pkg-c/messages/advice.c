/* The table of advice, with a row for each cause of an error. */
#include "messages/advice.h"

#include <assert.h>

#define SEE_LOG "See TiCDC's log for the cause"
#define TLS_SECRET "the Secret named in the Helm value ticdc.tls.secretName"
#define LOGIN_SECRET "the Secret named in the Helm value ticdc.basicAuth.secretName"

/* clang-format off */
static const struct td_advice table[] = {
	[TD_ERROR_CAUSE_UNKNOWN] = {
		.fact = "a request to TiCDC fails",
		.cure = SEE_LOG},
	[TD_ERROR_CAUSE_CONNECTION_REFUSED] = {
		.fact = "TiCDC's port refuses connections",
		.cure = SEE_LOG},
	[TD_ERROR_CAUSE_SILENCE] = {
		.fact = "TiCDC does not respond in time",
		.cure = SEE_LOG},
	[TD_ERROR_CAUSE_OUTSIDE_POD] = {
		.fact = "the sidecar's address for TiCDC is outside this pod",
		.cure = "In the Helm release's ConfigMap, set the key ticdc-address to 127.0.0.1 "
			"with TiCDC's port. If there is no such key, correct the sidecar's "
			"argument --ticdc-address",
		.blames_settings = true},
	[TD_ERROR_CAUSE_UNDECLARED_PORT] = {
		.fact = "the pod has hostNetwork, and does not declare which port is TiCDC's",
		.cure = "Set the Helm value ticdc.port (with the sidecar alone, --ticdc-address)",
		.blames_settings = true},
	[TD_ERROR_CAUSE_CERTIFICATE_FILE] = {
		.fact = "a certificate or key for TiCDC is missing or unusable",
		.cure = "Check that " TLS_SECRET " exists, with ca.crt, tls.crt and tls.key",
		.blames_settings = true},
	[TD_ERROR_CAUSE_UNTRUSTED_CERTIFICATE] = {
		.fact = "TiCDC's certificate is not trusted",
		.cure = "Check that " TLS_SECRET " has the ca.crt that signed it, and that "
			"the certificate's subject differs from that CA's",
		.blames_settings = true},
	[TD_ERROR_CAUSE_SERVER_CERTIFICATE_EXPIRED] = {
		.fact = "TiCDC's certificate or its CA has expired",
		.cure = "Renew it. Put a renewed CA into " TLS_SECRET,
		.blames_settings = true},
	[TD_ERROR_CAUSE_CLIENT_CERTIFICATE_EXPIRED] = {
		.fact = "the sidecar's certificate has expired",
		.cure = "Renew tls.crt in " TLS_SECRET,
		.blames_settings = true},
	[TD_ERROR_CAUSE_WRONG_NAME] = {
		.fact = "TiCDC's certificate is not valid for the host name in use",
		.cure = "Set the Helm value ticdc.tls.serverName to a name in TiCDC's certificate",
		.blames_settings = true},
	[TD_ERROR_CAUSE_HANDSHAKE_REFUSED] = {
		.fact = "TiCDC refuses the TLS handshake",
		.cure = "Put a tls.crt and tls.key that TiCDC accepts into " TLS_SECRET,
		.blames_settings = true},
	[TD_ERROR_CAUSE_TLS_REQUIRED] = {
		.fact = "TiCDC accepts no requests without TLS",
		.cure = "Set the Helm value ticdc.tls.secretName, and roll out new pods",
		.blames_settings = true},
	[TD_ERROR_CAUSE_TLS_NOT_SERVED] = {
		.fact = "TiCDC's port does not speak TLS",
		.cure = "Clear the Helm value ticdc.tls.secretName, and roll out new pods",
		.blames_settings = true},
	[TD_ERROR_CAUSE_CREDENTIALS_FILE] = {
		.fact = "the file with TiCDC's user or password is missing or unusable",
		.cure = "Check that " LOGIN_SECRET " exists, with username and password",
		.blames_settings = true},
	[TD_ERROR_CAUSE_NO_CREDENTIALS] = {
		.fact = "TiCDC requires a user, and this sidecar has none",
		.cure = "Set the Helm value ticdc.basicAuth.secretName, and roll out new pods",
		.blames_settings = true},
	[TD_ERROR_CAUSE_LOGIN_REFUSED] = {
		.fact = "TiCDC refuses the sidecar's user or password",
		.cure = "Correct " LOGIN_SECRET,
		.blames_settings = true},
	[TD_ERROR_CAUSE_ACCOUNT_LOCKED] = {
		.fact = "TiDB has locked the sidecar's account",
		.cure = "In TiDB, run ALTER USER with ACCOUNT UNLOCK and FAILED_LOGIN_ATTEMPTS 0",
		.blames_settings = true},
	[TD_ERROR_CAUSE_LOGIN_UNCHECKED] = {
		.fact = "TiCDC cannot check the sidecar's password",
		.cure = "Check that TiDB runs, and that TiCDC can reach it"},
	[TD_ERROR_CAUSE_LOGIN_SILENCE] = {
		.fact = "TiCDC does not respond in time to a request with a password",
		.cure = "Check that TiDB runs, and that TiCDC can reach it. If so, see "
			"TiCDC's log"},
	[TD_ERROR_CAUSE_INVALID_REQUEST] = {
		.fact = "a request to TiCDC could not be built",
		.cure = "Check the Helm values ticdc.port and ticdc.tls.serverName. If they are "
			"correct, report a bug with the sidecar's log"},
	[TD_ERROR_CAUSE_UNEXPECTED_RESPONSE] = {
		.fact = "TiCDC's response is not as expected",
		.cure = "Check that TiCDC's version is supported (docs/install.md). If it is, see "
			"TiCDC's log"},
	[TD_ERROR_CAUSE_NO_LEADER] = {
		.fact = "TiCDC has no coordinator",
		.cure = SEE_LOG},
	[TD_ERROR_CAUSE_COORDINATOR_STARTING] = {
		.fact = "TiCDC's coordinator is starting",
		.cure = SEE_LOG},
	[TD_ERROR_CAUSE_INCOMPATIBLE_VERSIONS] = {
		.fact = "TiCDC refuses drains, because it does not support TiKV's version",
		.cure = "Give TiCDC and TiKV the same version"},
	[TD_ERROR_CAUSE_NO_CAPTURE_ID] = {
		.fact = "TiCDC has no capture ID yet",
		.cure = "TiCDC may still be starting: if this lasts, see its log"},
	[TD_ERROR_CAUSE_ID_CHANGED] = {
		.fact = "TiCDC's capture ID has changed",
		.cure = "TiCDC has probably restarted: the log of its previous container shows "
			"why"},
	[TD_ERROR_CAUSE_NOT_LISTED] = {
		.fact = "another pod's TiCDC does not list this pod's capture",
		.cure = "The pods may belong to different TiCDC clusters: check that the Helm "
			"value podSelector selects only one"},
	[TD_ERROR_CAUSE_CHANGEFEED_NOT_RUNNING] = {
		.fact = "a changefeed is not running",
		.cure = "Check the changefeed that the error names with cdc cli changefeed query"},
	[TD_ERROR_CAUSE_CHANGEFEED_NOT_PAUSED] = {
		.fact = "TiCDC takes the changefeed for running",
		.cure = "If its state is stopped, pause it again, and then resume it"},
	[TD_ERROR_CAUSE_GARBAGE_COLLECTED] = {
		.fact = "TiDB's garbage collection has passed the checkpoint",
		.cure = "If that checkpoint is right, copy the tables from the upstream instead"},
	[TD_ERROR_CAUSE_INVALID_NAME] = {
		.fact = "TiCDC does not accept the changefeed's name or keyspace",
		.cure = "List the names with kubectl ticdc-drain changefeeds"},
};
/* clang-format on */
static_assert(sizeof(table) / sizeof(table[0]) == TD_ERROR_CAUSE_COUNT, "advice for every cause");

static const struct td_advice ticdc_not_found = {
	.fact = "no TiCDC gives a valid status at this address",
	.cure = "See TiCDC's log, and check the Helm values ticdc.port and ticdc.tls"};

/* True if a closed port, or another program's port, would fail in the same way. */
static bool fits_wrong_port(enum td_error_cause cause)
{
	return cause == TD_ERROR_CAUSE_UNKNOWN || cause == TD_ERROR_CAUSE_CONNECTION_REFUSED ||
	       cause == TD_ERROR_CAUSE_SILENCE || cause == TD_ERROR_CAUSE_UNEXPECTED_RESPONSE;
}

const struct td_advice *td_advice_for(enum td_error_cause cause, bool has_seen_ticdc)
{
	assert(cause < TD_ERROR_CAUSE_COUNT);
	return !has_seen_ticdc && fits_wrong_port(cause) ? &ticdc_not_found : &table[cause];
}
