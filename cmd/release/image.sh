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
cd "$(dirname "$0")/../.."
task=image
. cmd/release/common.sh
out=$1 docker=$2 platforms=${3:-linux/amd64,linux/arm64}
flags=${BUILD_FLAGS:---pull --no-cache}
archive=$out/ticdc-drain-$version-image.tar
work=$out/image-parts
commit=built-without-git
[ ! -e .git ] || commit=$(git describe --always --dirty)

# shellcheck disable=SC2086 # several flags
build_with_docker() {
  $docker buildx version >/dev/null || fail "Docker lacks its plugin buildx. Install it, or use DOCKER=podman"
  $docker buildx build $flags "$@" --platform "$platforms" --output "type=oci,dest=$archive" . ||
    fail "the build failed. If Docker says that its driver lacks a feature, run: docker buildx create --use"
}

# On macOS, podman is the client of a virtual machine, and cannot write a list of images as an archive.
# So podman and buildah write each image alone, and this script writes the list.
# shellcheck disable=SC2086 # several flags
build_each_platform() {
  entries=
  for architecture in $architectures; do
    $docker build $flags "$@" --platform "linux/$architecture" --iidfile "$work/id" . ||
      fail "the build for linux/$architecture failed, for the reason above. To skip a platform, set PLATFORMS."
    case $builder in
    buildah*) $docker push --quiet "$(cat "$work/id")" "oci-archive:$work/$architecture.tar" ;;
    *) $docker save --quiet --format oci-archive --output "$work/$architecture.tar" "$(cat "$work/id")" ;;
    esac
    skopeo copy --quiet "oci-archive:$work/$architecture.tar" "oci:$work/layout:$architecture"
    skopeo inspect --raw "oci:$work/layout:$architecture" >"$work/manifest"
    platform="\"platform\": {\"os\": \"linux\", \"architecture\": \"$architecture\"}"
    entries="${entries:+$entries, }{$(add_blob manifest "$work/manifest"), $platform}"
  done
  oci_index "$entries" >"$work/list"
  oci_index "{$(add_blob index "$work/list")}" >"$work/layout/index.json"
  (cd "$work/layout" && neutral_tar -cf - oci-layout index.json blobs) >"$archive"
}

# Stores a file in the layout, and prints the fields of its OCI descriptor.
add_blob() { # TYPE FILE
  digest=$(sha256 "$2" | cut -d ' ' -f 1)
  size=$(wc -c <"$2" | tr -d ' ')
  cp "$2" "$work/layout/blobs/sha256/$digest"
  printf '"mediaType": "application/vnd.oci.image.%s.v1+json", "digest": "sha256:%s", "size": %s' "$1" "$digest" "$size"
}

oci_index() { # ENTRIES
  printf '{"schemaVersion": 2, "mediaType": "application/vnd.oci.image.index.v1+json", "manifests": [%s]}' "$1"
}

# The image has a single layer.
extract_sbom() { # ARCHITECTURE
  unpacked=$work/unpacked-$1
  skopeo --override-os linux --override-arch "$1" copy --quiet "oci-archive:$archive" "dir:$unpacked"
  layer=$(skopeo inspect --format '{{index .Layers 0}}' "dir:$unpacked")
  tar -xOf "$unpacked/${layer#sha256:}" usr/share/doc/ticdc-drain/bom.json >"$out/ticdc-drain-$version-sbom-$1.cdx.json"
}

architectures=
for platform in $(echo "$platforms" | tr , ' '); do
  case $platform in
  linux/amd64 | linux/arm64) architectures="$architectures ${platform#linux/}" ;;
  *) fail "PLATFORMS: \"$platform\" is not supported. Use linux/amd64, linux/arm64, or both with a comma between them." ;;
  esac
done
require_skopeo
builder=$(${docker:-false} --version) || fail "DOCKER: \"$docker\" does not run. Install docker, podman or buildah, and name it: DOCKER=podman"
$docker info >/dev/null || fail "DOCKER: \"$docker info\" fails. Start its daemon or virtual machine, or name another builder: DOCKER=buildah"

mkdir -p "$work"
trap 'rm -rf "$work"' EXIT
case $builder in
Docker*) build_with_docker --build-arg VERSION="v$version ($commit)" ;;
*) build_each_platform --build-arg VERSION="v$version ($commit)" ;;
esac
for architecture in $architectures; do
  extract_sbom "$architecture"
done
