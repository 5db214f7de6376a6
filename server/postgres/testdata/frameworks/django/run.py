"""Django: the migrations of its own applications and of one more, then reads and writes."""
import datetime
import io
import shutil
import subprocess
import sys
from decimal import Decimal

from project import call_command
from django.contrib.auth.models import Group, Permission, User
from django.contrib.sessions.backends.db import SessionStore
from django.db import IntegrityError, connection, transaction
from django.db.models import Count, F, Sum
from polls.models import Choice, Question

call_command("makemigrations", "polls", verbosity=0)
call_command("migrate", verbosity=0)
call_command("migrate", verbosity=0)
print(sorted(connection.introspection.table_names()))

asked = datetime.datetime(2026, 3, 1, 12, 30, tzinfo=datetime.timezone.utc)
lunch = Question.objects.create(text="What is for lunch?", asked=asked, budget=Decimal("12.50"))
Question.objects.create(text="Where to?", asked=asked - datetime.timedelta(days=400))
lunch.choice_set.create(text="Soup")
Choice.objects.bulk_create([Choice(question=lunch, text=text, votes=votes) for text, votes in (("Rice", 2), ("Pie", 5))])
Choice.objects.filter(text="Soup").update(votes=F("votes") + 1)
lunch.open = False
lunch.save()

print(list(Question.objects.filter(text__startswith="What").values_list("text", "asked", "budget", "open")))
print(Question.objects.get(asked__year=2026).text, Question.objects.filter(text__icontains="WHERE").exists())
print(list(Choice.objects.filter(question__asked__month=3).order_by("-votes").values_list("text", "votes")[:2]))
print(list(Question.objects.annotate(n=Count("choice"), votes=Sum("choice__votes")).order_by("text").values_list("n", "votes")))
print(Choice.objects.update_or_create(question=lunch, text="Pie", defaults={"votes": 6})[1])
print([c.text for c in Choice.objects.select_related("question").order_by("text").iterator()])

ada = User.objects.create(username="ada")
cooks = Group.objects.create(name="cooks")
cooks.permissions.add(Permission.objects.get(codename="add_choice"))
ada.groups.add(cooks)
print(ada.has_perm("polls.add_choice"), ada.has_perm("polls.delete_choice"))
with transaction.atomic():
    try:
        with transaction.atomic():
            User.objects.create(username="ada")
    except IntegrityError as error:
        print(type(error.__cause__).__name__)
    User.objects.create(username="bo")

session = SessionStore()
session["seen"] = 3
session.create()
print(SessionStore(session.session_key)["seen"], User.objects.count())

described = io.StringIO()
call_command("inspectdb", "polls_choice", stdout=described)
print([line.strip() for line in described.getvalue().splitlines() if "models." in line and "#" not in line])
print(lunch.delete()[0], Choice.objects.count(), flush=True)

shutil.copy("polls/later.py", "polls/models.py")
subprocess.run([sys.executable, "second.py"], check=True)
