package postgres

import (
	"context"
	"testing"

	"aergo/server/postgres/database"
)

func TestActivityShowsOnlyTheUsersOwnConnections(t *testing.T) {
	w := newWorld(t, func(o *Options) {
		connect := o.Connect
		o.Connect = func(ctx context.Context, login Login) (*database.Database, error) {
			user := login.Database
			login.Database = "shop"
			db, err := connect(ctx, login)
			db.User = user
			return db, err
		}
	})
	for _, user := range []string{"ada", "bo", Anybody} {
		w.connect(user).run("SET application_name = till", "BEGIN", "SELECT '"+user+"'")
	}
	const others = "SELECT application_name, state, query, query_start > '2020-01-01' FROM pg_stat_activity WHERE pid <> pg_backend_pid()"
	w.connect("ada").check(others, "till|idle in transaction|SELECT 'ada'|t")
	w.connect(Anybody).check("SELECT state FROM pg_stat_activity", "active")
}

func TestToolsFindTheirDatabasesAndRights(t *testing.T) {
	newWorld(t).connect("postgres").check(
		"SELECT datname FROM pg_database ORDER BY 1", "postgres; shop",
		"SELECT count(*) FROM pg_tables WHERE schemaname = 'public'", "0",
		"CREATE TABLE t (a int)", "25006",
		"SELECT pg_has_role(oid, current_user, 'USAGE') FROM pg_roles WHERE rolname = 'aergo'", "t",
	)
}
