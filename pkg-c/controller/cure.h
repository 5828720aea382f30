/* Writes the text of a condition: what is wrong, and the command or chart value that cures it.
 *
 * Users paste commands into a shell, and the API server does not validate every name (those in
 * ownerReferences, for example). So this is the only way by which text from an object gets into a
 * command or a value, and it lets nothing pass that a shell or helm would interpret. Pure. */
#ifndef TD_CONTROLLER_CURE_H
#define TD_CONTROLLER_CURE_H

#include "controller/sidecartemplate.h"

/* The name if it is a DNS name, else the placeholder "NAME". */
const char *td_name_for_command(const char *name);

/* Overwrites *ret. Control characters in the message become spaces. */
void td_condition_set(struct td_condition *ret, enum td_condition_status status, const char *reason,
		      const char *format, ...) __attribute__((format(printf, 4, 5)));

/* Ends the message with the cure, which contains no text of an object. If there is no room, the
 * explanation is shortened, never the cure. */
void td_cure(struct td_condition *condition, const char *cure);

/* The same for the cure "BEFORE NAME AFTER", in which only the name may come from an object. */
void td_cure_command(struct td_condition *condition, const char *before, const char *name,
		     const char *after);

/* Sets the condition's `set`, unless the values are too long or have a character that no label,
 * name or quantity has. */
void td_cure_values(struct td_condition *condition, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

#endif
