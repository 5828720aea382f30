/* Implements endpoint.h. */
#include "ticdc/endpoint.h"

#include "base/text.h"

#include <stdlib.h>
#include <string.h>

bool td_ticdc_port_is_undeclared(const struct td_ticdc_fallbacks *fallbacks)
{
	return fallbacks && fallbacks->lacks_port && !fallbacks->is_guess;
}

void td_ticdc_address_set_port(char address[TD_ADDRESS_MAX], uint16_t port)
{
	char *colon = strrchr(address, ':');

	if (colon)
		td_snprintf_utf8(colon, TD_ADDRESS_MAX - (size_t)(colon - address), ":%u", port);
}

uint16_t td_ticdc_address_port(const char *address)
{
	const char *colon = strrchr(address, ':');

	return colon ? (uint16_t)strtol(colon + 1, NULL, 10) : 0;
}
