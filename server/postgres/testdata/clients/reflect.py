"""Prints what SQLAlchemy and pandas find in the shop, and writes a frame to it: reflect.py URL"""
import datetime
import sys

import pandas
import sqlalchemy as sa

engine = sa.create_engine(sys.argv[1])
look = sa.inspect(engine)
print(look.default_schema_name, sorted(look.get_table_names()), look.get_view_names(), look.has_table("nothing"))
for c in look.get_columns("orders"):
    print(c["name"], repr(c["type"]), c["nullable"], c["default"])
print(look.get_pk_constraint("Order Lines")["constrained_columns"])
print([(k["name"], k["constrained_columns"], k["referred_table"], k["referred_columns"]) for k in look.get_foreign_keys("orders")])
print([(u["name"], u["column_names"]) for u in look.get_unique_constraints("customers")])
print([(c["name"], c["sqltext"].removesuffix("::numeric")) for c in look.get_check_constraints("orders")])

tables = sa.MetaData()
tables.reflect(engine)
orders, customers = tables.tables["orders"], tables.tables["customers"]
totals = sa.select(customers.c.name, sa.func.sum(orders.c.amount).label("total")).join(orders)
totals = totals.where(orders.c.day >= datetime.date(2026, 1, 31), customers.c.name.ilike("%")).group_by(customers.c.name).order_by("total")
with engine.connect() as db:
    print([tuple(row) for row in db.execute(totals)])

print(pandas.read_sql_table("orders", engine).to_csv(index=False))
print(pandas.read_sql("SELECT name, vip FROM customers ORDER BY id", engine).to_csv(index=False))

frame = pandas.DataFrame({
    "city": ["Oslo", None, "O'Fallon"], "people": [700000, 3, 3], "share": [0.25, None, 1e-7], "coast": [True, False, False],
    "seen": pandas.to_datetime(["2026-01-31 10:00:00", None, "2026-02-01 00:00:01"]), "day": datetime.date(2026, 1, 31),
})
frame["moment"] = frame["seen"].dt.tz_localize("UTC")
frame.to_sql("cities", engine)
frame.to_sql("cities", engine, if_exists="replace")
frame.head(1).to_sql("cities", engine, if_exists="append", method="multi")
print(pandas.read_sql_table("cities", engine, index_col="index", columns=list(frame)).to_csv())
print([(i["name"], i["column_names"]) for i in sa.inspect(engine).get_indexes("cities")])
