"""Writes what is derived from the fields of the settings: the schema in Pulumi.yaml, the
defaults that the commands read, and docs/settings.md.
"""

import json
import re
import textwrap

import yaml

from azure_swarm.components import cluster_settings, inputs
from azure_swarm.components.package import schema
from azure_swarm.stacks import settings

_NOTE = (
    "# `make goldens` writes this section from the fields of the settings, "
    "but for the default of applications.\n"
)
_HEAD = """# Settings

`make goldens` writes this page from the sources. Set a stack's settings in `Pulumi.<stack>.yaml`, or with
`pulumi config set`. There, a key begins with the project's name, as in `notes:workers`. What all stacks share goes into
`Pulumi.yaml`, where you also declare keys of your own. Any other key is refused.

```yaml
config:
  applications: {type: array, items: {type: string}, default: ["notes=../compose.yaml"]}
  location: {type: string, default: northeurope}
```
"""
_TITLES = {
    "stack": "The stack",
    "plan": "Number and sizes of hosts",
    "cluster": "Swarm and applications",
    "hosts": "All hosts",
    "vault": "Key vault",
}
# Pulumi has no type for a list of numbers and strings, or for a boolean that may be `auto`.
_UNTYPED = ("publicPorts", "accessLogs", "unattendedUpgrades")


def describe_groups():
    """Return type, description and default of each setting, by group and key."""
    groups = inputs.read_hints(settings.Settings)
    fields = [field for group in groups.values() for field in inputs.read_hints(group)]
    return {name: _describe_group(group, fields) for name, group in groups.items()}


def _describe_group(group, fields):
    docstrings = schema._read_docstrings(group)
    defaults = json.loads(json.dumps(settings.list_defaults(group)))
    described = {}
    for field, hint in inputs.read_hints(group).items():
        # The fields of a TypedDict tell programs their default in words.
        text = re.sub(r"; default \w+(?=\.)", "", " ".join(docstrings[field].split()))
        for other in fields:
            text = text.replace(f"`{other}`", f"`{cluster_settings.make_key(other)}`")
        entry = {**schema._describe_type(_find_outer_type(hint)), "description": text}
        if field in defaults:
            default = defaults[field]
            entry["default"] = settings.AUTO if default is None else default
        described[cluster_settings.make_key(field)] = entry
    return described


def _find_outer_type(hint):
    """Return the type as Pulumi.yaml declares it, where a map may hold anything."""
    kind, _ = settings._unwrap(hint)
    return dict[str, str] if inputs.describe(kind) == "a map" else kind


def write_project(text):
    """Return a Pulumi.yaml with the schema of today as its last section."""
    applications = yaml.safe_load(text)["config"]["applications"]["default"]
    lines = []
    for group in describe_groups().values():
        for key, entry in group.items():
            lines.append(f"  {key}:")
            if key not in _UNTYPED:
                lines.append(f"    type: {entry['type']}")
            if key not in _UNTYPED and "items" in entry:
                lines.append(f"    items: {{type: {entry['items']['type']}}}")
            lines.append("    description: >-")
            wrapped = textwrap.fill(entry["description"], 114, break_on_hyphens=False)
            lines.append(textwrap.indent(wrapped, " " * 6))
            lines.append(
                f"    default: {json.dumps(entry.get('default', applications))}"
            )
    head = text.partition("\nconfig:\n")[0].removesuffix(f"\n{_NOTE.rstrip()}")
    # A fork that deploys to Azure has its backend recorded at the end of the file.
    _, key, backend = text.removeprefix(head).partition("\nbackend:")
    return f"{head}\n{_NOTE}config:\n" + "\n".join(lines) + (key + backend or "\n")


def write_defaults():
    """Return the defaults as JSON, one to a line."""
    lines = []
    for group in describe_groups().values():
        for key, entry in group.items():
            if "default" in entry:
                lines.append(f'  "{key}": {json.dumps(entry["default"])}')
    return "{\n" + ",\n".join(lines) + "\n}\n"


def write_page():
    """Return the page, with a table for each group."""
    lines = [_HEAD]
    for name, group in describe_groups().items():
        lines += [f"## {_TITLES.get(name, name.capitalize())}", ""]
        lines += ["| setting | default | meaning |", "|---|---|---|"]
        for key, entry in group.items():
            default = "required"
            if "default" in entry:
                default = f"`{json.dumps(entry['default'])}`"
            meaning = re.sub(r"docs/([\w-]+\.md)", r"[\1](\1)", entry["description"])
            lines.append(f"| `{key}` | {default} | {meaning} |")
        lines.append("")
    return "\n".join(lines)
