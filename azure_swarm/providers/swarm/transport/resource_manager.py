"""An Azure Resource Manager client that uses the same login and cloud as azure-native.

azure-identity is imported on the first request, because most runs do not call Azure.
"""

import asyncio
from collections.abc import Awaitable
from typing import TYPE_CHECKING, Any

from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport import azure_login

if TYPE_CHECKING:
    from azure.core import PipelineClient
    from azure.core.rest import HttpRequest, HttpResponse

    _Client = PipelineClient[HttpRequest, HttpResponse]


_API_VERSION = "2023-07-01"
_OPERATION_SECONDS = 600
_OPERATION = "Azure-AsyncOperation"
_ENDED = ("Succeeded", "Failed", "Canceled")
# Azure's rate limits apply per minute.
_THROTTLE_SECONDS = 120
POLL_SECONDS = 5
"""The polling interval if Azure sends no Retry-After header. Azure allows 12 reads a minute."""
_ACCEPTED = 202
_UNAUTHORIZED = 401
_FORBIDDEN = 403
_GONE = 404
_THROTTLED = 429


class RequestRefused(kit.ResourceError):
    """An Azure request failed. `status` is the HTTP status, or 0 if there was no response."""

    def __init__(self, status: int, message: str, headers: Any = None) -> None:
        super().__init__(f"Azure Resource Manager: {' '.join(message.split())}")
        self.status = status
        self.headers = headers or {}

    @property
    def is_gone(self) -> bool:
        """True if the resource does not exist."""
        return self.status == _GONE


class ResourceManager:
    """An Azure Resource Manager client that logs in on its first request to each subscription."""

    def __init__(self) -> None:
        # The Resource Manager URL and the client for each subscription.
        self._clients: dict[str, tuple[str, _Client]] = {}

    async def send(
        self,
        method: str,
        path: str,
        body: kit.Plain | None = None,
        *,
        version: str = _API_VERSION,
    ) -> kit.Plain:
        """Send a request, wait for any asynchronous operation, and return the response body.

        Raises `RequestRefused`.
        """
        url = f"{path}?api-version={version}"
        try:
            async with asyncio.timeout(_OPERATION_SECONDS):
                return await self._complete(method, url, body)
        except TimeoutError as error:
            raise RequestRefused(
                0,
                f"{method} {path} did not finish within {_OPERATION_SECONDS} s. "
                "Run the command again.",
            ) from error

    async def _complete(
        self,
        method: str,
        url: str,
        body: kit.Plain | None,
    ) -> kit.Plain:
        """Send a request and poll any asynchronous operation until its result is available.

        https://learn.microsoft.com/azure/azure-resource-manager/management/async-operations
        """
        status, headers, answer = await self._request(method, url, body)
        path = url.partition("?")[0]
        # Generated passwords are returned only by the `Location` URL.
        is_followed = _OPERATION in headers and "/generateCredentials" not in path
        has_ended = is_followed and await self._wait_for_operation(path, headers)
        is_under_way = _read_state(answer) not in _ENDED or is_followed

        pause = 0 if has_ended else _read_pause(headers)
        while status == _ACCEPTED and "Location" in headers:
            await asyncio.sleep(pause)
            status, headers, answer = await self._request("GET", headers["Location"])
            pause = _read_pause(headers)

        if method in ("PUT", "PATCH") and is_under_way and not has_ended:
            return await self._wait_for_resource(url, headers)
        return answer

    async def _wait_for_operation(self, path: str, headers: Any) -> bool:
        """Poll the Azure-AsyncOperation URL and return True once the operation succeeds.

        Only this URL reports why an operation failed. Return False if reading it is forbidden, as
        with a narrow custom role.
        """
        address = headers[_OPERATION]
        while True:
            await asyncio.sleep(_read_pause(headers))
            try:
                status, headers, found = await self._request("GET", address)
            except RequestRefused as error:
                if error.status == _FORBIDDEN:
                    return False
                raise
            if found["status"] == "Succeeded":
                return True
            if found["status"] in _ENDED:
                error_found = found.get("error") or {}
                code = error_found.get("code", found["status"])
                reason = read_reason(error_found)
                raise RequestRefused(status, f"{path} failed with {code}: {reason}")

    async def _wait_for_resource(self, url: str, headers: Any) -> kit.Plain:
        """Poll a resource until its provisioning has finished, and return the resource."""
        while True:
            await asyncio.sleep(_read_pause(headers))
            status, headers, found = await self._request("GET", url)
            state = _read_state(found)
            if state == "Succeeded":
                return found
            if state in _ENDED:
                path = url.partition("?")[0]
                raise RequestRefused(status, f"{path} is in the state {state}.")

    async def _request(
        self,
        method: str,
        url: str,
        body: kit.Plain | None = None,
    ) -> tuple[int, Any, kit.Plain]:
        """Send a request, retrying after the Retry-After delay if Azure throttles it."""
        waited = 0.0
        while True:
            try:
                return await asyncio.to_thread(self._ask, method, url, body)
            except RequestRefused as error:
                pause = max(1, _read_pause(error.headers))
                waited += pause
                if error.status != _THROTTLED or waited > _THROTTLE_SECONDS:
                    raise
            await asyncio.sleep(pause)

    async def list_all(self, path: str, *, version: str) -> list[kit.Plain]:
        """List resources from all result pages, or return [] if the resource group is missing.

        Raises `RequestRefused`.
        """
        items: list[kit.Plain] = []
        url = f"{path}?api-version={version}"
        while url:
            try:
                _, _, page = await self._request("GET", url)
            except RequestRefused as error:
                if error.is_gone and not items:
                    return []
                raise
            items += page["value"]
            url = page.get("nextLink") or ""
        return items

    def _ask(
        self,
        method: str,
        url: str,
        body: kit.Plain | None = None,
    ) -> tuple[int, Any, kit.Plain]:
        """Send a blocking request with the SDK's retries, and return status, headers and body."""
        try:
            from azure.core import exceptions
        except ModuleNotFoundError as error:
            # `destroy` and `refresh` use the provider plugin of the program that ran last.
            raise kit.ResourceError(
                "The provider of azure-swarm-core cannot call Azure. "
                "Run `python -m azure_swarm.plugins` where azure-swarm is installed."
            ) from error

        login = azure_login.find_login()
        subscription = read_subscription(url)
        try:
            if subscription not in self._clients:
                self._clients[subscription] = _log_in(login, subscription)
            endpoint, client = self._clients[subscription]
            address = url if "://" in url else f"{endpoint}{url}"
            response = _send(client, method, address, body)
        except exceptions.HttpResponseError as error:
            # Prefer Azure's own message. The exception's text repeats it with the error code.
            text = (error.error and error.error.message) or error.message
            for detail in error.error.details if error.error else ():
                text += f" {detail.message}"
            is_login_error = isinstance(error, exceptions.ClientAuthenticationError)
            if is_login_error or error.status_code == _UNAUTHORIZED:
                text = f"{text.rstrip('.')}. {azure_login.explain(login)}"
            headers = getattr(error.response, "headers", None)
            raise RequestRefused(error.status_code or 0, text, headers) from error
        except exceptions.AzureError as error:
            raise RequestRefused(0, error.message) from error

        answer = response.json() if response.content else {}
        return response.status_code, response.headers, answer


async def ignore_gone[T](request: Awaitable[T]) -> T | None:
    """Await an Azure request and return its result, or None if the resource does not exist."""
    try:
        return await request
    except RequestRefused as error:
        if not error.is_gone:
            raise
        return None


def _read_pause(headers: Any) -> float:
    """Return the Retry-After delay in seconds, or the default polling interval."""
    seconds = headers.get("Retry-After", "")
    return float(seconds) if seconds.isdecimal() else POLL_SECONDS


def read_reason(error: kit.Plain) -> str:
    """Join an Azure error's message with its nested details, which often hold the real cause."""
    details = [read_reason(detail) for detail in error.get("details") or ()]
    return " ".join([error.get("message") or "Azure gave no reason.", *details])


def _read_state(resource: kit.Plain) -> str:
    """Return a resource's provisioning state, defaulting to "Succeeded".

    Resources without a provisioning state are changed synchronously.
    """
    properties = resource.get("properties") or {}
    return str(properties.get("provisioningState", "Succeeded"))


def read_subscription(url: str) -> str:
    """Return the subscription id in a resource id or URL, or "" if there is no subscription."""
    path = url.partition("?")[0]
    rest = path.partition("/subscriptions/")[2]
    return rest.partition("/")[0]


def _log_in(login: azure_login.Login, subscription: str) -> tuple[str, _Client]:
    """Return the Resource Manager URL and an authenticated client for it."""
    from azure.core.pipeline import policies

    host = azure_login.find_host(login, subscription)
    metadata_url = f"{host}/metadata/endpoints?api-version=2022-09-01"
    cloud = _send(_make_client(), "GET", metadata_url).json()

    authentication = cloud["authentication"]
    audience = authentication["audiences"][0].rstrip("/")
    scope = f"{audience}/.default"
    authority = authentication["loginEndpoint"]
    credential = azure_login.make_credential(login, authority, subscription, _fetch)
    bearer = policies.BearerTokenCredentialPolicy(credential, scope)
    return cloud["resourceManager"].rstrip("/"), _make_client(bearer)


def _fetch(address: str, bearer: str) -> Any:
    response = _send(_make_client(), "GET", address, Authorization=f"Bearer {bearer}")
    return response.json()


def _make_client(*more: Any) -> _Client:
    from azure import core
    from azure.core.pipeline import policies

    return core.PipelineClient("", policies=[policies.RetryPolicy(), *more])


def _send(
    client: _Client,
    method: str,
    url: str,
    body: kit.Plain | None = None,
    **headers: str,
) -> HttpResponse:
    from azure.core import rest

    request = rest.HttpRequest(method, url, json=body, headers=headers)
    response = client.send_request(request)
    response.raise_for_status()
    return response
