"""A Django site that shows its version and stores uploads."""

from django import conf, http, urls
from django.core import wsgi
from django.core.files import base, storage

VERSION = "release-0"


def show_version(_request):
    return http.HttpResponse(VERSION)


def handle_photo(request, name):
    if request.method == "POST":
        storage.default_storage.save(name, base.ContentFile(request.body))
    return http.FileResponse(storage.default_storage.open(name))


conf.settings.configure(
    ALLOWED_HOSTS=["*"], MEDIA_ROOT="/app/media", ROOT_URLCONF=__name__
)
urlpatterns = [urls.path("", show_version), urls.path("photos/<name>", handle_photo)]
application = wsgi.get_wsgi_application()
