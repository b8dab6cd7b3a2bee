"""Typical use of django-cacheops with its default settings: grouped_cache.py PORT."""
import importlib.util
import sys

if not importlib.util.find_spec("cacheops"):
    print("django-cacheops is not installed (run scripts/prepare libraries)")
    sys.exit(77)

import django
from django.conf import settings

settings.configure(
    INSTALLED_APPS=["django.contrib.contenttypes", "django.contrib.auth", "cacheops"],
    DATABASES={"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": ":memory:"}},
    CACHEOPS_REDIS=f"redis://127.0.0.1:{sys.argv[1]}",
    CACHEOPS={"auth.group": {"ops": "all", "timeout": 600}},
    DEBUG=True)
django.setup()

from cacheops import cached_as, invalidate_model
from django.contrib.auth.models import Group, Permission
from django.db import connection

with connection.schema_editor() as editor:
    editor.create_model(Permission)
    editor.create_model(Group)


@cached_as(Group)
def names() -> list[str]:
    return sorted(Group.objects.nocache().values_list("name", flat=True))


def read() -> tuple[list[str], int, int]:
    """What a cached function and a cached query return, and the number of SQL queries for that."""
    before = len(connection.queries)
    return names(), Group.objects.filter(name="b").count(), len(connection.queries) - before


group = Group.objects.create(name="a")
assert [read(), read()] == [(["a"], 0, 2), (["a"], 0, 0)]
group.name = "b"
group.save()
assert [read(), read()] == [(["b"], 1, 2), (["b"], 1, 0)]
invalidate_model(Group)
assert read() == (["b"], 1, 2)
