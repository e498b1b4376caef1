"""Fails, delays and throttles requests to Azure Resource Manager, as Azure may.

`environment` describes the variables that choose them.
https://learn.microsoft.com/azure/azure-resource-manager/management/async-operations
"""

import asyncio
import json
import os
import re
import urllib.parse
from collections.abc import Awaitable, Callable

from azure_swarm.providers import kit
from azure_swarm.sandbox.home import SUBSCRIPTION

# Status, headers and content.
Answer = tuple[int, dict[str, str], kit.Plain]
_Serve = Callable[[str, str, kit.Plain], Awaitable[Answer]]

OPERATION = "Azure-AsyncOperation"
_HELD = f"/subscriptions/{SUBSCRIPTION}/providers/Sandbox/held"
_VARIABLES = ("SANDBOX_THROTTLE", "SANDBOX_FAIL", "SANDBOX_DELAY")
_DELAY_SECONDS = 8
_THROTTLE_SECONDS = 2
_FAILURE = {
    "code": "InternalOperationError",
    "message": "An internal execution error occurred.",
    "details": [{"code": "Sandbox", "message": "SANDBOX_FAIL matches this request."}],
}
# When each throttled request may come again.
_throttled: dict[str, float] = {}


async def answer(
    serve: _Serve,
    url: str,
    method: str,
    target: str,
    body: kit.Plain,
) -> Answer:
    """Answer a request to the server at `url` with trouble, or else let `serve` do it."""
    parts = urllib.parse.urlsplit(target)
    request = f"{method} {parts.path}"
    now = asyncio.get_running_loop().time()

    try:
        throttles, fails, delays = [_is_chosen(name, request) for name in _VARIABLES]
    except ValueError as error:
        return 400, {}, {"error": {"code": "SandboxFailure", "message": str(error)}}

    if throttles:
        if now < _throttled.setdefault(request, now + _THROTTLE_SECONDS):
            limit = {"code": "TooManyRequests", "message": "Too many requests."}
            return 429, {"Retry-After": str(_THROTTLE_SECONDS)}, {"error": limit}
        del _throttled[request]

    if parts.path == _HELD:
        held = json.loads(urllib.parse.unquote(parts.query))
        return await _report(serve, target, held, now)

    if fails and method == "GET":
        return 500, {}, {"error": _FAILURE}
    if method == "GET" or not (fails or delays):
        return await serve(method, target, body)

    # The address contains the request, so no process has to remember it.
    held = {
        "request": [method, target, body],
        "until": now if fails else now + _DELAY_SECONDS,
        "fails": fails,
        "header": "Location" if "/generateCredentials" in target else OPERATION,
    }
    address = f"{url}{_HELD}?{urllib.parse.quote(json.dumps(held))}"
    return 202, {held["header"]: address, "Retry-After": "1"}, {}


def _is_chosen(variable: str, request: str) -> bool:
    pattern = os.environ.get(variable)
    try:
        return bool(pattern and re.search(pattern, request))
    except re.error as error:
        raise ValueError(
            f"{variable} must be a regular expression, such as 'PUT .*/snapshots/'; "
            f"got {pattern!r}."
        ) from error


async def _report(serve: _Serve, address: str, held: kit.Plain, now: float) -> Answer:
    """Say how a held request stands. It is carried out when its time has come."""
    is_operation = held["header"] == OPERATION
    if now < held["until"]:
        later = {held["header"]: address, "Retry-After": "3"}
        return 200 if is_operation else 202, later, {"status": "InProgress"}

    result: Answer = 400, {}, {"error": _FAILURE}
    if not held["fails"]:
        result = await serve(*held["request"])
    _, headers, content = result
    if not is_operation:
        return result
    if OPERATION in headers:
        return await serve("GET", headers[OPERATION], {})
    if "error" in content:
        return 200, {}, {"status": "Failed", "error": content["error"]}
    return 200, {}, {"status": "Succeeded"}
