/* Reads the CRDs of the system chart, and checks JSON against their schemas. The check covers the names of fields, their
 * types, enums and required fields. It does not cover limits, patterns, oneOf, anyOf or CEL rules. */
#ifndef CRD_SCHEMA_H
#define CRD_SCHEMA_H

#include "base/json.h"
#include "base/text.h"

#include "base_test.h"

#include <yaml.h>

#define DRAINREQUEST_CRD "charts/ticdc-drain-system/files/drainrequests.yaml"
#define SIDECARTEMPLATE_CRD "charts/ticdc-drain-system/files/sidecartemplates.yaml"

static inline json_t *to_json(yaml_document_t *document, int index)
{
	const yaml_node_t *node = yaml_document_get_node(document, index);
	const char *text = (const char *)node->data.scalar.value;
	json_t *json;
	int64_t number;

	if (node->type == YAML_MAPPING_NODE) {
		json = json_object();
		for (const yaml_node_pair_t *pair = node->data.mapping.pairs.start; pair < node->data.mapping.pairs.top;
		     pair++)
			json_object_set_new(json, (char *)yaml_document_get_node(document, pair->key)->data.scalar.value,
					    to_json(document, pair->value));
		return json;
	}
	if (node->type == YAML_SEQUENCE_NODE) {
		json = json_array();
		for (const yaml_node_item_t *item = node->data.sequence.items.start; item < node->data.sequence.items.top;
		     item++)
			json_array_append_new(json, to_json(document, *item));
		return json;
	}
	if (node->data.scalar.style != YAML_PLAIN_SCALAR_STYLE)
		return json_string(text);
	if (strcmp(text, "true") == 0 || strcmp(text, "false") == 0)
		return json_boolean(text[0] == 't');
	return td_parse_int64(text, INT64_MIN, INT64_MAX, &number) ? json_integer(number) : json_string(text);
}

/* The first document of a file. */
static inline json_t *load_yaml(const char *path)
{
	FILE *file = fopen(path, "r");
	yaml_document_t document;
	yaml_parser_t parser;
	json_t *json = NULL;

	if (!file)
		return NULL;
	if (yaml_parser_initialize(&parser)) {
		yaml_parser_set_input_file(&parser, file);
		if (yaml_parser_load(&parser, &document)) {
			json = to_json(&document, 1);
			yaml_document_delete(&document);
		}
		yaml_parser_delete(&parser);
	}
	return fclose(file) == 0 ? json : NULL;
}

static inline const json_t *schema_of(const json_t *definition, const char *path)
{
	const json_t *version = json_array_get(td_json_get_path(definition, "spec.versions"), 0);
	const json_t *found = td_json_get_path(td_json_get_path(version, "schema.openAPIV3Schema.properties"), path);

	assert_non_null(found);
	return found;
}

static inline bool is_one_of(const json_t *options, const json_t *value)
{
	const json_t *option;
	size_t i;

	json_array_foreach (options, i, option) {
		if (json_equal(option, value))
			return true;
	}
	return !options;
}

/* Returns NULL if the object's schema does not know the member. */
static inline const json_t *schema_of_member(const json_t *kind, const char *key)
{
	const json_t *named = json_object_get(json_object_get(kind, "properties"), key);

	return named ? named : json_object_get(kind, "additionalProperties");
}

static inline void assert_has_required_members(const json_t *kind, const json_t *object, const char *name)
{
	const json_t *key;
	size_t i;

	json_array_foreach (json_object_get(kind, "required"), i, key) {
		if (!json_object_get(object, json_string_value(key)))
			fail_msg("%s lacks the required field %s", name, json_string_value(key));
	}
}

/* The API server drops what the schema does not know, and refuses what does not fit. */
static inline void assert_fits(const json_t *kind, json_t *value, const char *name)
{
	const char *type = td_json_get_string_or(kind, "type", ""), *key;
	json_t *below;
	size_t i;

	if (json_is_true(json_object_get(kind, "x-kubernetes-int-or-string")))
		type = json_is_integer(value) ? "integer" : "string";
	if (!type[0])
		fail_msg("%s is not in the schema", name);
	if (json_is_null(value)) /* of a merge patch: the field is taken out */
		return;
	if (!is_one_of(td_json_get_path(kind, "enum"), value))
		fail_msg("%s has a value that the schema does not know", name);
	if (strcmp(type, "object") == 0) {
		assert_true(json_is_object(value));
		assert_has_required_members(kind, value, name);
		json_object_foreach (value, key, below) {
			assert_fits(schema_of_member(kind, key), below, key);
		}
	} else if (strcmp(type, "array") == 0) {
		json_array_foreach (value, i, below) {
			assert_fits(td_json_get_path(kind, "items"), below, name);
		}
	} else if (strcmp(type, "boolean") == 0) {
		assert_true(json_is_boolean(value));
	} else {
		assert_true(strcmp(type, "integer") == 0 ? json_is_integer(value) : json_is_string(value));
	}
}

#endif
