"""The steps of the workflow that talk to GitHub. They read the runner's environment variables."""

import json
import os
import shlex
import textwrap

from azure_swarm import operate
from azure_swarm.operate.programs import gh

_MARK = "<!-- azure-swarm preview -->"
_BOT = "github-actions[bot]"
# A comment holds 65,536 characters.
_LONGEST_PREVIEW = 60_000


def comment(preview: str) -> None:
    """Write the output of a preview into the pull request's comment, creating it if needed."""
    repository = get_variable("GITHUB_REPOSITORY")
    server = get_variable("GITHUB_SERVER_URL")
    log = f"{server}/{repository}/actions/runs/{get_variable('GITHUB_RUN_ID')}"
    heading = (
        f"Preview of test: {get_variable('OUTCOME')}. "
        f"The [log]({log}) has the full output."
    )
    # Indented text is not rendered. The summary comes last, so keep the end.
    indented = "".join(f"    {line}\n" for line in preview.splitlines())
    shown = indented[-_LONGEST_PREVIEW:].lstrip(" ")
    body = json.dumps({"body": f"{_MARK}\n\n{heading}\n\n    {shown}"})

    issues = f"repos/{repository}/issues"
    comments = f"{issues}/{get_variable('NUMBER')}/comments"
    for page in gh("api", comments, "--paginate", "--slurp"):
        for found in page:
            if found["user"]["login"] == _BOT and found["body"].startswith(_MARK):
                path = f"{issues}/comments/{found['id']}"
                gh("api", path, "--method", "PATCH", "--input", "-", stdin=body)
                return
    gh("api", comments, "--method", "POST", "--input", "-", stdin=body)


def summarize(text: str) -> None:
    """Add the plan of `promote --json`, and the command that approves it, to the run's summary."""
    try:
        plan = json.loads(text)
        # The warnings and the summary come first, because the list of changes can be long.
        ordered = {key: plan[key] for key in ("release", "warnings", "summary")} | plan
    except (ValueError, KeyError, TypeError) as error:
        raise operate.ToolError(
            f"The input must be the plan of 'promote --json'; got {text[:200]!r}."
        ) from error
    approval = (
        f"gh workflow run deploy.yml --ref {shlex.quote(get_variable('MAIN_BRANCH'))} "
        f"-f commit={get_variable('GITHUB_SHA')} -f release={plan['release']}"
    )
    shown = textwrap.indent(json.dumps(ordered, indent=2), "    ")
    with open(get_variable("GITHUB_STEP_SUMMARY"), "a", encoding="utf-8") as summary:
        summary.write(f"{shown}\n\nTo deploy this to prod:\n\n    {approval}\n")


def check_approval() -> None:
    """Raise a `ToolError` unless a person has approved this commit, and it is the newest."""
    event = get_variable("GITHUB_EVENT_NAME")
    if event != "workflow_dispatch":
        raise operate.ToolError(
            f"Only a run that a person starts can change prod; got the event {event}."
        )
    get_variable("RELEASE")
    branch = get_variable("MAIN_BRANCH")
    path = f"repos/{get_variable('GITHUB_REPOSITORY')}/git/ref/heads/{branch}"
    newest = gh("api", path)["object"]["sha"]
    if {get_variable("COMMIT"), get_variable("GITHUB_SHA")} != {newest}:
        raise operate.ToolError(
            f"Only the newest commit of {branch} can go to prod. "
            f"Use the command in the GitHub Actions summary of commit {newest}."
        )


def get_variable(name: str) -> str:
    """Return an environment variable of the runner, or raise a `ToolError`."""
    if value := os.environ.get(name):
        return value
    raise operate.ToolError(
        f"The environment variable {name} is empty. This step runs only in the workflow."
    )
