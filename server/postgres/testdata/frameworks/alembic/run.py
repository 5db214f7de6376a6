"""SQLAlchemy with Alembic: two migrations, a comparison with the models, reads and writes, and back."""
import datetime
import os
from decimal import Decimal

import sqlalchemy as sa
from alembic import command
from alembic.autogenerate import compare_metadata
from alembic.config import Config
from alembic.migration import MigrationContext
from sqlalchemy.dialects import postgresql
from sqlalchemy.orm import Session, declarative_base, relationship, selectinload

Base = declarative_base()


class Customer(Base):
    __tablename__ = "customer"
    id = sa.Column(sa.Integer, primary_key=True)
    name = sa.Column(sa.String(80), nullable=False, unique=True)
    joined = sa.Column(sa.DateTime, server_default=sa.func.now())
    profile = sa.Column(postgresql.JSONB, server_default="{}")
    phones = sa.Column(postgresql.ARRAY(sa.Text))
    invoices = relationship("Invoice", cascade="all, delete-orphan", order_by="Invoice.total")


class Invoice(Base):
    __tablename__ = "invoice"
    id = sa.Column(sa.Integer, primary_key=True)
    customer_id = sa.Column(sa.Integer, sa.ForeignKey("customer.id"), nullable=False, index=True)
    total = sa.Column(sa.Numeric(10, 2))
    due = sa.Column(sa.Date, comment="Last day")
    state = sa.Column(sa.Enum("open", "paid", name="state"), nullable=False, server_default="open")


config = Config()
config.set_main_option("script_location", os.path.dirname(os.path.abspath(__file__)))
command.upgrade(config, "head")

engine = sa.create_engine(os.environ["DATABASE_URL"])
with engine.connect() as connection:
    strict = {"compare_type": True, "compare_server_default": True}
    print(compare_metadata(MigrationContext.configure(connection, opts=strict), Base.metadata))
    found = sa.inspect(connection)
    print(found.get_enums(), found.get_foreign_keys("invoice"), [c["name"] for c in found.get_check_constraints("invoice")], sep="\n")

with Session(engine) as session:
    due = datetime.date(2026, 5, 1)
    session.add_all([
        Customer(name="ada", invoices=[Invoice(total=Decimal("10.50"), due=due), Invoice(total=4, state="paid")]),
        Customer(name="bo", profile={"age": 7}, phones=["12"], invoices=[Invoice(total=Decimal("0.99"))]),
    ])
    session.commit()

    for customer in session.scalars(sa.select(Customer).options(selectinload(Customer.invoices)).order_by(Customer.name)):
        print(customer.name, type(customer.joined).__name__, [(i.total, i.due, i.state) for i in customer.invoices])
    totals = sa.select(Customer.name, sa.func.sum(Invoice.total)).join(Invoice).group_by(Customer.name).order_by(Customer.name)
    print(session.execute(totals).all())

    upsert = postgresql.insert(Customer).values(name="bo", phones=["34"])
    session.execute(upsert.on_conflict_do_update(index_elements=["name"], set_={"phones": Customer.phones + upsert.excluded.phones}))
    print(session.execute(sa.select(Customer.phones).where(Customer.profile["age"].as_integer() > 5)).all())

    bo = session.scalars(sa.select(Customer).where(Customer.name.in_(["bo", "cy"])).with_for_update()).one()
    bo.name = "bob"
    session.commit()

    session.add(Customer(name="ada"))
    try:
        session.commit()
    except sa.exc.IntegrityError as error:
        print(type(error.orig).__name__)
        session.rollback()

    session.delete(bo)
    session.commit()
    print(session.query(Invoice).count())

command.downgrade(config, "base")
Base.metadata.create_all(engine)
Base.metadata.drop_all(engine)
print(sa.inspect(engine).get_table_names())
