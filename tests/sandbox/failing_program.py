"""The program of `test_failures.py`: a token that settings name and protect, and a
resource that fails on request.
"""

import signal

import pulumi

from azure_swarm import failures
from azure_swarm.components import inputs
from azure_swarm.providers.swarm import sdk

failures.prevent_deletes()
config = pulumi.Config()
name = config.require("name")
if config.get_bool("refuses"):
    pulumi.runtime.register_resource_transform(lambda _args: None)
sdk.RandomToken(
    name, {"length": 8}, pulumi.ResourceOptions(protect=config.get_bool("protect"))
)
if config.get_bool("fails"):
    identity = sdk.HostIdentity(
        "host", {"name": "host", "principals": ["host"], "ca_private_key": "wrong"}
    )
    pulumi.export("certificate", identity.certificate)
    sdk.RandomToken(
        "dependent", {"length": 8}, pulumi.ResourceOptions(depends_on=[identity])
    )
pulumi.export("name", name)
if config.get_bool("interrupted"):
    token = sdk.RandomToken("last", {"length": 8})
    token.urn.apply(lambda _urn: signal.raise_signal(signal.SIGINT))
if config.get_bool("refuses"):
    raise inputs.ComponentError("The last component refuses its inputs.")
