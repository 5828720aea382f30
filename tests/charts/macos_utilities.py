"""A folder for PATH with the utilities that publishing may use, and only with options that macOS has, too.

tar is bsdtar, as on macOS. The others are this system's programs behind a check of their options. It does not imitate
the old versions of make and bash that macOS has.
"""
import pathlib
import shutil

OPTION_LETTERS = {"cat": "", "cp": "RL", "cut": "cdf", "dirname": "", "grep": "EFiqx", "gzip": "", "ls": "",
                  "mkdir": "p", "mv": "", "rm": "rf", "sed": "ne", "tr": "d", "wc": "c"}
FIND_PRIMARIES = "-name|-o|-path|-type"
# BSD's getopt knows no long options, and none after an operand.
CHECK_OPTIONS = """
has_operand= is_value=
for word; do
  if [ "$is_value" ]; then is_value=; continue; fi
  case $word in
  --) break ;;
  -?*)
    case $has_operand${{word#-}} in *[!{letters}]*) echo "{name}: illegal option $word" >&2; exit 64 ;; esac
    case "{name} $word" in "sed -e" | "cut -"[cdf]) is_value=1 ;; esac ;;
  *) has_operand=/ ;;
  esac
done
"""
CHECK_FIND = f"""
for word; do
  case $word in {FIND_PRIMARIES} | [!-]*) ;; *) echo "find: $word: unknown primary" >&2; exit 1 ;; esac
done
"""


def install(folder):
    def add(name, command, check=""):
        program, _, options = command.partition(" ")
        script = pathlib.Path(folder) / name
        script.write_text(f'#!/bin/sh\n{check}\nexec {shutil.which(program)} {options} "$@"\n')
        script.chmod(0o755)

    for name, letters in OPTION_LETTERS.items():
        command = "sed --posix" if name == "sed" else name
        add(name, command, CHECK_OPTIONS.format(name=name, letters=letters or "_"))
    add("find", "find", CHECK_FIND)
    add("shasum", "sha256sum", '[ "$1 $2" = "-a 256" ] && shift 2 || exit 64')
    add("tar", "bsdtar")
    add("sh", "bash --posix")
    add("make", "make")
