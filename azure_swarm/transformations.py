"""Changes to every resource that a program declares: Pulumi's stack transformations."""

from collections.abc import Mapping
from typing import Any

import pulumi

from azure_swarm import arm
from azure_swarm.arm import catalogue

__all__ = [
    "add_tags",
    "collect_resources",
    "drop_version_aliases",
    "without_version_aliases",
]


def add_tags(own: Mapping[str, str]) -> None:
    """Tag every resource that the program declares from now on, if its type takes tags.

    The tags are `project` and `environment`, the program's own, and the resource's. The
    latter take precedence.
    """
    tags = _merge_tags(
        {"project": pulumi.get_project(), "environment": pulumi.get_stack()}, own
    )

    def transform(
        args: pulumi.ResourceTransformationArgs,
    ) -> pulumi.ResourceTransformationResult | None:
        if not _takes_tags(args):
            return None
        given: Any = args.props.get("tags")
        if given is None:
            return pulumi.ResourceTransformationResult(
                {**args.props, "tags": tags}, args.opts
            )
        merged = pulumi.Output.from_input(given).apply(
            lambda more: _merge_tags(tags, more)
        )
        return pulumi.ResourceTransformationResult(
            {**args.props, "tags": merged}, args.opts
        )

    pulumi.runtime.register_stack_transformation(transform)


def _takes_tags(args: pulumi.ResourceTransformationArgs) -> bool:
    """True if a type takes tags: by the catalogue or, if that lacks the type, by azure-native's own class."""
    known = catalogue.TYPES.get(args.type_)
    if known is not None:
        return known.takes_tags
    declared = getattr(type(args.resource), "tags", None)
    if not args.type_.startswith(arm.AZURE) or not isinstance(declared, property):
        return False
    # Some types have a list under this name.
    return "Mapping[str, str]" in str(getattr(declared.fget, "__annotations__", ""))


def _merge_tags(tags: Mapping[str, str], more: Mapping[str, str]) -> dict[str, str]:
    """Return tags with more of them. Azure ignores the case of a tag's name."""
    names = {name.lower() for name in more}
    return {
        **{name: value for name, value in tags.items() if name.lower() not in names},
        **more,
    }


def collect_resources(parent: pulumi.Resource | None = None) -> list[pulumi.Resource]:
    """Return a list that gets every resource that the program declares from now on, except for components.

    Pulumi applies the transformations that a parent had when it was declared. So name
    the one that exists already.
    """
    declared: list[pulumi.Resource] = []

    def transform(args: pulumi.ResourceTransformationArgs) -> None:
        if isinstance(args.resource, pulumi.CustomResource):
            declared.append(args.resource)

    pulumi.runtime.register_stack_transformation(transform)
    if parent is not None:
        parent._transformations = [*parent._transformations, transform]
    return declared


def drop_version_aliases() -> None:
    """Drop the aliases that azure-native adds for each API version, from every resource declared from now on.

    They find resources in the state of a program that once named an API version in a
    type, which no program here did. The SDK creates a dozen tasks for each alias, and
    an interface has sixty: a preview of a hundred hosts takes a third of the time
    without them.
    """
    pulumi.runtime.register_stack_transformation(without_version_aliases)


def without_version_aliases(
    args: pulumi.ResourceTransformationArgs,
) -> pulumi.ResourceTransformationResult | None:
    """Return a resource's options without these aliases, or None if it has none."""
    aliases = args.opts.aliases or []
    others = [
        alias
        for alias in aliases
        if not (
            isinstance(alias, pulumi.Alias) and str(alias.type_).startswith(arm.AZURE)
        )
    ]
    if len(others) == len(aliases):
        return None
    options = pulumi.ResourceOptions.merge(args.opts, None)
    options.aliases = others
    return pulumi.ResourceTransformationResult(args.props, options)
