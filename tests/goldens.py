"""Writes the generated files: `python -m tests.goldens`.

They are derived from the program, the catalogue of Azure's types and the schema of the
swarm provider.
"""

import argparse
import json
import os
import pathlib
import sys
from collections.abc import Iterator, Sequence

from azure_swarm import arm
from azure_swarm.arm import catalogue, template
from azure_swarm.operate import environments
from azure_swarm.providers.kit import sdk_source
from azure_swarm.providers.swarm import plugin
from tests import components_page

__all__ = ["PAGE", "ROLE", "SNAPSHOTS", "TEMPLATES", "list_goldens", "main"]

SNAPSHOTS = environments.ROOT / "tests/unit/arm/golden"
TEMPLATES = environments.ROOT / "docs/arm"
SDK = environments.ROOT / "azure_swarm/providers/swarm/sdk.py"
PAGE = environments.ROOT / "docs/components.md"
ROLE = environments.ROOT / "docs/azure-role.json"


def list_goldens() -> Iterator[tuple[pathlib.Path, str]]:
    """List every golden file with its expected content."""
    yield SDK, sdk_source.write_sdk(plugin.make_plugin().schema())
    yield PAGE, components_page.write_page()
    yield ROLE, json.dumps(catalogue.make_role(), indent=2) + "\n"
    for stack in environments.STACKS:
        resources = environments.dry_run(stack).resources
        yield (
            SNAPSHOTS / f"{stack}.yaml",
            arm.format_snapshot(arm.list_azure(resources)),
        )
        yield TEMPLATES / f"{stack}.json", template.format_template(resources)


def main(arguments: Sequence[str]) -> int:
    """Write the golden files and print the names of those that changed."""
    argparse.ArgumentParser(
        prog="python -m tests.goldens", description=__doc__
    ).parse_args(arguments)
    os.chdir(environments.ROOT)
    for file, text in list_goldens():
        if not file.exists() or file.read_text(encoding="utf-8") != text:
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text(text, encoding="utf-8")
            print(file.relative_to(environments.ROOT))
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
