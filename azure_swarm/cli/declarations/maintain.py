"""Declares the commands that maintain a deployed stack."""

from azure_swarm.cli.schema import (
    HOST,
    JSON,
    SERVICE,
    Command,
    Option,
    Scope,
    Subject,
    Switch,
)

COMMANDS = {
    "audit": Command(
        Subject.MAINTAIN,
        summary="Check the hosts against the rules of docker-bench-security.",
        examples=["audit -s prod --cloud azure"],
        options=[JSON],
    ),
    "check-alerts": Command(
        Subject.MAINTAIN,
        summary="Send a test alert, and report whether it was delivered.",
        details="""
            The alert goes through Azure Monitor's action group, and through
            Alertmanager if `monitoring` is on. The exit code is 0 only if each of them
            confirms the delivery. For an e-mail address, Azure confirms only that it
            has sent the message, and the address may first need to be confirmed with a
            passcode.
        """,
        examples=["check-alerts -s prod --cloud azure"],
        announces_stack=True,
    ),
    "clean-registry": Command(
        Subject.MAINTAIN,
        summary="Delete old, unused images from the private registry.",
        details="""
            Azure's own retention policies do not know which images are in use, and
            services pull images by digest.
        """,
        examples=["clean-registry --days 90"],
        options=[
            Option(
                "--days",
                "delete only images older than this many days; default: 30",
                default="30",
            )
        ],
        announces_stack=True,
    ),
    "fit": Command(
        Subject.MAINTAIN,
        summary="Show each service's resource needs and the cheapest workers that fit.",
        examples=["fit -s prod --cloud azure"],
        options=[JSON],
        needs_settings=True,
    ),
    "reboot": Command(
        Subject.MAINTAIN,
        summary="Drain and reboot the hosts that need a reboot, one at a time.",
        examples=[
            "reboot",
            "reboot worker-0",
        ],
        options=[HOST],
        announces_stack=True,
    ),
    "recover": Command(
        Subject.MAINTAIN,
        summary="Restore service after a host has failed.",
        details="""
            The command starts stopped hosts and restarts unreachable hosts through
            Azure. If the storage host does not come back, it moves the data disk to a
            healthy host. It shows each plan and asks first. It builds and releases
            nothing, and is safe to interrupt and repeat.
        """,
        examples=[
            "recover -s prod --cloud azure",
            "recover --to manager-1",
        ],
        options=[
            Option(
                "--host",
                "an unreachable host to restart even if it may still serve",
                is_positional=True,
            ),
            Option(
                "--to",
                "move the data disk to this host, and do not restart its old host",
            ),
            Switch(
                "--force-detach",
                "detach the data disk even if Azure cannot stop its host; "
                "recent writes may be lost",
            ),
        ],
        announces_stack=True,
    ),
    "restart": Command(
        Subject.MAINTAIN,
        summary="Restart a service by replacing its tasks.",
        details="""
            The restart follows the service's `update_config`. The command first says
            whether requests will fail.
        """,
        examples=["restart web"],
        options=[SERVICE],
        announces_stack=True,
    ),
    "rotate-keys": Command(
        Subject.MAINTAIN,
        summary="Rotate the shared SSH key, the SSH CA and the host keys.",
        details="""
            Afterwards, the keys in an old copy of the state no longer give access to
            any host. The command does not deploy anything or restart services. If it is
            interrupted, run it again.
        """,
        examples=[
            "rotate-keys",
            "rotate-keys -s prod --cloud azure",
        ],
        announces_stack=True,
    ),
    "sleep": Command(
        Subject.MAINTAIN,
        summary="Stop all hosts, keeping their data.",
        examples=["sleep -s test --cloud azure"],
        announces_stack=True,
    ),
    "sweep": Command(
        Subject.MAINTAIN,
        summary="Remove this project's sandbox from this machine, including its backups.",
        details="""
            This works even if Pulumi's state is lost. The state and the keys are kept.
        """,
        examples=["sweep"],
        scope=Scope.PROJECT,
    ),
    "unlock": Command(
        Subject.MAINTAIN,
        summary="Unlock the managers that have restarted with autolock.",
        examples=["unlock -s prod --cloud azure"],
        announces_stack=True,
    ),
    "wake": Command(
        Subject.MAINTAIN,
        summary="Start the stopped hosts, and show the stack's status.",
        examples=["wake -s test --cloud azure"],
        announces_stack=True,
    ),
}
