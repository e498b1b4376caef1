"""Evaluates the expressions of a template as Azure does, as far as the templates here use them."""

import base64
import hashlib
import types
from collections.abc import Mapping
from typing import Any

from azure_swarm.arm import catalogue

_LOCATION = "westeurope"
_MONTH = "2026-11-01"


def evaluate(
    template: Mapping[str, Any], group: str, parameters: Mapping[str, Any]
) -> list[dict[str, Any]]:
    """Return the resources that a deployment of a template to a group creates."""
    functions = _make_functions(template, group, parameters)
    return [_evaluate(resource, functions) for resource in template["resources"]]


def evaluate_text(template: Mapping[str, Any], group: str, text: str) -> Any:
    """Return the value of one expression, with the parameters at their defaults."""
    return _evaluate(text, _make_functions(template, group, {}))


def _make_functions(
    template: Mapping[str, Any], group: str, parameters: Mapping[str, Any]
) -> dict[str, Any]:
    def get_parameter(name: str) -> Any:
        declaration = template["parameters"][name]
        return (
            parameters[name]
            if name in parameters
            else _evaluate(declaration["defaultValue"], functions)
        )

    def make_id(type_: str, *names: str) -> str:
        provider, *types_ = type_.split("/")
        assert len(types_) == len(names), (type_, names)
        path = "/".join(
            f"{word}/{name}" for word, name in zip(types_, names, strict=True)
        )
        return f"{catalogue.make_group_id(group)}/providers/{provider}/{path}"

    functions: dict[str, Any] = {
        "parameters": get_parameter,
        "resourceId": make_id,
        "extensionResourceId": lambda scope, type_, name: (
            f"{scope}/providers/{type_}/{name}"
        ),
        "variables": lambda name: _evaluate(template["variables"][name], functions),
        "resourceGroup": lambda: types.SimpleNamespace(
            location=_LOCATION, id=f"/resourceGroups/{group}"
        ),
        "subscription": lambda: types.SimpleNamespace(tenantId=catalogue.SUBSCRIPTION),
        "uniqueString": lambda *words: hashlib.sha256(
            "/".join(words).encode()
        ).hexdigest()[:13],
        "utcNow": {"yyyy-MM-01": _MONTH}.__getitem__,
        "map": lambda items, function: [function(item) for item in items],
        "lambda_": lambda name, form: (
            lambda item: {k: item if v == _mark(name) else v for k, v in form.items()}
        ),
        "lambdaVariables": _mark,
        "concat": lambda *lists: [item for items in lists for item in items],
        "createArray": lambda *items: list(items),
        # As the mocks name it.
        "reference": lambda id_: types.SimpleNamespace(
            ipAddress=f"address-of-{id_.rpartition('/')[2]}"
        ),
        "createObject": lambda *words: dict(zip(words[::2], words[1::2], strict=True)),
        "format": lambda form, *words: form.format(*words),
        "base64": lambda text: base64.b64encode(text.encode()).decode(),
        "empty": lambda value: not value,
        "if_": lambda condition, yes, no: yes if condition else no,
    }
    return functions


def _evaluate(value: Any, functions: dict[str, Any]) -> Any:
    if isinstance(value, dict):
        return {key: _evaluate(item, functions) for key, item in value.items()}
    if isinstance(value, list):
        return [_evaluate(item, functions) for item in value]
    if not isinstance(value, str) or not value.startswith("["):
        return value
    if value.startswith("[["):
        return value[1:]
    # The expressions are valid Python, except for two of its keywords.
    text = value[1:-1].replace("if(", "if_(").replace("lambda(", "lambda_(")
    return eval(text, {"__builtins__": {}}, functions)


def _mark(name: str) -> str:
    """Return the placeholder of a lambda's variable."""
    return f"<{name}>"
