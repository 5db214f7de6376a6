package postgres

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"aergo/server/postgres/locks"
	"aergo/sql/pgcatalog"
)

// maxShownQueryBytes is where pg_stat_activity cuts a statement, as in Postgres.
const maxShownQueryBytes = 1023

// activity is the part of a session that other sessions read.
type activity struct {
	mu         sync.Mutex
	repository string
	shown      pgcatalog.Activity
}

// showState publishes the session's state, and its new statement unless that is empty.
func (s *session) showState(state, sql string) {
	now, a := time.Now(), &s.activity.shown
	s.activity.mu.Lock()
	defer s.activity.mu.Unlock()
	if a.PID == 0 {
		s.activity.repository, a.PID, a.Database, a.Connected = s.db.Repository, s.id, s.dbName, now
	}
	a.Application, _ = s.settings.get("application_name")
	a.State, a.Changed, a.Began = state, now, s.block.began
	if sql != "" {
		a.Query, a.Asked, a.Began = strings.Clone(sql[:min(len(sql), maxShownQueryBytes)]), now, cmp.Or(a.Began, now)
	}
}

// listActivities returns the user's own connections to the repository, since statements contain data.
// Anonymous clients are strangers to each other.
func (s *session) listActivities() (all []pgcatalog.Activity) {
	v := s.server
	v.mu.Lock()
	defer v.mu.Unlock()
	for _, id := range slices.Sorted(maps.Keys(v.sessions)) {
		other := v.sessions[id]
		other.activity.mu.Lock()
		a, repository := other.activity.shown, other.activity.repository
		other.activity.mu.Unlock()
		if other == s || other.db.User == s.db.User && s.db.User != Anybody && repository == s.db.Repository {
			a.Query, a.WaitsForLock = strings.ToValidUTF8(a.Query, ""), v.locks.IsWaiting(locks.Owner(id))
			all = append(all, a)
		}
	}
	return all
}
