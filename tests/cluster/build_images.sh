#!/bin/sh
# Builds the images of the cluster tests without any registry, and writes them as archives into CACHE/images (CACHE: first argument):
# the sidecar's by the Dockerfile that users have, those of older versions by their own ones, ticdc-sim's, and the pause container's. Debian's base
# image, which those Dockerfiles start from, is made here by mmdebstrap. What is slow (base, packages) is kept in CACHE, and so are the
# older versions; only the project's own layers are made anew.
set -eu

cache=$1
cd "$(dirname "$0")/../.."
export STORAGE_DRIVER=vfs BUILDAH_ISOLATION=chroot
base=docker.io/library/debian:bookworm-slim

say() { printf 'cluster: %s\n' "$*"; }
buildah() { command buildah --root "$cache/buildah" --runroot "$cache/buildah-run" "$@"; }

# from_scratch IMAGE FOLDER-OR-TAR DESTINATION [buildah config flags]
from_scratch() {
  container=$(buildah from scratch)
  buildah add --quiet "$container" "$2" "$3" >/dev/null
  [ $# -le 3 ] || (image=$container && shift 3 && buildah config "$@" "$image")
  buildah commit --quiet --rm "$container" "$1" >/dev/null
}

build() { # IMAGE FOLDER DOCKERFILE [flags]
  image=$1 folder=$2 file=$3
  shift 3
  buildah bud --quiet --pull-never --layers "$@" -t "$image" -f "$folder/$file" "$folder" >"$cache/images/build.log" 2>&1 || {
    cat "$cache/images/build.log" >&2
    exit 1
  }
}

archive() { # IMAGE NAME
  rm -f "$cache/images/$2.tar"
  buildah push --quiet "$1" "docker-archive:$cache/images/$2.tar:$1"
  say "image $1: $(($(stat -c %s "$cache/images/$2.tar") / 1000)) kB"
}

# An older version that people still have: its image, with NAME as tag, and its tree in CACHE/NAME.
build_old() { # NAME COMMIT
  commit=$(git rev-parse --quiet --verify "$2^{commit}") || {
    say "$2 is not in this history, and the scenarios that start from it will fail. Fetch it: git fetch --unshallow --tags" >&2
    rm -rf "${cache:?}/$1"
    return
  }
  [ "$(cat "$cache/$1/commit" 2>/dev/null)" != "$commit" ] || [ ! -e "$cache/images/ticdc-drain-$1.tar" ] || return 0
  rm -rf "${cache:?}/$1"
  mkdir "$cache/$1"
  git -c tar.umask=user archive "$commit" | tar -x -C "$cache/$1" # with the modes of a checkout: by them buildah knows its layers again
  build "docker.io/library/ticdc-drain:$1" "$cache/$1" Dockerfile --build-arg VERSION="$(git describe --always "$commit")"
  archive "docker.io/library/ticdc-drain:$1" "ticdc-drain-$1"
  echo "$commit" >"$cache/$1/commit"
}

mkdir -p "$cache/images"
if ! buildah inspect --type image "$base" >/dev/null 2>&1; then
  say "making Debian's base image"
  tar=$(mktemp "$cache/base.XXXXXX")
  trap 'rm -f "$tar"' EXIT
  mmdebstrap --quiet --variant=minbase --format=tar bookworm "$tar"
  from_scratch "$base" "$tar" /
  rm "$tar"
fi
build localhost/ticdc-drain-deps . Dockerfile --target deps
build docker.io/library/ticdc-drain:latest . Dockerfile --build-arg VERSION="$(git describe --always --dirty)"
build docker.io/library/ticdc-sim:latest . tests/cluster/ticdc-sim.Dockerfile
# What people upgrade from, and roll back to: the newest tag below HEAD, and until there is one, what was given out last.
tag=$(git -c versionsort.suffix=- tag --merged HEAD --no-contains HEAD --sort=-version:refname --list 'v*' | head -n 1)
build_old last "${tag:-0816bc0}"
build_old released 63f47e8 # 0.2.0: its plugin brought the sidecars into the pods
build_old first 63cea1d # given out first: its sidecars came by text that was merged into StatefulSets
if [ ! -e "$cache/images/pause.tar" ] || [ tests/cluster/pause.c -nt "$cache/images/pause.tar" ]; then
  ${CC:-cc} -Os -static -s -o "$cache/images/pause" tests/cluster/pause.c
  from_scratch registry.local/pause:1 "$cache/images/pause" /pause --entrypoint '["/pause"]'
  rm "$cache/images/pause"
  archive registry.local/pause:1 pause
fi
archive docker.io/library/ticdc-drain:latest ticdc-drain
archive docker.io/library/ticdc-sim:latest ticdc-sim
buildah rm --all >/dev/null
buildah rmi --prune >/dev/null # what the last change replaced; the layers of the packages have names
