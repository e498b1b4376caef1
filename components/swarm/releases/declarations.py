"""Collects the applications that a program has declared on a swarm."""

import dataclasses
import pathlib
from collections.abc import Mapping, Sequence
from typing import Any

import pulumi

from azure_swarm.components.swarm.releases import service_plans
from azure_swarm.providers.swarm import sdk


@dataclasses.dataclass(frozen=True)
class Service:
    """A service resource, with the spec that it was given and the plan behind that spec."""

    resource: sdk.Service
    spec: pulumi.Input[Mapping[str, Any]]
    planned: service_plans.Planned


@dataclasses.dataclass(frozen=True)
class Application:
    """What a `ComposeStack` has declared."""

    name: str
    services: Mapping[str, Service]
    """The services that belong in a release, by their full names."""
    sources: Sequence[pathlib.Path]
    """The folder, compose files and build contexts; empty if it belongs in no release."""
    configs: Sequence[sdk.Config]
    config_inputs: Mapping[str, Any]
    """By reference such as `config:shop_a`. A skipped application's config has its outputs."""
    logins: Sequence[Mapping[str, pulumi.Input[str]]]
    """The credentials with which the data disk's next host pulls the images."""


class Declarations:
    """The declared applications. The list is complete once the swarm's hosts have joined."""

    def __init__(self) -> None:
        self.applications: Sequence[Application] = ()
        self.services: Mapping[str, Service] = {}
        self.config_inputs: Mapping[str, Any] = {}
        self.resources: Sequence[pulumi.Resource] = ()
        """The resources that the program has declared so far, from its `Cluster` on."""

    def add(self, application: Application) -> None:
        """Add an application, after all its resources have been declared."""
        self.applications = (*self.applications, application)
        self.services = {**self.services, **application.services}
        self.config_inputs = {**self.config_inputs, **application.config_inputs}
