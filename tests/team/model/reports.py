"""The steps and messages of a run, as text, as JSON and as an event log."""

import collections

from tests.team.model import values


class Report:
    """What one run has done or planned. Providers use it as their `EngineLog`."""

    def __init__(self, *, is_preview):
        self.is_preview = is_preview
        self.steps = []
        self.diagnostics = []

    @property
    def has_failed(self):
        return any(item["severity"] == "error" for item in self.diagnostics)

    def add_step(self, operation, old, new):
        entry = new or old
        step = {"op": operation, "urn": entry["urn"], "type": entry["type"]}
        self.steps.append(step | {"oldState": old, "newState": new})

    def log(self, severity, urn, message):
        self.diagnostics.append({"severity": severity, "urn": urn, "message": message})

    def progress(self, urn, message):
        """Drop a line that Pulumi shows only while a step runs."""

    def info(self, urn, message):
        self.log("info", urn, message)

    def warn(self, urn, message):
        self.log("warning", urn, message)

    def error(self, urn, message):
        self.log("error", urn, message)

    def make_text(self):
        lines = ["Previewing update:" if self.is_preview else "Updating:"]
        for step in self.steps:
            name = step["urn"].rpartition("::")[2]
            lines.append(f"    {step['type']} {name} {step['op']}")
        for item in self.diagnostics:
            lines.append(f"    {item['severity']}: {item['message']}")
        return "\n".join(lines) + "\n"

    def make_json(self):
        """Return the output of `preview --json`, which has one step for a replacement."""
        steps = [
            step | {"op": "replace"} if step["op"] == "create-replacement" else step
            for step in self.steps
            if step["op"] != "delete-replaced"
        ]
        diagnostics = []
        for item in self.diagnostics:
            prefix = "" if item["severity"] == "info" else f"{item['severity']}: "
            diagnostics.append(item | {"message": f"{prefix}{item['message']}\n"})
        return {
            "steps": values.mask(steps),
            "diagnostics": diagnostics,
            "changeSummary": collections.Counter(step["op"] for step in steps),
        }

    def list_events(self):
        events = []
        for step in self.steps:
            metadata = {key: step[key] for key in ("op", "urn", "type")}
            event = {"metadata": metadata, "planning": self.is_preview}
            events.append({"resOutputsEvent": event})
        for item in self.diagnostics:
            colored = f"<{{%reset%}}>{item['message']}<{{%reset%}}>\n"
            events.append({"diagnosticEvent": item | {"message": colored}})
        return events
