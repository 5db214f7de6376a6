package pgscript

import (
	"context"
	"slices"

	"aergo/sql/dialect"
	"aergo/sql/sqledit"
	"aergo/sql/sqlquery"
)

// memoryBytes bounds a statement, unless a view has a limit of its own.
const memoryBytes = 512 << 20

// Query answers the statements of a script in order. It refuses a script that may write.
func Query(ctx context.Context, source sqlquery.Source, req sqlquery.Request, fn func(sqlquery.Row) error) error {
	script, err := parseRequest(&req)
	if err != nil {
		return err
	}
	user := source.Reader().Repository().Opts.Identity
	return answer(ctx, &sqledit.Workspace{Source: source, MemoryBytes: memoryBytes}, user, script, req, fn)
}

// QueryView answers one statement about a part of the repository.
func QueryView(ctx context.Context, source sqlquery.Source, view sqlquery.View, req sqlquery.Request, fn func(sqlquery.Row) error) error {
	script, err := parseRequest(&req)
	if err != nil {
		return err
	}
	if len(script) != 1 || script[0].kind == setsZone {
		return dialect.ErrorAt(req.SQL, 0, "send a single SELECT", "there are %d statements, and one query is needed", len(script))
	}
	return answer(ctx, &sqledit.Workspace{Source: sqlquery.Confine(source, view), MemoryBytes: view.MemoryBytes}, "reader", script, req, fn)
}

// parseRequest parses the script of req, whose named parameters become numbered ones.
func parseRequest(req *sqlquery.Request) (_ []*statement, err error) {
	if req.SQL, req.Params, err = NumberParameters(req.SQL, req.Params); err != nil {
		return nil, err
	}
	return parse(req.SQL)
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
	if req.At != "" {
		w.Source = sqlquery.AtRevision(w.Source, req.At)
	}

	for _, st := range script {
		if err := r.run(ctx, w, st); err != nil {
			return err
		}
	}
	return nil
}
