package postgres

import (
	"context"
	"errors"
	"slices"
	"strconv"

	"aergo/ops/plumbing"
	"aergo/sql/dialect"
	"aergo/sql/lexer"
	"aergo/sql/param"
	"aergo/sql/pgparse"
	"aergo/sql/pgtable"
	"aergo/sql/pgtype"
	"aergo/sql/sqledit"
	"aergo/sql/sqlquery"
)

// A mixed statement has a word of aergo's dialect, such as iif, so Postgres itself would refuse it. Both
// engines know these words, but differ elsewhere: iif(true, 7, 0) / 2 is 3.5 in aergo's and 3 in Postgres'.
// Programs of 0.4 rely on the first answer and those of 0.5 on the second, so aergo.mixed_dialect chooses.
// A statement that runs in aergo's engine is called native.

// mayBeNative reports whether the session runs mixed statements natively, and sql looks like one. The word
// may still be the name of a table or column.
func (s *session) mayBeNative(sql string) bool {
	if chosen, _ := s.settings.clientValue(mixedDialectSetting); chosen != plumbing.MixedAsAergo {
		return false
	}
	previous := ""
	for t := range lexer.SQLite.Tokens(sql) {
		switch {
		case t.Word == "match", t.Word == "glob", t.Word == "(" && pgparse.IsAergoFunction(previous):
			return true
		case previous == "insert" && t.Word == "or", previous == "replace" && t.Word == "into":
			return true
		}
		previous = t.Word + t.Text[len(t.Word):]
	}
	return false
}

// describeMixed describes a statement for which mayBeNative holds. It is native unless it is valid for
// Postgres itself, or needs something that only Postgres' engine has.
func (s *session) describeMixed(ctx context.Context, w *sqledit.Workspace, st *statement) error {
	st.isSimple = false // the choice of the engine cannot wait until the statement runs
	native := statement{sql: st.sql, params: slices.Clone(st.params), tokens: st.tokens, isInner: st.isInner}

	refusal := s.describeTree(ctx, w, st)
	if refusal != nil && !errors.As(refusal, new(*pgparse.Error)) {
		return refusal
	}
	isMixed, usesTemporary := s.classify(st)
	if usesTemporary || refusal == nil && !isMixed {
		return refusal
	}

	err := native.describeNative(ctx, w)
	if refusal == nil && errors.As(err, new(*dialect.Error)) {
		return nil
	}
	if err != nil {
		return err
	}
	*st = native
	return nil
}

// classify reports whether a query, a change or the query of a new view is mixed, and whether it names a
// temporary table. Both are false if Postgres' grammar refuses it.
func (s *session) classify(st *statement) (isMixed, usesTemporary bool) {
	sql := st.sql
	if st.isDefinition {
		d, err := pgparse.ParseDefinition(sql)
		if err != nil {
			return false, false
		}
		view, ok := d.Command.(*pgparse.CreateView)
		if !ok {
			return false, false
		}
		sql = view.Source
	}
	for tree, err := range pgparse.ParseBatches(sql, st.batches) {
		if err != nil {
			return false, false
		}
		isMixed = isMixed || tree.IsMixed
		usesTemporary = usesTemporary || s.temporary.now.Bind(tree.Tables)
	}
	return isMixed, usesTemporary
}

func (st *statement) describeNative(ctx context.Context, w *sqledit.Workspace) error {
	d, err := w.Describe(ctx, st.sql)
	if err != nil {
		return err
	}
	st.isNative, st.isTracked, st.isDefinition = true, true, d.Defines
	st.verb, st.changes, st.columns = d.Verb, d.Changes, pgtable.ColumnsOf(d.Columns)
	if !d.Changes && d.Verb != verbSelect {
		st.verb = verbExplain
	}

	for _, found := range d.Params {
		n, err := strconv.Atoi(found.Name)
		if err != nil || n < 1 || n > maxParameters {
			return errorf(codeNoParameter, "write $1, $2 and so on", "there is no parameter %.40s", found.Name)
		}
		st.needParams(n)
		if t := st.params[n-1]; t == 0 || t == pgtype.Unknown {
			st.params[n-1] = pgtype.Of(found.Type)
		}
	}
	return nil
}

// runNative is like runTrees, for a native statement.
func (s *session) runNative(
	ctx context.Context, w *sqledit.Workspace, st *statement, values []pgtype.Value, fn rowFunc,
) (count uint64, err error) {
	params := make([]param.Param, len(values))
	for i, v := range values {
		params[i].Name = strconv.Itoa(i + 1)
		params[i].Value, err = pgtype.Encode(nil, st.params[i], v)
		if err != nil {
			return 0, err
		}
	}

	if !w.IsReplay && !st.isDefinition {
		s.notice(levelNotice, errorf(codeDone, "for Postgres' rules, run SET "+mixedDialectSetting+" = postgres",
			"Postgres has no such statement, so it follows the rules of aergo sql"))
	}
	if err := s.reserveQuery(pgtable.NativeQueryBytes); err != nil {
		return 0, err
	}
	defer func() { _ = s.reserveQuery(-pgtable.NativeQueryBytes) }() // releasing cannot fail

	var lock sqledit.RowLocker
	if l := inputsOf(ctx).locker; l != nil && st.changes {
		lock = l.lockWrittenRow
	}
	effect, err := w.Run(ctx, st.sql, params, lock, func(row sqlquery.Row) error {
		switch {
		case w.IsReplay:
			return nil
		case row.HasWarnings():
			return s.reportLeftOut(row)
		case row.Columns != nil && len(row.Columns) != len(st.columns):
			return errStale
		case row.Columns != nil:
			return nil
		}
		values, err := pgtable.ValuesOf(st.columns, row.Values)
		if err != nil {
			return err
		}
		return fn(values)
	})
	return effect.Affected(), err
}

// lockWrittenRow is a sqledit.RowLocker.
func (l *statementLocker) lockWrittenRow(tableName string, stateKey []byte) error {
	if err := l.Lock(pgtable.WritesTable, tableName); err != nil {
		return err
	}
	return l.Lock(pgtable.WritesRow, string(stateKey))
}
