#include "base/hash.h"

#include <string.h>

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
