"""The models after a second migration. run.py copies this file over models.py."""
import uuid

from django.contrib.postgres.fields import ArrayField
from django.db import models


class Tag(models.Model):
    id = models.UUIDField(primary_key=True, default=uuid.uuid4)
    name = models.SlugField(unique=True)


class Question(models.Model):
    text = models.TextField(db_index=True)
    asked = models.DateTimeField()
    budget = models.DecimalField(max_digits=12, decimal_places=3, default=0)
    extra = models.JSONField(default=dict)
    words = ArrayField(models.CharField(max_length=20), default=list)
    origin = models.GenericIPAddressField(null=True)
    lasts = models.DurationField(null=True)
    picture = models.BinaryField(null=True)
    tags = models.ManyToManyField(Tag)


class Choice(models.Model):
    question = models.ForeignKey(Question, null=True, on_delete=models.SET_NULL)
    text = models.CharField(max_length=50, db_column="label")
    votes = models.PositiveBigIntegerField(default=0)

    class Meta:
        db_table = "polls_answer"
        unique_together = [("question", "text")]
        indexes = [models.Index(fields=["-votes"], name="popular", condition=models.Q(votes__gt=0))]
