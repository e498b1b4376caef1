"""The program of `test_pulumi.py`: compose files on the swarm of the one machine behind
JUMP_ADDRESS.

The application `blog` is optional, and may use objects of `shop`.
"""

import os
import pathlib

import pulumi

from azure_swarm import ssh
from azure_swarm.components.swarm import compose_stack, swarm_cluster

file = pathlib.Path(os.environ["COMPOSE_FILE"])
application = os.environ.get("APPLICATION", "shop")
access = ssh.SshAccess[pulumi.Input[str]](
    user="root",
    ca_public_key=os.environ["CA_PUBLIC_KEY"],
    operator_private_key=pulumi.Output.secret(os.environ["OPERATOR_PRIVATE_KEY"]),
    jump_host=os.environ["JUMP_ADDRESS"],
    jump_name="manager-0",
)
host = swarm_cluster.ExistingHost(
    host_name="manager-0", private_ip=os.environ["JUMP_ADDRESS"], access=access
)
cluster = swarm_cluster.SwarmCluster(
    "swarm",
    {"managers": [host], "resolve_image": os.environ.get("RESOLVE_IMAGE", "auto")},
)
model = compose_stack.read_compose_files(application, [str(file)]).model
shop = compose_stack.ComposeStack(application, {"cluster": cluster, "model": model})
blog = file.with_name("blog.yaml")
if blog.exists():
    model = compose_stack.read_compose_files("blog", [str(blog)]).model
    compose_stack.ComposeStack(
        "blog", {"cluster": cluster, "model": model, "external_from": [shop]}
    )
