# Removes from the text of a report what could be a credential or the address of a sink, and the
# control characters. The file $secrets has a line for each further text to remove, then the line
# $boundary, and then the names, labels and images of the pods.
#
# The patterns are matched against the text in lower case.

BEGIN {
  REMOVED = "[removed]"
  # A shorter value would match harmless text.
  MIN_SECRET_LENGTH = 5
  # The rest of a JSON string or of the line, and the rest of a word.
  STRING = "([^\"\\\\]|\\\\.)*"
  WORD = "([^ \"\\\\]|\\\\.)*"
  SCHEME = "[a-z][a-z0-9+.-]*(://|:\\\\/\\\\/|%3a%2f%2f)"
  HOST = "([a-z0-9._-]+|[[][0-9a-f:]+[]])(:[0-9]+)?"
  HOSTS = HOST "(," HOST ")*"
  MYSQL_DSN = "[^ \"]*@(tcp|unix)[(]" WORD
  NAME = "(passw(or)?d|secret|(access|account|api|secret)[_-]?key|token)"
  # These are NAME=VALUE, a member of JSON, a line of YAML, an option, and an HTTP header.
  CREDENTIAL = "(" NAME "(=|\\\\*\": *\\\\*\")|^[ a-z_-]*" NAME ": |passw(or)?d: " \
    "|[\" ]--[a-z-]*" NAME "( |\",\")|authorization\\\\*\"?: *\\\\*\"?)" STRING
  # In a link, the value ends with the link.
  PARAMETER = "([?&]|\\\\u0026)[a-z_-]*" NAME "=" WORD
  # Every report has these words, and a monitoring agent often has them as values.
  public = " false default debug error warning normal stopped localhost 127.0.0.1 "
  read_secrets(ENVIRON["secrets"])
}

function read_secrets(file,    line, values, value) {
  while ((getline line < file) > 0 && line != ENVIRON["boundary"])
    values[line] = 1
  while ((getline line < file) > 0)
    public = public line " "
  for (value in values)
    if (length(value) >= MIN_SECRET_LENGTH && !is_public(value))
      add_spellings(value)
}

# True if the value is a whole part of a name, a label or an image. Its removal would then only make
# the report unreadable, and the gaps would give it away.
function is_public(value,    rest, start, neighbours) {
  for (rest = public; (start = index(substr(rest, 2), value)); rest = substr(rest, start + 1)) {
    neighbours = substr(rest, start, 1) substr(rest, start + 1 + length(value), 1)
    if (neighbours !~ /[A-Za-z0-9]/)
      return 1
  }
  return 0
}

# This keeps the longest secrets first, so that no part of one stays because another is inside it.
function add_secret(secret,    i) {
  if (is_known[secret]++)
    return
  for (i = ++secret_count; i > 1 && length(secrets[i - 1]) < length(secret); i--)
    secrets[i] = secrets[i - 1]
  secrets[i] = secret
  is_matched[secret] = without_credentials(secret) != secret
}

function replace(text, old, new,    result, start) {
  while ((start = index(text, old))) {
    result = result substr(text, 1, start - 1) new
    text = substr(text, start + length(old))
  }
  return result text
}

# Adds the secret as it is, as a log quotes it, and as kubectl does.
function add_spellings(secret) {
  add_secret(secret)
  secret = replace(replace(replace(secret, "\\", "\\\\"), "\"", "\\\""), "\t", "\\t")
  add_secret(secret)
  add_secret(replace(replace(replace(secret, "&", "\\u0026"), "<", "\\u003c"), ">", "\\u003e"))
}

function without(text, pattern,    result) {
  while (match(tolower(text), pattern)) {
    result = result substr(text, 1, RSTART - 1) REMOVED
    text = substr(text, RSTART + RLENGTH)
  }
  return result text
}

# True if the word after a scheme begins with its hosts, and so has no user and no password.
function begins_with_host(word) {
  if (word ~ /^[^\/]*:.*@/)
    return 0 # what looks like a port may begin a password
  return word ~ ("^" HOSTS "[/?#]") || (word ~ /[.:]/ && word ~ ("^" HOSTS "([.,;)]*|\\\\n.*)$"))
}

# True if the words after the first may be the rest of a user or a password, which can have
# spaces. Only a mention such as @bob, and a mail address after a link with a path, are no sign.
function may_continue(rest, word, is_link,    tail) {
  if (!index(rest, "@"))
    return 0
  match(rest, "^" STRING)
  tail = tolower(substr(rest, length(word) + 1, RLENGTH - length(word)))
  if (match(tail, SCHEME))
    tail = substr(tail, 1, RSTART - 1)
  if (tail ~ ("@" HOSTS "([/?]|:[0-9])") || tail ~ /:[^ ]+@/)
    return 1
  if (is_link && word ~ /[\/?#]/ && word !~ /@/)
    return 0
  return word ~ /:/ && tail ~ /[^ ]@/
}

# Returns the length of a URI after its scheme. Unless its first word is all of it, it runs on to
# the last @.
function address_length(rest, word, is_continued) {
  if (!is_continued && (begins_with_host(word) || word ~ ("@" HOSTS "/")))
    return length(word)
  match(rest, "^(" STRING "@)?" WORD)
  return RLENGTH
}

# The requests to TiCDC and Kubernetes are worth keeping, and so are the links in a note.
function without_uris(text,    result, scheme, word, is_link, is_continued) {
  while (match(tolower(text), SCHEME)) {
    result = result substr(text, 1, RSTART - 1)
    scheme = substr(text, RSTART, RLENGTH)
    text = substr(text, RSTART + RLENGTH)
    match(text, "^" WORD)
    word = tolower(substr(text, 1, RLENGTH))
    is_link = scheme ~ /^https?:\/\/$/
    is_continued = may_continue(text, word, is_link)
    if (is_link && !is_continued && (text !~ /@/ || begins_with_host(word))) {
      result = result scheme
    } else {
      result = result REMOVED
      text = substr(text, address_length(text, word, is_continued) + 1)
    }
  }
  return result text
}

# Most lines of a log have a single plain URL, and this spares them the search for its end.
function may_have_other_uri(lower) {
  if (!index(lower, "@"))
    sub(/[" ]https?:\/\//, " ", lower)
  return lower ~ /\/\/|\\\/|%2f/
}

function without_credentials(text,    lower) {
  lower = tolower(text)
  if (may_have_other_uri(lower))
    text = without_uris(text)
  if (index(text, "@"))
    text = without(text, MYSQL_DSN)
  if (lower ~ /passw|secret|key|token|authorization/)
    text = without(without(text, PARAMETER), CREDENTIAL)
  return text
}

# A secret such as "mysql" may be a part of what a pattern needs, so its removal can hide a
# credential. And the removal of a credential can hide the rest of a secret. So the secrets that a
# pattern matches go first, and the others last.
function without_secrets(text, are_matched,    i) {
  for (i = 1; i <= secret_count; i++)
    if (is_matched[secrets[i]] == are_matched)
      text = replace(text, secrets[i], REMOVED)
  return text
}

{
  $0 = without_secrets(without_credentials(without_secrets($0, 1)), 0)
  gsub(/[\001-\010\013-\037\177]/, "?")
  print
}
