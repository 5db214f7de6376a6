package pgcheck

import (
	"cmp"
	"errors"
	"slices"

	"aergo/merge/hold"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
	rowkey "aergo/repo/state/key"
	"aergo/sql/pgparse"
	"aergo/sql/pgschema"
	"aergo/table"
)

// A constraint is a condition on some columns of a table.
type constraint struct {
	label      string // names it in errors
	meaning    string // its definition, by column IDs
	columns    []int
	expression *expression      // nil for a declared type
	test       func(*row) error // nil if it concerns several rows
}

// isNew reports whether the unchanged rows of t need to be tested for c. list returns the constraints of c's
// kind.
func (x *comparison) isNew(t *relation, c *constraint, list func(*relation) []*constraint) (bool, error) {
	if !x.redefines {
		return false, nil
	}
	old, err := x.before.table(t.ID)
	if old == nil {
		return true, err
	}
	if !slices.Equal(old.IDs(old.Key), t.IDs(t.Key)) { // all rows have moved, so one pass beats a diff
		return true, nil
	}
	if id := t.IDs(c.columns); c.expression == nil { // no unchanged row has a value in a new column
		hadIt := func(o table.Column) bool { return o.Field() == id[0] }
		if !slices.ContainsFunc(old.Schema.Columns, hadIt) && !slices.ContainsFunc(old.Schema.Dropped, hadIt) {
			return false, nil
		}
	}
	isKnown := slices.ContainsFunc(list(old), func(o *constraint) bool { return o.meaning == c.meaning })
	return !isKnown || !keepsColumns(old, t, c.columns), nil
}

// keepsColumns reports whether the cells of some columns of t mean what they meant in old, which may be nil.
func keepsColumns(old, t *relation, columns []int) bool {
	if old == nil {
		return false
	}
	places, exist := old.ColumnsByID(t.IDs(columns))
	return exist && slices.EqualFunc(places, columns, func(from, to int) bool {
		was, is := &old.Columns[from], &t.Columns[to]
		return was.Type == is.Type && was.Mod == is.Mod && old.fields[from] == t.fields[to] && keepsLabels(was, is)
	})
}

// keepsLabels reports whether a column's enum type, if any, still has its labels in their order.
func keepsLabels(was, is *pgschema.Column) bool {
	if was.Enum == nil {
		return true
	}
	missing := was.Enum.Labels
	for _, label := range is.Enum.Labels {
		if len(missing) > 0 && missing[0] == label {
			missing = missing[1:]
		}
	}
	return len(missing) == 0
}

// eachDue calls fn for each constraint that list returns, with each row of t that needs to be tested for it.
func (x *comparison) eachDue(t *relation, list func(*relation) []*constraint, fn func(*constraint, *row) error) error {
	var ofAll, ofChanged []*constraint
	for _, c := range list(t) {
		if c.expression != nil && !isRepeatable(c.expression.text) {
			if x.transition.IsEdit {
				ofChanged = append(ofChanged, c)
			}
			continue
		}
		switch isNew, err := x.isNew(t, c, list); {
		case err != nil:
			return err
		case isNew:
			ofAll = append(ofAll, c)
		default:
			ofChanged = append(ofChanged, c)
		}
	}

	visit := func(all []*constraint, old, now *row) error {
		for _, c := range all {
			if now == nil || !differ(old, now, c.columns) {
				continue
			}
			if err := plumbing.Ignore(fn(c, now), errErased); err != nil {
				return x.addBadRow(t, now.tuple, c, err)
			}
		}
		return nil
	}
	if ofChanged != nil {
		if err := x.eachChange(t, func(old, now *row) error { return visit(ofChanged, old, now) }); err != nil {
			return err
		}
	}
	if ofAll == nil {
		return nil
	}
	return t.eachRow(func(r *row) error { return visit(ofAll, nil, r) })
}

// addBadRow records that a row breaks c. It returns nil if the comparison should look for more such rows.
func (x *comparison) addBadRow(t *relation, tuple []byte, c *constraint, cause error) error {
	coded, ok := errors.AsType[*pgparse.Error](cause)
	if !ok {
		return cause
	}
	if x.transition.BlamesAll {
		var other []string
		if duplicate, ok := errors.AsType[*duplicateError](cause); ok {
			other = []string{t.stateKey(duplicate.holder)}
		}
		return x.blameRow(t, tuple, c, cause, hold.Fault{Rows: other})
	}
	row := edit.BadRow{Key: rowkey.RowFromEncoded(t.ID, tuple), Table: t.Name, Reason: c.label + ": " + coded.Message}
	if len(c.columns) == 1 {
		row.Field = t.Columns[c.columns[0]].ID
	}
	x.bad.First, x.bad.Rows = cmp.Or(x.bad.First, t.refuse(tuple, c.label, cause)), append(x.bad.Rows, row)
	if x.bad.IsFull() || !x.transition.IsEdit {
		return &x.bad
	}
	return nil
}

// isRowsFault reports whether err comes from the values of a row.
func isRowsFault(err error) bool { return errors.Is(err, errErased) || isStatementError(err) }
