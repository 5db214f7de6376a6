package pgscript

import (
	"context"
	"slices"

	"aergo/sql/builtin"
	"aergo/sql/dialect"
	"aergo/sql/pgtable"
	"aergo/sql/sqledit"
	"aergo/sql/sqlquery"
)

// memoryBytes bounds a statement, unless its scope has a limit of its own.
const memoryBytes = 512 << 20

// Query answers the statements of a script in order, in the dialect that req names. It refuses a script that
// may write. Within a scope, the script must be one query.
func Query(ctx context.Context, source builtin.Source, req sqlquery.Request, fn func(sqlquery.Row) error) (err error) {
	if err := builtin.CheckDialect(req.Dialect); err != nil {
		return err
	}
	source.At = req.At
	w, user := &sqledit.Workspace{Source: source, MemoryBytes: memoryBytes}, source.Repo.Opts.Identity
	if source.Scope != nil {
		w.MemoryBytes, user = source.Scope.MemoryBytes, "reader"
	}
	if req.Dialect == builtin.AergoDialect {
		return pgtable.AergoEngine(source, w.MemoryBytes).Query(ctx, req, fn)
	}

	if req.SQL, req.Params, err = numberParameters(req.SQL, req.Params); err != nil {
		return err
	}
	script, err := parse(req.SQL)
	if err != nil {
		return err
	}
	if source.Scope != nil && (len(script) != 1 || script[0].kind == setsZone) {
		return dialect.ErrorAt(req.SQL, 0, "send a single SELECT", "there are %d statements, and one query is needed", len(script))
	}
	return answer(ctx, w, user, script, req, fn)
}

func answer(
	ctx context.Context, w *sqledit.Workspace, user string, script []*statement, req sqlquery.Request, fn func(sqlquery.Row) error,
) error {
	if at := slices.IndexFunc(script, (*statement).isWrite); at >= 0 {
		return script[at].refuse("use a SELECT that changes nothing", script[at].verb()+" is not allowed here: only queries can be run")
	}
	r, err := newRunner(w.Source, user, script, req, fn)
	if err != nil {
		return err
	}

	for _, st := range script {
		if err := r.run(ctx, w, st); err != nil {
			return err
		}
	}
	return nil
}
