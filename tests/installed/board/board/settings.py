"""Django's settings."""

import os

SECRET_KEY = "only-for-tests"
ALLOWED_HOSTS = ["*"]
INSTALLED_APPS = ["board"]
ROOT_URLCONF = "board.urls"
DEFAULT_AUTO_FIELD = "django.db.models.AutoField"
EMAIL_HOST = os.environ["EMAIL_HOST"]
REDIS_URL = os.environ["REDIS_URL"]
DATABASES = {
    "default": {
        "ENGINE": "django.db.backends.postgresql",
        "HOST": "db",
        "NAME": "postgres",
        "USER": "postgres",
        "PASSWORD": os.environ["DATABASE_PASSWORD"],
    }
}
