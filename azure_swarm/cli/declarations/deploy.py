"""Declares the commands that deploy, roll back or destroy a stack."""

from azure_swarm.cli.schema import (
    IMAGE_OPTIONS,
    JSON,
    PLAN,
    SOURCE_STACK,
    USE_CHECKOUT,
    Command,
    Option,
    Subject,
    Switch,
)

_APPLICATION = Option(
    "--application",
    "release only this application, and leave the others as they run",
    is_positional=True,
)
_OUTPUT_OPTIONS = (
    Switch("--verbose", "show Pulumi's own output", short="-v"),
    Switch("--summary", "show a summary, which is the default"),
)

COMMANDS = {
    "branch": Command(
        Subject.DEPLOY,
        summary="Manage preview environments for pull requests.",
        details="""
            A preview environment is a copy of your applications that runs on the
            stack's hosts. It is built from your working tree, and has its own networks,
            secrets and volumes. Its hostnames are those of the stack's sites, prefixed
            with its name. Running `branch up` again updates it and keeps its data.
        """,
        examples=[
            "branch up pr-12",
            "branch up pr-12 --backup latest --cloud azure",
            "logs pr-12_web",
            "branch list",
            "branch down pr-12",
        ],
        options=[
            Option("--action", "up, down or list", is_positional=True),
            Option(
                "--branch",
                "the preview environment's name, such as pr-12",
                is_positional=True,
            ),
            Option("--backup", "fill new volumes from this backup, or from 'latest'"),
            JSON,
        ],
        announces_stack=True,
        needs_docker=True,
    ),
    "down": Command(
        Subject.DEPLOY,
        summary="Destroy the stack.",
        examples=[
            "down",
            "down -s test --cloud azure",
        ],
        announces_stack=True,
        needs_docker=True,
    ),
    "env": Command(
        Subject.DEPLOY,
        summary="Store `.env` and other env files in a stack's settings, encrypted.",
        details="""
            A stack that stores a file no longer reads the local one, so every clone
            deploys the same values. `import` without a file stores every env file that
            the compose files use. `list` shows names, never values. `set` reads the
            value from standard input, or asks for it.
        """,
        examples=[
            "env import -s prod --cloud azure",
            "env import .env.production --file .env -s prod --cloud azure",
            "env list -s prod --cloud azure",
            "env set DB_PASSWORD -s prod --cloud azure",
            "env remove DEBUG --file web.env -s prod --cloud azure",
        ],
        options=[
            Option("--action", "import, list, set or remove", is_positional=True),
            Option(
                "--name", "the file to import, or the entry's name", is_positional=True
            ),
            Option(
                "--file",
                "the env file to act on, if the compose files use several",
                short="-f",
            ),
            JSON,
        ],
        announces_stack=True,
        needs_settings=True,
        takes_secret=True,
    ),
    "preview": Command(
        Subject.DEPLOY,
        summary="Show what `up` would change.",
        examples=["preview -s prod --cloud azure"],
        options=[_APPLICATION, *IMAGE_OPTIONS, JSON, *_OUTPUT_OPTIONS],
        announces_stack=True,
        needs_settings=True,
        needs_docker=True,
    ),
    "promote": Command(
        Subject.DEPLOY,
        summary="Deploy the images of another stack's release, without a build.",
        details="""
            The settings and compose files come from this checkout, which needs the
            release's files. The stack records the promotion, so every later `up` keeps
            these images and files.
        """,
        examples=[
            "promote --from test -s prod --cloud azure",
            "promote --from test --release 12 -s prod --cloud azure",
        ],
        options=[
            SOURCE_STACK,
            Option(
                "--release", "a release of that stack; default: its running release"
            ),
            USE_CHECKOUT,
            PLAN,
            *_OUTPUT_OPTIONS,
        ],
        announces_stack=True,
        needs_settings=True,
        deploys=True,
        needs_docker=True,
    ),
    "refresh": Command(
        Subject.DEPLOY,
        summary="Update Pulumi's state to match the actual resources.",
        examples=["refresh -s prod --cloud azure"],
        options=[
            Switch(
                "--force",
                "remove resources from the state even if their hosts are unreachable",
            )
        ],
        announces_stack=True,
        needs_settings=True,
        needs_docker=True,
    ),
    "rollback": Command(
        Subject.DEPLOY,
        summary="Roll back to an earlier release, without rebuilding images.",
        details="""
            Without a release number, this undoes the newest release or a failed `up`.
            Running it again does not roll back further. Images, commands, non-secret
            environment variables and configs are restored. Mounts, secret values,
            one-off jobs and database images are not rolled back. A service stays rolled
            back until its source changes.
        """,
        examples=[
            "rollback -s prod --cloud azure",
            "rollback 12 --application blog",
            "rollback --lift",
        ],
        options=[
            Option(
                "--release",
                "the release to return to, as numbered by `releases`",
                is_positional=True,
            ),
            Option("--application", "roll back only this application"),
            Option(
                "--service",
                "also roll back these databases or jobs, such as db,migrate",
            ),
            Switch(
                "--lift", "let the next `up` deploy the versions that were rolled back"
            ),
            PLAN,
        ],
        announces_stack=True,
    ),
    "up": Command(
        Subject.DEPLOY,
        summary="Create or update the stack, and show its status.",
        details="""
            1. Check the settings and the compose files, and repair an interrupted run.
            2. On Azure, show a preview, and ask for confirmation.
            3. Create the new hosts, and let them join the swarm.
            4. Build and push the images whose files have changed.
            5. Take a snapshot of the data disk, and run the changed one-off jobs.
            6. Update the services, and restore each service whose update fails.
            7. Drain and delete the old hosts.
            8. Record the release, wait for the URLs, and report the stack's health.
        """,
        examples=[
            "up",
            "up -s prod --cloud azure",
            "up --keep-images",
        ],
        options=[_APPLICATION, *IMAGE_OPTIONS, JSON, *_OUTPUT_OPTIONS],
        announces_stack=True,
        needs_settings=True,
        deploys=True,
        needs_docker=True,
    ),
}
