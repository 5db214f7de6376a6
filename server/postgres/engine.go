package postgres

import (
	"cmp"
	"context"
	"encoding/binary"
	"slices"

	"aergo/internal/lists"
	"aergo/repo/shape"
	"aergo/server/postgres/database"
	"aergo/sql/pgparse"
	"aergo/sql/pgquery"
	"aergo/sql/pgtable"
	"aergo/sql/pgtype"
	"aergo/sql/sqledit"
	"aergo/sql/sqlquery"
	"aergo/table/migration"
)

// rowFunc receives the rows of a result. A row is valid only until the function returns.
type rowFunc = func(values []pgtype.Value) error

// env returns the environment for evaluating the session's values, without a catalog.
func (s *session) env() *pgtype.Env {
	s.block.noteBegin()
	env := &pgtype.Env{Transaction: s.block.began}
	s.settings.configureEnv(env)
	return env
}

// tableOptions returns the options for a statement that accesses the repository through the
// [sqledit.Workspace] w.
func (s *session) tableOptions(ctx context.Context, w *sqledit.Workspace) pgtable.Options {
	env, in := s.env(), inputsOf(ctx)
	system := s.catalog.Open(ctx, w)
	env.Catalog, env.Statement, env.Random = system, in.began, in.random
	opts := pgtable.Options{Env: env, Catalogs: []pgquery.Catalog{system, sessionFunctions{ctx, s}}, Reserve: s.reserveQuery}
	if s.db.IsOwn { // no index file covers the newest uncommitted changes
		opts.Indexes = &s.indexes
	}
	if in.locker != nil {
		opts.Locks = in.locker
	}
	return s.temporaryOf(ctx, w).Attach(ctx, opts)
}

// runSQL runs a query or a change, and calls fn with its rows. It returns the row count for the completion
// tag. The transaction records the statement with a hash of its result, to run it again if a concurrent
// commit conflicts with it.
func (s *session) runSQL(ctx context.Context, p *portal, fn rowFunc) (count uint64, err error) {
	tx, err := s.transaction()
	if err != nil {
		return 0, err
	}
	s.rewindTemporary(p)
	writes := s.changesRepository(p.statement) || p.lock != nil
	if writes && s.settings.wantsReadOnly() {
		return 0, errReadOnlyTransaction()
	}
	if p.isDefinition {
		return s.runDefinition(ctx, p.statement)
	}

	st, values := p.statement, p.values
	result := rowBuffer{maxBytes: s.db.MemoryBytes, memory: sqledit.Reservation{Reserve: s.db.Reserve}}
	defer result.reset()
	first := func(ctx context.Context, w *sqledit.Workspace) (err error) {
		send := fn
		if l := inputsOf(ctx).locker; l != nil {
			result.reset()
			l.selecting, send = st.lock, result.add
		}
		count, err = s.runTrees(ctx, w, st, values, send)
		return err
	}
	if !st.isTracked {
		err = tx.Inspect(ctx, first)
		return count, st.addPosition(err)
	}

	step := sqledit.Step{Changes: writes || isExplainedChange(st), SizeBytes: len(st.sql) + valuesBytes(values)}
	step.Footprint = st.footprint
	step.Describe = func() migration.Statement {
		return migration.Statement{SQL: st.sql, Params: sqledit.DescribeParams(s.env(), st.params, values)}
	}
	step.Run = func(ctx context.Context, w *sqledit.Workspace) error {
		if !w.IsReplay {
			return first(ctx, w)
		}
		_, err := s.runTrees(ctx, w, st, values, func([]pgtype.Value) error { return nil })
		return err
	}
	err = s.runStep(ctx, step)
	first = nil // the transaction keeps the step, which must not retain fn
	if err != nil {
		return 0, st.addPosition(err)
	}
	return count, result.send(fn)
}

func errReadOnlyTransaction() error {
	return database.ReadOnlyError("use BEGIN READ WRITE", "the transaction is READ ONLY")
}

func isExplainedChange(st *statement) bool {
	return st.verb == verbExplain && st.columns[0].Type == pgtype.Int8
}

func valuesBytes(values []pgtype.Value) (n int) {
	return lists.Sum(values, func(v pgtype.Value) int { return valueBytes + pgtype.Size(v) })
}

func (s *session) runTrees(
	ctx context.Context, w *sqledit.Workspace, st *statement, values []pgtype.Value, fn rowFunc,
) (count uint64, err error) {
	opts := s.tableOptions(ctx, w)
	opts.Values = values
	if choice, _ := s.settings.get(exceptionsSetting); choice == "show" {
		opts.ShowsExceptions = !st.changes && st.lock == nil && st.verb == verbSelect
	}
	opts.IsLocked = func(row pgtable.SelectedRow) bool { return s.isRowLocked(ctx, row, st.lock) }
	if isExplainedChange(st) {
		opts.Explain, opts.Locks = pgtable.ExplainOperations(s.writesAsOne(), fn), nil
	}
	db := pgtable.Open(ctx, w, opts)
	defer db.Close()

	rowMemory := sqledit.Reservation{Reserve: s.db.Reserve}
	defer rowMemory.Release()
	var seen []byte
	observe := func(row []pgtype.Value) error {
		if err := reserveRow(&rowMemory, row); err != nil {
			return err
		}
		for i, v := range row {
			if e, ok := v.(*pgquery.Exception); ok {
				w.Observe(e.Stored)
				continue
			}
			seen = pgtype.AppendKey(seen[:0], st.columns[i].Type, v)
			w.Observe(seen)
		}
		return fn(row)
	}
	for tree, err := range st.trees() {
		if err != nil {
			return 0, err
		}
		s.temporaryOf(ctx, w).Before.Bind(tree.Tables)
		if tree.Explains && slices.ContainsFunc(tree.Targets, func(t *pgparse.Source) bool { return t.IsTemporary }) {
			return 0, pgparse.Unsupported("EXPLAIN of a change to a temporary table")
		}
		n, err := runTree(db, st, tree, values, observe)
		if err != nil {
			return 0, err
		}
		count += n
	}
	w.Observe(binary.AppendUvarint(seen[:0], count))

	if w.IsReplay {
		return count, nil
	}
	exceptions, stale, err := db.LeftOut()
	return count, cmp.Or(err, s.reportLeftOut(sqlquery.Row{LeftOut: exceptions, Stale: stale, Unproven: db.Quotes().Take()}))
}

func runTree(db *pgtable.Database, st *statement, tree *pgparse.Statement, values []pgtype.Value, fn rowFunc) (uint64, error) {
	plan, err := db.Compile(tree, st.params)
	switch {
	case err != nil:
		return 0, err
	case tree.Explains:
		return 0, plan.RunExplain(values, fn)
	case st.describesLate:
		st.columns = plan.Columns
	}
	if err := st.checkColumns(plan.Columns); err != nil {
		return 0, err
	}
	return plan.Run(values, fn)
}

// namedExceptions is how many values that do not fit their column's type are listed in a notice.
const namedExceptions = 3

// reportLeftOut sends notices about a result's values that are stale, are unproven, or were left out because
// they do not fit their column's type. If values were left out and the client has set aergo.exceptions to
// "error", it fails instead.
func (s *session) reportLeftOut(warnings sqlquery.Row) error {
	if choice, _ := s.settings.get(exceptionsSetting); choice == "error" && len(warnings.LeftOut) > 0 {
		e := warnings.LeftOut[0]
		return errorf(pgparse.CodeInvalidText,
			"correct them, or change the column's type to text; to get NULL instead, set PGOPTIONS='-c aergo.exceptions=null'",
			"column %s of %s has values that are not of its type: %s", e.Column, e.Table, shape.ExceptionWords(e, namedExceptions))
	}
	for _, read := range warnings.Unproven {
		s.notice(levelWarning, errorf(codeWarning, read.Advice(), "the answer is not proven: %s", read.Reason))
	}
	for _, each := range warnings.Stale {
		s.notice(levelNotice, errorf(codeDone, "", "%s", shape.StaleWords(each)))
	}
	for _, e := range warnings.LeftOut {
		s.notice(levelNotice, errorf(codeDone, "use CAST(x AS TEXT) to see the exceptions",
			"left out exceptions in column %s of %s: %s", e.Column, e.Table, shape.ExceptionWords(e, namedExceptions)))
	}
	return nil
}
