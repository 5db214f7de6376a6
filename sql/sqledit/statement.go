package sqledit

import (
	"context"
	"fmt"

	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	rowkey "aergo/repo/state/key"
	"aergo/sql/dialect"
	"aergo/sql/param"
	"aergo/sql/sqlquery"
	"aergo/table/value"
)

// statement is a single statement in aergo's dialect, with the names that occur in it.
type statement struct {
	*dialect.Statement
	names map[string]bool
}

func parseOne(sql string, params []param.Param) (statement, error) {
	script, names, err := dialect.Parse(sql)
	if err != nil {
		return statement{}, err
	}
	if len(script) != 1 {
		return statement{}, dialect.ErrorAt(sql, 0, "send them one by one", "there are %d statements", len(script))
	}
	st, err := script[0].Load()
	if err != nil {
		return statement{}, err
	}
	st.SetParameters(params)
	return statement{st, names}, nil
}

// Description describes a statement that has not run.
type Description struct {
	Verb    string // SELECT, INSERT, CREATE TABLE and so on
	Changes bool
	Defines bool              // it changes a definition rather than rows
	Columns []sqlquery.Column // nil if the statement returns no rows
	// Params holds the parameters, with the types that their uses expect: text if no use implies a type, and
	// any if every value fits.
	Params []sqlquery.Column
}

func (d *Description) setColumns(row sqlquery.Row) error {
	d.Columns = row.Columns
	return nil
}

// Describe describes a statement in aergo's dialect without running it.
func (w *Workspace) Describe(ctx context.Context, sql string) (Description, error) {
	st, err := parseOne(sql, nil)
	if err != nil {
		return Description{}, err
	}
	d := Description{Verb: st.Verb().String(), Changes: isWrite(st.Statement) && !st.IsExplained()}
	d.Defines = d.Changes && !st.Verb().ChangesRows()

	switch {
	case st.Verb() == dialect.Select:
		err = w.withSession(ctx, st, func(s *sqlquery.Session) error { return describer{s}.Answer(st.Statement, d.setColumns) })
	case st.Verb() == dialect.CreateView:
		err = w.withSession(ctx, st, func(s *sqlquery.Session) error { return describer{s}.Answer(st.ViewQuery(), discardRow) })
	case st.Verb().ChangesRows():
		_, err = w.change(ctx, st, true, nil, d.setColumns)
	}
	if err != nil {
		return Description{}, err
	}

	for _, name := range st.Parameters() {
		typ := value.TypeText
		if kind := st.ParameterKind(name); kind != dialect.Null {
			typ = sqlquery.TypeOf(kind)
		}
		d.Params = append(d.Params, sqlquery.Column{Name: name, Type: typ})
	}
	return d, nil
}

// describer is a session that returns only the columns of a query's result, and no rows.
type describer struct{ *sqlquery.Session }

// Answer implements querySession.
func (d describer) Answer(st *dialect.Statement, fn func(sqlquery.Row) error) error {
	columns, err := d.Describe(st)
	if err != nil {
		return err
	}
	return fn(sqlquery.Row{Columns: columns})
}

// A RowLocker locks a row before a statement writes it.
type RowLocker func(tableName string, stateKey []byte) error

func (x *executor) lockRow(t target, key []rowkey.Component) error {
	if x.lock == nil {
		return nil
	}
	return x.lock(t.name, rowkey.Append(rowkey.TablePrefix(t.id), key...))
}

// Run runs a statement in aergo's dialect as the current [Step], and calls fn with its rows and warnings.
// lock may be nil.
func (w *Workspace) Run(
	ctx context.Context, sql string, params []param.Param, lock RowLocker, fn func(sqlquery.Row) error,
) (Effect, error) {
	st, err := parseOne(sql, params)
	if err != nil {
		return Effect{}, err
	}
	observe := func(row sqlquery.Row) error {
		for _, enc := range row.Values {
			w.Observe(enc)
		}
		return fn(row)
	}
	if st.Verb() == dialect.Select {
		return Effect{}, w.withSession(ctx, st, func(s *sqlquery.Session) error {
			s.ReportsStale = true
			if err := s.Answer(st.Statement, observe); err != nil {
				return err
			}
			return s.ReportLeftOut(fn)
		})
	}

	before, err := w.Script.State()
	if err != nil {
		return Effect{}, err
	}
	effect, err := w.change(ctx, st, false, lock, observe)
	if err != nil {
		return Effect{}, err
	}
	w.Observe(fmt.Append(nil, effect.Affected()))
	return effect, w.checkSince(ctx, before)
}

// checkSince tests the changes after a state against the constraints that only Postgres' dialect can
// evaluate.
func (w *Workspace) checkSince(ctx context.Context, before query.Snapshot) error {
	r := w.tx.opts.Repo
	after, err := w.Script.State()
	if err != nil {
		return err
	}
	has, err := edit.HasConstraints(ctx, r, after.Ledger, after.Tree)
	if err != nil {
		return err
	}
	if !has {
		return nil
	}

	w.tx.checksAll = true
	change := plumbing.Transition{Ledger: after.Ledger, Before: before.Tree, After: after.Tree, IsEdit: true, IsPending: true}
	return r.Opts.Constraints.Check(ctx, r, change)
}

func (w *Workspace) withSession(ctx context.Context, st statement, fn func(s *sqlquery.Session) error) error {
	return w.tx.opts.Spare.Use(ctx, w.Source, st.names, w.MemoryBytes, fn)
}

// change runs a statement that writes to the transaction's draft, or only describes it.
func (w *Workspace) change(ctx context.Context, st statement, describe bool, lock RowLocker, fn func(sqlquery.Row) error) (Effect, error) {
	if err := w.tx.openDraft(ctx); err != nil {
		return Effect{}, err
	}

	x := w.tx.x
	x.ctx, x.fn, x.lock = query.WithCurrentState(ctx, x.state), fn, lock
	x.leftOut, x.effects, x.pinned = !describe, nil, false
	// Statements in Postgres' dialect may have renamed tables and generated keys since the last call.
	clear(x.tables)
	clear(x.keyGenerators)

	err := w.withSession(x.ctx, st, func(s *sqlquery.Session) error {
		x.queries = s
		if describe {
			x.queries = describer{s}
		}
		return x.runAll([]*dialect.Statement{st.Statement})
	})
	if err != nil || len(x.effects) == 0 {
		return Effect{}, err
	}
	return x.effects[0], nil
}
