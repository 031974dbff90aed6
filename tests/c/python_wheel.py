"""Makes a wheel with this tree's library, installs it in a new environment, and uses it there."""
import email
import importlib.util
import os
import pathlib
import platform
import shutil
import subprocess
import sys
import tempfile
import unittest
import zipfile

import artillery

ROOT = pathlib.Path(__file__).resolve().parents[2]


class Test(unittest.TestCase):
    def test_the_examples_run_with_nothing_but_the_wheel(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

        def run(*command):
            done = subprocess.run(command, env={"PATH": os.environ["PATH"]}, cwd=folder, text=True, timeout=150,
                                  capture_output=True)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
            return done.stdout

        wheel = run(sys.executable, ROOT / "tools/wheel/build.py", os.environ["ARTILLERY_LIBRARY"], folder).strip()
        name = f"artillery-{artillery.library_version()}"
        self.assertEqual(wheel, f"{folder}/{name}-py3-none-linux_{platform.machine()}.whl")
        with zipfile.ZipFile(wheel) as files:
            self.assertLessEqual({"py.typed", "LICENSE-MIT", "LICENSE-APACHE", "THIRD-PARTY-NOTICES"},
                                 {os.path.basename(path) for path in files.namelist()})
            metadata = email.message_from_bytes(files.read(f"{name}.dist-info/METADATA"))
            self.assertIn(b"Root-Is-Purelib: false", files.read(f"{name}.dist-info/WHEEL"))
            self.assertEqual([metadata[field] for field in ("Metadata-Version", "License-Expression", "License")],
                             ["2.4", "MIT OR Apache-2.0", None])
            for licence in metadata.get_all("License-File"):
                self.assertIn(f"{name}.dist-info/licenses/{licence}", files.namelist())
            self.assertRegex(metadata.get_payload(), r"needs the system's .*libc\.so\.6.* GLIBC_2\.\d\d")

        run(sys.executable, "-m", "venv", "--without-pip", "venv")
        python = folder / "venv/bin/python"
        run(sys.executable, "-m", "pip", "--python", python, "install", "--no-index", "--no-cache-dir", "--no-compile",
            "--disable-pip-version-check", wheel)
        [library] = folder.glob("venv/lib/python*/site-packages/artillery/libartillery_c.so.0")
        self.assertNotIn(".symtab", run("readelf", "--sections", library))
        maps = run(python, "-c", "import artillery; artillery.library_version(); print(open('/proc/self/maps').read())")
        self.assertIn(str(library.resolve()), maps)
        self.assertIn("ordered: True", run(python, shutil.copy(ROOT / "examples/store.py", folder)))
        self.assertIn("late report: refused", run(python, shutil.copy(ROOT / "examples/lock.py", folder)))


if __name__ == "__main__":
    for module in ("pip", "setuptools", "wheel"):
        if importlib.util.find_spec(module) is None:
            print(f"skipped: this machine has no python3-{module}")
            sys.exit(77)
    unittest.main()
