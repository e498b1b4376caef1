"""Warns of what a built image is missing, or of the data that each new image replaces."""

import glob
import os
import pathlib
import re
from collections.abc import Iterator

from azure_swarm import compose, user_files
from azure_swarm.compose import dockerfiles
from azure_swarm.engine_api import Service, databases
from azure_swarm.scaffold import ignores, local_mounts, review, trial

_SQLITE_SETTING = r"backends\.sqlite3|adapter: *sqlite3|provider *= *\"sqlite\"|UseSqlite|sqlite:///[^:]"
_WITHOUT_TESTS = ("--", ":!*test*", ":!*.md")
_SQLITE_VALUE = re.compile(r"(?i)\bsqlite|=file:")
_BUILD_TIME_VARIABLE = re.compile(
    r"(?m)^(?:export +)?((?:VITE|NEXT_PUBLIC|REACT_APP)_\w+)"
)
_COPY_WITHOUT_DOTENV = re.compile(r"--exclude=[*/]*\.env\*?\s")
_OUTPUT = re.compile(r".*/(\.next|\.nuxt|bin|build|dist|obj|packs|target)")
_SQL_SERVERS = ("MySQL", "PostgreSQL", "SQL Server", "Oracle")


def list_warnings(application: trial.Application) -> list[str]:
    """List each warning once, although several services may share a build."""
    warnings: list[str] = []
    for name, build in application.model.builds.items():
        shown = os.path.relpath(
            build.context / build.dockerfile, application.project.directory
        )
        warnings += _check_sources(build, shown)
        private = ignores.list_private(application.project)
        for file in (".env", ".env.local", ".env.production"):
            if file == ".env" or (build.context / file).resolve() in private:
                warnings += _check_dotenv(build, shown, build.context / file)
        warnings += _check_excluded_dotenv(application, name, build)
        warnings += _check_sqlite(application.model, name, build)
        warnings += _check_output(application.model, name)
    return list(dict.fromkeys(warnings))


def _check_sources(build: compose.Build, dockerfile: str) -> Iterator[str]:
    # A pattern such as package-lock.json* is the usual way to copy an optional file.
    missing = [
        path
        for path in dockerfiles.list_sources(build)
        if "$" not in path and (path.endswith((".jar", ".war")) or "*" not in path)
        if not glob.glob(path or ".", root_dir=build.context)
    ]
    if missing:
        yield (
            f"The build fails, because {dockerfile} copies {', '.join(missing)}, which this "
            "checkout does not have. Every machine that deploys must create it first."
        )


def _check_dotenv(
    build: compose.Build, dockerfile: str, file: pathlib.Path
) -> Iterator[str]:
    """Warn if a frontend's build would read variables from a .env that stays on the laptop."""
    model = file if file.is_file() else review.find_example(file)
    if model is None or ignores.ask_git(build.context, "ls-files", "--", file.name):
        return
    names = _BUILD_TIME_VARIABLE.findall(user_files.read_for_search(model))
    has_build_step = re.search(
        r"(npm run|yarn|pnpm)( run)? build", dockerfiles.read_text(build)
    )
    if has_build_step and (unset := [name for name in names if name not in build.args]):
        yield (
            f"The build of {dockerfile} does not get {', '.join(unset)}, because {file.name} "
            "is not sent to the builder. Declare each with ARG, and set it in build.args."
        )


def _check_excluded_dotenv(
    application: trial.Application, name: str, build: compose.Build
) -> Iterator[str]:
    """Warn if `init` takes a .env out of an image whose service gets it in no other way."""
    project = application.project
    file = (build.context / ".env").resolve()
    copies = dockerfiles.read_stage(build).copies
    # The inline Dockerfiles of `init` replace a mount, which has its own check.
    is_copied = not build.dockerfile_inline and any(
        not one.source.parts for one in copies
    )
    is_copied &= not _COPY_WITHOUT_DOTENV.search(dockerfiles.read_text(build))
    is_used = file.is_file() or review.find_example(file)
    if not (is_copied and is_used and file in ignores.list_private(project)):
        return
    has_env_file = any(
        use.service == name and use.file == file for use in project.env_uses
    )
    is_mounted = {"file": str(file)} in project.configs.values()
    added = ignores.plan_images(project, [file]).values()
    is_excluded = any(file.name in lines for lines in added)
    if is_excluded and not (has_env_file or is_mounted):
        path = os.path.relpath(file, project.directory)
        edit = f"add 'env_file: {path}' to the service"
        if any(use.service == name for use in project.env_uses):
            # A later entry would override the others, and an override file's entries come last.
            place, line = project.locate(("services", name, "env_file"))
            edit = f"make it the first entry of env_file at {place}:{line}"
        yield (
            f"The image of '{name}' no longer contains {path}. If it reads that file itself, "
            f"{edit}, and run init again."
        )


def _check_sqlite(
    model: compose.StackSpec, name: str, build: compose.Build
) -> Iterator[str]:
    service = Service(model.services[name])
    kinds = [databases.find_kind(spec, 0, 0) for spec in model.services.values()]
    if any(kind in _SQL_SERVERS for kind in kinds):
        return
    is_configured = any(map(_SQLITE_VALUE.search, service.environment))
    search = ["grep", "-lIE", _SQLITE_SETTING, *_WITHOUT_TESTS]
    if is_configured or ignores.ask_git(build.context, *search):
        targets = [mount["Target"] for mount in service.volumes]
        is_kept = any(
            target in entry for target in targets for entry in service.environment
        )
        if not is_kept:
            yield (
                "The application seems to use SQLite. Each release resets that database, "
                "unless its file is in a named volume."
            )


def _check_output(model: compose.StackSpec, name: str) -> Iterator[str]:
    """Warn of volumes for build output, because Docker fills a volume only while it is empty."""
    for mount in Service(model.services[name]).volumes:
        target = mount["Target"]
        if _OUTPUT.fullmatch(target) or local_mounts.PACKAGES.fullmatch(target):
            yield (
                f"The volume at {target} of '{name}' gets the image's files only once, so later "
                "releases serve the first version, unless a command writes them again."
            )
