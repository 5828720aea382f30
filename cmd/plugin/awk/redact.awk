# Removes from the text of a report what could be a credential or the address of a sink, and the
# control characters. The file $secrets has a line for each further text to remove.

BEGIN {
  REMOVED = "[removed]"
  # A shorter value would match harmless text.
  MIN_SECRET_LENGTH = 5
  URI = "[A-Za-z][A-Za-z0-9+.-]*://[^ \"]*"
  # The requests to TiCDC and Kubernetes are worth keeping.
  PLAIN_URL = "^https?://[^@]*$"
  MYSQL_DSN = "[^ \"]*@(tcp|unix)[(][^ \"]*"
  NAMED_PASSWORD = "([Pp]assword|[Ss]ecret[_-]?([Aa]ccess[_-]?)?[Kk]ey|[Tt]oken)=[^ \"]*"
  while ((getline line < ENVIRON["secrets"]) > 0)
    if (length(line) >= MIN_SECRET_LENGTH)
      secrets[line] = 1
}

function without_text(text, secret,    result, start) {
  while ((start = index(text, secret))) {
    result = result substr(text, 1, start - 1) REMOVED
    text = substr(text, start + length(secret))
  }
  return result text
}

function without_uris(text,    result, uri) {
  while (match(text, URI)) {
    uri = substr(text, RSTART, RLENGTH)
    result = result substr(text, 1, RSTART - 1) (uri ~ PLAIN_URL ? uri : REMOVED)
    text = substr(text, RSTART + RLENGTH)
  }
  return result text
}

{
  for (secret in secrets)
    $0 = without_text($0, secret)
  if (index($0, "://"))
    $0 = without_uris($0)
  if (index($0, "@"))
    gsub(MYSQL_DSN, REMOVED)
  if (index($0, "="))
    gsub(NAMED_PASSWORD, REMOVED)
  gsub(/[\001-\010\013-\037\177]/, "?")
  print
}
