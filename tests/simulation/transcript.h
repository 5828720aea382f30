/* Records what the product sends, writes, answers and logs in a life, so that `make same` can compare two commits.
 *
 * Nothing is recorded unless the environment variable TRANSCRIPT is set. Each life then ends with the line
 * "fingerprint SEED HASH", or "fingerprint SEED aborted". With TRANSCRIPT=lines, each recorded line is printed, too.
 *
 * Recording draws no random number, so it changes no life. A line must not hold what can differ between two builds that
 * behave alike, such as an address or the name of a function. */
#ifndef TD_SIMULATION_TRANSCRIPT_H
#define TD_SIMULATION_TRANSCRIPT_H

#include <stdint.h>

/* Forks that are made during the life add to its transcript. They must run one after the other. */
void transcript_begin(void);
void transcript_end(uint64_t seed, bool is_aborted);

/* True if this life is recorded. Callers ask before they prepare an expensive argument. */
bool transcript_is_on(void);
void transcript_add(int64_t now_ms, const char *who, const char *format, ...) __attribute__((format(printf, 3, 4)));

#endif
