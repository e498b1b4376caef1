"""Declares the commands that inspect a deployed stack."""

from azure_swarm.cli.schema import JSON, SERVICE, Command, Option, Subject, Switch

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
        summary="Show a service's logs.",
        details="""
            The command reads all hosts directly, so it works without a quorum. If it
            cannot read a host, it shows the logs of the other hosts, names that host,
            and exits with 1.
        """,
        examples=[
            "logs web --since 10m",
            "logs web --tail 100",
            "logs web --follow",
        ],
        options=[
            SERVICE,
            Option(
                "--since", "show only logs newer than this age or time, such as 10m"
            ),
            Option(
                "--tail",
                "show only this many of the latest lines, such as 100",
                short="-n",
            ),
            Switch("--follow", "stream new log lines until Ctrl-C", short="-f"),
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
