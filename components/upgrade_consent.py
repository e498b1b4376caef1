"""Makes the first update of a stack with older defaults wait for the user's consent.

The consent is the value 3 of `defaults_version`. A preview runs without it, so that the user
sees each restart first. The result depends on the previous state.
"""

import pulumi

from azure_swarm import compose, program_runs, wording
from azure_swarm.components import inputs, last_update, stack_hints, validators
from azure_swarm.migrations import older_defaults

_SETTING = "defaultsVersion"
_CONSENT = older_defaults.CURRENT
_RESTARTS = (
    "Today's defaults can restart services once, including databases. "
    "The preview names each restart."
)

check_version = validators.between(0, _CONSENT)


def require(version: int) -> None:
    """Refuse an update without consent if the stack may have older defaults."""
    refuse_removed(version)
    if not version and older_defaults.may_be_deployed(last_update.read_by_urn()):
        _refuse(
            f"Stack {pulumi.get_stack()} was deployed by an earlier release of azure-swarm, "
            f"and has not adopted version {_CONSENT} of the defaults. {_RESTARTS} {_advise()}"
        )


def refuse_removed(version: int) -> None:
    """Refuse an update whose program asks for defaults that no longer exist."""
    if version not in (0, _CONSENT):
        _refuse(
            f"{wording.spell(_SETTING)} must be {_CONSENT}, because the older defaults no "
            f"longer exist; got {version}. {_RESTARTS} {_advise()}"
        )


def require_same_reading(
    project: compose.Project, model: compose.StackSpec, version: int
) -> None:
    """Refuse what `read_compose_files` would change in a stack whose swarm needs no consent.

    A program may have passed 3 to its swarm, but not to that function.
    """
    refuse_removed(version)
    state = last_update.read_by_urn()
    if older_defaults.may_be_deployed(state):
        _refuse_overrides(project, only_jobs=True)
        return
    if not older_defaults.is_first_update(state):
        return
    _refuse_overrides(project, only_jobs=False)
    restarting = older_defaults.list_renamed(project, model, last_update.list_specs)
    if restarting and not version:
        advice = "replace container_name with an entry in the aliases of its network"
        if wording.find_own_runtime() == "python":
            advice = f"pass defaults_version={_CONSENT} to read_compose_files"
        raise inputs.ComponentError(
            f"ComposeStack '{project.stack}': a container_name now resolves, which restarts these "
            f"services once: {', '.join(restarting)}. To agree, {advice}. Otherwise, remove "
            "container_name."
        )


def refuse_job_runs(project: compose.Project) -> None:
    """Refuse a value that would run a finished job again. The consent covers only restarts."""
    if older_defaults.may_be_deployed(last_update.read_by_urn()):
        _refuse_overrides(project, only_jobs=True)


def _refuse_overrides(project: compose.Project, *, only_jobs: bool) -> None:
    changed = older_defaults.list_overridden(
        project, last_update.list_specs, only_jobs=only_jobs
    )
    if not changed:
        return
    text = (
        f"ComposeStack '{project.stack}': variables now override an env_file, which would change "
        f"{', '.join(changed)}. To keep a deployed value, write it in the service's environment. "
        "To accept the variable's value, which restarts the service or runs the job again, add "
        "NAME: ${NAME} there."
    )
    if project.tree.has_archive:
        text += " This update reads the deployed files, so then add --use-checkout."
    raise inputs.ComponentError(text)


def _advise() -> str:
    command = stack_hints.make().configure(_SETTING, str(_CONSENT))
    edit = wording.find_edit(_SETTING, _CONSENT) or f"run '{command}'"
    return f"To agree, {edit}, and repeat the update."


def _refuse(text: str) -> None:
    if not pulumi.runtime.is_dry_run():
        raise inputs.ComponentError(text)
    # Several components may get the same value.
    if text not in _get_shown():
        _get_shown().add(text)
        pulumi.warn(f"The update will be refused. {text}")


@program_runs.once
def _get_shown() -> set[str]:
    return set()
