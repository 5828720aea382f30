#!/bin/sh
# Makes what people download, out of a checkout. `make dist` calls it.
#
#     ticdc-drain-VERSION-source.tar.gz              all files as they are here, to build the image
#     ticdc-drain-VERSION.tgz                        the chart with the docs, for helm install and helm push
#     install.yaml                                   the cluster-wide part
#     kubectl-ticdc_drain-VERSION.tar.gz, krew.yaml  the plugin
#     ticdc-drain-VERSION-image.tar                  the image for amd64 and arm64, for skopeo copy --all
#     ticdc-drain-VERSION-image-amd64.tar.gz         the one for amd64, for docker load
#     SHA256SUMS
#
#     dist.sh FOLDER HELM URL [DOCKER]        URL: the address that the files will have; DOCKER: docker, podman or buildah, none: no image
#
# Where the image cannot be made, all else is, and the exit status is 1.
set -eu
cd "$(dirname "$0")/.."
out=$1 helm=$2 url=${3%/} docker=${4:-}
version=$(sed -n 's/^version: *//p' charts/ticdc-drain/Chart.yaml)
plugin=$(find cmd -maxdepth 1 -type f) # and what it needs beside it
rm -rf "$out"
mkdir -p "$out/chart" "$out/plugin"

# A source archive has no git, and can make the next one.
if [ -e .git ]; then git ls-files; else find . -type f ! -path './build/*' ! -name '*.pyc' | cut -c 3-; fi >"$out/files"
tar --owner=0 --group=0 --transform "s|^|ticdc-drain-$version/|" -czf "$out/ticdc-drain-$version-source.tar.gz" -T "$out/files"

# What the docs link to is at the same place as here. The plugin is at the top, too, because 0.2.0's docs call it there.
cp -R charts/ticdc-drain "$out/chart/"
# shellcheck disable=SC2086 # several files
cp -R --parents docs manifests $plugin LICENSE SECURITY.md CHANGELOG.md "$out/chart/ticdc-drain/"
# shellcheck disable=SC2086
cp $plugin "$out/chart/ticdc-drain/"
rm "$out/chart/ticdc-drain/manifests/dist.sh" "$out/chart/ticdc-drain/manifests/release.mk"
"$helm" package "$out/chart/ticdc-drain" --destination "$out" >/dev/null

for part in charts/ticdc-drain/crds/*.yaml charts/ticdc-drain/cluster/*.yaml; do
  echo ---
  cat "$part"
done >"$out/install.yaml"

archive=kubectl-ticdc_drain-$version.tar.gz
# shellcheck disable=SC2086
cp $plugin LICENSE "$out/plugin/"
(cd "$out/plugin" && tar --owner=0 --group=0 -czf "../$archive" -- *)
cat >"$out/krew.yaml" <<END
apiVersion: krew.googlecontainertools.github.com/v1alpha2
kind: Plugin
metadata:
  name: ticdc-drain
spec:
  version: v$version
  shortDescription: Drain TiCDC pods before they stop
  description: |
    Says what is wrong with an installation of ticdc-drain and why a TiCDC pod waits, and
    brings the drain sidecars into the pods, each drained before it is replaced.
  platforms:
    - selector:
        matchExpressions: [{key: os, operator: In, values: [linux, darwin]}]
      uri: $url/$archive
      sha256: $(sha256sum "$out/$archive" | cut -d ' ' -f 1)
      bin: kubectl-ticdc_drain
END

# An index for both platforms in an OCI archive, and the image for amd64 in one of Docker's. Docker writes both by itself; podman and buildah
# keep them under names before.
make_image() {
  set -- --build-arg VERSION="v$version ($(git describe --always --dirty))"
  case $($docker --version 2>/dev/null) in
  Docker*)
    $docker buildx version &&
      $docker buildx build "$@" --platform linux/amd64,linux/arm64 --output "type=oci,dest=$image.tar" . &&
      $docker buildx build "$@" --platform linux/amd64 --output "type=docker,name=ticdc-drain:$version,dest=$image-amd64.tar" .
    ;;
  *)
    $docker manifest rm ticdc-drain-dist >/dev/null 2>&1 # else the new images would join the old ones
    # Cached layers of a stage from scratch would be taken for the other platform, too.
    set -- --layers=false --manifest ticdc-drain-dist "$@"
    $docker build "$@" --platform linux/arm64 . && $docker build "$@" --platform linux/amd64 -t "ticdc-drain:$version" . &&
      $docker manifest push --all ticdc-drain-dist "oci-archive:$image.tar" &&
      $docker push "ticdc-drain:$version" "docker-archive:$image-amd64.tar:ticdc-drain:$version"
    ;;
  esac && gzip "$image-amd64.tar"
}
image=$out/ticdc-drain-$version-image
missing=
[ -z "$docker" ] || make_image || missing=1
[ -z "$missing" ] || rm -f "$image"* # what there is of it
rm -r "$out/chart" "$out/plugin" "$out/files"
(cd "$out" && sha256sum -- * >SHA256SUMS)
ls "$out"
[ -z "$missing" ] || {
  echo "dist: the image is missing, for the reason that $docker gives above. All else is there, and in SHA256SUMS." >&2
  exit 1
}
