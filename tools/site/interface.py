"""Makes the reference of the interface with Doxygen, and finds the public names that have no comment."""

import pathlib
import re
import subprocess
from collections.abc import Iterator
from xml.etree.ElementTree import Element, parse

# The declaration says all about such a member.
DEFINED_BY_THE_LANGUAGE = re.compile(r"= *(default|delete)$")


def comment_of(element: Element) -> str:
    descriptions = element.findall("briefdescription") + element.findall("detaileddescription")
    return "".join(text for each in descriptions for text in each.itertext()).strip()


def needs_comment(member: Element) -> bool:
    return member.get("prot") != "private" and not DEFINED_BY_THE_LANGUAGE.search(member.findtext("argsstring", ""))


def undocumented_members(section: Element) -> Iterator[tuple[str, Element]]:
    """Yields each name with the element that has its location."""
    members = list(filter(needs_comment, section.findall("memberdef")))
    # Doxygen copies the first comment of a group to members without one. That is not meant for a group with a title.
    has_title = section.findtext("header", "") not in ("", "[NOHEADER]")
    for member in members:
        name, comment = member.findtext("name", ""), comment_of(member)
        if not comment or (has_title and member is not members[0] and comment == comment_of(members[0])):
            yield name, member
        for value in member.findall("enumvalue"):
            if not comment_of(value):
                yield f"{name}::{value.findtext('name')}", member


def undocumented_names(scope: Element) -> Iterator[tuple[str, Element]]:
    """Does the same for a class, a namespace or a file."""
    if scope.get("prot") == "private" or scope.get("kind") in ("dir", "page"):
        return
    scope_name = "" if scope.get("kind") == "file" else scope.findtext("compoundname", "")
    if scope_name and not comment_of(scope):
        yield scope_name, scope
    for section in scope.findall("sectiondef"):
        for name, member in undocumented_members(section):
            yield f"{scope_name}::{name}" if scope_name else name, member


def missing_comments(xml: pathlib.Path) -> Iterator[str]:
    for file in xml.glob("*.xml"):
        for scope in parse(file).findall("compounddef"):
            for name, element in undocumented_names(scope):
                place = element.findall("location")[0]
                yield (f"include/{place.get('file')}:{place.get('line')}: {name} is public and has no comment; "
                       "write one with /// (in C: /** */)")


def build(root: pathlib.Path, output: pathlib.Path) -> list[str]:
    """Writes the pages for the headers of the checkout `root` into `output`/api. Returns the problems."""
    settings = f'@INCLUDE = tools/site/Doxyfile\nOUTPUT_DIRECTORY = "{output}"\n'
    run = subprocess.run(["doxygen", "-"], input=settings, cwd=root, check=False, capture_output=True, text=True)
    if run.returncode:
        return [f"doxygen has failed with {run.returncode}: {run.stderr}"]
    return sorted({*run.stderr.splitlines(), *missing_comments(output / "xml")})
