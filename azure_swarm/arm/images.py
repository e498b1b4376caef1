"""The images that hosts boot. Pure.

An image is given as a short name, as publisher:offer:sku:version, or as the id of your
own image.

The short names: https://learn.microsoft.com/azure/virtual-machines/linux/endorsed-distros,
https://www.flatcar.org/docs/latest/installing/cloud/azure/
"""

import dataclasses
import re
from collections.abc import Mapping

from azure_swarm import boot
from azure_swarm.arm import sizes

DEBIAN = "debian-13"
# All of generation 2, x64.
_SHORT_NAMES = {
    "debian-13": "Debian:debian-13:13-gen2",
    "debian-12": "Debian:debian-12:12-gen2",
    "ubuntu-24.04": "Canonical:ubuntu-24_04-lts:server",
    # This offer has no plan, so there are no terms to accept.
    "flatcar": "kinvolk:flatcar-container-linux-corevm-amd64:stable-gen2",
}
# The major version of Docker's engine, where a distribution keeps it for its whole life.
_ENGINES = {"debian-12": 20, "debian-13": 26}
_FLATCAR_PUBLISHER = "kinvolk"
# Marketplace offers with a plan, whose terms must be accepted once in a subscription.
_OFFERS_WITH_PLAN = ("flatcar-container-linux-free", "flatcar-container-linux")
# In these offers, a SKU without "gen2" in its name is of generation 1.
_FIRST_GENERATION = ("debian:debian-", "canonical:0001-com-ubuntu-")
_WINDOWS = "microsoftwindows"
_ARM = re.compile(r"(?<![a-z])arm(64)?(?![a-z])")
# The offer for x64 has the same name with an ending.
_FLATCAR_ARM_OFFER = "flatcar-container-linux-corevm"
# Publishers whose Arm images say so in their names.
_PUBLISHERS_NAMING_ARM = ("debian", "canonical", _FLATCAR_PUBLISHER)
_NAME = r"[A-Za-z0-9][A-Za-z0-9._-]*"
_GALLERY_IMAGE = rf"{_NAME}/[iI]mages/{_NAME}(/[vV]ersions/{_NAME})?"
_COMPUTE = (
    r"/subscriptions/[0-9a-fA-F-]{36}/resourceGroups/[\w.()-]+"
    r"/providers/Microsoft\.Compute"
)
# The forms of ids, the key that holds each in an image reference, and whether Azure can
# launch the image trusted.
_IDS = (
    (rf"{_COMPUTE}/galleries/{_GALLERY_IMAGE}", "id", True),
    (rf"{_COMPUTE}/images/{_NAME}", "id", False),
    (rf"/CommunityGalleries/{_GALLERY_IMAGE}", "community_gallery_image_id", True),
    (rf"/SharedGalleries/{_GALLERY_IMAGE}", "shared_gallery_image_id", True),
)
_FLATCAR_PREFIX = "flatcar="
EXPECTED = (
    f"{', '.join(_SHORT_NAMES)}, each with or without ':version', "
    "publisher:offer:sku:version, or the id of an image, "
    f"with '{_FLATCAR_PREFIX}' in front if it is a Flatcar image"
)


@dataclasses.dataclass(frozen=True)
class Image:
    """An image, and what a VM needs to boot it.

    `text` is the same for all spellings of an image, so that another spelling does not
    replace hosts. `reference` has Azure's keys. `arm` is None if the architecture is
    unknown.
    """

    text: str
    reference: Mapping[str, str]
    user_data: boot.Format = boot.Format.CLOUD_CONFIG
    trusted_launch: bool = True
    plan: Mapping[str, str] | None = None
    arm: bool | None = None

    @property
    def is_flatcar(self) -> bool:
        """True if the image is Flatcar's."""
        return self.user_data is boot.Format.IGNITION

    @property
    def has_network_drivers(self) -> bool:
        """True if the image is known to have the drivers for accelerated networking.

        The Linux images of the Marketplace have them.
        """
        return "publisher" in self.reference


def find_image(text: str) -> Image | None:
    """Return the image that a text names, or None if the text is invalid."""
    versioned = text if ":" in text else f"{text}:latest"
    name, _, version = versioned.partition(":")
    if name in _SHORT_NAMES and re.fullmatch(_NAME, version):
        return _make_marketplace_image(f"{_SHORT_NAMES[name]}:{version}")
    if re.fullmatch(rf"{_NAME}(:{_NAME}){{3}}", text):
        return _make_marketplace_image(text)

    image_id = text.removeprefix(_FLATCAR_PREFIX)
    is_flatcar = text.startswith(_FLATCAR_PREFIX)
    user_data = boot.Format.IGNITION if is_flatcar else boot.Format.CLOUD_CONFIG
    for pattern, key, trusted in _IDS:
        if re.fullmatch(pattern, image_id):
            return Image(
                text,
                {key: image_id},
                user_data,
                trusted_launch=trusted and not is_flatcar,
            )
    return None


def get_image(text: str) -> Image:
    """Return the image of a valid text."""
    image = find_image(text)
    if image is None:
        raise ValueError(f"An image must be {EXPECTED}; got {text!r}.")
    return image


def rule(text: str) -> str | None:
    """Return what is expected if a text names no image that hosts can boot.

    Hosts boot images that support Trusted Launch, and Flatcar.
    """
    image = find_image(text)
    if image is None:
        return EXPECTED

    publisher = image.reference.get("publisher", "").lower()
    offer = image.reference.get("offer", "").lower()
    sku = image.reference.get("sku", "").lower()
    if publisher.startswith(_WINDOWS):
        return "a Linux image"

    old_offer = f"{publisher}:{offer}".startswith(_FIRST_GENERATION)
    old_sku = old_offer and "gen2" not in sku and not image.arm
    first_generation = "gen1" in sku or old_sku
    if first_generation and image.trusted_launch:
        return (
            "a generation 2 image, such as Debian:debian-13:13-gen2:latest, "
            "which Trusted Launch requires"
        )
    return None


def check_size(size: str, text: str) -> str | None:
    """Return what is expected if a size has other processors than the image needs."""
    arm = get_image(text).arm
    if arm is None or arm is sizes.is_arm(size):
        return None
    if arm:
        return "a size with the Arm architecture (with the letter p), like the image"
    return "a size with the x64 architecture (no letter p), like the image"


def check_launch(size: str, text: str) -> str | None:
    """Return what is expected if Azure refuses to boot the image on a size."""
    image = get_image(text)
    if image.trusted_launch and not sizes.launches_trusted(size):
        example = "Standard_D2ps_v6" if sizes.is_arm(size) else "Standard_D2as_v5"
        return f"a size with Trusted Launch, such as {example}"
    second_generation = "gen2" in image.reference.get("sku", "")
    if second_generation and not sizes.boots_second_generation(size):
        return "a size that supports generation 2 images, such as Standard_D2as_v5"
    return None


def find_platform(size: str, text: str) -> str:
    """Return the platform of a host in Docker's words, such as linux/amd64."""
    arm = get_image(text).arm
    if arm is None:
        arm = sizes.is_arm(size)
    return "linux/arm64" if arm else "linux/amd64"


def find_engine(text: str, docker_version: str) -> int | None:
    """Return the major version of a host's Docker engine, or None if it is unknown."""
    if docker_version:
        return int(docker_version.partition(".")[0])
    offer = get_image(text).reference.get("offer", "")
    return _ENGINES.get(offer)


def _make_marketplace_image(text: str) -> Image:
    publisher, offer, sku, version = text.split(":")
    reference = {"publisher": publisher, "offer": offer, "sku": sku, "version": version}

    offer_and_sku = f"{offer}:{sku}".lower()
    arm: bool | None
    if _ARM.search(offer_and_sku) or offer == _FLATCAR_ARM_OFFER:
        arm = True
    elif publisher.lower() in _PUBLISHERS_NAMING_ARM:
        arm = False
    else:
        arm = None

    if publisher.lower() != _FLATCAR_PUBLISHER:
        return Image(text, reference, arm=arm)

    plan = None
    if offer in _OFFERS_WITH_PLAN:
        plan = {"name": sku, "product": offer, "publisher": publisher}
    return Image(
        text,
        reference,
        boot.Format.IGNITION,
        trusted_launch=False,
        plan=plan,
        arm=arm,
    )
