#!/bin/sh
# No two types of the product share a name, so that a search for a name finds one definition.
set -eu
cd "$(dirname "$0")/../.."
repeated=$(grep -rhoE '^(struct|enum|union) [a-z0-9_]+ \{' cmd pkg-c | cut -d ' ' -f 2 | sort | uniq -d)
for name in $repeated; do
  grep -rnE "^(struct|enum|union) $name \{" cmd pkg-c | sed 's/^/two types share a name: /'
done
[ -z "$repeated" ]
