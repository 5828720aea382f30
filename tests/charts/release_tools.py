"""Stands in for the programs of a release that need a container engine or a registry. Its name says for which one.

docker, podman    write a real OCI archive, with a small image for each platform that they were asked for
skopeo, helm      are the real ones, but a push only adds its destination to the file PUSHED, or fails if the
                  destination contains REFUSE, with the text REFUSAL
"""
import hashlib
import io
import json
import os
import pathlib
import shutil
import sys
import tarfile

OCI = "application/vnd.oci.image"
DIGEST = "sha256:" + "ab" * 32


def install(folder, names=("docker", "podman", "skopeo", "helm")):
    """The programs name their interpreter by its path, because the tests give them a PATH without Python."""
    for name in names:
        program = pathlib.Path(folder, name)
        program.write_text(f"#!{sys.executable}\n{pathlib.Path(__file__).read_text()}")
        program.chmod(0o755)


def tar_of(files):
    content = io.BytesIO()
    with tarfile.open(fileobj=content, mode="w") as tar:
        for name, data in files.items():
            member = tarfile.TarInfo(name)
            member.size, member.uid, member.gid = len(data), os.getuid(), os.getgid()
            if name.endswith("/"):
                member.type, member.mode = tarfile.DIRTYPE, 0o755
            tar.addfile(member, io.BytesIO(data))
    return content.getvalue()


def write_archive(path, platforms, is_list=True):
    # skopeo tries to give a folder without an entry to root, which fails for other users.
    files = {"oci-layout": b'{"imageLayoutVersion": "1.0.0"}', "blobs/": b"", "blobs/sha256/": b""}

    def blob(kind, data):
        data = data if isinstance(data, bytes) else json.dumps(data).encode()
        digest = hashlib.sha256(data).hexdigest()
        files[f"blobs/sha256/{digest}"] = data
        return {"mediaType": f"{OCI}.{kind}", "digest": f"sha256:{digest}", "size": len(data)}

    def image(name):
        platform = {"os": "linux", "architecture": name.removeprefix("linux/")}
        layer = blob("layer.v1.tar", tar_of({"usr/share/doc/ticdc-drain/bom.json": name.encode()}))
        config = blob("config.v1+json", {**platform, "rootfs": {"type": "layers", "diff_ids": [layer["digest"]]}})
        manifest = blob("manifest.v1+json", {"schemaVersion": 2, "config": config, "layers": [layer]})
        return {**manifest, "platform": platform}

    index = {"schemaVersion": 2, "manifests": [image(name) for name in platforms]}
    if is_list:
        index = {"schemaVersion": 2, "manifests": [blob("index.v1+json", index)]}
    files["index.json"] = json.dumps(index).encode()
    pathlib.Path(path).write_bytes(tar_of(files))


def option(args, name):
    return args[args.index(name) + 1]


def docker(args):
    if args == ["--version"]:
        print("Docker version 29")
    elif args[:2] == ["buildx", "build"]:
        write_archive(option(args, "--output").partition("dest=")[2], option(args, "--platform").split(","))


def podman(args):
    """As on macOS, where it writes only single images into archives. An image's id is its platform."""
    if args[0] == "build":
        pathlib.Path(option(args, "--iidfile")).write_text(option(args, "--platform"))
    elif args[0] == "save":
        write_archive(option(args, "--output"), [args[-1]], is_list=False)
    elif args[0] not in ("--version", "info"):
        sys.exit(f"podman {args[0]}: not supported")


def push(destination):
    if os.environ.get("REFUSE") and os.environ["REFUSE"] in destination:
        sys.exit(os.environ.get("REFUSAL") or "unauthorized")
    with open(os.environ["PUSHED"], "a") as file:
        print(destination, file=file)


def skopeo(args):
    if not args[-1].startswith("docker://"):
        os.execv(shutil.which("skopeo", path=os.environ["REAL_PATH"]), ["skopeo", *args])
    push(args[-1])
    pathlib.Path(option(args, "--digestfile")).write_text(DIGEST)


def helm(args):
    if args[0] != "push" or "--help" in args:
        os.execv(shutil.which("helm", path=os.environ["REAL_PATH"]), ["helm", *args])
    push(f"{args[2]}/{os.path.basename(args[1])}")
    print(f"Digest: {DIGEST}", file=sys.stderr)


if __name__ == "__main__":
    {"docker": docker, "podman": podman, "skopeo": skopeo, "helm": helm}[os.path.basename(sys.argv[0])](sys.argv[1:])
