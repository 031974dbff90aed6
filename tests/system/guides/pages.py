"""Reads a guide: its code blocks, and the comments that say what to do with them (README.md)."""

import dataclasses
import pathlib
import re
import textwrap

ROOT = pathlib.Path(__file__).resolve().parents[3]
# Programs that a machine of namespaces does not have. A block that uses one must say so.
REPLACED = ("apt-get", "systemctl", "journalctl", "g++", "kubectl", "helm")


class Wrong(Exception):
    """A guide, or what its commands did, is wrong."""


@dataclasses.dataclass
class Step:
    place: str  # file and line
    verb: str
    words: list
    options: list
    text: str = ""
    shown: str = ""  # the output that the guide shows

    @property
    def repeats(self):
        return "repeat" in self.options


WITH_BLOCK = ("on", "file", "from", "not")
WITHOUT_BLOCK = ("after", "copy", "lose", "unseen")
PART = re.compile(r"^<!-- (?!end of results)(?P<mark>[^\n]*?) -->$"
                  r"|^ *```(?P<language>[\w+]*)\n(?P<text>.*?)^ *```$", re.M | re.S)


def read_mark(place, mark):
    if mark.startswith("unseen on "):
        machines, _, command = mark.removeprefix("unseen on ").partition(": ")
        return Step(place, "unseen", machines.split(), [], command + "\n")
    first, *options = mark.split("; ")
    verb, *words = first.split()
    if verb not in WITH_BLOCK + WITHOUT_BLOCK:
        raise Wrong(f"{place}: unknown comment '{mark}'; tests/system/guides/README.md lists the known ones")
    for option in options:
        if option != "repeat" and not re.fullmatch(r"stand-in for [^:]+: .+", option):
            raise Wrong(f"{place}: unknown option '{option}'; expected 'repeat' or 'stand-in for PROGRAM: REASON'")
    return Step(place, verb, words, options)


def guides() -> dict[str, pathlib.Path]:
    """Returns the guides by name. A guide is a page of the manual with at least one of the comments."""
    marked = re.compile(rf"^<!-- ({'|'.join(WITH_BLOCK + WITHOUT_BLOCK)}) ", re.M)
    found: dict[str, pathlib.Path] = {}
    for path in [*sorted(ROOT.glob("docs/*/*.md")), ROOT / "README.md"]:
        if marked.search(path.read_text()) and found.setdefault(path.stem, path) != path:
            raise Wrong(f"the guides {found[path.stem]} and {path} have the same name; rename one")
    if not found:
        raise Wrong("no page matches docs/*/*.md and has a marked block; correct the pattern here and in CMakeLists.txt")
    return found


def read(name):
    """Returns the steps of a guide."""
    path = guides()[name]
    page = path.read_text()
    steps = []
    for part in PART.finditer(page):
        place = f"{path.relative_to(ROOT)}:{page.count(chr(10), 0, part.start()) + 1}"
        last = steps[-1] if steps else None
        lacks_block = last and last.verb in WITH_BLOCK and not last.text
        if part["mark"] and not lacks_block:
            steps.append(read_mark(place, part["mark"]))
        elif part["mark"]:
            break
        elif lacks_block:
            last.text = part["text"]
        elif part["language"] == "text" and last and last.verb == "on" and not last.shown:
            last.shown = part["text"]
        else:
            raise Wrong(f"{place}: no comment says what to do with this block; see tests/system/guides/README.md")
    if steps and steps[-1].verb in WITH_BLOCK and not steps[-1].text:
        raise Wrong(f"{steps[-1].place}: no block follows this comment")
    return steps


def missing_line(shown, output):
    """Returns the first shown line that the output lacks, or None. `…` stands for any text."""
    lines = [" ".join(line.split()) for line in output.splitlines()]
    for line in filter(str.strip, shown.splitlines()):
        pattern = ".*".join(map(re.escape, " ".join(line.split()).split("…")))
        if not any(re.fullmatch(pattern, each) for each in lines):
            return line
    return None


def check_excerpt(step):
    """The lines of an excerpt follow each other in its file, except where a line `…` stands."""
    def without_indentation(text):
        return "\n" + "".join(line.strip() + "\n" for line in text.splitlines() if line.strip())

    source = ROOT / step.words[0]
    if not source.is_file():
        raise Wrong(f"{step.place}: there is no file {step.words[0]}")
    rest = without_indentation(source.read_text())
    for part in re.split(r"^ *…\n", step.text, flags=re.M):
        _, found, rest = rest.partition(without_indentation(part))
        if not found:
            raise Wrong(f"{step.place}: {step.words[0]} does not have these lines; copy them again:\n{part}")
        rest = "\n" + rest


def check_readme():
    """The README shows a part of the example."""
    shown = (ROOT / "README.md").read_text().partition("```cpp\n")[2].partition("```")[0]
    if not shown or textwrap.indent(shown, "  ") not in (ROOT / "examples/hello.cpp").read_text():
        raise Wrong("examples/hello.cpp does not have the lines that README.md shows; copy them again")


def check(name):
    """Checks what needs no machines."""
    for step in read(name):
        if step.verb == "from":
            check_excerpt(step)
        if step.verb == "after" and " ".join(step.words) not in guides():
            raise Wrong(f"{step.place}: expected 'after GUIDE', with one of: {', '.join(guides())}")
        if step.verb == "not" and (step.words[:1] != ["run:"] or len(step.words) < 2):
            raise Wrong(f"{step.place}: expected 'not run: REASON'")
        declared = " ".join(option.partition(":")[0] for option in step.options)
        for program in REPLACED if step.verb == "on" else ():
            if re.search(rf"(^|[&|;] ){re.escape(program)} ", step.text, re.M) and program not in declared:
                raise Wrong(f"{step.place}: add '; stand-in for {program}: REASON' to the comment")
