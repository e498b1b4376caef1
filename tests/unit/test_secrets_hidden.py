"""The repr of objects hides their secrets, since it appears in logs and error reports."""

import pytest

from azure_swarm import arm, boot, compose, ssh
from azure_swarm.components import inputs
from azure_swarm.compose import model
from azure_swarm.providers import kit

_SECRET = "s3cret"
_SPECS = {"password": {"Data": _SECRET}}


@pytest.mark.parametrize(
    "value",
    [
        ssh.SshAccess(operator_private_key=_SECRET, ca_public_key="ssh-ed25519 AAAA"),
        boot.HostKeys(
            "web-0", _SECRET, "ssh-ed25519 AAAA", "certificate", "ssh-ed25519 OPERATOR"
        ),
        kit.CheckResult({"data": _SECRET}),
        kit.CreateResult("it", {"value": _SECRET}),
        kit.ReadResult("it", {"value": _SECRET}, {"data": _SECRET}),
        inputs.Hidden(_SECRET),
        model.Options({"PASSWORD": _SECRET}),
        compose.StackSpec({}, {}, {}, _SPECS, {}, {}, {}, [], []),
        arm.Resource(token="swarm:index:Secret", name="it", inputs={"data": _SECRET}),
    ],
    ids=lambda value: type(value).__name__,
)
def test_the_repr_has_no_secret(value):
    assert _SECRET not in repr(value)
