"""Certificates for scenarios that speak TLS, made with the openssl command: an authority, and what it signs."""

import os
import subprocess


def _openssl(*args):
    subprocess.run(["openssl", *args], check=True, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE)


def make_authority(folder, name="ca"):
    key, certificate = os.path.join(folder, f"{name}.key"), os.path.join(folder, f"{name}.crt")
    _openssl("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2", "-subj", f"/CN={name}",
             "-addext", "keyUsage=critical,keyCertSign", "-keyout", key, "-out", certificate)  # Python 3.13 demands the key usage
    return certificate


def sign(folder, name, hosts=(), authority="ca", days=2):
    """NAME.crt and NAME.key, valid for these hosts, IP addresses or names; files of that name are replaced. Returns both paths."""
    key, certificate, request = (os.path.join(folder, f"{name}.{kind}") for kind in ("key", "crt", "csr"))
    extensions = os.path.join(folder, f"{name}.ext")
    with open(extensions, "w", encoding="utf-8") as out:
        out.write("subjectAltName=" + ",".join(f"{'IP' if host[0].isdigit() else 'DNS'}:{host}" for host in hosts or [name]))
    _openssl("req", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", f"/CN={name}", "-keyout", key + ".new",
             "-out", request)
    _openssl("x509", "-req", "-in", request, "-CA", os.path.join(folder, f"{authority}.crt"), "-CAkey",
             os.path.join(folder, f"{authority}.key"), "-CAcreateserial", "-days", str(days), "-extfile", extensions, "-out", certificate + ".new")
    os.replace(key + ".new", key)
    os.replace(certificate + ".new", certificate)
    return certificate, key
