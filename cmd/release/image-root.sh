#!/bin/sh
# Lays out the files of the image. The Dockerfile runs it on Debian, in the folder with LICENSE.
#
#     image-root.sh ROOT PROGRAM VERSION
#
# It never runs PROGRAM, which may be for another architecture: gcc, readelf and strip are that architecture's.
set -eu
root=$1 program=$2 version=$3
libraries=/usr/lib/$(gcc -dumpmachine)
records=$root/var/lib/dpkg/status.d # where scanners look in an image without dpkg
docs=$root/usr/share/doc/ticdc-drain
packages=

# Copies the library with this soname, and those that it needs.
add_library() {
  [ ! -e "$root$libraries/$1" ] || return 0
  file=$(realpath -e "$libraries/$1")
  cp --parents "$file" "$root"
  [ "$file" = "$libraries/$1" ] || ln -s "$file" "$root$libraries/$1"
  add_owner_of "$file"
  add_libraries_of "$file"
}

add_libraries_of() {
  section=$(readelf --dynamic "$1")
  for soname in $(echo "$section" | sed -n 's/.*(NEEDED).*\[\(.*\)\]/\1/p'); do
    add_library "$soname"
  done
}

# Records which package a file is from, and copies that package's licence.
add_owner_of() {
  owner=$(dpkg-query --search "$1")
  package=${owner%%: *} # NAME:ARCHITECTURE
  name=${package%:*}
  md5sum "$1" | sed 's|  /|  |' >>"$records/$name.md5sums"
  [ ! -e "$records/$name" ] || return 0
  dpkg-query --status "$package" >"$records/$name"
  install -D -m 644 "/usr/share/doc/$name/copyright" "$root/usr/share/doc/$name/copyright"
  packages="$packages $package"
}

# The kernel looks for the dynamic loader at the path that the program names.
add_loader() {
  loader=$(readelf --program-headers "$program" | sed -n 's/.*interpreter: \(.*\)\]/\1/p')
  add_library "$(basename "$loader")"
  mkdir -p "$root$(dirname "$loader")"
  ln -s "$libraries/$(basename "$loader")" "$root$loader"
}

# One entry of the SBOM. Debian files its security advisories under the source package, which trivy reads from the
# properties, and syft and grype from the purl.
sbom_component() {
  # shellcheck disable=SC2016,SC2046 # five fields of dpkg-query, none with a space
  set -- $(dpkg-query --show -f '${Package} ${Version} ${Architecture} ${source:Package} ${source:Version}' "$1")
  purl="pkg:deb/debian/$1@$(url_encoded "$2")?arch=$3&distro=debian-$debian&upstream=$4%40$(url_encoded "$5")"
  cat <<END
    {"type": "library", "bom-ref": "$1", "name": "$1", "version": "$2",
     "purl": "$purl",
     "properties": [{"name": "aquasecurity:trivy:SrcName", "value": "$4"},
                    {"name": "aquasecurity:trivy:SrcVersion", "value": "$5"}]},
END
}

url_encoded() {
  echo "$1" | sed 's/+/%2B/g; s/:/%3A/g'
}

sbom() {
  debian=$(cat /etc/debian_version)
  cat <<END
{
  "bomFormat": "CycloneDX",
  "specVersion": "1.5",
  "version": 1,
  "metadata": {
    "timestamp": "$(date -u +%FT%TZ)",
    "component": {"type": "container", "bom-ref": "ticdc-drain", "name": "ticdc-drain", "version": "$version",
                  "licenses": [{"license": {"id": "Apache-2.0"}}]}
  },
  "components": [
END
  for package in $packages; do
    sbom_component "$package"
  done
  cat <<END
    {"type": "operating-system", "bom-ref": "debian", "name": "debian", "version": "$debian"}
  ]
}
END
}

mkdir -p "$root/etc" "$root/usr/local/bin" "$records" "$docs"
strip -o "$root/usr/local/bin/ticdc-drain-sidecar" "$program"
add_libraries_of "$program"
add_loader
echo 'hosts: files dns' >"$root/etc/nsswitch.conf"
cp --dereference /etc/os-release /etc/debian_version "$root/etc/"
cp -RL --parents /usr/share/common-licenses "$root" # the packages' copyright files refer to these texts
install -m 644 LICENSE "$docs/"
sbom >"$docs/bom.json"
