"""Django's command line."""

from django.core import management

management.execute_from_command_line()
