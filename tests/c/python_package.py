"""Installs the package with pip, offline, and uses it from there. Compares its declarations with artillery.h."""
import importlib.util
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

import artillery
from artillery import _library

ROOT = pathlib.Path(__file__).resolve().parents[2]
HEADER = re.sub(r"/\*.*?\*/", "", (ROOT / "include/artillery.h").read_text(), flags=re.S)


class Test(unittest.TestCase):
    def test_the_installed_package_finds_the_library_or_says_how_to_install_it(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        library = pathlib.Path(os.environ["ARTILLERY_LIBRARY"])
        plain = {name: value for name, value in os.environ.items() if name not in ("PYTHONPATH", "ARTILLERY_LIBRARY")}

        def python(*arguments, **variables):
            return subprocess.run([sys.executable, *arguments], env=plain | variables, cwd=folder, text=True,
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=150)

        shutil.copytree(ROOT / "src/python", folder / "source")  # setuptools writes into the source
        done = python("-m", "pip", "install", "--no-index", "--no-build-isolation", "--no-cache-dir",
                      "--disable-pip-version-check", "--target", "site", "./source")
        self.assertEqual(done.returncode, 0, done.stdout)
        shutil.rmtree(folder / "source")
        self.assertTrue((folder / "site/artillery/py.typed").exists())
        self.assertTrue((folder / f"site/artillery-{artillery.library_version()}.dist-info").exists())

        done = python(ROOT / "examples/store.py", PYTHONPATH="site", LD_LIBRARY_PATH=str(library.parent))
        self.assertEqual(done.returncode, 0, done.stdout)
        for wrong in (str(folder / "missing.so"), "libm.so.6"):
            done = python(ROOT / "examples/store.py", PYTHONPATH="site", ARTILLERY_LIBRARY=wrong)
            self.assertRegex(done.stdout, f"(?s)LibraryNotFound.*{re.escape(wrong)}.*apt-get install")

    def test_constants_are_those_of_the_header(self):
        constants = {name: int(value) for name, value in re.findall(r"ARTILLERY_(\w+) = (-?\d+)", HEADER)}
        for prefix, values in {"": artillery.Status, "EVENT_": artillery.EventKind, "CHANGE_": artillery.ChangeKind,
                               "MEMBER_": artillery.MemberState, "MAP_": artillery.MapStatus,
                               "LOSS_": artillery.Loss}.items():
            for one in values:
                self.assertEqual(constants.get(prefix + one.name, 0), one.value, one)

    def test_mypy_knows_all_settings_of_the_library(self):
        known = re.findall(r'^    {"(\w+)",', (ROOT / "src/c/settings.cpp").read_text(), flags=re.M)
        if shutil.which("mypy") is None:
            self.skipTest("this machine has no mypy")
        program = f"""from artillery import Node
Node({", ".join(f"{name}=None" for name in known)})
Node(cluster="shop", expect=3, discover=False, seeds=["a:1"])
Node(clutser="shop")
Node(expect="three")"""
        done = subprocess.run(["mypy", "--strict", "--cache-dir", os.devnull, "-c", program], text=True, timeout=150,
                              cwd=ROOT / "src/python", env={"PATH": os.environ["PATH"]}, capture_output=True)
        self.assertEqual(re.findall(r":(\d+): error", done.stdout), ["4", "5"], done.stdout)

    def test_structures_have_the_members_of_the_header(self):
        for name in ("Version", "Object", "Tag", "Member", "Map", "Event", "Result", "Options", "Step"):
            body = re.search(rf"struct artillery_{name.lower()} {{(.*?)}}", HEADER, flags=re.S)[1]
            self.assertEqual([field[0] for field in getattr(_library, name)._fields_], re.findall(r"(\w+);", body))


if __name__ == "__main__":
    for module in ("pip", "setuptools", "wheel"):
        if importlib.util.find_spec(module) is None:
            print(f"skipped: this machine has no python3-{module}")
            sys.exit(77)
    unittest.main()
