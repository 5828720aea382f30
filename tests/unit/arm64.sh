#!/bin/sh
# The unit tests on arm64: cross-compiled against Debian's libraries for it, and run under qemu's emulation of single programs.
# `make unit-arm64` calls it.
#
#     arm64.sh FOLDER PACKAGE...        FOLDER: where the libraries are kept, apart from the machine's own packages
#
# Two programs stay out, which are about the memory of a process: qemu sets no limit (test_base_memory), and what it counts is its own
# memory (test_net_http_server).
set -eu
cd "$(dirname "$0")/../.."
root=$1 build=build/arm64
shift

if [ "$(cat "$root.packages" 2>/dev/null)" != "$*" ]; then
  rm -rf "$root" "$root.packages"
  mkdir -p "$root"
  mode=root
  [ "$(id -u)" = 0 ] || mode=chrootless # nothing is run in it
  mmdebstrap --quiet --mode=$mode --variant=extract --architectures=arm64 --include="$*" --format=tar \
    bookworm "$root.tar"
  tar -x -f "$root.tar" -C "$root" --exclude='./dev/*'
  rm "$root.tar"
  echo "$*" >"$root.packages"
fi

export PKG_CONFIG_LIBDIR="$root/usr/lib/aarch64-linux-gnu/pkgconfig" PKG_CONFIG_SYSROOT_DIR="$root" QEMU_LD_PREFIX="$root"
# Debian has no GCC 16 for arm64 to cross-compile with, and the GCC of Debian 12 does not know C23.
compile() { make -s -j"$(nproc)" BUILD=$build CC="clang-22 --target=aarch64-linux-gnu --sysroot=$root" "$@"; }
rm -rf $build/unit $build/emulated # of tests that are no more, or not asked for
mkdir -p $build/emulated
compile $build/tests/unit/emulated.o
LDFLAGS=$build/tests/unit/emulated.o compile unit-programs
rm -f $build/unit/test_base_memory $build/unit/test_net_http_server
for program in $build/unit/*; do
  [ -e "$program" ] || { echo "no unit test that runs on arm64 has such a name" >&2 && exit 1; }
  printf '#!/bin/sh\nexec qemu-aarch64 %s\n' "$program" >"$build/emulated/${program##*/}"
done
chmod +x $build/emulated/*
"${PYTHON:-python3}" tests/unit/run.py $build/emulated/*
