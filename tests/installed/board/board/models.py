"""The tables."""

from django.db import models


class Post(models.Model):
    version = models.TextField()


class Shift(models.Model):
    """The time span in which one worker process was running."""

    version = models.TextField()
    first_seen = models.DateTimeField(auto_now_add=True)
    last_seen = models.DateTimeField(auto_now=True)
