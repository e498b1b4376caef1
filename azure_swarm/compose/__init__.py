"""Turns compose files into the Engine API specs that `docker stack deploy` makes.

Needs neither Docker nor Pulumi. Every key is listed in `schema`, with the function that
reads it. A file passes through the modules in this order:

`load`, which `loader` leads
    file_trees       reads and records each file, so that a later update can read it again
    documents        parses the YAML, with `characters` and `scalars`
    interpolation    replaces variables; `env_files` reads them from files, and
                     `secret_texts` follows those that may be passwords
    env_sources      has the env files that a stack stores; `stand_ins` invents values
                     for readers that cannot decrypt them
    schema           reads each key, with `readers` and `short_syntax`
    sections         resolves paths and external objects
    merging          merges several files, `include` and `extends`
    normalization    applies profiles and replicas, and finishes the `model.Project`
    overrides        warns of mounts for data that a later file's tag removes
`attach_local_files`
    data_folders     turns folders for data into volumes; `local_folders` looks into them
    dockerignore     names the private files that a build would get
    dockerfile_copies  warns of an inline Dockerfile whose original has changed
    health_checks    warns of workers that inherit a web server's `HEALTHCHECK`
    local_files      turns mounts of local files into configs
`convert`, which `conversion` leads
    aliases          finds the host names that work only with Docker Compose
    labels           makes scheduled jobs, and checks ranges of replicas
    engine_rules     refuses what a swarm would refuse
    service_specs    makes the spec of each service, with `container_specs`
    published_ports  lists the ports, and warns of their addresses
    versions         finds the keys that need a newer engine

`refusals` and `differences` serve the commands `check` and `diff` of `__main__`, and
`reference` writes the table of keys in the docs. `dockerfiles`, `build_reads` and `build_outputs`
describe a build. `debug_settings` serves the warnings of `init` and `env import`.
`pulumi_files` reads the Pulumi settings, which name the compose files and have their variables.
"""

from azure_swarm.compose.conversion import Build, StackSpec, convert
from azure_swarm.compose.errors import ComposeError, FileError, KeyRefused, StrictError
from azure_swarm.compose.labels import runs_cronjob
from azure_swarm.compose.loader import load
from azure_swarm.compose.local_files import attach as attach_local_files
from azure_swarm.compose.model import STACK_NAME, Dialect, Notice, Project
from azure_swarm.compose.published_ports import PublishedPort

__all__ = [
    "STACK_NAME",
    "Build",
    "ComposeError",
    "Dialect",
    "FileError",
    "KeyRefused",
    "Notice",
    "Project",
    "PublishedPort",
    "StackSpec",
    "StrictError",
    "attach_local_files",
    "convert",
    "load",
    "runs_cronjob",
]
