"""Requests to Azure Resource Manager, with the login and the cloud that azure-native finds in the environment.

azure-identity is imported with the first request, since most runs send none.
"""

import asyncio
from typing import TYPE_CHECKING, Any

from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport import azure_login

if TYPE_CHECKING:
    from azure.core import PipelineClient
    from azure.core.rest import HttpRequest, HttpResponse

    _Client = PipelineClient[HttpRequest, HttpResponse]

_API_VERSION = "2023-07-01"
_OPERATION_SECONDS = 600
_GONE = 404
_UNAUTHORIZED = 401


class RequestRefused(kit.ResourceError):
    """Azure refused a request; `status` is the HTTP status, 0 if there was no answer."""

    def __init__(self, status: int, message: str) -> None:
        super().__init__(f"Azure Resource Manager: {' '.join(message.split())}")
        self.status = status

    @property
    def is_gone(self) -> bool:
        """True if the resource does not exist."""
        return self.status == _GONE


class ResourceManager:
    """Sends requests. It logs in with the first one to each subscription."""

    def __init__(self) -> None:
        # The addresses of the resource manager, and the clients, by subscription.
        self._clients: dict[str, tuple[str, _Client]] = {}

    async def send(
        self,
        method: str,
        path: str,
        body: kit.Plain | None = None,
        *,
        version: str = _API_VERSION,
    ) -> kit.Plain:
        """Send a request, wait until its operation has ended, and return the answer.

        Raise a `RequestRefused`.
        """
        async with asyncio.timeout(_OPERATION_SECONDS):
            query = f"?api-version={version}"
            status, headers, answer = await asyncio.to_thread(
                self._ask, method, f"{path}{query}", body
            )
            while status == 202 and "Location" in headers:
                await asyncio.sleep(float(headers.get("Retry-After", 1)))
                status, headers, answer = await asyncio.to_thread(
                    self._ask, "GET", headers["Location"]
                )
        return answer

    async def list_all(self, path: str, *, version: str) -> list[kit.Plain]:
        """List resources, from all pages; none if their resource group does not exist.

        Raise a `RequestRefused`.
        """
        items = list[kit.Plain]()
        url = f"{path}?api-version={version}"
        while url:
            try:
                _, _, page = await asyncio.to_thread(self._ask, "GET", url)
            except RequestRefused as error:
                if error.is_gone and not items:
                    return []
                raise
            items += page["value"]
            url = page.get("nextLink") or ""
        return items

    def _ask(
        self, method: str, url: str, body: kit.Plain | None = None
    ) -> tuple[int, Any, kit.Plain]:
        """Send one request, with repetitions if Azure is busy; return status, headers and answer."""
        from azure.core import exceptions

        login = azure_login.find_login()
        subscription = read_subscription(url)
        try:
            if subscription not in self._clients:
                self._clients[subscription] = _log_in(login, subscription)
            endpoint, client = self._clients[subscription]
            response = _send(
                client, method, url if "://" in url else f"{endpoint}{url}", body
            )
        except exceptions.HttpResponseError as error:
            # The whole message repeats Azure's answer, code and all.
            text = (error.error and error.error.message) or error.message
            if (
                isinstance(error, exceptions.ClientAuthenticationError)
                or error.status_code == _UNAUTHORIZED
            ):
                text = f"{text.rstrip('.')}. {azure_login.explain(login)}"
            raise RequestRefused(error.status_code or 0, text) from error
        except exceptions.AzureError as error:
            raise RequestRefused(0, error.message) from error
        return (
            response.status_code,
            response.headers,
            response.json() if response.content else {},
        )


def read_subscription(url: str) -> str:
    """Return the subscription in an id or address; empty if it has none."""
    return url.partition("/subscriptions/")[2].partition("/")[0]


def _log_in(login: azure_login.Login, subscription: str) -> "tuple[str, _Client]":
    """Return the address of the resource manager, and a client that sends the login with each request."""
    from azure.core.pipeline import policies

    host = azure_login.find_host(login, subscription)
    cloud = _send(
        _make_client(), "GET", f"{host}/metadata/endpoints?api-version=2022-09-01"
    ).json()
    place = cloud["authentication"]
    scope = f"{place['audiences'][0].rstrip('/')}/.default"
    credential = azure_login.make_credential(
        login, place["loginEndpoint"], subscription, _fetch
    )
    bearer = policies.BearerTokenCredentialPolicy(credential, scope)
    return cloud["resourceManager"].rstrip("/"), _make_client(bearer)


def _fetch(address: str, bearer: str) -> Any:
    return _send(
        _make_client(), "GET", address, Authorization=f"Bearer {bearer}"
    ).json()


def _make_client(*more: Any) -> "_Client":
    from azure import core
    from azure.core.pipeline import policies

    return core.PipelineClient("", policies=[policies.RetryPolicy(), *more])


def _send(
    client: "_Client",
    method: str,
    url: str,
    body: kit.Plain | None = None,
    **headers: str,
) -> "HttpResponse":
    from azure.core import rest

    response = client.send_request(
        rest.HttpRequest(method, url, json=body, headers=headers)
    )
    response.raise_for_status()
    return response
