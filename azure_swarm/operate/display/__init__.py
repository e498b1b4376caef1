"""Shows a preview or an update in terms of images, hosts and services.

Start reading at runners.py.
"""
