"""The views. `PUT /posts` needs Redis, and `GET /posts` needs PostgreSQL."""

import redis
from django import http, urls
from django.conf import settings

import board
from board import models


def show_version(_request):
    return http.HttpResponse(board.VERSION)


def handle_posts(request):
    if request.method == "PUT":
        with redis.from_url(settings.REDIS_URL) as queue:
            queue.rpush("posts", board.VERSION)
        return http.HttpResponse("queued")
    return http.HttpResponse(str(models.Post.objects.count()))


def list_shifts(_request):
    shifts = models.Shift.objects.order_by("first_seen").values()
    return http.JsonResponse(list(shifts), safe=False)


urlpatterns = [
    urls.path("", show_version),
    urls.path("posts", handle_posts),
    urls.path("shifts", list_shifts),
]
