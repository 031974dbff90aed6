"""The findings of a node. docs/reference/findings.md lists their codes."""

import enum
from dataclasses import dataclass

from . import _library as c


class Severity(enum.IntEnum):
    NOTICE = 0
    WARNING = 1
    CRITICAL = 2


@dataclass(frozen=True)
class Finding:
    """`artillery_finding` of artillery.h. `node` and `chain` are None unless a single one is affected."""

    code: str
    severity: Severity
    node: str | None
    node_name: str
    chain: int | None
    cause: str
    remedy: str
    stops_writes: bool
    stops_reads: bool
    forbids_stop: bool
    is_remote: bool


@dataclass(frozen=True)
class Health:
    findings: list[Finding]

    @property
    def is_healthy(self) -> bool:
        """Whether all findings are notices."""
        return all(each.severity == Severity.NOTICE for each in self.findings)

    @property
    def is_ready(self) -> bool:
        """Whether clients can use this node."""
        return not any(each.stops_writes or each.stops_reads for each in self.findings)


def finding_of(given: c.Finding) -> Finding:
    return Finding(given.code.decode(), Severity(given.severity), given.node.decode() or None, given.node_name.text(),
                   None if given.chain < 0 else given.chain, given.cause.text(), given.remedy.text(),
                   bool(given.stops_writes), bool(given.stops_reads), bool(given.forbids_stop), bool(given.is_remote))


def health_of(result: c.Result) -> Health:
    return Health([finding_of(result.findings[i].contents) for i in range(result.count)])
