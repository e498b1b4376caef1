"""Deploys a preview environment from the checkout, using a temporary Pulumi state.

The swarm provider adopts the objects that earlier runs created.
"""

import contextlib
import hashlib
import json
import os
import pathlib
import secrets
import shutil
import sys
import tempfile
from collections.abc import Sequence
from typing import Any

from pulumi import automation

from azure_swarm import compose, hints, operate
from azure_swarm.components import cluster_settings, inputs
from azure_swarm.components.swarm import applications, compose_stack, swarm_cluster
from azure_swarm.components.swarm.branches import checks, isolation, program
from azure_swarm.components.swarm.variables import untracked_files
from azure_swarm.components.swarm.volumes import image_volumes
from azure_swarm.compose import pulumi_files, scalars
from azure_swarm.engine_api import ApiObject, NodeFacts, platforms
from azure_swarm.operate import env_settings, program_values, settings_files, terminal
from azure_swarm.operate.access import forwarding
from azure_swarm.operate.display import transcript
from azure_swarm.operate.health.site_probes import CERTIFICATES
from azure_swarm.operate.stack import events, state
from azure_swarm.operate.stacks import Stack
from azure_swarm.stacks import settings

_PROVIDER = pathlib.Path(operate.__file__).parents[1] / "providers/swarm/bin"


class Checkout:
    """The working tree's compose files, and the stack settings needed to read them."""

    def __init__(self, stack: Stack) -> None:
        self._stack = stack
        self._settings = stack.settings
        self._decrypted = stack.pulumi.read("config", "--show-secrets", "--json")
        self._service_inputs = self._read_group(compose_stack.ServiceInputs)
        self._swarm_inputs = self._read_group(swarm_cluster.SwarmInputs)

    def _read_group(self, group: type) -> dict[str, Any]:
        """Return all settings of a group by field name, or raise a `ToolError` if invalid."""
        values = {}
        for field, default in settings.list_defaults(group).items():
            key = cluster_settings.make_key(field)
            entry = self._decrypted.get(f"{self._stack.project.name}:{key}") or {}
            value = entry["value"] if entry.get("secret") else self._settings[key]
            values[field] = (
                str(value) if isinstance(default, str) else settings_files.parse(value)
            )
        try:
            inputs.check(f"Pulumi.{self._stack.name}.yaml", group, values)
        except inputs.ComponentError as error:
            raise operate.ToolError(str(error)) from error
        return values

    def _read(self, key: str) -> Any:
        return settings_files.parse(self._settings.get(key) or None)

    def _read_map(self, key: str) -> dict[str, str]:
        """Return a decrypted map setting, marking secret entries so that messages hide them."""
        entry = self._decrypted.get(f"{self._stack.project.name}:{key}") or {}
        written = self._read(key) or {}
        values = {}
        for name, value in (settings_files.parse(entry.get("value")) or {}).items():
            text = scalars.format_scalar(value)
            is_secret = entry.get("secret") and written.get(name) != value
            values[name] = inputs.Hidden(text) if is_secret else text
        return values

    def _read_variables(self) -> dict[str, str]:
        """Return the stack's decrypted variables, together with those of the project."""
        project = self._stack.project.folder / "Pulumi.yaml"
        shared = pulumi_files.read_shared_variables(project)
        return dict(pulumi_files.merge_variables(shared, self._read_map("variables")))

    def read(self, name: str, nodes: Sequence[ApiObject]) -> isolation.Branch:
        """Load the compose files as a preview environment, or raise a `ToolError` if invalid."""
        folder = self._stack.project.folder
        listed = settings_files.list_compose_files(self._stack.name, folder)
        files = {}
        for application, paths in listed.items():
            files[application] = [os.path.abspath(folder / path) for path in paths]
        passed = program_values.read(folder, self._stack.name, self._settings)
        if outputs := passed.list_outputs():
            raise operate.ToolError(
                "A preview environment cannot use the outputs that the program passes to "
                f"stacks.main(): {', '.join(outputs)}. Choose a stack for which the program "
                "passes only plain values."
            )
        (served,) = state.list_ours(self._stack.export, "Sites")
        engines = [NodeFacts(node).engine_version for node in nodes]
        recorded = state.read_image_volumes(self._stack.export, "images")
        try:
            branch = isolation.read(
                name,
                files,
                variables={**self._read_variables(), **passed.variables},
                secrets={**self._read_map("secrets"), **passed.plain_secrets},
                allow_outside=bool(self._read("composeAllowOutside")),
                exposed=served.get("outputs", {}).get("exposed", ()),
                trusted_proxies=self._read("trustedProxies") or (),
                engine=min(int(each.partition(".")[0]) for each in engines if each),
                stored=env_settings.decode(self._stack, self._decrypted),
                stack_specs=self._stack.swarm.services,
                images=image_volumes.Access(recorded=recorded),
            )
            if self._read("requireDigests"):
                applications.refuse_tags(branch.models)
            checks.refuse_unplaceable(branch.models, nodes)
            if self._stack.cloud.is_real:
                untracked_files.refuse(branch.projects)
            return branch
        except (compose.ComposeError, inputs.ComponentError) as error:
            raise operate.ToolError(str(error)) from error

    def deploy(self, branch: isolation.Branch, nodes: Sequence[ApiObject]) -> set[str]:
        """Build and deploy a preview environment, and return the IDs of its resources.

        Raise a `ToolError` if the deployment fails.
        """
        stack = self._stack
        place = program.Place(
            connection={**vars(stack.access), "managers": stack.swarm.managers},
            platform=platforms.find_common(nodes),
            push_login=state.find_push_login(stack.export) or {},
            # Caddy's service has the registry credentials, because every stack with
            # sites builds its image.
            pull_login=state.find_service(stack.export, CERTIFICATES)["registryAuth"],
            options={
                "registry_accounts": self._read_map("registryAccounts"),
                **self._service_inputs,
                # A preview environment always builds its images from the working tree.
                "image_digests": {},
            },
            make_secret=self._make_secret,
            swarm_inputs=self._swarm_inputs,
        )
        with (
            tempfile.TemporaryDirectory(prefix="azure-swarm-branch-") as folder,
            # The program and the Docker provider must resolve relative paths identically.
            contextlib.chdir(folder),
            forwarding.forward_ports(stack),
        ):
            try:
                run = automation.create_stack(
                    branch.name,
                    "branch",
                    lambda: program.declare(branch, place),
                    opts=_make_workspace(folder),
                )
                _update_with_summary(run)
            except automation.CommandError as error:
                logs = stack.hints.make("logs", SERVICE=f"{branch.name}_SERVICE")
                raise operate.ToolError(
                    f"Preview environment {branch.name} was not fully deployed. See "
                    f"the errors above, and run '{logs}'. Services that have started "
                    "keep running until the next 'branch up' or 'branch down'."
                ) from error
            resources = (run.export_stack().deployment or {})["resources"]
        return {resource["id"] for resource in resources if "id" in resource}

    def _make_secret(self, name: str) -> str:
        """Return the value of a generated secret for a preview environment.

        Reuse the stack's value if there is one, so that it matches the stack's backups.
        Otherwise derive a value that stays the same across runs.
        """
        export = state.reveal(self._stack.export)
        for token in state.list_current(export, "swarm:index:RandomToken"):
            if state.get_name(token["urn"]) == name:
                return str(token["outputs"]["value"])
        key, *_ = state.list_current(export, "swarm:index:ServerCertificate")
        seed = name + key["outputs"]["privateKey"]
        return hashlib.sha256(seed.encode()).hexdigest()[:32]


def _update_with_summary(run: automation.Stack) -> None:
    """Run an update, and show its progress on stderr, because stdout is for the URLs."""
    run.workspace.env_vars = {**run.workspace.env_vars, "PULUMI_OPTION_JSON": "true"}
    try:
        with (
            contextlib.redirect_stdout(sys.stderr),
            transcript.show_progress() as progress,
            tempfile.TemporaryFile("a+b", buffering=0) as log,
            events.follow(log.fileno(), progress),
        ):

            def append(line: str) -> None:
                log.write(f"{line}\n".encode())

            run.up(on_output=append, on_error=append)
    except automation.CommandError:
        terminal.log(progress.describe_failure("update"))
        raise


def _make_workspace(folder: str) -> automation.LocalWorkspaceOptions:
    """Set up a temporary Pulumi project and backend in a folder, and return workspace options.

    The state's passphrase is random and is never stored.
    """
    providers = {"swarm": _PROVIDER} if hints.IS_CHECKOUT else {}
    # Pulumi warns of plugins that it finds on PATH.
    if docker := shutil.which("pulumi-resource-docker"):
        providers["docker"] = pathlib.Path(docker).parent
    listed = [{"name": name, "path": str(path)} for name, path in providers.items()]
    project = {"name": "branch", "runtime": "python", "plugins": {"providers": listed}}
    pathlib.Path(folder, "Pulumi.json").write_text(json.dumps(project))

    # Use a separate PULUMI_HOME, or Pulumi would record every temporary project in the
    # user's.
    home = pathlib.Path(os.environ.get("PULUMI_HOME") or "~/.pulumi").expanduser()
    (home / "plugins").mkdir(parents=True, exist_ok=True)
    pathlib.Path(folder, "plugins").symlink_to(home / "plugins")

    command = automation.PulumiCommand(skip_version_check=True)
    # Bypass the sandbox's `pulumi` wrapper, which would run the stack's own project.
    command.command = os.environ.get("SANDBOX_PULUMI") or command.command
    return automation.LocalWorkspaceOptions(
        work_dir=folder,
        pulumi_home=folder,
        pulumi_command=command,
        env_vars={
            "PULUMI_BACKEND_URL": pathlib.Path(folder).as_uri(),
            "PULUMI_CONFIG_PASSPHRASE": secrets.token_hex(),
        },
    )
