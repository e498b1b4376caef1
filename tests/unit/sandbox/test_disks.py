"""All sandboxes of a computer share its loop devices."""

import subprocess

from azure_swarm.sandbox import disks


def test_a_sandbox_frees_only_its_own_devices(tmp_path):
    prefixes = ["shop", "shop-2", "shop-dead", "my-shop"]
    for number, prefix in enumerate(prefixes):
        device = tmp_path / f"loop{number}/loop"
        device.mkdir(parents=True)
        (device / "backing_file").write_text(
            f"{disks.FOLDER}/{prefix}-bc8e8a6e7b.img (deleted)\n"
        )
    script = disks.render_release("shop").replace("/sys/block", str(tmp_path))
    harmless = "mv() { :; }; mknod() { :; }; xargs() { cat; }\n"

    freed = subprocess.check_output(["sh", "-euc", harmless + script], text=True)

    assert freed.split() == ["/dev/loop0"]
