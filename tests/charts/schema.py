"""Kubernetes's own types, read from TypeScript declarations, and whether an object fits them.

As strict as `kubectl apply` (an unknown field is wrong), and stricter: null is wrong, for it is a value that somebody forgot.
"""
import json
import os
import re
import unittest
import zipfile

COMMENT = re.compile(r"/\*.*?\*/", re.S)
IMPORT = re.compile(r'^import \{ (\w+) \} from "([^"]+)";', re.M)
DECLARATION = re.compile(r"^export (?:interface \w+(?: extends TypeMeta)? |type I\w+ = )", re.M)
WORD = re.compile(r'"(?:[^"\\]|\\.)*"|[\w$]+|\S')
PLAIN = {"string": str, "number": int, "boolean": bool}  # only three fields of JSONSchemaProps hold fractions
ANY = {"fields": {}}  # an interface without fields stands for any value


class Types:
    def __init__(self, path):
        if not os.path.exists(path):
            raise unittest.SkipTest("the API types could not be downloaded")
        self.zip = zipfile.ZipFile(path)
        self.known = {}  # by file: each declares one type

    def declared(self, path):
        if path not in self.known:
            text = COMMENT.sub("", self.zip.read(path).decode())
            # What is not imported is the type itself.
            imports = {name: self.file_of(path, where) for name, where in IMPORT.findall(text)}
            words = WORD.findall(text[DECLARATION.search(text).end():])
            self.known[path] = read_type(words[::-1], lambda name: imports.get(name, path))
        return self.known[path]

    @staticmethod
    def file_of(importer, where):
        where = os.path.join(os.path.dirname(importer), where) if where.startswith(".") else where
        where = where.removeprefix("kubernetes-models/")  # that package is the root of the zip
        return re.sub(r"\.js$", "", os.path.normpath(where)) + ".d.ts"

    def wrongs(self, item):
        """What is wrong with an object: one line for each."""
        try:
            kind = self.declared(f"{item['apiVersion']}/{item['kind']}.d.ts")
        except KeyError as error:
            return [f"no such kind: {error}"]
        return list(self.check(item, kind, item["kind"]))

    def check(self, value, kind, at):
        if "file" in kind:
            # JSON schemas inside a definition of a resource: "a schema, or something else" is declared as any value.
            schema = re.sub(r"(JSONSchemaProps)Or(Array|Bool)\.", r"\1.", kind["file"]) if isinstance(value, dict) else kind["file"]
            yield from self.check(value, self.declared(schema), at)
        elif kind == ANY:
            pass
        elif "one of" in kind:
            if all(any(self.check(value, option, at)) for option in kind["one of"]):
                yield f"{at}: {value!r} is none of {kind['one of']}"
        elif "constant" in kind:
            if value != kind["constant"]:
                yield f"{at}: {value!r} is not {kind['constant']!r}"
        elif type(value) is not kind["type"]:
            yield f"{at}: {value!r} is not of {kind['type']}"
        elif "fields" in kind:
            for name in sorted(kind["required"] - set(value)):
                yield f"{at}.{name} is missing"
            for name, below in value.items():
                if name in kind["fields"]:
                    yield from self.check(below, kind["fields"][name], f"{at}.{name}")
                else:
                    yield f"{at}.{name}: no such field"
        elif "values" in kind:
            for name, below in value.items() if isinstance(value, dict) else enumerate(value):
                yield from self.check(below, kind["values"], f"{at}[{name}]")


def read_type(words, file_of):
    """A type from words in reverse order, which are used up."""
    options = [read_option(words, file_of)]
    while words and words[-1] == "|":
        words.pop()
        options.append(read_option(words, file_of))
    return options[0] if len(options) == 1 else {"one of": options}


def read_option(words, file_of):
    word = words.pop()
    if word == "{":
        return read_fields(words, file_of)
    if word == "Array":
        take(words, "<")
        kind = {"type": list, "values": read_type(words, file_of)}
        take(words, ">")
        return kind
    if word.startswith('"'):
        return {"constant": json.loads(word)}
    if word in PLAIN:
        return {"type": PLAIN[word]}
    assert re.match(r"I\w+$", word), word
    return {"file": file_of(word)}


def read_fields(words, file_of):
    if words[-1] == "[":
        take(words, "[", "key", ":", "string", "]", ":")
        kind = {"type": dict, "values": read_type(words, file_of)}
        take(words, ";", "}")
        return kind
    kind = {"type": dict, "fields": {}, "required": set()}
    while words[-1] != "}":
        name = json.loads(words.pop())
        if words[-1] == "?":
            words.pop()
        else:
            kind["required"].add(name)
        take(words, ":")
        kind["fields"][name] = read_type(words, file_of)
        take(words, ";")
    words.pop()
    return kind if kind["fields"] else ANY


def take(words, *expected):
    for word in expected:
        assert words.pop() == word, f"{word} expected"
