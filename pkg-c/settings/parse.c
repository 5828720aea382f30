/* Applies the pairs of a YAML document to a configuration. It skips unknown keys, and stops at the
 * first error. libyaml gives every value as a string, so 10 and "10" mean the same. */
#include "settings/parse.h"

#include "base/json.h"
#include "base/memory.h"
#include "base/text.h"

#include <string.h>
#include <yaml.h>

#define SYNTAX_HINT                                                                                \
	"every line must read NAME: VALUE, with a space after the colon and no tab before the "    \
	"name"

/* What the pairs that have been read so far amount to. */
struct result {
	struct td_config config;
	struct td_settings_keys keys;
};

/* Turns libyaml's error into a message with the line number and a fix. */
static enum td_error_code describe_syntax_error(const yaml_parser_t *parser, const char *text,
						struct td_error *err)
{
	/* libyaml notices an error such as an unclosed quote only further down, so report the line
	 * where the construct began (context_mark). A stray tab is reported at its own line. */
	bool began_earlier = parser->context && !strstr(parser->problem, "tab character");
	size_t line = began_earlier ? parser->context_mark.line : parser->problem_mark.line;

	if (parser->error != YAML_READER_ERROR)
		return td_error_set(err, TD_ERR_INVALID, "line %zu: %s: " SYNTAX_HINT, line + 1,
				    parser->problem);
	/* For a wrong encoding libyaml gives only a byte offset. */
	line = 1;
	for (size_t i = 0; i < parser->problem_offset; i++)
		line += text[i] == '\n';
	return td_error_set(err, TD_ERR_INVALID,
			    "line %zu: %s: only printable UTF-8 text is allowed", line,
			    parser->problem);
}

/* Returns NULL if the node is a list or a mapping, or contains a 0 byte. */
static const char *scalar_text(const yaml_node_t *node)
{
	const char *text;

	if (node->type != YAML_SCALAR_NODE)
		return NULL;
	text = (const char *)node->data.scalar.value;
	return strlen(text) == node->data.scalar.length ? text : NULL;
}

static bool is_null(const yaml_node_t *node)
{
	static const char *const words[] = {"", "~", "null", "Null", "NULL"};
	bool found = false;

	for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++)
		found = found || strcmp((const char *)node->data.scalar.value, words[i]) == 0;
	return found && node->data.scalar.style == YAML_PLAIN_SCALAR_STYLE;
}

/* Returns "" for a key that is no text, so that such a key counts as unknown. */
static const char *name_of(const yaml_node_t *key)
{
	const char *name = scalar_text(key);

	return name ? name : "";
}

/* True if the key was a setting of an earlier version. Stored files still have such keys, so they
 * are skipped without a warning, whatever their value is. */
static bool is_removed_key(const char *name)
{
	/* The search needs them sorted. */
	static const char *const removed[] = {"all-at-once", "quick-drain",
					      "replication-lag-seconds"};

	return td_strv_contains(removed, sizeof(removed) / sizeof(removed[0]), name);
}

static enum td_error_code describe_line(size_t line, const struct td_error *cause,
					struct td_error *err)
{
	/* The file names an option without its leading dashes, so the message does, too. */
	const char *message = cause->text + strspn(cause->text, "-");

	return td_error_set(err, cause->code, "line %zu: %s", line, message);
}

static enum td_error_code apply_value(struct result *result, const char *name,
				      const yaml_node_t *value, struct td_error *err)
{
	const char *text = scalar_text(value);

	if (!text)
		return td_error_set(err, TD_ERR_INVALID,
				    "%s must be a string or a number, not a list or a mapping",
				    name);
	if (is_null(value))
		text = NULL;
	json_object_set_new(result->keys.known, name, text ? td_json_string(text) : json_null());
	return td_config_set(&result->config, name, text, err);
}

static enum td_error_code apply_pair(struct result *result, yaml_document_t *document,
				     const yaml_node_pair_t *first, const yaml_node_pair_t *pair,
				     struct td_error *err)
{
	const yaml_node_t *key = yaml_document_get_node(document, pair->key);
	const yaml_node_t *value = yaml_document_get_node(document, pair->value);
	const char *name = name_of(key);
	size_t line = key->start_mark.line + 1;
	struct td_error cause;

	if (is_removed_key(name))
		return TD_OK;
	if (td_config_check_key(name, &cause) != TD_OK) {
		if (result->keys.unknown.code == TD_OK)
			(void)describe_line(line, &cause, &result->keys.unknown);
		return TD_OK;
	}
	for (; first < pair; first++) {
		const yaml_node_t *earlier = yaml_document_get_node(document, first->key);

		if (strcmp(name_of(earlier), name) == 0)
			return td_error_set(err, TD_ERR_INVALID,
					    "line %zu: %s is already in line %zu: keep one of them",
					    line, name, earlier->start_mark.line + 1);
	}
	if (apply_value(result, name, value, &cause) != TD_OK)
		return describe_line(line, &cause, err);
	return TD_OK;
}

static enum td_error_code apply_document(struct result *result, yaml_document_t *document,
					 struct td_error *err)
{
	const yaml_node_t *root = yaml_document_get_root_node(document);
	const yaml_node_pair_t *first;

	if (root->type == YAML_SCALAR_NODE && is_null(root))
		return TD_OK;
	if (root->type != YAML_MAPPING_NODE)
		return td_error_set(err, TD_ERR_INVALID, "line %zu: " SYNTAX_HINT,
				    root->start_mark.line + 1);
	first = root->data.mapping.pairs.start;
	for (const yaml_node_pair_t *pair = first; pair < root->data.mapping.pairs.top; pair++)
		if (apply_pair(result, document, first, pair, err) != TD_OK)
			return err->code;
	return TD_OK;
}

/* Applies the stream's only document. A second document is an error. */
static enum td_error_code apply_stream(struct result *result, yaml_parser_t *parser,
				       const char *text, struct td_error *err)
{
	bool is_at_end = false;

	td_error_clear(err);
	for (int count = 0; !is_at_end && err->code == TD_OK; count++) {
		yaml_document_t document;
		const yaml_node_t *root;

		if (!yaml_parser_load(parser, &document)) {
			if (parser->error == YAML_MEMORY_ERROR)
				td_oom();
			return describe_syntax_error(parser, text, err);
		}
		root = yaml_document_get_root_node(&document);
		is_at_end = !root;
		if (root && count > 0)
			(void)td_error_set(
				err, TD_ERR_INVALID,
				"line %zu: a second YAML document begins: remove the line \"---\"",
				root->start_mark.line + 1);
		else if (root)
			(void)apply_document(result, &document, err);
		yaml_document_delete(&document);
	}
	return err->code;
}

/* The caller frees both members of *ret, also after an error. */
static enum td_error_code parse_text(struct result *ret, const struct td_config *options,
				     const char *text, size_t len, struct td_error *err)
{
	yaml_parser_t parser;

	td_config_copy(&ret->config, options);
	ret->keys.known = json_object();
	td_error_clear(&ret->keys.unknown);
	if (!yaml_parser_initialize(&parser))
		td_oom();
	yaml_parser_set_input_string(&parser, (const unsigned char *)text, len);
	(void)apply_stream(ret, &parser, text, err);
	yaml_parser_delete(&parser);
	return err->code;
}

enum td_error_code td_settings_parse_keys(struct td_settings_keys *ret,
					  const struct td_config *options, const char *text,
					  size_t len, struct td_error *err)
{
	struct result result;

	(void)parse_text(&result, options, text, len, err);
	td_config_done(&result.config);
	*ret = result.keys;
	return err->code;
}

enum td_error_code td_settings_parse(struct td_config *ret, const struct td_config *options,
				     const char *text, size_t len, struct td_error *err)
{
	struct result result;

	if (parse_text(&result, options, text, len, err) == TD_OK)
		*err = result.keys.unknown;
	json_decref(result.keys.known);
	if (err->code == TD_OK)
		*ret = result.config;
	else
		td_config_done(&result.config);
	return err->code;
}
