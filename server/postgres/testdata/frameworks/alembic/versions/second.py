import sqlalchemy as sa
from alembic import op
from sqlalchemy.dialects import postgresql

revision, down_revision = "second", "first"
state = sa.Enum("open", "paid", name="state")


def upgrade():
    state.create(op.get_bind(), checkfirst=True)
    op.add_column("invoice", sa.Column("due", sa.Date, comment="Last day"))
    op.add_column("invoice", sa.Column("state", state, nullable=False, server_default="open"))
    op.add_column("customer", sa.Column("profile", postgresql.JSONB, server_default="{}"))
    op.add_column("customer", sa.Column("phones", postgresql.ARRAY(sa.Text)))
    op.alter_column("customer", "name", type_=sa.String(80))
    op.create_check_constraint("positive", "invoice", "total > 0")


def downgrade():
    op.drop_constraint("positive", "invoice")
    op.drop_column("invoice", "state")
    op.drop_column("invoice", "due")
    state.drop(op.get_bind())
