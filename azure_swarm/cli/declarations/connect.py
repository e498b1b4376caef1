"""Declares the commands that connect to hosts and containers."""

from azure_swarm.cli.schema import CMD, HOST, SERVICE, Command, Option, Subject, Switch

COMMANDS = {
    "cp": Command(
        Subject.ENTER,
        changes_data=True,
        summary="Copy files to or from a service or volume, or from a backup.",
        details="""
            One argument is SERVICE:PATH or VOLUME:PATH. The other is a local path, or
            `-` for a tar stream. As with `docker compose cp`, a source that ends in
            `/.` copies a folder's contents. New files belong to the owner of the folder
            that they are copied into.
        """,
        examples=[
            "cp ./uploads/. web:/app/uploads",
            "cp shop_data:/ ./data",
            "cp --from latest web:/app/uploads/logo.png .",
        ],
        options=[
            Option(
                "--from", "the backup to read from, or 'latest'", parameter="backup"
            ),
            Option(
                "--index",
                "the replica's number; default: copy to all replicas, or from the first",
            ),
            Option("--chown", "the owner of the copied files, as UID:GID"),
            Switch("--archive", "keep the source's numeric owners", short="-a"),
            Switch("--follow-link", "follow the source if it is a link", short="-L"),
        ],
        words="SOURCE DESTINATION",
    ),
    "exec": Command(
        Subject.ENTER,
        summary="Open a shell or run a command in a service's container.",
        examples=[
            "exec web",
            "exec web -- cat /etc/resolv.conf",
        ],
        options=[SERVICE, CMD],
    ),
    "forward": Command(
        Subject.ENTER,
        summary="Forward a local port to a service.",
        details="""
            Give the container's port, which does not need to be published. With
            8080:80, local port 8080 is forwarded to container port 80. Press Ctrl-C to
            stop.
        """,
        examples=[
            "forward db 5432",
            "forward web 8080:80",
        ],
        options=[
            SERVICE,
            Option(
                "--port",
                "the container's port, such as 6379, or LOCAL:CONTAINER, such as 8080:80",
                is_positional=True,
            ),
        ],
    ),
    "run": Command(
        Subject.ENTER,
        changes_data=True,
        summary="Run a one-off command with a service's image, secrets and networks.",
        details="""
            As with `docker compose run`, input, output and the exit code pass through
            unchanged, and the command has a terminal if you do. It does not receive
            traffic, and mounts the service's volumes only on request. Without a
            command, it runs the service's own command.
        """,
        examples=[
            "run migrate",
            "run web -- python manage.py migrate",
            "run web --volumes -- ls /app/uploads",
            "run db -s prod --cloud azure -- pg_dump -Fc --host db > db.dump",
        ],
        options=[
            SERVICE,
            Option("--cmd", "the command as one line; or write it after --"),
            Switch("--volumes", "mount the service's volumes read-only"),
            Switch("--write-volumes", "mount the service's volumes with write access"),
            Switch("--no-tty", "do not allocate a terminal", short="-T"),
        ],
        words="SERVICE [-- COMMAND...]",
    ),
    "ssh": Command(
        Subject.ENTER,
        summary="Open a shell or run a command on a host.",
        examples=[
            "ssh worker-0",
            "ssh worker-0 -- df -h",
        ],
        options=[HOST, CMD],
    ),
}
