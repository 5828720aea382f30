/* At which port and under which TLS name a pod's TiCDC is reached. */
#include "api/pod_endpoint.h"

#include "json_format.h"

#include <limits.h>
#include <unistd.h>

#define V1 "'app.kubernetes.io/managed-by':'tidb-operator'"
#define V2 "'pingcap.com/managed-by':'tidb-operator'"
#define HELM "'app.kubernetes.io/managed-by':'Helm'"
#define NAMED(port) "{'name':'ticdc','containerPort':" #port "}"
#define OTHER(port) "{'containerPort':" #port "}"
#define HOST "'hostNetwork':true,"
#define NO_PORT "127.0.0.1:0 10.0.0.7:0 0 "
#define DNS "'hostname':'cdc-1','subdomain':'peer',"

static const struct row {
	const char *labels, *spec, *ports;
	const char *option_address, *option_name;
	/* "NAME ADDRESS FALLBACK_PORT FALLBACK_HOST", for the TiCDC in the pod cdc-1 as seen from cdc-0. */
	const char *wanted;
} rows[] = {
	{V1, "", NAMED(8301), "", "", "127.0.0.1:8301 10.0.0.7:8301 0 "},
	{V2, "'hostNetwork':true,", NAMED(9000), "", "", "127.0.0.1:9000 10.0.0.7:9000 0 "},
	{V1, "", "", "", "", "127.0.0.1:8300 10.0.0.7:8300 0 "},
	/* A hand-written pod may declare a port that TiCDC does not use. */
	{HELM, "", NAMED(8301), "", "", "127.0.0.1:8300 10.0.0.7:8300 8301 "},
	{"", "", NAMED(8300), "", "", "127.0.0.1:8300 10.0.0.7:8300 0 "},
	{"", "", "{'name':'metrics','containerPort':9090}", "", "", "127.0.0.1:8300 10.0.0.7:8300 0 "},
	{V1, "", NAMED(65536), "", "", "127.0.0.1:8300 10.0.0.7:8300 0 "},
	/* On the host network, any port that the pod does not declare may be a neighbour's. */
	{HELM, HOST, NAMED(8301), "", "", "127.0.0.1:8301 10.0.0.7:8301 0 "},
	{HELM, HOST, OTHER(8300) "," NAMED(8301), "", "", "127.0.0.1:8301 10.0.0.7:8301 0 "},
	{HELM, HOST, OTHER(8301), "", "", "127.0.0.1:8301 10.0.0.7:8301 0 "},
	{HELM, HOST, OTHER(8300) "," OTHER(8301), "", "", NO_PORT},
	{HELM, HOST, "", "", "", NO_PORT},
	{V1, HOST, "", "", "", NO_PORT},
	{HELM, HOST, "", "127.0.0.1:8300", "", "127.0.0.1:8300 10.0.0.7:8300 0 "},
	/* A configured address wins, also if it has the default port. */
	{V1, "", NAMED(8301), "127.0.0.1:8300", "", "127.0.0.1:8300 10.0.0.7:8300 0 "},
	{"", "", NAMED(8301), "10.0.0.6:7000", "", "10.0.0.7:7000 10.0.0.7:7000 0 "},
	/* The TLS name. */
	{V1, DNS, NAMED(8301), "", "", "127.0.0.1:8301 10.0.0.7:8301 0 cdc-1.peer.db"},
	{V1, "'hostname':'cdc-1',", NAMED(8301), "", "", "127.0.0.1:8301 10.0.0.7:8301 0 "},
	{V1, "'hostname':'a/b','subdomain':'peer',", NAMED(8301), "", "", "127.0.0.1:8301 10.0.0.7:8301 0 "},
	{V1, DNS, NAMED(8301), "", "cdc-0.own:8300", "cdc-1.own:8301 10.0.0.7:8301 0 "},
	{V1, DNS, NAMED(8301), "127.0.0.1:8301", "all.own:443", "all.own:443 10.0.0.7:8301 0 "},
	{V1, DNS, NAMED(8301), "", "all.own:443", "all.own:443 10.0.0.7:8301 0 "},
	{"", DNS, "", "", "all.own:443", "all.own:443 10.0.0.7:8300 0 "},
};

static struct td_config config_of(const char *address, const char *name)
{
	static char kept_address[64], kept_name[64];

	return (struct td_config){.pod_name = (char *)"cdc-0",
				  .pod_ip = (char *)"",
				  .ticdc_ca = (char *)"",
				  .ticdc_address = strcpy(kept_address, address),
				  .ticdc_server_name = strcpy(kept_name, name)};
}

static void another_pod_is_reached_as_its_spec_and_the_options_say(void **state)
{
	(void)state;
	for (size_t i = 0; i < COUNT(rows); i++) {
		json_t *json = parse_format(
			"{'metadata':{'namespace':'db','labels':{%s}},'status':{'podIP':'10.0.0.7'},"
			"'spec':{%s'containers':[{'name':'log','ports':[" NAMED(1) "]},"
										   "{'name':'ticdc','ports':[%s]}]}}",
			rows[i].labels, rows[i].spec, rows[i].ports);
		const struct td_config config = config_of(rows[i].option_address, rows[i].option_name);
		struct td_pod pod = {0};
		const struct td_kube_object object = {.name = (char *)"cdc-1", .value = &pod};
		struct td_pod_endpoint storage;
		struct td_ticdc_endpoint endpoint;
		char got[1024];

		td_pod_from_json(json, &pod);
		endpoint = td_remote_endpoint(&config, &object, &storage);
		(void)snprintf(got, sizeof(got), "%s %s %u %s", endpoint.name, endpoint.connect_to, endpoint.fallbacks->port,
			       endpoint.fallbacks->host);
		assert_string_equal(got, rows[i].wanted);
		assert_false(endpoint.fallbacks->is_guess);
		assert_int_equal(td_ticdc_port_is_undeclared(endpoint.fallbacks), strcmp(got, NO_PORT) == 0);
		json_decref(json);
	}
}

static void the_local_port_is_a_guess_until_the_pod_is_read(void **state)
{
	const struct td_ticdc_hints unknown = {0};
	const struct td_ticdc_hints known = {.is_known = true, .is_from_operator = true, .port = 8301};
	struct td_config config = config_of("", "");
	struct td_pod_endpoint storage;
	const struct td_ticdc_endpoint endpoint = td_local_endpoint(&config, &unknown, "", &storage);
	char host[HOST_NAME_MAX + 1] = "";

	(void)state;
	/* Under another host name than its own, the pod may be on the host network. */
	assert_true(endpoint.fallbacks->lacks_port);
	assert_false(td_ticdc_port_is_undeclared(endpoint.fallbacks));

	assert_int_equal(gethostname(host, sizeof(host) - 1), 0);
	config.pod_name = host;
	(void)td_local_endpoint(&config, &unknown, "", &storage);
	assert_false(endpoint.fallbacks->lacks_port);
	assert_string_equal(endpoint.connect_to, "127.0.0.1:8300");
	assert_non_null(endpoint.require_local_ip);
	assert_true(endpoint.fallbacks->is_guess);

	(void)td_local_endpoint(&config, &known, "", &storage);
	assert_string_equal(endpoint.connect_to, "127.0.0.1:8301");
	assert_string_equal(endpoint.name, "127.0.0.1:8301");
	assert_false(endpoint.fallbacks->is_guess);

	config = config_of("127.0.0.1:8300", "");
	(void)td_local_endpoint(&config, &unknown, "", &storage);
	assert_false(endpoint.fallbacks->is_guess);

	/* With TLS, the name may still have to come from the pod. */
	config.ticdc_ca = (char *)"ca.crt";
	(void)td_local_endpoint(&config, &unknown, "", &storage);
	assert_true(endpoint.fallbacks->is_guess);
}

static void the_pods_ip_stands_in_for_loopback_only(void **state)
{
	const struct td_ticdc_hints hints = {.is_known = true};
	struct td_config config = config_of("127.0.0.1:8300", "");
	struct td_pod_endpoint storage;

	(void)state;
	(void)td_local_endpoint(&config, &hints, "10.0.0.7", &storage);
	assert_string_equal(storage.fallbacks.ip, "10.0.0.7");
	assert_true(storage.fallbacks.ip_is_name);

	config.ticdc_ca = (char *)"ca.crt";
	(void)td_local_endpoint(&config, &hints, "10.0.0.7", &storage);
	assert_false(storage.fallbacks.ip_is_name);

	config = config_of("10.0.0.6:8300", "");
	(void)td_local_endpoint(&config, &hints, "10.0.0.7", &storage);
	assert_string_equal(storage.fallbacks.ip, "");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(another_pod_is_reached_as_its_spec_and_the_options_say),
		cmocka_unit_test(the_local_port_is_a_guess_until_the_pod_is_read),
		cmocka_unit_test(the_pods_ip_stands_in_for_loopback_only),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
