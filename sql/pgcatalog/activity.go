package pgcatalog

import (
	"time"

	"aergo/sql/pgtype/datetime"
)

// Activity is what a connection is doing.
type Activity struct {
	PID                   uint32
	Database, Application string
	State                 string // in Postgres' words, such as "idle in transaction"
	Query                 string // the last statement
	WaitsForLock          bool

	// When the connection, the transaction, the statement and the state began; zero for none.
	Connected, Began, Asked, Changed time.Time
}

func (d *Database) activityRow(a Activity) row {
	out := row{
		"datid": databaseRow(a.Database)["oid"], "datname": a.Database, "pid": int64(a.PID), "usesysid": userOID, "usename": d.session.User,
		"application_name": a.Application, "state": a.State, "query": a.Query, "backend_type": "client backend",
	}
	if a.WaitsForLock {
		out["wait_event_type"] = "Lock"
	}
	times := map[string]time.Time{"backend_start": a.Connected, "xact_start": a.Began, "query_start": a.Asked, "state_change": a.Changed}
	for name, at := range times {
		if !at.IsZero() {
			out[name] = datetime.FromGo(at)
		}
	}
	return out
}
