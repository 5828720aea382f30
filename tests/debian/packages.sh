#!/bin/sh
# Installs those of these Debian packages that are missing, as root or with sudo. Where it cannot, it lists them and
# fails. `make deps` calls it.
#
#     packages.sh PACKAGE...
#
# A system without apt has other names for its packages. There it looks for the libraries and programs in them.
set -eu

has_program() { command -v "$1" >/dev/null; }
has_library() { pkg-config --exists "$@" 2>/dev/null; }

is_installed() { # PACKAGE
  case $1 in
  pkg-config | skopeo) ! has_program "$1" || return 0 ;; # these often come from other packages
  esac
  dpkg-query --show --showformat '${db:Status-Status}\n' "$1" 2>/dev/null | grep -qx installed
}

missing_packages() { # PACKAGE...
  for package; do
    is_installed "$package" || printf ' %s' "$package"
  done
}

# Prints a line if this system lacks what the package has.
name_missing_content() { # PACKAGE
  case $1 in
  libcurl4-openssl-dev) has_library libcurl || echo "libcurl with its headers" ;;
  libjansson-dev) has_library jansson || echo "Jansson with its headers" ;;
  libyaml-dev) has_library yaml-0.1 || echo "LibYAML with its headers" ;;
  libssl-dev) has_library openssl || echo "OpenSSL with its headers" ;;
  libevent-dev) has_library libevent libevent_openssl || echo "libevent with its headers" ;;
  libcmocka-dev) has_library cmocka || echo "cmocka with its headers" ;;
  libc6-dev) [ "$(uname)" = Linux ] || echo "Linux" ;;
  libclang-rt-*-dev | ca-certificates) ;; # they come with clang and curl
  libarchive-tools) has_program bsdtar || echo bsdtar ;;
  gawk | original-awk) ;; # their names differ elsewhere, and the tests use the awks that they find
  containernetworking-plugins) [ -x /usr/lib/cni/bridge ] || echo "the CNI plugins, in /usr/lib/cni" ;;
  mariadb-server-core) has_program mariadb-install-db || echo "MariaDB's server" ;;
  mariadb-client-core) has_program mariadb || echo "MariaDB's client" ;;
  binutils) has_program ar || echo binutils ;;
  iproute2) has_program ip || echo iproute2 ;;
  util-linux) has_program unshare || echo util-linux ;;
  *) has_program "$1" || echo "$1" ;;
  esac
}

check_without_apt() { # PACKAGE...
  missing=$(for package; do name_missing_content "$package"; done)
  [ -n "$missing" ] || return 0
  echo "This system has no apt. Install these, or use the container command in CONTRIBUTING.md:" >&2
  echo "$missing" | sed 's/^/  /' >&2
  return 1
}

# The timeout waits for an apt that is not ours. The descriptor of our lock must not reach a service that apt starts.
apt_get() {
  $sudo env DEBIAN_FRONTEND=noninteractive apt-get -qq -o DPkg::Lock::Timeout=300 "$@" >/dev/null 9<&-
}

install_with_apt() { # PACKAGE...
  [ -n "$(missing_packages "$@")" ] || return 0

  # `apt-get update` fails if another apt runs, so the jobs of a parallel make take turns. Every user can lock a folder.
  exec 9</var/lib/apt
  flock 9
  missing=$(missing_packages "$@")
  [ -n "$missing" ] || return 0

  sudo=
  [ "$(id -u)" = 0 ] || sudo=sudo
  if [ -z "$sudo" ] || has_program sudo; then
    echo "Installing$missing"
    # shellcheck disable=SC2086 # several packages
    ! { apt_get update && apt_get install -y --no-install-recommends $missing; } || return 0
  fi
  echo "Packages are missing. Run this as root, and try again:" >&2
  echo "  apt-get update && apt-get install -y --no-install-recommends$missing" >&2
  return 1
}

if has_program apt-get && has_program dpkg-query; then
  install_with_apt "$@"
else
  check_without_apt "$@"
fi
