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
