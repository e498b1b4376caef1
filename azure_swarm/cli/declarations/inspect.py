"""Declares the commands that inspect a deployed stack."""

from azure_swarm.cli.schema import JSON, Command, Names, Option, Subject, Switch

COMMANDS = {
    "doctor": Command(
        Subject.LOOK,
        summary="Diagnose problems with this machine and the stack, and suggest fixes.",
        details="""
            Each finding is a root cause with the command that fixes it. Before the
            first deployment on Azure, it checks the login, the subscription, quotas and
            the state backend instead.
        """,
        examples=["doctor -s prod --cloud azure"],
        options=[JSON],
    ),
    "drift": Command(
        Subject.LOOK,
        summary="Report resources that were changed or deleted outside Pulumi.",
        details="""
            This changes neither the state nor the resources. The exit code is 0 only if
            all resources were checked and match the state.
        """,
        examples=[
            "drift -s prod --cloud azure",
            "drift -s prod --cloud azure --json",
        ],
        options=[JSON],
        needs_docker=True,
    ),
    "logs": Command(
        Subject.LOOK,
        summary="Show the logs of all services, or of the named services.",
        details="""
            The command reads all hosts directly, so it works without a quorum. If it
            cannot read a host, it shows the logs of the other hosts, names that host,
            and exits with 1. The service sites_proxy has the request log.
        """,
        examples=[
            "logs --since 10m",
            "logs web worker --follow",
            "logs web --since 25h --until 1d",
            "logs sites_proxy --tail 100",
        ],
        options=[
            Names(
                "--service",
                "the services, such as web; default: all",
                parameter="names",
                is_positional=True,
            ),
            Option("--since", "skip lines before this age or time, such as 10m or 2d"),
            Option("--until", "skip lines after this age or time"),
            Option(
                "--tail",
                "show only this many of the latest lines, such as 100",
                short="-n",
            ),
            Switch("--follow", "stream new log lines until Ctrl-C", short="-f"),
            Switch(
                "--timestamps", "show the exact time, the task and the host", short="-t"
            ),
            Switch("--no-log-prefix", "show only the text of each line"),
            JSON,
        ],
        connects_without_secrets=True,
    ),
    "page": Command(
        Subject.LOOK,
        summary="Serve a live web dashboard for the stack until Ctrl-C.",
        examples=["page -s prod --cloud azure"],
    ),
    "releases": Command(
        Subject.LOOK,
        summary="List the releases, with their time, commit and who deployed them.",
        details="""
            A release is an `up` or `promote` that has changed a service of your
            applications.
        """,
        examples=[
            "releases -s prod --cloud azure",
            "releases --json",
        ],
        options=[JSON],
    ),
    "status": Command(
        Subject.LOOK,
        summary="Show nodes, services, tasks, quorum, drift and URLs.",
        examples=[
            "status --watch",
            "status -s prod --cloud azure --json",
        ],
        options=[JSON, Switch("--watch", "refresh in place, until Ctrl-C", short="-w")],
    ),
    "url": Command(
        Subject.LOOK,
        summary="Print the applications' URLs.",
        examples=["url --json"],
        options=[JSON],
    ),
}
