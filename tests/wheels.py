"""Writes small wheels that the real pip can install."""

import zipfile


def write(folder, name, version, metadata="", files=None):
    """Write a wheel with additional lines of metadata and files, and return its path."""
    stem = f"{name.replace('-', '_')}-{version}"
    about = f"{stem}.dist-info"
    contents = {
        **(files or {}),
        f"{about}/METADATA": f"Metadata-Version: 2.1\nName: {name}\nVersion: {version}\n{metadata}\n",
        f"{about}/WHEEL": "Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n",
        f"{about}/RECORD": "",
    }
    wheel = folder / f"{stem}-py3-none-any.whl"
    with zipfile.ZipFile(wheel, "w") as archive:
        for path, text in contents.items():
            archive.writestr(path, text)
    return wheel
