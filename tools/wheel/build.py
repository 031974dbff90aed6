#!/usr/bin/python3
"""Makes a wheel of src/python that contains the shared library, and prints its path. Needs no network.

The tag is linux_<processor>, not manylinux: the library uses the system's OpenSSL, and so gets its updates.
"""
import argparse
import importlib.util
import pathlib
import re
import shutil
import subprocess
import sys
import sysconfig
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]
SONAME = "libartillery_c.so.0"
LICENCES = ("LICENSE", "LICENSE-APACHE", "LICENSE-MIT", "THIRD-PARTY-NOTICES")
# A Debian with only Python has these.
SYSTEM_LIBRARIES = re.compile(r"(ld-linux[\w-]*|lib(c|m|gcc_s|stdc\+\+|ssl|crypto))\.so\.\d+")


def run(*command: str | pathlib.Path, folder: pathlib.Path | None = None) -> str:
    if shutil.which(command[0]) is None:
        sys.exit(f"wheel: {command[0]} is missing: install binutils")
    done = subprocess.run(command, cwd=folder, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    if done.returncode != 0:
        sys.exit(f"{done.stdout}wheel: {command[0]} failed; see above")
    return done.stdout


def requirements_of(library: pathlib.Path) -> str:
    """Returns the system's libraries that it needs, and the newest version of each family of their symbols."""
    headers = run("objdump", "--private-headers", library)
    needed = re.findall(r"^\s+NEEDED\s+(\S+)", headers, re.M)
    if others := [name for name in needed if not SYSTEM_LIBRARIES.fullmatch(name)]:
        sys.exit(f"wheel: {library} needs {', '.join(others)}, which a system with only Python lacks: "
                 "build it with the preset release")
    if path := re.search(r"^\s+R(?:UN)?PATH\s+(.*[^:\n])", headers, re.M):
        print(f"wheel: the library looks for others in {path[1]}, so it may work only on this machine", file=sys.stderr)
    versions = re.findall(r" (GLIBC|GLIBCXX|OPENSSL)_([\d.]+)$", headers, re.M)
    newest = dict(sorted(versions, key=lambda one: (one[0], [int(part) for part in one[1].split(".")])))
    return f"{', '.join(needed)}, with the symbols of {', '.join(map('_'.join, newest.items()))}"


def complete_metadata(info: pathlib.Path) -> None:
    """Marks the wheel as platform-specific, and states its licences as in PEP 639, with any version of setuptools."""
    wheel, metadata = info / "WHEEL", info / "METADATA"
    wheel.write_text(wheel.read_text().replace("Root-Is-Purelib: true", "Root-Is-Purelib: false"))
    head, description = metadata.read_text().split("\n\n", 1)
    fields = [re.sub("^License:", "License-Expression:", line) for line in head.splitlines()
              if not line.startswith(("Metadata-Version:", "Dynamic:"))]
    files = [f"License-File: {name}" for name in LICENCES]
    metadata.write_text("\n".join(["Metadata-Version: 2.4", *fields, *files, "", description]))
    (info / "licenses").mkdir()
    for name in LICENCES:
        shutil.copy(ROOT / name, info / "licenses")


def make_wheel(library: pathlib.Path, folder: pathlib.Path) -> pathlib.Path:
    needs = requirements_of(library)
    with tempfile.TemporaryDirectory() as scratch:
        source = pathlib.Path(scratch, "source")
        leftovers = shutil.ignore_patterns("build", "*.egg-info", "__pycache__")
        shutil.copytree(ROOT / "src/python", source, ignore=leftovers)
        run("strip", "--strip-unneeded", "-o", source / "artillery" / SONAME, library)
        with open(source / "README.md", "a") as description:
            description.write(f"\nThis wheel contains the library. It needs the system's {needs}.\n")
        with open(source / "setup.cfg", "a") as settings:
            settings.write(f"[bdist_wheel]\nplat_name = {sysconfig.get_platform()}\n")
        run(sys.executable, "-c", "from setuptools import build_meta; build_meta.build_wheel('dist')", folder=source)
        [made] = source.glob("dist/*.whl")
        run(sys.executable, "-m", "wheel", "unpack", "--dest", source / "unpacked", made)
        [info] = source.glob("unpacked/*/*.dist-info")
        complete_metadata(info)
        run(sys.executable, "-m", "wheel", "pack", "--dest-dir", made.parent, info.parent)
        folder.mkdir(parents=True, exist_ok=True)
        print(f"wheel: it needs {needs}", file=sys.stderr)
        return pathlib.Path(shutil.copy(made, folder))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("library", type=pathlib.Path, help="libartillery_c.so, built for this machine")
    parser.add_argument("folder", type=pathlib.Path, help="where the wheel goes")
    given = parser.parse_args()
    for module in ("setuptools", "wheel"):
        if importlib.util.find_spec(module) is None:
            sys.exit(f"wheel: {sys.executable} has no module {module}: install python3-{module}")
    print(make_wheel(given.library, given.folder))


if __name__ == "__main__":
    main()
