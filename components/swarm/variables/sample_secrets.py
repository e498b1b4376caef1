"""Generates the secrets whose files are `*.example` templates, which anybody can read."""

from collections.abc import Mapping

import pulumi

from azure_swarm import compose
from azure_swarm.components import inputs, last_update
from azure_swarm.providers.swarm import sdk


def complete(
    name: str,
    model: compose.StackSpec,
    given: Mapping[str, pulumi.Input[str] | None],
    opts: pulumi.ResourceOptions | None,
) -> dict[str, pulumi.Input[str] | None]:
    """Return the `given` secrets of a `ComposeStack`, and a random value for each other sample.

    Raise a `ComponentError` if the previous state has a sample's own text.
    """
    secrets = dict(given)
    for key in sorted(model.sample_secrets):
        if given.get(key) is not None:
            continue
        spec = model.secrets[key]
        deployed = last_update.find_states(sdk.Secret.token, spec["Name"])
        if any(state.get("data") == spec["Data"] for state in deployed):
            raise inputs.ComponentError(
                f"ComposeStack '{name}': secret '{key}' is deployed with the text of its "
                "*.example file, which is only a sample. A generated value would lock out a "
                f"database that uses it. Pass a value for '{key}' in the input secrets: a new "
                "one (docs/secrets.md#change-a-databases-password), or that text to keep it."
            )
        secrets[key] = sdk.RandomToken(f"{name}_{key}", {"length": 32}, opts).value
    return secrets
