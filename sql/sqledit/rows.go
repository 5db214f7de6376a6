package sqledit

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/format"
	rowkey "aergo/repo/state/key"
	"aergo/sql/dialect"
	"aergo/sql/sqlquery"
	"aergo/table"
	"aergo/table/hiddenkey"
	"aergo/table/keytext"
	"aergo/table/value"
)

// insert adds rows.
func (x *executor) insert(st *dialect.Statement, effect *Effect) error {
	t, err := x.findTarget(st)
	if err != nil {
		return err
	}
	effect.Table = t.name
	columns := st.Columns()
	if len(columns) == 0 {
		columns, err = t.allColumns(st)
	} else {
		columns, err = t.resolveColumns(st, columns)
	}
	if err != nil {
		return err
	}
	sets, err := t.resolveColumns(st, st.AssignedColumns())
	if err != nil {
		return err
	}
	if on, err := t.resolveColumns(st, st.ConflictColumns()); err != nil ||
		len(on) > 0 && !slices.Equal(slices.Sorted(slices.Values(on)), slices.Sorted(slices.Values(t.key))) {
		return errors.Join(err, st.ErrorAt("", "ON CONFLICT must name the key of %s, which is %s", t.name, strings.Join(t.key, ", ")))
	}
	if t.computed, err = x.computedColumnsOf(st, t, columns, true); err != nil {
		return err
	}
	if t.generated, err = x.computedColumnsOf(st, t, sets, false); err != nil {
		return err
	}
	for _, name := range t.key {
		isSupplied := hiddenkey.Is(t.key) || t.computed.has(name)
		if !slices.Contains(columns, name) && (!isSupplied || st.Conflict() == dialect.ConflictUpdates) {
			return t.errMissingKey(st, name)
		}
	}
	st.SetTargetKinds(t.kinds(columns))
	if st.Conflict() == dialect.ConflictUpdates {
		u := &upsert{x: x, st: st, t: t, columns: columns, sets: sets, effect: effect, changed: map[string]bool{}}
		return u.run()
	}
	take := func(row sqlquery.Row) error {
		if row.Columns == nil {
			effect.Rows++
			x.reportInserted(effect.Rows)
			return x.insertRow(st, t, columns, row.Values, effect)
		}
		if len(row.Columns) != len(columns) {
			return st.ErrorAt("", "%d values for %d columns", len(row.Columns), len(columns))
		}
		return nil
	}
	return x.eachBatch(st, func(batch *dialect.Statement) error {
		return x.queries.Answer(batch.InsertedRowsQuery(columns, t.key), take)
	})
}

// eachBatch splits an INSERT with many rows into smaller statements, and calls fn with each of them. They all
// see the state from before the original statement.
func (x *executor) eachBatch(st *dialect.Statement, fn func(batch *dialect.Statement) error) error {
	if !st.HasBatches() {
		return fn(st)
	}
	if _, err := x.state(); err != nil {
		return err
	}
	for batch, err := range st.Batches() {
		if err == nil {
			err = fn(batch)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// insertRow inserts a row with values for some columns. Other columns get their defaults, even when the row
// replaces another. An explicit NULL stays NULL.
func (x *executor) insertRow(st *dialect.Statement, t target, columns []string, values [][]byte, effect *Effect) (err error) {
	if t.computed != nil {
		if columns, values, err = t.completeRow(st, columns, values); err != nil {
			return err
		}
	}
	spec := table.Spec{Code: table.Insert, Table: t.id, Whole: true}
	for i, name := range columns {
		if slices.Contains(t.key, name) || isNull(values[i]) {
			continue
		}
		enc, err := t.convert(st, name, values[i])
		if err != nil {
			return err
		}
		spec.Fields = append(spec.Fields, value.Field{Name: name, Enc: slices.Clone(enc)})
	}
	for _, f := range t.defaults {
		if !slices.Contains(columns, f.Name) {
			spec.Fields = append(spec.Fields, f)
		}
	}
	if given := t.keyValues(columns, values); hiddenkey.Is(t.key) && (len(given) == 0 || isNull(given[hiddenkey.Column])) {
		spec.Key, err = x.newKey(t)
	} else {
		spec.Key, err = t.keyOf(st, given)
	}
	if err != nil {
		return err
	}
	switch st.Conflict() {
	case dialect.ConflictReplaces:
		spec.Code = table.Replace
	case dialect.ConflictIgnores:
		if _, there, err := x.script.Find(t.id, spec.Key); err != nil || there {
			effect.Unchanged++
			return err
		}
	}
	return x.writeRow(st, t, spec.Key, spec)
}

// writeRow writes a statement's operations for a row, if there are any, and records the row for RETURNING.
func (x *executor) writeRow(st *dialect.Statement, t target, key []rowkey.Component, specs ...table.Spec) error {
	if len(specs) > 0 {
		if err := x.write(t, key, specs...); err != nil {
			return err
		}
		key = specs[len(specs)-1].Key
	}
	return x.noteReturned(st, t, key)
}

// write adds the operations on one row to the script, as one transaction.
func (x *executor) write(t target, key []rowkey.Component, specs ...table.Spec) error {
	if err := x.chargeSize(specs); err != nil {
		return err
	}
	err := x.script.Write(specs)
	if err == nil {
		return nil
	}
	return &rowError{text: fmt.Sprintf("row %s of %s: %v", keytext.Format(key), t.name, withoutOperation(err)), err: err}
}

// rowError is an error in writing a row. Its text names the row.
type rowError struct {
	text string
	err  error
}

func (e *rowError) Error() string { return e.text }
func (e *rowError) Unwrap() error { return e.err }

// withoutOperation strips the low-level operation from an ErrRowExists error, which would mean nothing to the
// author of the statement.
func withoutOperation(err error) error {
	if errors.Is(err, table.ErrRowExists) {
		return table.ErrRowExists
	}
	return err
}

// update changes or deletes rows.
func (x *executor) update(st *dialect.Statement, effect *Effect) error {
	t, err := x.findTarget(st)
	if err != nil {
		return err
	}
	effect.Table = t.name
	sets, err := t.resolveColumns(st, st.AssignedColumns())
	if err != nil {
		return err
	}
	if st.Verb() == dialect.Update {
		if t.generated, err = x.computedColumnsOf(st, t, sets, false); err != nil {
			return err
		}
		t.update = new(describeOwnUpdate(st, t, sets))
	}
	var scanned uint64
	var seen map[string]bool // the rows found so far, if a join can find a row twice
	if st.IsJoined() {
		seen = map[string]bool{}
	}
	return x.queries.Answer(st.TargetRowsQuery(), func(row sqlquery.Row) error {
		if row.Columns != nil {
			return nil
		}
		if seen != nil {
			if seen[string(row.Values[0])] {
				return st.ErrorAt("use GROUP BY to combine them into one row", "FROM matches several rows to one row of %s", t.name)
			}
			seen[string(row.Values[0])] = true
		}
		effect.Rows++
		x.reportScan(t, effect.Rows, row.Values[0], &scanned)
		if st.Verb() == dialect.Update {
			return x.setColumns(st, t, sets, row.Values, effect)
		}
		key, err := decodeKey(row.Values[0])
		if err != nil {
			return err
		}
		return x.writeRow(st, t, key, table.Spec{Code: table.Del, Table: t.id, Key: key})
	})
}

func decodeKey(enc []byte) ([]rowkey.Component, error) {
	tuple, _ := value.AsBytes(enc)
	return rowkey.Decode(slices.Clone(tuple))
}

// setColumns updates the named columns of one row. The argument found is that row's entry in the result of
// dialect.Statement.TargetRowsQuery.
func (x *executor) setColumns(st *dialect.Statement, t target, sets []string, found [][]byte, effect *Effect) error {
	key, specs, err := x.changesOf(st, t, sets, found)
	if err != nil {
		return err
	}
	if len(specs) == 0 {
		effect.Unchanged++
	} else if t.update != nil {
		specs[0].Update, *t.update = *t.update, ""
	}
	return x.writeRow(st, t, key, specs...)
}

// changesOf returns the key of a found row, and the operations that set its columns. An addition to a number
// becomes an incr, which merges with increments on other branches.
func (x *executor) changesOf(st *dialect.Statement, t target, sets []string, found [][]byte) ([]rowkey.Component, []table.Spec, error) {
	key, err := decodeKey(found[0])
	if err != nil {
		return nil, nil, err
	}
	var u RowUpdate
	moves := map[string][]byte{}
	var changed []value.Field
	for i, name := range sets {
		current, next, added := found[dialect.FoundSet(i, dialect.FoundCurrent)],
			found[dialect.FoundSet(i, dialect.FoundNext)], found[dialect.FoundSet(i, dialect.FoundAdded)]
		if isNull(current) && isNull(next) || value.Equal(current, next) {
			continue
		}
		if slices.Contains(t.key, name) {
			moves[name] = slices.Clone(next)
			changed = append(changed, value.Field{Name: name, Enc: next})
			continue
		}
		if !isNull(next) {
			if next, err = t.convert(st, name, next); err != nil {
				return nil, nil, err
			}
		}
		changed = append(changed, value.Field{Name: name, Enc: next})
		if typ, _ := t.column(name); value.IsNumber(current) && value.IsNumber(added) && typ != value.TypeText {
			u.Incr = append(u.Incr, value.Field{Name: name, Enc: slices.Clone(added)})
			continue
		}
		u.Put = append(u.Put, value.Field{Name: name, Enc: slices.Clone(next)})
		u.IsDerived = u.IsDerived || st.ReadsOwnColumn(i)
	}
	if t.generated != nil && changed != nil {
		generated, err := x.regenerate(st, t, key, changed)
		if err != nil {
			return nil, nil, err
		}
		u.Put = append(u.Put, generated...)
	}
	if len(moves) > 0 {
		if u.NewKey, err = t.movedKey(st, key, moves); err != nil {
			return nil, nil, err
		}
	}
	specs, err := u.Specs(x.script, t.id, key)
	if err != nil {
		return nil, nil, err
	}
	return key, specs, nil
}

// movedKey returns a key with new values in some of its columns.
func (t target) movedKey(st *dialect.Statement, key []rowkey.Component, values map[string][]byte) (_ []rowkey.Component, err error) {
	for i, name := range t.key {
		if _, changes := values[name]; !changes && i < len(key) {
			if values[name], err = format.ValueOf(nil, key[i]); err != nil {
				return nil, err
			}
		}
	}
	return t.keyOf(st, values)
}
