"""Runs the next migration, and prints a line if there was one."""
from alembic import command, util
from alembic.config import Config

config = Config()
config.set_main_option("script_location", ".")
try:
    command.upgrade(config, "+1")
    print("upgraded")
except util.CommandError:
    pass
