"""Deploy the images of another stack's release, without a build."""

import dataclasses
import json
from collections.abc import Mapping, Sequence

from azure_swarm import operate
from azure_swarm.cli.commands import up
from azure_swarm.operate import terminal
from azure_swarm.operate.deployment import runs
from azure_swarm.operate.display import runners
from azure_swarm.operate.releases import (
    history,
    image_plans,
    promotion,
    promotion_checks,
    records,
    rollback_plans,
    surveys,
)
from azure_swarm.operate.stack import events, passphrase, release_state
from azure_swarm.operate.stacks import Stack
from azure_swarm.providers import kit
from azure_swarm.releases import record


def run(
    stack: Stack,
    source: str,
    as_json: bool,
    release: str = "",
    verbose: bool = False,
    summary: bool = False,
    use_checkout: bool = False,
) -> int:
    """Show the plan for promoting another stack's images, and deploy it after confirmation.

    With `as_json`, only print the plan.
    """
    runner = runners.choose(stack, verbose=verbose, summary=summary, as_json=as_json)
    # The first passphrase that the user enters becomes the default, so ask for this one.
    passphrase.ask_if_used(stack.name, stack.cloud.find_settings_file(stack.name))
    _require_source(stack, source)
    other = stack.open_other(source)
    other_record = _read_source(stack, other)
    chosen = _choose_release(other, other_record, release)
    projects = promotion.load_projects(stack)
    warnings = promotion_checks.check_checkout(other, other_record, chosen, projects)
    warnings += promotion_checks.check_files(
        stack, other_record, chosen, projects, use_checkout=use_checkout
    )
    written = promotion.list_written_images(projects)
    promoted = promotion.make_promotion(stack, other, other_record, chosen, written)
    request = promotion.make_request(stack, other, chosen, promoted)
    request = dataclasses.replace(request, use_checkout=use_checkout)
    if code := runs.prepare_stack(stack):
        return code

    seen = stack.whole_export
    current = records.read_offline(stack)
    images = {name: version.image for name, version in current.services.items()}
    running = image_plans.list_digests(images)
    untested = promotion.list_untested(written, chosen)
    current.allow_retry()
    sources = _list_sources(promoted, written)
    promotion_checks.refuse_rejected(other, other_record, current, sources)
    promotion_checks.refuse_rejected_files(other, other_record, current, projects)
    warnings += _list_warnings(other, other_record, chosen, untested)
    for project in projects.values():
        warnings += promotion_checks.list_build_variables(other, project)
    plan = _make_plan(chosen, promoted, current, untested)
    with request.publish():
        if as_json:
            _print_plan(stack, plan, running, chosen, warnings)
            return 0
        terminal.say("\n".join([plan.make_table(running), *warnings]))
        if code := runner.preview():
            return code

    if not stack.cloud.confirm(f"Change stack {stack.name}?"):
        return 1
    stack.require_unchanged(seen)
    _note_start(stack, promoted)
    return up.deploy(stack, request, runner, ask=False, is_previewed=True).code


def _print_plan(
    stack: Stack,
    plan: image_plans.Plan,
    running: Mapping[str, str],
    release: record.Release,
    warnings: Sequence[str],
) -> None:
    """Print the plan as JSON, with the result of a preview, or raise a `ToolError`."""
    preview = runners.Summary(stack)
    with runners.redirect_text(as_json=True):
        code = preview.preview()
    if code or not preview.plan:
        raise operate.ToolError(preview.last_run.describe_failure("preview"))

    steps = [(step.operation, step.urn) for step in preview.plan.steps]
    report = plan.make_report(running, steps) | {
        "release": release.number,
        "warnings": [*warnings, *preview.list_messages(events.Severity.WARNING)],
        "summary": "\n".join(map(str, preview.plan.list_rows())).splitlines(),
    }
    print(json.dumps(report, indent=2))


def _require_source(stack: Stack, source: str) -> None:
    """Reject a promotion source other than the stack's usual source, to avoid skipping a stage."""
    given = stack.hints.option("FROM", source)
    if source in ("", stack.name):
        raise operate.OptionError("FROM", f"a stack other than {stack.name}", source)
    earlier = release_state.read_record(stack.export).promotion
    usual = stack.settings[promotion.FROM] or (earlier.stack if earlier else source)
    if source == usual:
        return

    text = f"Stack {stack.name} is configured to take its images from {usual}; got {given}."
    if not stack.settings[promotion.FROM]:
        text += (
            f" To deploy a hotfix that {usual} cannot run, run '{stack.hints.up(BUILD=True)}' "
            "from its checkout."
        )
    raise operate.ToolError(
        f"{text} To change the source, if both stacks have the same passphrase, run: "
        f"{stack.hints.configure(promotion.FROM, source)}"
    )


def _read_source(stack: Stack, source: Stack) -> record.Record:
    source.require_swarm()
    if promotion.check_detached(stack, source):
        # Pull requests may be root on those hosts, so their list of releases is not trusted.
        return records.read_offline(source)
    try:
        return records.read(source, surveys.take(source))
    except kit.ResourceError:
        # The source stack's hosts may be stopped. Only its registry is needed.
        return records.read_offline(source)


def _choose_release(
    source: Stack, stored: record.Record, number: str
) -> record.Release:
    if number:
        return rollback_plans.find_release(stored, number)
    if running := stored.find_running():
        return running
    raise operate.ToolError(
        f"Stack {source.name} does not run one complete release. Choose one from "
        f"'{source.hints.make('releases')}', and pass it as {source.hints.option('RELEASE')}."
    )


def _list_sources(
    promoted: record.Promotion, written: Mapping[str, str]
) -> dict[str, str]:
    """Return the source of each service's image: its tag, or the promoted digest and code."""
    built = {
        name: promoted.sources[digest] for name, digest in promoted.digests.items()
    }
    return {**written, **promoted.pulled, **built}


def _list_warnings(
    source: Stack,
    stored: record.Record,
    release: record.Release,
    untested: Mapping[str, str],
) -> list[str]:
    """List warnings that a promotion may differ from what was tested on the source stack."""
    warnings = []
    if release.origin.dirty:
        warnings.append(
            f"Release {release.number} was deployed with uncommitted changes."
        )
    if history.has_failed(source):
        warnings.append(f"The last 'up' of stack {source.name} failed.")
    for name, image in untested.items():
        warnings.append(
            f"Service {name} gets the image {image} from this checkout. Release "
            f"{release.number} of stack {source.name} did not run that image."
        )
    if stored.holds:
        warnings.append(
            f"Stack {source.name} has rolled back {', '.join(sorted(stored.holds))}."
        )
    return warnings


def _make_plan(
    release: record.Release,
    promoted: record.Promotion,
    current: record.Record,
    untested: Mapping[str, str],
) -> image_plans.Plan:
    """Return the plan that lists each service's image after the promotion."""
    remarks = [
        f"Promoting release {release.number} of stack {promoted.stack}, "
        f"commit {release.title}."
    ]
    images = {**promoted.digests, **promoted.pulled, **untested}
    times = dict.fromkeys(images.keys() - untested.keys(), release.origin.time)
    sources = _list_sources(promoted, untested)
    remarks += _describe_tags(current, {**promoted.pulled, **untested})
    for name, hold in current.holds.items():
        if name in images and hold.applies_to_source(sources[name]):
            images[name] = hold.target.image
            times.pop(name, None)
            remarks.append(
                f"Service {name} is rolled back, and keeps its current image unless "
                "the preview shows that this promotion ends the rollback."
            )
    return image_plans.Plan(image_plans.list_digests(images), times, "\n".join(remarks))


def _describe_tags(current: record.Record, wanted: Mapping[str, str]) -> list[str]:
    """Name each pulled image whose tag changes, because the table shows only digests."""
    lines = []
    for name in sorted(wanted.keys() & current.services.keys() - current.holds.keys()):
        old = current.services[name].code.partition("@")[0]
        new = wanted[name].partition("@")[0]
        if old not in ("", new):
            lines.append(f"Service {name} changes from {old} to {new}.")
    return lines


def _note_start(stack: Stack, promoted: record.Promotion) -> None:
    """Record the promotion as unfinished before deploying it.

    If this run is killed, a later `up` then does not revert to the older images.
    """
    records.import_missing(stack)
    stored = release_state.read_record(stack.export)
    stored.promotion = promoted
    records.store(stack, stored)
