#include "base/hash.h"

#include <string.h>

#define CKSUM_POLYNOMIAL 0x04c11db7U

uint64_t td_hash_string(const char *text)
{
	uint64_t hash = 0xcbf29ce484222325;

	for (; *text; text++)
		hash = (hash ^ (unsigned char)*text) * 0x100000001b3;
	return hash;
}

uint64_t td_hash_add(uint64_t hash, uint64_t value)
{
	hash = (hash ^ value) * UINT64_C(0x9e3779b97f4a7c15) + 1;
	return hash ^ (hash >> 32);
}

uint64_t td_hash_add_text(uint64_t hash, const char *text)
{
	size_t len = strlen(text);
	uint64_t word;

	for (; len >= sizeof(word); text += sizeof(word), len -= sizeof(word)) {
		memcpy(&word, text, sizeof(word));
		hash = td_hash_add(hash, word);
	}
	word = 0;
	memcpy(&word, text, len);
	return td_hash_add(hash, word);
}

static uint32_t crc_add_byte(uint32_t crc, uint8_t byte)
{
	crc ^= (uint32_t)byte << 24;
	for (int bit = 0; bit < 8; bit++)
		crc = (crc << 1) ^ (crc >> 31 ? CKSUM_POLYNOMIAL : 0);
	return crc;
}

void td_cksum_add(struct td_cksum *sum, const char *text)
{
	for (; *text; text++, sum->len++)
		sum->crc = crc_add_byte(sum->crc, (uint8_t)*text);
}

uint32_t td_cksum_result(struct td_cksum sum)
{
	for (; sum.len; sum.len >>= 8)
		sum.crc = crc_add_byte(sum.crc, (uint8_t)sum.len);
	return ~sum.crc;
}
