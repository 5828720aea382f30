/* Reserves ports, so that test programs which run side by side cannot take them from each other. A test needs that if it
 * names a port before its server listens, or connects after its server has closed. tests/e2e/ports.py does the same. */
#ifndef TESTS_PORTS_H
#define TESTS_PORTS_H

#include <errno.h>
#include <netinet/in.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/socket.h>

#include <cmocka.h>

/* Returns a port that belongs to this program until it exits, because a socket stays bound there at all addresses. That
 * socket does not listen. So the port refuses connections, except while a server with SO_REUSEADDR listens there. */
static inline uint16_t reserve_port(void)
{
	union {
		struct sockaddr any;
		struct sockaddr_in v4;
		struct sockaddr_in6 v6;
	} address = {.v6.sin6_family = AF_INET6};
	socklen_t len = sizeof(address);
	const int on = 1, off = 0;
	int fd = socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0);

	if (fd >= 0) {
		assert_return_code(setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof(off)), errno);
	} else {
		address.v4.sin_family = AF_INET;
		fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	}
	if (fd < 0) {
		fail_msg("socket: %s", strerror(errno));
		return 0;
	}
	assert_return_code(bind(fd, &address.any, len), errno);
	assert_return_code(setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)), errno);
	assert_return_code(getsockname(fd, &address.any, &len), errno);
	return ntohs(address.any.sa_family == AF_INET6 ? address.v6.sin6_port : address.v4.sin_port);
}

#endif
