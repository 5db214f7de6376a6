"""Django: a second migration over the rows of run.py, richer queries, and back."""
import datetime
import io

from project import call_command

call_command("makemigrations", "polls", verbosity=0, interactive=False)
call_command("migrate", verbosity=0)

from django.contrib.postgres.aggregates import ArrayAgg
from django.db import IntegrityError, connection, transaction
from django.db.models import Avg, Case, Count, Exists, F, OuterRef, Q, Subquery, Value, When, Window
from django.db.models.functions import Coalesce, Concat, ExtractWeekDay, Length, Rank, TruncMonth
from polls.models import Choice, Question, Tag

asked = datetime.datetime(2026, 4, 1, 0, 30, tzinfo=datetime.timezone.utc)
tea = Question.objects.create(text="Tea?", asked=asked, extra={"cups": 2, "kinds": ["green"]}, words=["tea", "cup"],
                              origin="2001:db8::1", lasts=datetime.timedelta(hours=30), picture=b"\0\xff")
tea.tags.set([Tag.objects.get_or_create(name=name)[0] for name in ("hot", "drink")])
tea.tags.add(Tag.objects.get(name="hot"))
made = Choice.objects.bulk_create([Choice(question=tea, text=text, votes=n) for n, text in enumerate(("yes", "no", "maybe"))])
for choice in made:
    choice.votes *= 2
Choice.objects.bulk_update(made, ["votes"])

tea.refresh_from_db()
print(tea.extra, tea.words, tea.origin, tea.lasts, bytes(tea.picture), tea.budget)
for lookup in ({"extra__cups__gte": 2}, {"extra__kinds__0": "green"}, {"extra__has_key": "cups"}, {"extra__contains": {"cups": 2}},
               {"words__contains": ["tea"]}, {"words__len": 0}, {"origin__startswith": "2001"}, {"text__iregex": "^t.a"},
               {"asked__date": asked.date()}, {"asked__lt": F("asked") + F("lasts")}, {"tags__name__in": ["hot"]}):
    print(list(lookup), list(Question.objects.filter(**lookup).values_list("text", flat=True)))
best = Choice.objects.filter(question=OuterRef("pk")).order_by("-votes")
print(list(Question.objects.order_by("text").annotate(
    best=Coalesce(Subquery(best.values("text")[:1]), Value("-")), has=Exists(best), size=Length("text"), day=ExtractWeekDay("asked"),
    month=TruncMonth("asked"), n=Count("tags", filter=Q(tags__name="hot")),
).values_list("best", "has", "size", "day", "month", "n")))
print(list(Choice.objects.annotate(
    rank=Window(Rank(), order_by=F("votes").desc()), word=Case(When(votes=0, then=Concat("text", Value("!"))), default="text"),
).order_by("rank").values_list("word", "rank")))
print(Choice.objects.aggregate(Avg("votes"), all=ArrayAgg("votes", distinct=True)))
with transaction.atomic():
    print(Choice.objects.select_for_update(skip_locked=True).order_by("question", "votes").first().text)
for wrong in ({"text": "yes"}, {"votes": -1}, {"question_id": 99}):
    try:
        with transaction.atomic():
            Choice.objects.filter(text="no").update(**wrong)
    except IntegrityError as error:
        print(type(error.__cause__).__name__)

described = io.StringIO()
call_command("inspectdb", "polls_answer", "polls_question", stdout=described)
print(*(line for line in described.getvalue().splitlines() if line.startswith(" ")), sep="\n")
call_command("dumpdata", "polls", output="polls.json", verbosity=0)
call_command("flush", interactive=False, verbosity=0)
call_command("loaddata", "polls.json")
print(Question.objects.create(text="More?", asked=asked).id)
call_command("migrate", "polls", "0001", verbosity=0)
call_command("migrate", "polls", "zero", verbosity=0)
print([name for name in connection.introspection.table_names() if "polls" in name])
