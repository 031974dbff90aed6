"""Finds the Doxygen page of a public header or name."""

import pathlib
from typing import NamedTuple
from xml.etree.ElementTree import Element, parse


class Declaration(NamedTuple):
    name: str  # with all scopes, and a leading "::"
    header: str  # below include/
    url: str  # below api/


def header_of(element: Element) -> str:
    return element.findall("location")[0].get("file", "")


class ApiLinks:
    """Reads the XML output of Doxygen. Headers are paths below include/, and results are URLs below api/."""

    def __init__(self) -> None:
        self.headers: dict[str, str] = {}
        self._types: list[Declaration] = []
        self._members: list[Declaration] = []

    def read(self, xml: pathlib.Path) -> None:
        for file in sorted(xml.glob("*.xml")):
            for scope in parse(file).findall("compounddef"):
                if scope.get("kind") not in ("dir", "page") and scope.get("prot") != "private":
                    self._add(scope)

    def _add(self, scope: Element) -> None:
        name, page = f"::{scope.findtext('compoundname')}", f"{scope.get('id')}.html"
        if scope.get("kind") == "file":
            self.headers[header_of(scope)] = page
            name = ""
        elif scope.get("kind") != "namespace":
            self._types.append(Declaration(name, header_of(scope), page))
        for member in scope.findall("sectiondef/memberdef"):
            if member.get("prot") != "private":
                owner, _, anchor = member.get("id", "").rpartition("_1")
                url = f"{owner}.html#{anchor}"
                self._members.append(Declaration(f"{name}::{member.findtext('name')}", header_of(member), url))

    def url_of(self, text: str, header: str) -> str | None:
        """Returns the URL of the name that the text of a link to `header` is, or None.

        A type has priority over a member, such as its constructor. Only a qualified name may be in another header.
        """
        name = text.strip("`").removesuffix("()")
        found = [each for each in self._types + self._members if each.name.endswith(f"::{name}")]
        best = [each for each in found if each.header == header] or (found if "::" in name else [])
        return best[0].url if best else None
