#!/bin/sh
# Builds the image of a release into FOLDER, for dist.sh and publish.sh:
#
#     ticdc-drain-VERSION-image.tar              an OCI archive with all platforms
#     ticdc-drain-VERSION-sbom-ARCH.cdx.json     the SBOM of each platform, copied out of its image
#
#     image.sh FOLDER DOCKER [PLATFORMS]         DOCKER: docker, podman or buildah, with any global options
#
# BUILD_FLAGS replaces the flags that make a release start from the newest base image and packages.
set -eu
cd "$(dirname "$0")/.."
out=$1 docker=$2 platforms=${3:-linux/amd64,linux/arm64}
flags=${BUILD_FLAGS:---pull --no-cache}
version=$(sed -n 's/^version: *//p' charts/ticdc-drain/Chart.yaml)
archive=$out/ticdc-drain-$version-image.tar
commit=built-without-git
[ ! -e .git ] || commit=$(git describe --always --dirty)

fail() {
  echo "image: $*" >&2
  exit 1
}

# shellcheck disable=SC2086 # several flags
build_with_docker() {
  docker_hint="Docker needs a builder that writes OCI archives. If this one does not: docker buildx create --use"
  $docker buildx build $flags "$@" --platform "$platforms" --output "type=oci,dest=$archive" . || fail "$docker_hint"
}

# Podman and buildah collect the images in a list, which they can write as an archive.
# shellcheck disable=SC2086 # several flags
build_with_buildah() {
  list=localhost/ticdc-drain-release-$$
  trap '$docker manifest rm "$list" >/dev/null 2>&1 || true' EXIT
  for architecture in $architectures; do
    $docker build $flags "$@" --platform "linux/$architecture" --manifest "$list" .
  done
  $docker manifest push --quiet --all "$list" "oci-archive:$archive"
}

# The image has a single layer.
extract_sbom() { # ARCHITECTURE
  unpacked=$out/unpacked
  skopeo --override-os linux --override-arch "$1" copy --quiet "oci-archive:$archive" "dir:$unpacked"
  layer=$(skopeo inspect --format '{{index .Layers 0}}' "dir:$unpacked")
  tar -xOf "$unpacked/${layer#sha256:}" usr/share/doc/ticdc-drain/bom.json >"$out/ticdc-drain-$version-sbom-$1.cdx.json"
  rm -r "$unpacked"
}

architectures=
for platform in $(echo "$platforms" | tr , ' '); do
  case $platform in
  linux/amd64 | linux/arm64) architectures="$architectures ${platform#linux/}" ;;
  *) fail "PLATFORMS: \"$platform\" is not supported. Use linux/amd64, linux/arm64, or both with a comma between them." ;;
  esac
done
command -v skopeo >/dev/null || fail "skopeo is missing. With Debian: sudo apt-get install skopeo"
builder=$(${docker:-false} --version) || fail "DOCKER: \"$docker\" does not run. Install docker, podman or buildah, and name it: DOCKER=podman"

mkdir -p "$out"
case $builder in
Docker*) build_with_docker --build-arg VERSION="v$version ($commit)" ;;
*) build_with_buildah --build-arg VERSION="v$version ($commit)" ;;
esac
for architecture in $architectures; do
  extract_sbom "$architecture"
done
