"""The entry point for gunicorn."""

from django.core import wsgi

application = wsgi.get_wsgi_application()
