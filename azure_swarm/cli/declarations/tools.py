"""Declares the commands that give other tools access to a stack."""

from azure_swarm.cli.schema import Command, Scope, Subject

COMMANDS = {
    "context": Command(
        Subject.TOOLS,
        summary="Create a Docker context and an SSH config for the swarm.",
        examples=["context -s test"],
    ),
    "context-rm": Command(
        Subject.TOOLS,
        summary="Remove the stack's Docker context, SSH config and local key copy.",
        details="""
            This undoes `context` and `ssh-config`.
        """,
        examples=["context-rm -s test"],
    ),
    "names": Command(
        Subject.TOOLS,
        summary="List host and service names for shell completion.",
        examples=["names -s test"],
        needs_pulumi=False,
    ),
    "pulumi": Command(
        Subject.TOOLS,
        summary="Run a Pulumi command on the stack, in the project's folder.",
        examples=[
            "pulumi config set workers 3",
            "pulumi config set --secret --path secrets.token -s prod --cloud azure",
            "pulumi preview --diff -s prod --cloud azure",
        ],
        words="ARGUMENT...",
    ),
    "sandbox": Command(
        Subject.TOOLS,
        summary="Open a shell or run a command with `pulumi` set up for the sandbox.",
        examples=[
            "sandbox",
            "sandbox pulumi stack ls",
        ],
        scope=Scope.PROJECT,
        words="[COMMAND...]",
    ),
    "ssh-config": Command(
        Subject.TOOLS,
        summary="Add the hosts to your SSH config, for `ssh`, `scp` and editors.",
        examples=["ssh-config -s test"],
    ),
}
