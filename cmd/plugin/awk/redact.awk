# Removes from the text of a report what could be a credential or the address of a sink, and the
# control characters. The file $secrets has a line for each further text to remove.
#
# The patterns are matched against the text in lower case.

BEGIN {
  REMOVED = "[removed]"
  # A shorter value would match harmless text.
  MIN_SECRET_LENGTH = 5
  # The rest of a JSON string or of the line, and the rest of a word.
  STRING = "([^\"\\\\]|\\\\.)*"
  WORD = "([^ \"\\\\]|\\\\.)*"
  # A password in front of the @ may have spaces.
  URI = "[a-z][a-z0-9+.-]*(://|:\\\\/\\\\/|%3a%2f%2f)(" STRING "@)?" WORD
  # The requests to TiCDC and Kubernetes are worth keeping.
  PLAIN_URL = "^https?://[^@]*$"
  MYSQL_DSN = "[^ \"]*@(tcp|unix)[(]" WORD
  NAME = "(passw(or)?d|secret|(access|account|api|secret)[_-]?key|token)"
  # These are NAME=VALUE, a member of JSON, a line of YAML, an option, and an HTTP header.
  CREDENTIAL = "(" NAME "(=|\\\\*\": *\\\\*\")|^[ a-z_-]*" NAME ": |passw(or)?d: " \
    "|[\" ]--[a-z-]*" NAME "( |\",\")|authorization\\\\*\"?: *\\\\*\"?)" STRING
  while ((getline line < ENVIRON["secrets"]) > 0)
    add_spellings(line)
}

# This keeps the longest secrets first, so that no part of one stays because another is inside it.
function add_secret(secret,    i) {
  if (length(secret) < MIN_SECRET_LENGTH || is_known[secret]++)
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

# Removes each match of the pattern, unless it also matches the exception.
function without(text, pattern, exception,    result, found) {
  while (match(tolower(text), pattern)) {
    found = substr(text, RSTART, RLENGTH)
    result = result substr(text, 1, RSTART - 1)
    text = substr(text, RSTART + RLENGTH)
    result = result (exception != "" && found ~ exception ? found : REMOVED)
  }
  return result text
}

function without_credentials(text,    lower) {
  lower = tolower(text)
  if (lower ~ /\/\/|\\\/|%2f/)
    text = without(text, URI, PLAIN_URL)
  if (index(text, "@"))
    text = without(text, MYSQL_DSN)
  if (lower ~ /passw|secret|key|token|authorization/)
    text = without(text, CREDENTIAL)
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
