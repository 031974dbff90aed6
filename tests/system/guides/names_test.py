"""Checks that the flags and settings which the manual names in inline code exist in the sources."""

import pathlib
import re
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[3]
# The flags of other programs, by the page that names them.
OTHER_FLAGS = {
    "building": {"--binarysource", "--exclude-libs"},
    "etcd": {"--auto-compaction-retention", "--bump-revision", "--client-cert-auth", "--max-txn-ops"},
    "kubernetes": {"--force-conflicts", "--reuse-values"},
    "simulator": {"--hashes", "--jobs"},
}
FLAG = r"--[a-z][a-z-]*"


def code_in(folder: str) -> str:
    """Returns all C++ code below a folder, without lines of comments."""
    return re.sub(r"(?m)^ *//.*", "", "\n".join(file.read_text() for file in (ROOT / folder).rglob("*.[ch]pp")))


FLAGS = set(re.findall(rf'[",]({FLAG})(?=[",])', code_in("tools/artillery"))) | {"--help"}
HEADERS = code_in("include")


def has_member(owner: str, member: str) -> bool:
    bodies = re.findall(rf"(?ms)^(?:struct|class) {owner}\b[^;{{]*\{{.*?^\}};", HEADERS)
    return any(re.search(rf"\b{member}\b", body) for body in bodies)


def unknown_names(text: str) -> set[str]:
    unknown: set[str] = set()
    for span in re.findall(r"`([^`\n]+)`", text):
        if span.startswith(("--", "artillery ")):
            unknown |= set(re.findall(FLAG, span)) - FLAGS
        settings = re.findall(r"\b(\w*(?:config|options))::(\w+)", span)
        unknown |= {f"{owner}::{member}" for owner, member in settings if not has_member(owner, member)}
    return unknown


class Names(unittest.TestCase):
    def test_a_setting_of_another_type_and_an_unknown_flag_are_reported(self) -> None:
        text = "`replica_config::sessions_max`, `node_config::sessions_max`, `artillery agent --dir d --sessions-max 9`"
        self.assertEqual(unknown_names(text), {"node_config::sessions_max", "--sessions-max"})

    def test_the_manual_names_only_flags_and_settings_that_exist(self) -> None:
        pages = [page for page in sorted(ROOT.glob("docs/*/*.md")) if page.parent.name != "internals"]
        self.assertTrue(pages)
        for page in pages:
            with self.subTest(page=str(page.relative_to(ROOT))):
                self.assertFalse(unknown_names(page.read_text()) - OTHER_FLAGS.get(page.stem, set()),
                                 "correct the page, or add another program's flag to OTHER_FLAGS")


if __name__ == "__main__":
    unittest.main()
