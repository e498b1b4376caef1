"""Creates the tables."""

from django.db import migrations, models


class Migration(migrations.Migration):
    operations = (
        migrations.CreateModel(
            "Post",
            [
                ("id", models.AutoField(primary_key=True)),
                ("version", models.TextField()),
            ],
        ),
        migrations.CreateModel(
            "Shift",
            [
                ("id", models.AutoField(primary_key=True)),
                ("version", models.TextField()),
                ("first_seen", models.DateTimeField(auto_now_add=True)),
                ("last_seen", models.DateTimeField(auto_now=True)),
            ],
        ),
    )
