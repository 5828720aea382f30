#!/bin/sh
# Fetches a whole Kubernetes without compiling it: fetch_conda.sh CACHE 1.30|1.34. Kubernetes is conda-forge's, and
# containerd and etcd are unpacked from Debian's packages, so that no service is installed. The programs stay in
# CACHE/kubernetes-MINOR until this file changes.
set -eu

minor=$2
case $minor in
  1.30) version=1.30.3 ;;
  1.34) version=1.34.3 ;;
  *)
    echo "KUBERNETES=$minor: the tests have no such Kubernetes. Choose 1.30, 1.34 or 1.37." >&2
    exit 1
    ;;
esac

mkdir -p "$1"
programs=$(cd "$1" && pwd)/kubernetes-$minor
stamp=$(sha256sum <"$0")
[ "$(cat "$programs/complete" 2>/dev/null)" != "$stamp" ] || exit 0

command -v micromamba >/dev/null || {
  echo "Kubernetes $minor comes from conda-forge. Install micromamba (https://mamba.readthedocs.io) into root's PATH." >&2
  echo "Without it, Go builds Kubernetes 1.37 for: make test-cluster KUBERNETES=1.37" >&2
  exit 1
}

echo "cluster: fetching Kubernetes $version"
rm -rf "$programs"
mkdir -p "$programs/debian"
cd "$programs"

micromamba create --quiet --yes --prefix "$programs/conda" --override-channels --channel conda-forge \
  "kubernetes-server=$version" "kubernetes-client=$version"
for name in kube-apiserver kube-controller-manager kube-scheduler kubelet kubectl; do
  ln -s "conda/bin/$name" .
done

# apt's own user may not write here.
download() { apt-get -qq -o APT::Sandbox::User=root download containerd etcd-server; }
download 2>/dev/null || { apt-get -qq update && download; }
for package in ./*.deb; do
  dpkg-deb --extract "$package" debian
done
for name in containerd containerd-shim-runc-v2 ctr etcd; do
  mv "debian/usr/bin/$name" .
done
rm -r debian ./*.deb

echo "$stamp" >complete
