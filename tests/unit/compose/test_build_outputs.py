"""Which untracked folders an image may need, and whether its Dockerfile can create them."""

import pytest

from azure_swarm.compose import build_outputs, build_reads, conversion


@pytest.mark.parametrize(
    ("file", "is_needed"),
    [
        ("vendor/autoload.php", True),
        ("dist/index.html", True),
        (".next/BUILD_ID", True),
        (".idea/workspace.xml", False),
        (".pytest_cache/v/nodeids", False),
        ("var/cache/dev/container.php", False),
        ("var/dev.log", False),
        ("old_package/__pycache__/a.pyc", False),
        ("uploads/.DS_Store", False),
        ("env/pyvenv.cfg", False),
    ],
)
def test_caches_and_editor_files_are_not_needed(tmp_path, file, is_needed):
    (tmp_path / file).parent.mkdir(parents=True, exist_ok=True)
    (tmp_path / file).write_text("content")

    folder, _, inner = file.partition("/")

    is_disposable = build_outputs.is_disposable(tmp_path / folder)

    assert (not is_disposable and build_outputs.is_content(inner)) == is_needed


@pytest.mark.parametrize(
    ("steps", "may_create"),
    [
        ("COPY . .", False),
        ("RUN curl -s https://example.com/installer | php\nCOPY . .", False),
        ("COPY . .\nRUN A=b apt-get update && chmod +x run; a2enmod rewrite", False),
        ("COPY --from=composer /usr/bin/composer /bin/\nADD . .\nRUN rm a", False),
        ("COPY . .\nRUN composer install", True),
        ("COPY . .\nRUN chmod +x build && ./build", True),
        ('COPY . .\nRUN ["make"]', True),
        ("COPY . .\nRUN <<EOF\nmake\nEOF", True),
        ("RUN --mount=target=/src make", True),
        ("RUN composer require slim/slim\nCOPY . .", True),
        ("COPY . .\nRUN mkdir -p vendor", True),
        ("COPY . .\nCOPY --from=packages:1 /app/vendor /app/vendor", True),
        ("COPY composer.json .\nRUN make\nFROM php\nCOPY --from=0 / /\nCOPY . .", True),
        ("COPY composer.json .\nRUN make\nFROM php\nCOPY . .", False),
    ],
)
def test_only_some_steps_can_create_a_folder(tmp_path, steps, may_create):
    build = conversion.Build(tmp_path, "", {}, "", f"FROM php\n{steps}\n")

    assert build_outputs.may_create(build_reads.find(build), "vendor") == may_create
