"""The worker. It stores queued posts, and records when it was running."""

import signal
import threading

import board
import redis
from board import models
from django.conf import settings
from django.core import management


class Command(management.BaseCommand):
    def handle(self, *_arguments, **_options):
        stopping = threading.Event()
        signal.signal(signal.SIGTERM, lambda *_: stopping.set())
        queue = redis.from_url(settings.REDIS_URL, decode_responses=True)
        queue.ping()
        shift = models.Shift.objects.create(version=board.VERSION)
        while not stopping.is_set():
            if entry := queue.blpop("posts", timeout=0.5):
                models.Post.objects.create(version=entry[1])
            shift.save()
