#!/bin/sh
# Runs a command in a copy of this tree, in a Debian that has only make, sudo, GCC 16 and Python 3.15, as an ordinary
# user who may use sudo. `make test-debian` calls it. It needs root and micromamba.
#
#     bare.sh RELEASE COMMAND...        RELEASE: 12 or 13
#
# The system is a folder below /var/tmp, with mount and pid namespaces of its own, and the network of this machine.
# With KEEP=1 the folder stays, and the next run with KEEP=1 continues in it.
set -eu
cd "$(dirname "$0")/../.."
release=$1
shift

fail() {
  echo "test-debian: $*" >&2
  exit 1
}

case $release in
12) suite=bookworm ;;
13) suite=trixie ;;
*) fail "DEBIAN: \"$release\" is not supported. Use 12 or 13." ;;
esac
[ "$(id -u)" = 0 ] || fail "a chroot needs root. Run: sudo make test-debian"
command -v micromamba >/dev/null || fail "GCC and Python come from conda-forge. Install micromamba: https://mamba.readthedocs.io"

folder=/var/tmp/ticdc-drain-debian-$release
root=$folder/root
tree=/home/user/ticdc-drain

bootstrap() {
  echo "test-debian: making a bare Debian $release"
  rm -rf --one-file-system "$root"
  mmdebstrap --quiet --variant=apt --dpkgopt=force-unsafe-io --include=make,sudo,passwd "$suite" "$root" - <<END
deb http://deb.debian.org/debian $suite main
deb http://deb.debian.org/debian-security $suite-security main
END
  printf '127.0.0.1 localhost %s\n::1 localhost\n' "$(uname -n)" >"$root/etc/hosts"
  # curl must trust what this machine trusts, such as a company's proxy.
  cp /etc/ssl/certs/ca-certificates.crt "$root/etc/host-authorities.crt"
  # The programs know the path at which they were installed, so they get the same one inside.
  sh tests/debian/toolchain.sh "$folder/toolchain" "$root/usr/local/bin"
  mkdir -p "$root$folder"
  mv "$folder/toolchain" "$root$folder"
  chroot "$root" useradd --create-home user
  echo 'user ALL=(ALL) NOPASSWD: ALL' >"$root/etc/sudoers.d/user"
}

copy_tree() {
  mkdir -p "$root$tree"
  tar -c --exclude=./.git --exclude=./build --exclude=__pycache__ . | tar -x -C "$root$tree"
  chroot "$root" chown -R user: "$tree"
}

# The mounts and the processes end with the namespaces. sudo needs a mount that honours the setuid bit.
run_as_user() { # COMMAND...
  # shellcheck disable=SC2016 # for the inner shell
  unshare --mount --pid --fork --kill-child sh -ec '
    mount --bind "$0" "$0"
    mount -o remount,bind,suid,exec "$0"
    mount -t proc proc "$0/proc"
    mount --rbind /sys "$0/sys"
    mount --rbind /dev "$0/dev"
    chroot "$0" "$@"' "$root" \
    setpriv --reuid user --regid user --init-groups --reset-env \
    env --chdir="$tree" LANG=C.UTF-8 CURL_CA_BUNDLE=/etc/host-authorities.crt "$@"
}

# The system has setuid programs and a user with sudo, so no other user of this machine may reach it.
[ -d "$folder" ] || mkdir -m 700 "$folder"
[ -O "$folder" ] && [ ! -L "$folder" ] || fail "$folder is not a folder of root's. Remove it."
exec 9<"$folder"
flock --nonblock 9 || fail "another run uses $folder."
if [ -z "${KEEP:-}" ]; then
  trap 'rm -rf --one-file-system "$folder"' EXIT
  trap 'exit 130' INT TERM
fi

[ -n "${KEEP:-}" ] && [ -e "$root/etc/sudoers.d/user" ] || bootstrap
copy_tree
run_as_user "$@" 9<&-
