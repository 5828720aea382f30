#!/bin/sh
# Installs GCC 16 and Python 3.15 from conda-forge, for a Debian whose own are older. The workflows and
# `make test-debian` call it.
#
#     toolchain.sh FOLDER BIN        FOLDER: an absolute path for the packages. BIN gets cc, gcc, gcov and python3
set -eu

fail() {
  echo "toolchain: $*" >&2
  exit 1
}

[ $# = 2 ] || fail "usage: toolchain.sh FOLDER BIN"
folder=$1 bin=$2
[ "${folder#/}" != "$folder" ] || fail "\"$folder\" is not an absolute path."
[ "$(uname -m)" = x86_64 ] || fail "only amd64 is supported."
command -v micromamba >/dev/null || fail "install micromamba: https://mamba.readthedocs.io"

create() { micromamba create --quiet --yes --prefix "$folder/$1" --override-channels --channel conda-forge "$2"; }

# A link in BIN is replaced, so that the program that it names stays as it is.
wrap() { # NAME PROGRAM [FLAG]
  rm -f "$bin/$1"
  printf '#!/bin/sh\nexec "%s" %s "$@"\n' "$folder/$2" "${3:-}" >"$bin/$1"
  chmod 755 "$bin/$1"
}

# GCC links against the libraries beside it first. Python brings its own OpenSSL, so it gets another folder.
create gcc gcc_impl_linux-64=16
create python python=3.15

mkdir -p "$bin"
for name in cc gcc; do
  wrap $name gcc/bin/x86_64-conda-linux-gnu-gcc --sysroot=/ # the system's headers and libraries, not conda-forge's
done
wrap gcov gcc/bin/x86_64-conda-linux-gnu-gcov
wrap python3 python/bin/python3
