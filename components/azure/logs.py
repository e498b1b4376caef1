"""Logs and metrics of resources in a Log Analytics workspace."""

import dataclasses
from collections.abc import Mapping
from typing import Annotated, NotRequired, TypedDict

import pulumi
import pulumi_azure_native.monitor as monitor
import pulumi_azure_native.operationalinsights as operationalinsights

from azure_swarm.components import inputs, validators
from azure_swarm.components.azure import names, resources

_MOST_DAILY_GB = 1000
_LONGEST_RETENTION = 730


def _retention(days: object) -> str | None:
    fits = days == 0 or 30 <= int(str(days)) <= _LONGEST_RETENTION
    return None if fits else f"0 for no logs, or 30 to {_LONGEST_RETENTION} days"


@dataclasses.dataclass(frozen=True, kw_only=True)
class LogOptions(inputs.Options):
    """A Log Analytics workspace for the diagnostics of Azure's resources."""

    log_retention_days: Annotated[int, _retention] = 0
    """How long the workspace keeps logs, 30 to 730 days; 0 for no workspace."""


@dataclasses.dataclass(frozen=True, kw_only=True)
class Source(inputs.Options):
    """A resource, and whether its type has logs and metrics: Azure refuses to collect what a type lacks."""

    resource_id: pulumi.Input[str]
    """The resource's id on Azure."""
    logs: bool = True
    """Whether its type has logs."""
    metrics: bool = True
    """Whether its type has metrics."""


class LogsArgs(TypedDict):
    """Arguments of `Logs`."""

    network: resources.Network
    """The network whose resource group the workspace joins."""
    sources: Mapping[str, Source]
    """The resources, by the name that the diagnostic setting gets."""
    retention_days: Annotated[int, validators.between(30, _LONGEST_RETENTION)]
    """How long the workspace keeps logs. The first 30 days cost nothing extra."""
    daily_gb: NotRequired[Annotated[int, validators.between(1, _MOST_DAILY_GB)]]
    """How many GB the workspace accepts per day, which limits the costs of a flood of logs; default 1."""


class Logs(pulumi.ComponentResource):
    """A workspace, and one diagnostic setting per source."""

    settings: list["monitor.DiagnosticSetting"]
    """Azure cannot delete these while their source is locked: pass them to `lock.create_lock`."""

    def __init__(
        self, name: str, args: LogsArgs, opts: pulumi.ResourceOptions | None = None
    ) -> None:
        inputs.check(f"Logs '{name}'", LogsArgs, args)
        super().__init__(
            "azure-swarm:components:Logs",
            name,
            {"retentionDays": args["retention_days"]},
            opts,
        )
        place = args["network"].place
        workspace = operationalinsights.Workspace(
            f"{name}-workspace",
            resource_group_name=place.group_name,
            location=place.location,
            workspace_name=names.make_fresh_name(
                f"{name}-workspace", place.authority.ca_public_key
            ),
            sku={"name": "PerGB2018"},
            retention_in_days=args["retention_days"],
            workspace_capping={"daily_quota_gb": args.get("daily_gb", 1)},
            # Readers need a role in Entra, not the workspace's shared key.
            features={"disable_local_auth": True},
            opts=resources.make_options(self, ignore_changes=["workspaceName"]),
        )
        self.settings = [
            self._create_setting(key, source, workspace)
            for key, source in args["sources"].items()
        ]
        self.register_outputs({})

    def _create_setting(
        self, key: str, source: Source, workspace: "operationalinsights.Workspace"
    ) -> "monitor.DiagnosticSetting":
        return monitor.DiagnosticSetting(
            f"{key}-diagnostics",
            name=f"{key}-diagnostics",
            resource_uri=source.resource_id,
            workspace_id=workspace.id,
            logs=[{"category_group": "allLogs", "enabled": True}]
            if source.logs
            else None,
            metrics=[{"category": "AllMetrics", "enabled": True}]
            if source.metrics
            else None,
            # Never `deleted_with`: Azure keeps the setting of a deleted resource for
            # the next one of that name.
            opts=resources.make_options(self),
        )
