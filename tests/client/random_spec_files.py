"""Makes random files of the Compose Specification from a seed, to compare us with Compose.

They have what `random_files` makes, and the keys, tags and variables that `docker stack
deploy` does not know.
"""

import json
import pathlib
import re
from collections.abc import Callable
from typing import Any

from tests.client import random_files

ENVIRONMENT = {"SET": "value", "YES": "yes", "THREE": "3", "EMPTY": ""}
# What the random files refer to.
_OTHERS = {
    "data.txt": "data",
    "one.env": "A=1\nSET\nB='b $SET' # comment\n",
    "two.env": 'export A="2 ${B:-$THREE}"\nUNSET\nC = c # d\n',
    "part.yaml": "services: {part: {image: part, configs: [p]}}\nconfigs: {p: {file: data.txt}}",
}
_NAMES = ("web", "db", "ab", "under_score", "Z9")
# In YAML these are not quoted.
_PLAIN = (
    "0x1F",
    "007",
    "0o17",
    "1e3",
    "1.50",
    "12:30",
    "yes",
    "True",
    "~",
    "1_000",
    ".5",
    "+1",
    "2027-11-30",
)
_LITERALS = (
    "a",
    "b c",
    "$$",
    "$SET",
    "$THREE-x",
    "-",
    ":",
    "?",
    "{x}",
    "=",
    "ü",
    "${SET?no}",
    "",
)
_SCALARS = (*_PLAIN, "text", "", "a b", "ünï", 0, 1, -1, 3.5, 65536, True, False)
# The value of a key that begins with a tag or an anchor has it, and a string that
# begins with ¤ is not quoted.
_MARKED = re.compile(r'"([!&]\w+) ([^"]*)":')
_UNQUOTED = re.compile(r'"¤([^"]*)"')
_MERGE = "¤<<"


def write_others(folder: pathlib.Path) -> None:
    """Write the files that random files refer to."""
    for name, text in _OTHERS.items():
        (folder / name).write_text(text)


def _format(value: Any) -> str:
    """Return a file as YAML."""
    text = _MARKED.sub(r'"\2": \1', json.dumps(value, ensure_ascii=False))
    return _UNQUOTED.sub(r"\1", text)


class Generator(random_files.Generator):
    """Makes files. The same seed makes the same ones. Those of every second seed have tags."""

    durations = ("1s", "1m30s", "1.5h", "0", "250ms", "1d")

    def __init__(self, seed: int) -> None:
        super().__init__(seed)
        self._tags = ("!reset ", "!override ", *[""] * 10) if seed % 2 else ("",)

    def make_texts(self, count: int) -> list[str]:
        """Return files to merge with each other."""
        base = self.file()
        overrides = [self.over(base) for _ in range(count - 1)]
        return [_format(value) for value in [base, *overrides]]

    def file(self) -> dict[str, Any]:
        """Return the value of a file."""
        pick = self._random
        names = pick.sample(_NAMES, pick.randint(1, 3))
        services = {name: self._make_service(names, name) for name in names}
        for name in names[1:]:
            # Only one service may publish a port.
            services[name].pop("ports", None)
        file = {**self._make_common(), **super().file(), "services": services}
        if pick.random() < 0.2:
            file["include"] = ["part.yaml"]
        return file

    def over(self, base: dict[str, Any]) -> dict[str, Any]:
        """Return the value of a file to merge over another one. Some of its values have tags."""
        name = self._random.choice(sorted(base["services"]))
        service = {
            key: item
            for key, item in self._make_service([name], name).items()
            if key != "image"
        }
        sections = {
            "networks": {"front": self._network()},
            "volumes": {"v1": self._volume()},
        }
        return {
            **self._make_common(),
            "services": {name: self._tag(service)},
            **sections,
        }

    def _make_common(self) -> dict[str, Any]:
        """Return what services may take from an alias."""
        makers: dict[str, Callable[[], Any]] = {
            "labels": self._labels,
            "environment": self._labels,
            "ports": self._ports,
            "stop_signal": self._any("INT"),
        }
        return {
            f"&common x-{self._random.random()}": self._tag(self._some(makers, 0.5))
        }

    def _tag(self, service: dict[str, Any]) -> dict[str, Any]:
        """Return a service with tags on some of its values."""
        return {
            key if key == _MERGE else f"{self._random.choice(self._tags)}{key}": item
            for key, item in service.items()
        }

    def _labels(self) -> Any:
        pairs = {
            key: self._random.choice((*_SCALARS, None, *[self._text()] * 9))
            for key in self._random.sample(_NAMES, 2)
        }
        if self._random.random() < 0.5:
            return {
                key: f"¤{item}" if item in _PLAIN else item
                for key, item in pairs.items()
            }
        return [
            key if value is None else f"{key}={value}" for key, value in pairs.items()
        ]

    def _text(self, depth: int = 0) -> str:
        """Return a text with variables, which may have others in their defaults."""
        pick = self._random
        text = "".join(pick.choice(_LITERALS) for _ in range(pick.randint(0, 2)))
        if depth > 2 or pick.random() < 0.3:
            return text
        name = pick.choice(("SET", "EMPTY", "UNSET"))
        operator = pick.choice(("", "-", ":-", "+", ":+"))
        argument = self._text(depth + 1) if operator else ""
        return f"{text}${{{name}{operator}{argument}}}{pick.choice(_LITERALS)}"

    def _make_service(self, names: list[str], name: str) -> dict[str, Any]:
        """Return a service. It may refer to those before it."""
        earlier = names[: names.index(name)]
        makers: dict[str, Callable[[], Any]] = {
            "build": self._build,
            "dns_opt": self._any(["a"], ["b", "c"]),
            "env_file": self._any(
                "one.env",
                ["one.env", "two.env"],
                [{"path": "no.env", "required": False}],
            ),
            "group_add": self._any(["a", 5]),
            "healthcheck": self._any(
                {"disable": True}, {"start_interval": "1s", "interval": "1m"}
            ),
            "platform": self._any("linux/arm64"),
            "profiles": self._any(["p"], []),
            "pull_policy": self._any("always", "missing", "build"),
            "tmpfs": self._any("/t1:size=5m,mode=755", ["/t1", "/t2:ro"]),
            "working_dir": self._any("${UNSET:-/w}"),
        }
        if earlier:
            makers["depends_on"] = self._any(
                earlier, {earlier[0]: {"condition": "service_healthy"}}
            )
            makers["extends"] = self._any(earlier[0], {"service": earlier[0]})
        service = super()._service() | self._some(makers, 0.15)
        if "deploy" not in service:
            service |= self._some(self._limits(), 0.2)
        if self._random.random() < 0.15:
            service[_MERGE] = "¤*common"
        return self._tag(service) if "extends" in service else service

    def _limits(self) -> dict[str, Callable[[], Any]]:
        """Return the makers of what may be set under `deploy`, too."""
        return {
            "cpus": self._any(0.5, "0.25", 2),
            "mem_limit": self._any("5m", 5_000_000, "${THREE}g"),
            "mem_reservation": self._any("4m"),
            "pids_limit": self._any(5, "${THREE}"),
            "scale": self._any(2, "${THREE}"),
        }

    def _ports(self) -> list[Any]:
        long = {
            "target": 70,
            "published": self._random.choice(("8070", 8071, "8072-8073")),
            "host_ip": "127.0.0.1",
        }
        return [
            *super()._ports(),
            *self._several(
                ({"name": "web", "app_protocol": "http", "target": 71}, long)
            )(),
        ]

    def _volumes(self) -> list[Any]:
        long: tuple[Any, ...] = (
            {
                "type": "volume",
                "source": "v1",
                "target": "/s1",
                "volume": {"subpath": "a", "nocopy": False},
            },
            {
                "type": "bind",
                "source": "${SET}",
                "target": "/s2",
                "bind": {"create_host_path": False, "selinux": "z"},
            },
            {"type": "tmpfs", "target": "/s3/", "tmpfs": {"size": "5m", "mode": 0o700}},
        )
        return [
            *super()._volumes(),
            *self._several(
                ("v1:/s4:Z", "${UNSET:-/a}:/s5/:ro", "./data.txt:/s6", *long)
            )(),
        ]

    def _network(self) -> dict[str, Any]:
        makers: dict[str, Callable[[], Any]] = {
            "enable_ipv6": self._any(True, "${YES}"),
            "ipam": self._any(
                {"config": [{"subnet": "10.9.0.0/16", "gateway": "10.9.0.1"}]},
                {"options": {"a": "b"}},
            ),
        }
        return super()._network() | self._some(makers, 0.2)

    def _volume(self) -> dict[str, Any]:
        device = {
            "type": "none",
            "o": "bind",
            "device": self._random.choice(("./data", "/data", "${SET}")),
        }
        return super()._volume() | self._some(
            {"driver": self._any("local"), "driver_opts": lambda: device}, 0.2
        )

    def _object(self, section: str) -> dict[str, Any]:
        fields = super()._object(section)
        if self._random.random() < 0.5:
            return fields
        del fields["file"]
        return fields | (
            {"environment": "SET"}
            if section == "secrets"
            else {"content": "a $$ ${SET}"}
        )

    def _deploy(self) -> Any:
        deploy = super()._deploy() or {}
        unfit = (
            ()
            if deploy.get("mode", "replicated") == "replicated"
            else ("replicas", "update_config")
        )
        return {key: item for key, item in deploy.items() if key not in unfit}

    def _amounts(self) -> dict[str, Any]:
        return self._some(
            {
                "cpus": self._any("0.5", 2),
                "memory": self._any("50M", "1.5g", "5000000"),
            },
            0.6,
        )

    def _build(self) -> Any:
        makers: dict[str, Callable[[], Any]] = {
            "context": self._any(".", "sub", "https://example.com/a.git"),
            "dockerfile": self._any("D"),
            "args": self._labels,
            "target": self._any("t"),
        }
        return self._random.choice((".", self._some(makers, 0.6)))
