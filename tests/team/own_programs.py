"""A Pulumi program of one's own in a lab, which plain `pulumi` deploys."""

import json
import textwrap

from tests.team import checkouts

_HEAD = """\
import pulumi
from azure_swarm import AccessOptions, Cluster, ComposeStack, SwarmCluster, read_compose_files
from azure_swarm.providers.swarm import sdk
ACCESS = AccessOptions(operator_networks=("203.0.113.0/24",))
ARGS = {"access_options": ACCESS, "public_ports": [80], "applications": {"notes": "compose.yaml"}}
"""
FAST = {"update_config": {"monitor": "1s"}}
WEB = {"image": "nginx:1.27", "ports": ["80:80"], "deploy": {"replicas": 2, **FAST}}
DB = {"image": "box:1", "volumes": ["data:/data"], "deploy": FAST}


class Program:
    """The project `notes` with the stack `dev`."""

    def __init__(self, lab, code, **services):
        self.lab = lab
        self.ada = checkouts.Checkout(lab, "ada")
        self.ada.write("deploy/Pulumi.yaml", "name: notes\nruntime: python\n")
        self.write(code)
        self.compose(**services)
        self.pulumi("stack init")

    def write(self, code):
        self.ada.write("deploy/__main__.py", _HEAD + textwrap.dedent(code))

    def compose(self, **services):
        content = {"services": services, "volumes": {"data": {}, "other": {}}}
        self.ada.write("deploy/compose.yaml", json.dumps(content))

    def compose_with_token(self, file, token):
        """Write another compose file, whose service `api` has the secret `token`."""
        api = {"image": "nginx:1.27", "secrets": ["token"], "deploy": FAST}
        content = {"services": {"api": api}, "secrets": {"token": {"file": "token"}}}
        self.ada.write(f"deploy/{file}", json.dumps(content))
        self.ada.write("deploy/token", token)

    def pulumi(self, line, *, fails=False):
        result = self.ada.pulumi(f"{line} -s dev")
        assert bool(result.code) is fails, result.text
        return result.text

    def up(self, options="", *, fails=False):
        return self.pulumi(f"up --yes --skip-preview {options}", fails=fails)

    def list_urns(self):
        state = json.loads(self.pulumi("stack export"))
        return {resource["urn"] for resource in state["deployment"]["resources"]}

    @property
    def machines(self):
        (machines,) = [one for one in self.lab._machines_by_ca.values() if one.swarms]
        return machines
