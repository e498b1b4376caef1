"""Writes docs/api/components.md from the sources of the components, where editors find the
same texts.
"""

import ast
import itertools
import pathlib
from collections.abc import Iterator, Mapping, Sequence

_ROOT = pathlib.Path(__file__).parents[1]
_HEAD = """# Components

`make goldens` writes this page from the sources. [programs.md](../programs.md) shows how to use the components. Each takes
a name, these inputs as a dictionary, and Pulumi's resource options. Groups of options are classes with keyword
arguments.
"""
# Other classes that programs pass to components.
_DATA = ("ExistingHost", "HostPlan", "ImageSource")
# Settings have their texts in docs/settings.md, and other languages in their SDKs.
_LEFT_OUT = ("cluster_settings.py", "plan_options.py", "package/*")
_WRAPPERS = ("Annotated", "NotRequired")


def write_page() -> str:
    """Return the page: whole clusters first, then their parts by module."""
    files = sorted(
        [
            file
            for file in (_ROOT / "components").rglob("*.py")
            if not any(map(file.match, _LEFT_OUT))
        ],
        key=lambda file: (file.name != "cluster.py", file),
    )
    groups = {}
    for file in files:
        groups |= _read_classes(file)
    lines = [_HEAD]
    for file in files:
        lines += _describe_module(file, groups)
    return "\n".join(lines)


def _read_classes(file: pathlib.Path) -> dict[str, ast.ClassDef]:
    nodes = ast.parse(file.read_text()).body
    return {node.name: node for node in nodes if isinstance(node, ast.ClassDef)}


def _list_statements(
    node: ast.ClassDef, groups: Mapping[str, ast.ClassDef]
) -> list[ast.stmt]:
    """List the body of a class, and then those of the groups of inputs that it inherits."""
    statements = list(node.body)
    for base in node.bases:
        name = ast.unparse(base).rpartition(".")[2]
        if name in groups:
            statements += _list_statements(groups[name], groups)
    return statements


def _describe_module(
    file: pathlib.Path, groups: Mapping[str, ast.ClassDef]
) -> Iterator[str]:
    classes = _read_classes(file)
    module = f"azure_swarm.{'.'.join(file.relative_to(_ROOT).with_suffix('').parts)}"
    for name, node in classes.items():
        if f"{name}Args" in classes:
            yield from _describe_class(f"## {name}", module, node)
            yield from _make_table(
                "input", _list_statements(classes[f"{name}Args"], groups)
            )
            yield from _make_table("output", node.body)
        elif (name.endswith("Options") and name != "Options") or name in _DATA:
            yield from _describe_class(f"## {name}", module, node)
            yield from _make_table("option", node.body)


def _describe_class(heading: str, module: str, node: ast.ClassDef) -> Iterator[str]:
    text = " ".join((ast.get_docstring(node) or "").split())
    yield from (heading, "", f"`{module}.{node.name}`: {text}", "")


def _make_table(what: str, body: Sequence[ast.stmt]) -> Iterator[str]:
    """Describe the attributes of a class. Inputs and options without a default are required."""
    rows = []
    for field, text in itertools.pairwise(body):
        if isinstance(field, ast.AnnAssign) and isinstance(field.target, ast.Name):
            assert isinstance(text, ast.Expr), f"{field.target.id} needs a docstring."
            assert isinstance(text.value, ast.Constant), (
                f"{field.target.id} needs a docstring."
            )
            if "inputs.Internal[" in ast.unparse(field.annotation):
                continue
            optional = (
                what == "output"
                or field.value is not None
                or "NotRequired" in ast.unparse(field.annotation)
            )
            meaning = " ".join(str(text.value.value).split()).replace("|", "\\|")
            kind = ast.unparse(_unwrap(field.annotation)).replace("|", "\\|")
            rows.append(
                f"| `{field.target.id}`{'' if optional else ' (required)'} | `{kind}` | {meaning} |"
            )
    if rows:
        yield from (f"| {what} | type | meaning |", "|---|---|---|", *rows, "")


def _unwrap(annotation: ast.expr) -> ast.expr:
    """Return a type without its rules."""

    class Unwrapping(ast.NodeTransformer):
        def visit_Subscript(self, node: ast.Subscript) -> ast.AST:
            self.generic_visit(node)
            if not isinstance(node.value, ast.Name) or node.value.id not in _WRAPPERS:
                return node
            return (
                node.slice.elts[0] if isinstance(node.slice, ast.Tuple) else node.slice
            )

    unwrapped = Unwrapping().visit(annotation)
    assert isinstance(unwrapped, ast.expr)
    return unwrapped
