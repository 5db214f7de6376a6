"""Runs the next of Django's own migrations, and prints its name."""
import project
from django.db import connection
from django.db.migrations.executor import MigrationExecutor

executor = MigrationExecutor(connection)
for migration, _ in executor.migration_plan(executor.loader.graph.leaf_nodes())[:1]:
    executor.migrate([(migration.app_label, migration.name)])
    print(migration)
