"""Turns a file in planner/ into the planner's inputs. planner/README.md describes the format."""

import dataclasses

from azure_swarm.engine_api import Service, automation, databases, one_off_jobs, routing
from azure_swarm.releases import (
    holds,
    origins,
    planner,
    plans,
    record,
    requests,
    updates,
    versions,
)


def qualify(name):
    return name if "_" in name else f"shop_{name}"


def make_image(name, code):
    if ":" in code:
        return code.replace("@", "@sha256:")
    return f"registry/{name}@sha256:{code}"


def _make_spec(name, fields):
    variables = [f"{key}={value}" for key, value in fields.get("env", {}).items()]
    image = make_image(name, fields["code"] + fields.get("untracked", ""))
    container = {"Image": image, "Env": variables}
    if "volume" in fields:
        container["Mounts"] = [{"Source": "data", "Target": fields["volume"]}]
    labels = {"com.docker.stack.namespace": record.get_application(name)}
    if "port" in fields:
        labels[routing.PORTS_LABEL] = f"http={fields['port']}"
    if "schedule" in fields:
        labels |= {automation.ENABLE: "true", automation.SCHEDULE: fields["schedule"]}
    mode = "ReplicatedJob" if fields.get("job") else "Replicated"
    return {
        "Name": name,
        "Labels": labels,
        "Mode": one_off_jobs.scale({mode: {}}, fields.get("replicas", 1)),
        "TaskTemplate": {
            "ContainerSpec": container,
            "RestartPolicy": {"Condition": fields.get("restart", "any")},
        },
    }


def _make_version(name, fields, promotion=None):
    source = fields["code"].partition("@")[0]
    if promotion and ":" not in source:
        source = promotion.sources.get(promotion.digests.get(name), "")
    elif "untracked" in fields:
        source = f"{source}+{fields['untracked']} {source}"
    version = versions.make_version(_make_spec(name, fields), {}, ())
    return dataclasses.replace(version, source=source)


def _make_promotion(release, checkout):
    digests = {}
    sources = {}
    ports = {}
    is_edited = False
    for name, fields in release.items():
        version = _make_version(name, fields)
        digests[name] = version.digest
        sources[version.digest] = f"{version.digest} {version.code}"
        ports[name] = version.backend_ports
        is_edited |= {**checkout[name], "code": fields["code"]} != fields
    promotion = record.Promotion("test", 12, "5e1f0a77b2", False, digests, {}, ())
    tested = ports if is_edited else {}
    return dataclasses.replace(promotion, sources=sources, tested_ports=tested)


class Stack:
    """The release record and Pulumi's state after the history of a case."""

    def __init__(self, case):
        self.case = case
        self.record = record.Record()
        self.specs = {}
        self.versions = {}
        self._built = {}
        for step in case.get("history", ()):
            getattr(self, f"_{next(iter(step))}")(**step)

    def _read(self, services):
        read = {}
        for name, given in services.items():
            fields = given if isinstance(given, dict) else {"code": given}
            read[qualify(name)] = self.case.get("services", {}).get(name, {}) | fields
        return read

    def _up(self, up, failed=(), killed=False):
        failed = set(map(qualify, failed))
        services = self._read(up)
        done = {}
        for name, fields in services.items():
            version = _make_version(name, fields, self.record.promotion)
            self._built[name] = version
            if name not in failed or fields.get("job"):
                self.specs[name] = _make_spec(name, fields)
                self.versions[name] = version
            if name not in failed:
                done[name] = version
            elif not any(map(version.is_same, self.record.list_working(name)[:1])):
                self.record.tried_newer.append(name)
            if name in failed and name in self.record.services and not killed:
                self.record.attempted[name] = [version]
        if failed and not killed:
            self.record.failed = sorted(failed)
            self.record.unreleased |= done
        elif not killed:
            self.record.add(origins.Origin(), done)

    def _promote(self, promote, failed=()):
        release = self._read(promote)
        promotion = _make_promotion(release, release)
        self.record.promotion = dataclasses.replace(promotion, is_complete=not failed)
        self._up(promote, failed)

    def _rollback(self, rollback, failed=()):
        release = self.record.find(rollback)
        for name, running in self.versions.items():
            spec = self.specs[name]
            target = release.services.get(name)
            if Service(spec).is_job:
                if target is None or running.differs_from(target):
                    self.record.roll_back(name, running, release, is_suspended=True)
            elif target and not databases.is_database(spec):
                self.record.roll_back(name, running, release)
                if name not in map(qualify, failed):
                    parts = target.list_restorable(running)
                    spec = versions.replace_parts(spec, parts, dict)
                    self.specs[name] = versions.replace_image(spec, target.image)
                    self.versions[name] = running.roll_back(target)
        for name in self.record.attempted.keys() & release.services.keys():
            is_job = Service(self.specs[name]).is_job
            self.record.reject_attempts(name, release, is_suspended=is_job)

    def _lift(self, lift):
        for name in holds.list_lifted(self.record, set(map(qualify, lift))):
            del self.record.holds[name]

    def _suspended(self, suspended):
        for name in map(qualify, suspended):
            target = self.record.holds[name].target
            spec = versions.replace_image(self.specs[name], target.image)
            self.specs[name] = {**spec, "Mode": one_off_jobs.scale(spec["Mode"], 0)}
            self.versions[name] = target

    def _lost(self, lost):
        for name in map(qualify, lost):
            del self.specs[name], self.versions[name]

    def make_situation(self):
        """Return the planner's inputs, as components/swarm/releases/service_plans.py gathers them."""
        checkout = self._read(self.case["checkout"])
        command, *options = self.case.get("command", "up").split()
        flags = {option[2:].replace("-", "_"): True for option in options}
        if command == "promote":
            release = self._read(self.case["promoted"])
            flags["promotion"] = _make_promotion(release, checkout)
        update = updates.begin(self.record, requests.Request(**flags))
        services = {name: self._describe(update, name, checkout) for name in checkout}
        return planner.Situation(update, services)

    def _describe(self, update, name, checkout):
        fields = checkout[name]
        promotion = update.record.promotion
        version = _make_version(name, fields, promotion)
        deployed = Service(self.specs.get(name))
        supply = plans.Supply.COPY if promotion else plans.Supply.BUILD
        if ":" in fields["code"]:
            supply = plans.Supply.PULL
        elif promotion and (kept := update.find_kept(name, deployed)):
            digest = kept.partition("@")[2]
            source = promotion.sources.get(digest, digest)
            version = dataclasses.replace(version, source=source)
        elif update.request.keep_images and not promotion:
            # Only the last build is still in the state, and this update builds nothing.
            last = self._built.get(name)
            if not (last and last.has_content(version.source)):
                version = dataclasses.replace(version, source="")
        return plans.Candidate(
            name=name,
            spec=Service(_make_spec(name, fields)),
            version=version,
            supply=supply,
            group=fields["code"],
            image_owner=qualify(fields.get("image_of", name)),
            deployed=deployed,
            needs=set(map(qualify, fields.get("needs", ()))),
            follows_tag=supply is plans.Supply.PULL and update.request.pull,
            is_reusable=supply is plans.Supply.BUILD,
        )
