"""Generates the secrets whose files are `*.example` templates, which anybody can read."""

from collections.abc import Mapping

import pulumi

from azure_swarm import compose
from azure_swarm.components import inputs, last_update
from azure_swarm.migrations import older_defaults
from azure_swarm.providers.swarm import sdk


def complete(
    name: str,
    model: compose.StackSpec,
    given: Mapping[str, pulumi.Input[str] | None],
    opts: pulumi.ResourceOptions | None,
) -> dict[str, pulumi.Input[str] | None]:
    """Return the `given` secrets of a `ComposeStack`, and a random value for each other sample.

    Raise a `ComponentError` if an earlier release has deployed the sample itself, or if a
    secret would come from an untracked file.
    """
    errors = [
        text for key, text in model.untracked_secrets.items() if given.get(key) is None
    ]
    if errors:
        raise inputs.ComponentError("\n".join(errors))

    secrets = dict(given)
    for key in sorted(model.sample_secrets):
        if given.get(key) is not None:
            continue
        token = f"{name}_{key}"
        deployed = last_update.find_states(sdk.Secret.token, model.secrets[key]["Name"])
        is_sample = deployed and not last_update.find(sdk.RandomToken.token, token)
        if is_sample and older_defaults.is_first_update(last_update.read_by_urn()):
            raise inputs.ComponentError(
                f"ComposeStack '{name}': secret '{key}' now gets a random value instead of the "
                "text of its *.example file, which would lock out a database that uses it. "
                f"Pass a value for '{key}' in the input secrets: a new one "
                "(docs/secrets.md#change-a-databases-password), or the deployed text to keep it."
            )
        secrets[key] = sdk.RandomToken(token, {"length": 32}, opts).value
    return secrets
