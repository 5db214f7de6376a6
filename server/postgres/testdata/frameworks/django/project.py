"""The settings of the project."""
import os
from urllib.parse import urlparse

import django
from django.conf import settings
from django.core.management import call_command

url = urlparse(os.environ["DATABASE_URL"])
settings.configure(
    SECRET_KEY="test",
    USE_TZ=True,
    TIME_ZONE="UTC",
    DEFAULT_AUTO_FIELD="django.db.models.BigAutoField",
    INSTALLED_APPS=["django.contrib." + app for app in ("admin", "auth", "contenttypes", "sessions")] + ["polls"],
    DATABASES={"default": {
        "ENGINE": "django.db.backends.postgresql", "NAME": url.path[1:], "USER": url.username,
        "PASSWORD": url.password or "", "HOST": url.hostname, "PORT": url.port,
    }},
)
django.setup()
