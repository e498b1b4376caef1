"""Run a Pulumi command on the stack, in the project's folder."""

from collections.abc import Sequence

from azure_swarm.operate import terminal
from azure_swarm.operate.deployment import runs
from azure_swarm.operate.stack import passphrase, pulumi_cli
from azure_swarm.operate.stacks import Stack


def run(stack: Stack, words: Sequence[str]) -> int:
    """Run `pulumi` with the given arguments and return its exit code.

    The stack is passed in PULUMI_STACK, because commands such as `login` reject
    `--stack`.
    """
    is_help = bool({"-h", "--help"} & set(words))
    is_creation = list(words[:2]) == ["stack", "init"] and not is_help
    name = stack.name
    if is_creation and words[2:] and not words[2].startswith("-"):
        # `stack init prod` must encrypt with the passphrase of prod.
        name = words[2]
    terminal.log(f"{stack.cloud.name}: {name}")
    if is_creation and (source := passphrase.explain_vault(name)):
        terminal.log(source)

    environment = {**passphrase.make_environment(name), "PULUMI_STACK": name}
    code = pulumi_cli.run_attached(["pulumi", *words], environment)
    if code:
        passphrase.warn_of_wrong_vault(name, stack.cloud.find_settings_file(name))
    elif is_creation:
        runs.record_backend(stack)
    return code
