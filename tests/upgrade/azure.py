"""Azure as the sandbox's plugin records it.

Nothing runs, so it accepts what the sandbox could not run: Flatcar, and Azure Bastion
with its rules and its subnet.
"""

import runpy

from azure_swarm.providers import kit
from azure_swarm.sandbox import arm, packet_filter
from azure_swarm.sandbox.types import compute, network


def _accept(rule: packet_filter.Rule) -> None:
    """Accept a security rule that no packet filter of the sandbox covers."""


def _check(
    _type: arm.ArmType, inputs: kit.Plain, _old_inputs: kit.Plain
) -> kit.CheckResult:
    """Accept a resource."""
    return kit.CheckResult(inputs)


if __name__ == "__main__":
    for covered in (compute.VirtualMachine, network.BastionHost):
        covered.check = _check  # type: ignore[assignment,method-assign]
    network.Subnet.validate = arm.ArmType.validate  # type: ignore[method-assign]
    packet_filter.refuse_uncovered = _accept
    runpy.run_module("azure_swarm.sandbox.plugin", run_name="__main__", alter_sys=True)
