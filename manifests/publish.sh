#!/bin/sh
# Publishes the image and both charts in an OCI registry. `make publish` calls it, and docs/releasing.md describes it.
#
#     publish.sh FOLDER HELM REGISTRY DOCKER PLATFORMS [DIST]      DIST: take the image from this folder of dist.sh
#
# FOLDER gets the charts, the SBOMs, and the file `digests`, which names all that was pushed.
#
# Everything is built before anything is pushed. The image is pushed first and the release chart last, so that a
# failure never leaves a chart without something that it needs.
set -eu
cd "$(dirname "$0")/.."
out=$1 helm=$2 registry=${3%/} docker=$4 platforms=$5 dist=${6:-}
version=$(sed -n 's/^version: *//p' charts/ticdc-drain/Chart.yaml)
repository=$registry/ticdc-drain
archive=${dist:-$out}/ticdc-drain-$version-image.tar
charts="ticdc-drain-system ticdc-drain"

fail() {
  echo "publish: $*" >&2
  exit 1
}

# A host needs a dot or a port: a node takes any other first word for an account at Docker Hub, and Helm does not.
check_registry() {
  example="make publish REGISTRY=registry.example.com/team"
  label='[a-z0-9]([a-z0-9-]*[a-z0-9])?'
  host="(localhost|$label(\\.$label)+|$label(\\.$label)*:[0-9]+)"
  path='(/[a-z0-9]+(([._]|__|-+)[a-z0-9]+)*)*'
  [ -n "$registry" ] || fail "REGISTRY is not set. Name a registry that your nodes can pull from: $example"
  [ "$(printf %s "$registry" | LC_ALL=C grep -Ex "$host$path")" = "$registry" ] ||
    fail "REGISTRY: \"$registry\" is not HOST[:PORT][/PATH] in lower case, without oci:// or a tag. For example: $example"
}

# The packaged chart has the published image as its default. The tag stays empty, so it follows the chart's version.
# CRDs in crds/ are left out: Helm would install them, and they belong to the system chart.
package_chart() { # NAME
  chart=$out/$1
  cp -RL "charts/$1" "$chart"
  rm -rf "$chart/crds"
  cp LICENSE "$chart/"
  if [ "$1" = ticdc-drain ]; then # it brings the manual, and the files that the manual links to
    cp -R --parents docs manifests/*.yaml cmd/kubectl-ticdc_drain cmd/*.sh SECURITY.md CHANGELOG.md "$chart/"
  fi
  sed "s|^  repository: ticdc-drain\$|  repository: \"$repository\"|" "charts/$1/values.yaml" >"$chart/values.yaml"
  grep -qF "\"$repository\"" "$chart/values.yaml" || fail "charts/$1/values.yaml lacks the line \"  repository: ticdc-drain\""
  for field in version appVersion; do
    value=$(sed -n "s/^$field: *//p" "$chart/Chart.yaml" | tr -d '"')
    [ "$value" = "$version" ] || fail "charts/$1/Chart.yaml: $field is $value. Set it to $version, the image's tag."
  done
  "$helm" package "$chart" --destination "$out" >/dev/null
  rm -r "$chart"
}

push_image() {
  skopeo copy --quiet --all --digestfile "$out/digest" "oci-archive:$archive" "docker://$repository:$version" ||
    fail "the image was not pushed, and no chart. If the registry asks for a login: skopeo login ${registry%%/*}"
  echo "$repository@$(cat "$out/digest")" >>"$out/pushed"
  rm "$out/digest"
}

push_chart() { # NAME
  output=$("$helm" push "$out/$1-$version.tgz" "oci://$registry/charts" 2>&1) || {
    echo "$output" >&2
    fail "the chart $1 was not pushed. If the registry asks for a login: helm registry login ${registry%%/*}"
  }
  echo "$registry/charts/$1@$(echo "$output" | sed -n 's/^Digest: //p')" >>"$out/pushed"
}

rm -rf "$out"
check_registry
[ -z "$dist" ] || [ -e "$archive" ] || fail "DIST: there is no $archive. Run make dist, or leave DIST out."
mkdir -p "$out"
for name in $charts; do
  package_chart "$name"
done
[ -n "$dist" ] || sh manifests/image.sh "$out" "$docker" "$platforms"

push_image
for name in $charts; do
  push_chart "$name"
done
mv "$out/pushed" "$out/digests" # only a whole release can be signed
echo "Published version $version:"
cat "$out/digests"
