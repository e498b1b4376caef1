"""Hashes the inputs of a build: its files, Dockerfile, arguments and options.

The hashes of the whole context, also with the cache options, are kept as aliases, so that the same
inputs still match the images and rollbacks that a release record has under those hashes.
"""

import contextlib
import dataclasses
import pathlib
from collections.abc import Collection, Mapping, Sequence
from typing import Any

from azure_swarm.components import inputs
from azure_swarm.components.registry import build_context
from azure_swarm.releases import versions

_CACHE_OPTIONS = ("cache_froms", "cache_tos")
"""The options that change only the duration of a build."""


@dataclasses.dataclass(frozen=True)
class BuildInputs:
    """Everything that an image is built from.

    The default platform is excluded, because it is the build's own replacement trigger.
    """

    context: pathlib.Path
    dockerfile: pathlib.Path
    target: str
    arguments: Mapping[str, str]
    options: Mapping[str, Any]
    other_contexts: Sequence[pathlib.Path]
    reads: Collection[str] | None
    """The paths that the Dockerfile can read, or None to hash all files and options."""

    def hash_content(self) -> str:
        """Return the hash that decides whether the image is built again."""
        if self.reads is None:
            return self._hash(self.options)
        return self._hash(self._drop_cache_options(), only=self.reads)

    def make_source(
        self, content: str, not_source: Collection[str], reads_build_output: bool
    ) -> str:
        """Return the `Version.source`, given `hash_content` and the paths that are not code.

        Build output, such as a JAR, may be compiled from any source code of the context.
        """
        reads = (".",) if self.reads is None else self.reads
        plain = self._drop_cache_options()
        has_aliases = "." not in reads or plain != self.options
        aliases = self._list_whole_hashes(()) if has_aliases else []
        source = versions.join_aliases([content, *aliases])
        if not not_source:
            return source
        codes = self._list_whole_hashes(not_source)
        if not codes or not ("." in reads or reads_build_output):
            codes.insert(0, self._hash(plain, not_source, reads))
        return f"{source} {versions.join_aliases(codes)}"

    def _list_whole_hashes(self, skipped: Collection[str]) -> list[str]:
        """List the hashes of the whole context, with and without the cache options."""
        plain = self._drop_cache_options()
        variants = [self.options] if plain == self.options else [self.options, plain]
        # The builder does not need to open the files that the Dockerfile cannot read.
        with contextlib.suppress(inputs.ComponentError):
            return [self._hash(options, skipped) for options in variants]
        return []

    def _drop_cache_options(self) -> dict[str, Any]:
        return {
            key: self.options[key] for key in self.options if key not in _CACHE_OPTIONS
        }

    def _hash(
        self,
        options: Mapping[str, Any],
        skipped: Collection[str] = (),
        only: Collection[str] = (".",),
    ) -> str:
        extra = [
            self.dockerfile.read_text(encoding="utf-8", errors="backslashreplace"),
            self.target,
            repr(sorted(self.arguments.items())),
        ]
        if options:
            extra.append(repr(sorted(options.items())))
        extra += map(build_context.hash_context, self.other_contexts)
        return build_context.hash_context(
            self.context, extra, self.dockerfile, skipped, only
        )
