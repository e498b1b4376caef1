"""Writes the project of a team: `deploy` in the repository of their application."""

_PROJECT = """\
name: notes
runtime: python
config:
  applications: {type: array, items: {type: string}, default: ["notes=../compose.yaml"]}
  location: {type: string, default: northeurope}
  bucket: {type: string, default: uploads}
"""
PROGRAM = """\
from azure_swarm import stacks

cluster = stacks.main()
"""


def create_project(repository, program=PROGRAM, prod="{}"):
    """Write the files, and return the project's folder. `prod` has that stack's settings."""
    compose = "services: {web: {image: 'nginx:1.27', ports: ['80:80']}}"
    (repository / "compose.yaml").write_text(compose)
    folder = repository / "deploy"
    folder.mkdir()
    (folder / "Pulumi.yaml").write_text(_PROJECT)
    (folder / "Pulumi.prod.yaml").write_text(f"config: {prod}")
    (folder / "__main__.py").write_text(program)
    return folder
