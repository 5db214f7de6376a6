package sqledit

import (
	"cmp"
	"context"

	"aergo/sql/dialect"
	"aergo/sql/sqlquery"
)

// Query answers a query in aergo's dialect, for a stored view. The last row has the warnings about left out
// and stale values.
func (w *Workspace) Query(ctx context.Context, sql string, fn func(sqlquery.Row) error) error {
	script, names, err := dialect.Parse(sql)
	if err != nil {
		return err
	}
	sessions := new(sqlquery.SessionCache)
	defer sessions.Close()
	if w.tx != nil && w.tx.opts.Spare != nil {
		sessions = w.tx.opts.Spare
	}

	return sessions.Use(ctx, w.Source, names, w.MemoryBytes, func(s *sqlquery.Session) error {
		s.ReportsStale = true
		stopped := s.Answer(script[0], fn)
		warnings, err := s.TakeWarnings()
		return cmp.Or(stopped, err, fn(warnings))
	})
}
