"""Declares the commands that set up a project or a machine."""

from azure_swarm.cli.schema import (
    JSON,
    Command,
    Option,
    Repeated,
    Scope,
    Subject,
    Switch,
)

COMMANDS = {
    "ci": Command(
        Subject.START,
        summary="Set up Azure and GitHub for the workflow, or run one of its steps.",
        details="""
            `ci setup` needs the workflow of `init --ci github`, and logins to az and gh
            as an owner. It creates the state's backend, a passphrase for test and
            another for prod, and one identity each for the main branch and for pull
            requests. It keeps existing stacks, stops at the first error, and can be
            repeated.

            The workflow runs the other actions:
              fetch-submodules  fetches the git submodules that test and prod read
              comment           writes the preview on stdin into the pull request's comment
              allow-previews    gives pull requests access to the resource group of test
              summarize         writes the plan on stdin into the run's summary
              check-approval    fails unless a person has approved the newest commit
        """,
        examples=["ci setup"],
        options=[
            Option("--action", "setup, or a step of the workflow", is_positional=True),
            Switch(
                "--yes",
                "set up without asking for confirmation",
                parameter="yes",
                short="-y",
            ),
        ],
        scope=Scope.PROJECT,
    ),
    "completion": Command(
        Subject.START,
        summary="Print a shell completion script for bash or zsh.",
        details="""
            The script completes commands, options, and the names of stacks, hosts and
            services.
        """,
        examples=[
            "completion bash >> ~/.bashrc",
            "completion zsh >> ~/.zshrc",
        ],
        options=[
            Option("--shell", "bash or zsh", is_positional=True),
            Option(
                "--line",
                "print the completions for this command line; used by the script",
            ),
        ],
        scope=Scope.NOTHING,
    ),
    "init": Command(
        Subject.START,
        summary="Create a Pulumi project for a compose file in the deploy folder.",
        details="""
            The command does not edit your compose files. It writes
            deploy/compose.override.yaml, which adapts them for a swarm, and warns about
            downtime, data loss, exposure and failed deployments. Existing files are not
            overwritten, so a second run only shows what it would add.
        """,
        examples=[
            "init --location swedencentral",
            "init --file docker/compose.prod.yaml --name notes",
            "init --file compose.yaml --file compose.live.yaml --prod small",
            "init --ci github",
        ],
        options=[
            Option(
                "--location", "the Azure region, such as swedencentral; default: ask"
            ),
            Repeated(
                "--file", "a compose file; repeat it to merge several", short="-f"
            ),
            Option(
                "--name",
                "the project's name; default: from .env, the compose file or its folder",
            ),
            Option("--prod", "small: give prod one host instead of three"),
            Option(
                "--pin",
                "the URL or file that pip installs azure-swarm from; default: this "
                "version",
            ),
            Option("--ci", "github: also write a workflow that deploys test and prod"),
            JSON,
        ],
        scope=Scope.NOTHING,
    ),
    "setup": Command(
        Subject.START,
        summary="Install missing prerequisites on this machine, without deploying.",
        details="""
            Other commands also install the prerequisites that they need: the project's
            Python packages, Pulumi, Docker, and the sandbox's images.
        """,
        examples=["setup --cloud azure"],
        needs_docker=True,
    ),
}
