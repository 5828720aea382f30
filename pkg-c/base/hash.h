/* Hashes for values that are only ever compared for equality. None is cryptographic. */
#ifndef TD_BASE_HASH_H
#define TD_BASE_HASH_H

#include <stdint.h>

/* Returns the FNV-1a hash of `text`. The names of Events and of suggested Helm releases contain
 * this hash, so it must not change. */
uint64_t td_hash_string(const char *text);

/* Mixes a value into `hash`, and returns the new hash. A new hash can start from any number.
 *
 * Add each input once, in a chain. The two arguments are combined by XOR, so two equal hashes
 * cancel each other. */
uint64_t td_hash_add(uint64_t hash, uint64_t value);
uint64_t td_hash_add_text(uint64_t hash, const char *text);

/* The CRC of cksum(1), the only hash that a POSIX shell can compute, too. It starts zeroed. */
struct td_cksum {
	uint32_t crc;
	uint64_t len;
};

void td_cksum_add(struct td_cksum *sum, const char *text);
uint32_t td_cksum_result(struct td_cksum sum);

#endif
