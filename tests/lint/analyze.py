"""Runs cppcheck and clang-tidy on the C files that have not passed them in their present form.

    analyze.py FOLDER 'COMPILER FLAGS' FILE...

Analyzing all files takes minutes, so FOLDER records each pass under a digest of what the analyzers read: the file, its
headers and their own settings. The digest also covers their versions and their commands.
The variable CPPCHECK names that program, if it is not the one on PATH.
"""

import concurrent.futures
import hashlib
import os
import pathlib
import shlex
import subprocess
import sys

CPPCHECK = (os.environ.get("CPPCHECK", "cppcheck"), "--quiet", "--std=c23", "--error-exitcode=1",
            "--enable=warning,portability", "--inline-suppr", "-Ipkg-c", "--suppress=varFuncNullUB",
            "--suppress=missingIncludeSystem")
SETTINGS = ".clang-tidy"  # clang-tidy must read no other settings, because the digest covers only these
CLANG_TIDY = ("clang-tidy-22", "--quiet", f"--config-file={SETTINGS}")


def commands_for(source: str, flags: list[str]) -> list[list[str]]:
    return [[*CPPCHECK, source], [*CLANG_TIDY, source, "--", *flags]]


def digest_of(source: str, flags: list[str], versions: list[bytes]) -> str:
    rule = subprocess.check_output(["cc", "-M", *flags, source], text=True)
    files = [SETTINGS, *shlex.split(rule.replace("\\\n", " "))[1:]]
    contents = [pathlib.Path(name).read_bytes() for name in files]
    return hashlib.sha256(repr((versions, commands_for(source, flags), contents)).encode()).hexdigest()


def passes(source: str, flags: list[str]) -> bool:
    for command in commands_for(source, flags):
        done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, errors="replace", check=False)
        if done.returncode:
            print(f"---- {command[0]} {source}\n{done.stdout}", flush=True)
            return False
    return True


def check(source: str, flags: list[str], versions: list[bytes], passed: pathlib.Path) -> str:
    """Returns "passed earlier", "passed" or "failed"."""
    digest = digest_of(source, flags, versions)
    if (passed / digest).exists():
        return "passed earlier"
    if not passes(source, flags):
        return "failed"
    # After an edit during the analysis, it is unknown which text has passed.
    if digest_of(source, flags, versions) == digest:
        (passed / digest).touch()
    return "passed"


def main(folder: str, flags: str, *sources: str) -> bool:
    passed = pathlib.Path(folder)
    passed.mkdir(parents=True, exist_ok=True)
    versions = [subprocess.check_output([analyzer[0], "--version"]) for analyzer in (CPPCHECK, CLANG_TIDY)]
    print(f"cppcheck and clang-tidy: {len(sources)} files. The first run takes minutes.", flush=True)
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        results = list(pool.map(lambda source: check(source, shlex.split(flags), versions, passed), sources))
    counts = [f"{results.count(result)} {result}" for result in ("passed earlier", "passed", "failed")]
    print("cppcheck and clang-tidy:", ", ".join(counts))
    return "failed" not in results


if __name__ == "__main__":
    try:
        sys.exit(not main(*sys.argv[1:]))
    except subprocess.CalledProcessError as error:
        sys.exit(f"{shlex.join(error.cmd)} failed")
