"""The manual, as a newcomer follows it word for word.

For docs/azure.md, the hosts are real; Azure, `az` and `curl` are stand-ins. The one for
Azure allows what the guide's role allows, and nothing else.
"""

import copy
import os
import signal
import subprocess
import sys

from azure_swarm.sandbox import certificates, home
from tests import checkout, manual
from tests.doubles import azure_cli
from tests.e2e import environment

_AZ = f"""
case "$*" in
    login | 'provider register --wait --namespace Microsoft.'*) ;;
    'account show --query id --output tsv') echo {home.SUBSCRIPTION} ;;
    'account show --query id --output json '*) echo '"{home.SUBSCRIPTION}"' ;;
    'role definition list '*) echo '[]' ;;
    'role definition create --role-definition role.json') cmp role.json {checkout.ROOT}/docs/azure-role.json ;;
    'role assignment create --assignee me --role azure-swarm operator {home.SUBSCRIPTION} --scope /subscriptions/{home.SUBSCRIPTION}') ;;
    'rest '*/skus[?]*) cat "$(dirname "$0")/skus.json" ;;
    'rest '*/usages[?]*) cat "$(dirname "$0")/usages.json" ;;
    'rest '*) echo '{{"value": []}}' ;;
    *) echo "az: '$*' is misspelled or not recognized by the system." >&2; exit 2 ;;
esac"""
# This is a separate program because the script's trace must not mention the checkout.
_WITH_EMULATOR = (
    f"PYTHONPATH={checkout.ROOT} exec {sys.executable} -m tests.doubles.subscription "
    'env -u PYTHONPATH "$@"'
)


def read_commands():
    """Return the guide's blocks of commands as one script."""
    script = "".join(map(manual.read_code, manual.read_sections("docs/azure.md")))
    # No Pulumi is running that would serve the emulator to `doctor`.
    return script.replace("azure-swarm doctor", "with-emulator azure-swarm doctor")


def follow(user, section, typed=""):
    """Run the commands of a section that need no Azure, and return what each has printed."""
    printed = []
    for command in manual.list_commands(section):
        if "until Ctrl-C" in command:
            printed.append(_read_first_line(user, command))
        # `team.install` has already installed the package.
        elif not command.startswith("pipx install"):
            printed.append(user.run("bash", "-c", command, typed=typed))
    return printed


def _read_first_line(user, command):
    with subprocess.Popen(
        ["bash", "-c", command],
        cwd=user.repository,
        env=user.variables,
        stdout=subprocess.PIPE,
        text=True,
        start_new_session=True,
    ) as process:
        line = process.stdout.readline()
        # A test that runs in the background passes on that SIGINT is ignored.
        os.killpg(process.pid, signal.SIGTERM)
    return line


def make_operator(user, folder, **variables):
    """Return the user of a project, who believes that a sandbox in a folder is Azure."""
    (plugin,) = user.repository.glob(
        "deploy/.venv/lib/*/site-packages/azure_swarm/sandbox/bin/pulumi-resource-azure-native"
    )
    azure_cli.install(folder)
    programs = {
        "az": _AZ,
        "curl": "echo 20.1.2.3",
        "with-emulator": _WITH_EMULATOR,
        plugin.name: f'exec {plugin} "$@"',
    }
    for name, body in programs.items():
        (folder / name).write_text(f"#!/bin/sh\n{body}\n")
        (folder / name).chmod(0o755)

    operator = copy.copy(user)
    operator.sandbox = environment.Environment(
        user.repository, folder / "azure", f"{user.sandbox.prefix}-azure"
    )
    place = {
        "SANDBOX_HOME": str(operator.sandbox.state),
        "SANDBOX_PREFIX": operator.sandbox.prefix,
        "SANDBOX_CLOSED_REGIONS": "westeurope",
    }
    (folder / "state").mkdir()
    operator.variables = {
        **home.find_home(place, folder).make_environment(user.variables),
        **place,
        "SSL_CERT_FILE": str(certificates.ensure_bundle(folder / "azure/ca")),
        "AZURE_SWARM_PYTHON": str(user.repository / "deploy/.venv/bin/python"),
        "PATH": f"{folder}:{user.variables['PATH']}",
        "OPERATOR": "me",
        "PULUMI_HOME": str(folder / "pulumi"),
        "PULUMI_BACKEND_URL": f"file://{folder}/state?metadata=skip",
        "PULUMI_CONFIG_PASSPHRASE": "of the team",
        "PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION": "true",
        **variables,
    }
    return operator
