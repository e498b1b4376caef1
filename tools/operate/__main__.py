"""The command line behind the Makefile: `python -m tools.operate up --stack dev --cloud sandbox`."""

import argparse
import dataclasses
import datetime
import json
import os
import re
import select
import signal
import sys
from collections.abc import Callable, Mapping, Sequence
from typing import Any

import tools
from azure_swarm.providers import kit
from tools import settings_files
from tools.operate import backups, cleaning, commands, page, promotion, sessions, upkeep
from tools.operate.stack import pulumi_cli

__all__ = ["main"]

_JSON = "--json"
_FORCE = "--force"
_HOST = "--host"
_SERVICE = "--service"
_CMD = "--cmd"
_OPTIONS: Mapping[str, Mapping[str, Any]] = {
    _JSON: {"action": "store_true", "help": "print the result as JSON"},
    _FORCE: {
        "action": "store_true",
        "help": "remove resources even if their hosts are unreachable",
    },
    _HOST: {"default": "", "help": "the host, such as worker-0"},
    _SERVICE: {"default": "", "help": "the service, such as web"},
    _CMD: {"default": "", "help": "the command to run there instead of a shell"},
    "--from": {
        "default": "",
        "dest": "source",
        "help": "the stack whose images to run, or the backup to restore",
    },
    "--volume": {"default": "", "help": "the volume, such as shop_data"},
    "--keep": {
        "default": "",
        "help": "how many backups to keep; the older ones are deleted",
    },
    "--port": {
        "default": "",
        "help": "the container's port, such as 6379, or 8080:80 for another one here",
    },
    "--days": {"default": "30", "help": "how old images must be"},
    "--since": {"default": "", "help": "how old the output may be, such as 10m"},
    "--watch": {"action": "store_true", "help": "refresh in place, until Ctrl-C"},
    "--follow": {"action": "store_true", "help": "continue with what is written next"},
}


@dataclasses.dataclass(frozen=True)
class _Command:
    """A command: the function that describes it, how to call that function, and the options beside the common ones."""

    function: Callable[..., int]
    call: Callable[[pulumi_cli.Pulumi, argparse.Namespace], int]
    options: Sequence[str] = ()


_COMMANDS: Mapping[str, _Command] = {
    "up": _Command(commands.up, lambda pulumi, given: commands.up(pulumi, given.cloud)),
    "preview": _Command(
        commands.preview, lambda pulumi, given: commands.preview(pulumi, given.cloud)
    ),
    "refresh": _Command(
        commands.refresh,
        lambda pulumi, given: commands.refresh(pulumi, given.cloud, given.force),
        [_FORCE],
    ),
    "promote": _Command(
        promotion.promote,
        lambda pulumi, given: promotion.promote(
            pulumi, given.cloud, pulumi_cli.Cli(given.source), given.json
        ),
        ["--from", _JSON],
    ),
    "rollback": _Command(
        promotion.rollback,
        lambda pulumi, given: promotion.rollback(pulumi, given.cloud, given.json),
        [_JSON],
    ),
    "down": _Command(
        commands.down, lambda pulumi, given: commands.down(pulumi, given.cloud)
    ),
    "sleep": _Command(
        commands.sleep, lambda pulumi, given: commands.sleep(pulumi, given.cloud)
    ),
    "wake": _Command(
        commands.wake, lambda pulumi, given: commands.wake(pulumi, given.cloud)
    ),
    "status": _Command(
        commands.print_status,
        lambda pulumi, given: (
            commands.watch_status(pulumi, given.cloud)
            if given.watch
            else commands.print_status(pulumi, given.cloud, given.json)
        ),
        [_JSON, "--watch"],
    ),
    "page": _Command(
        page.serve, lambda pulumi, given: page.serve(pulumi, given.cloud.value)
    ),
    "doctor": _Command(
        commands.print_findings,
        lambda pulumi, given: commands.print_findings(pulumi, given.cloud, given.json),
        [_JSON],
    ),
    "audit": _Command(
        upkeep.audit_hosts,
        lambda pulumi, given: upkeep.audit_hosts(pulumi, given.cloud.value, given.json),
        [_JSON],
    ),
    "reboot": _Command(
        upkeep.restart_hosts,
        lambda pulumi, given: upkeep.restart_hosts(pulumi, given.host),
        [_HOST],
    ),
    "restart": _Command(
        upkeep.restart_service,
        lambda pulumi, given: upkeep.restart_service(
            pulumi, given.cloud.value, given.service
        ),
        [_SERVICE],
    ),
    "clean-registry": _Command(
        cleaning.clean_registry,
        lambda pulumi, given: cleaning.clean_registry(
            pulumi,
            given.cloud.value,
            [pulumi_cli.Cli(stack) for stack in pulumi_cli.list_stacks()],
            given.days,
            datetime.datetime.now(datetime.UTC),
        ),
        ["--days"],
    ),
    "backup": _Command(
        backups.back_up,
        lambda pulumi, given: backups.back_up(
            pulumi, given.cloud.value, given.keep, given.json
        ),
        ["--keep", _JSON],
    ),
    "backups": _Command(
        backups.print_backups,
        lambda pulumi, given: backups.print_backups(
            pulumi, given.cloud.value, given.json
        ),
        [_JSON],
    ),
    "restore": _Command(
        backups.restore,
        lambda pulumi, given: backups.restore(
            pulumi, given.cloud.value, given.volume, given.source
        ),
        ["--volume", "--from"],
    ),
    "unlock": _Command(
        upkeep.unlock_managers, lambda pulumi, _given: upkeep.unlock_managers(pulumi)
    ),
    "ssh": _Command(
        sessions.open_shell,
        lambda pulumi, given: sessions.open_shell(pulumi, given.host, given.cmd),
        [_HOST, _CMD],
    ),
    "exec": _Command(
        sessions.run_in_service,
        lambda pulumi, given: sessions.run_in_service(pulumi, given.service, given.cmd),
        [_SERVICE, _CMD],
    ),
    "logs": _Command(
        sessions.print_logs,
        lambda pulumi, given: sessions.print_logs(
            pulumi, given.service, given.since, given.follow, given.json
        ),
        [_SERVICE, "--since", "--follow", _JSON],
    ),
    "forward": _Command(
        sessions.forward_port,
        lambda pulumi, given: sessions.forward_port(pulumi, given.service, given.port),
        [_SERVICE, "--port"],
    ),
    "context": _Command(
        sessions.create_context, lambda pulumi, _given: sessions.create_context(pulumi)
    ),
    "context-rm": _Command(
        sessions.remove_context, lambda pulumi, _given: sessions.remove_context(pulumi)
    ),
    "ssh-config": _Command(
        sessions.write_ssh_config,
        lambda pulumi, _given: sessions.write_ssh_config(pulumi),
    ),
    "url": _Command(
        commands.print_urls,
        lambda pulumi, given: commands.print_urls(pulumi, given.json),
        [_JSON],
    ),
    "names": _Command(
        commands.print_names, lambda pulumi, _given: commands.print_names(pulumi)
    ),
}
_DEPLOY = ("up", "promote", "rollback")
# These run the program, which reads the settings. Broken settings do not prevent the
# other commands.
_NEED_SETTINGS = (*_DEPLOY, "preview", "refresh")


def main(arguments: Sequence[str]) -> int:
    """Run one command and return its exit code.

    1 means a problem or an error, which `--json` prints as `{"error": ...}`; 2 an
    unknown command or option; 130 that the user pressed Ctrl-C. More than 128 stands
    for a signal.
    """
    options = _make_parser().parse_args(arguments)
    try:
        if options.command in (*_NEED_SETTINGS, "down", "wake", "sleep"):
            # Otherwise a forgotten CLOUD=azure would show only at the end.
            print(
                f"{options.cloud.value}: {options.stack}", file=sys.stderr, flush=True
            )
        if options.command in _NEED_SETTINGS:
            settings_files.read(options.stack)
        if options.command in _DEPLOY and options.cloud is commands.Cloud.SANDBOX:
            # On Azure, the program refuses them itself, and only for a new environment.
            settings_files.require_operator(options.stack, options.cloud.value)
        code = _COMMANDS[options.command].call(pulumi_cli.Cli(options.stack), options)
        # Here, since Python would report a reader that has gone.
        sys.stdout.flush()
        return code
    except (tools.ToolError, kit.ResourceError, OSError, EOFError) as error:
        if isinstance(error, BrokenPipeError) and _lost_reader():
            # Python would report at its end what it could not write.
            os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
            return 0
        if getattr(options, "json", False):
            print(json.dumps({"error": _explain(error)}))
        print(f"azure-swarm: {_explain(error)}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        return 130


def _heed_signals() -> None:
    """Let a closed terminal and `timeout` end this process as an error does, so that it leaves nothing behind."""

    def end(number: int, _frame: object) -> None:
        sys.exit(128 + number)

    for number in (signal.SIGHUP, signal.SIGTERM):
        # With `nohup`, the command goes on without a terminal.
        if signal.getsignal(number) is signal.SIG_DFL:
            signal.signal(number, end)


def _lost_reader() -> bool:
    """True if the program that reads the output has seen enough, as in `make logs | head`."""
    poll = select.poll()
    poll.register(sys.stdout, 0)
    return any(event & select.POLLERR for _, event in poll.poll(0))


def _explain(error: Exception) -> str:
    """Return an error as a sentence."""
    if isinstance(error, EOFError):
        return "This needs an answer: run it in a terminal."
    if isinstance(error, FileNotFoundError) and error.filename == "pulumi":
        return (
            "The program pulumi is missing: 'make setup' installs it, "
            "and all other targets find it."
        )
    if isinstance(error, OSError) and error.strerror:
        return (
            f"{error.filename}: {error.strerror}."
            if error.filename
            else f"{error.strerror}."
        )
    return str(error)


def _make_parser() -> argparse.ArgumentParser:
    """Return the parser, with one for each command, so that a command refuses the options of others."""
    common = argparse.ArgumentParser(add_help=False)
    common.add_argument(
        "--stack", required=True, help="an environment with a Pulumi.<stack>.yaml"
    )
    common.add_argument(
        "--cloud",
        type=commands.Cloud,
        default=commands.Cloud.SANDBOX,
        help="sandbox or azure",
    )
    parser = argparse.ArgumentParser(
        prog="python -m tools.operate", description=__doc__
    )
    parsers = parser.add_subparsers(dest="command", required=True, metavar="COMMAND")
    for name, command in _COMMANDS.items():
        # The first sentence of the docstring.
        text = re.split(r"(?<=\.)\s", command.function.__doc__ or "")[0]
        own = parsers.add_parser(name, parents=[common], help=text, description=text)
        for option in command.options:
            own.add_argument(option, **_OPTIONS[option])
    return parser


if __name__ == "__main__":
    _heed_signals()
    sys.exit(main(sys.argv[1:]))
