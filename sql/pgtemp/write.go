package pgtemp

import (
	"cmp"
	"encoding/binary"
	"slices"

	"aergo/sql/pgparse"
	"aergo/sql/pgquery"
	"aergo/sql/pgschema"
	"aergo/sql/pgtype"
)

// writer implements pgquery.Writer.
type writer struct {
	reader
	statement *Statement
	checks    func(row []pgtype.Value) error
}

func (s *Statement) newWriter(t *tempTable) (*writer, error) {
	checks, err := t.CompileChecks(s.env, s.compile)
	return &writer{reader{t, s.env}, s, checks}, err
}

func (s *Statement) compile(e *pgparse.Expr, over []pgquery.Column, as pgquery.Column) (pgschema.Evaluator, error) {
	return pgquery.CompileExpr(s.ctx, e, over, as, pgquery.Options{Env: s.env, Catalogs: s.catalogs, MemoryBytes: s.Workspace.MemoryBytes})
}

// prepare checks a row against NOT NULL and CHECK, and returns its stored form.
func (w *writer) prepare(row []pgtype.Value) ([]pgtype.Value, error) {
	values := row[:len(w.Columns)]
	if err := w.CheckNotNull(w.env, values); err != nil {
		return nil, err
	}
	if err := w.checks(values); err != nil {
		return nil, err
	}

	stored := slices.Concat(values, row[len(row)-1:])
	for i, v := range values {
		if v != nil && w.storedType(i) != w.Columns[i].Type {
			stored[i] = pgtype.Show(w.env, w.Columns[i].Type, v)
		}
	}
	return stored, nil
}

// entryBytes is the overhead of a row in a rowMap.
const entryBytes = 48

func (w *writer) sizeOf(stored []pgtype.Value) int {
	size := pgtype.Size(pgtype.Array{Elements: stored})
	for c := range w.unique {
		size += entryBytes + len(w.keyOf(c, stored))
	}
	return size
}

func (w *writer) put(row []pgtype.Value) error {
	stored, err := w.prepare(row)
	if err != nil {
		return err
	}
	for _, c := range w.Constraints {
		if key := w.keyOf(c, stored); c.IsUnique() && key != "" {
			if _, isTaken := w.unique[c].Set(key, stored); isTaken {
				return w.Violation(w.env, c, row)
			}
		}
	}
	w.rows.Set(row[len(row)-1].(string), stored)

	// Later statements read these values, so a replay that would write others has to fail.
	for i := range w.Columns {
		w.statement.Workspace.Observe(pgtype.AppendKey(nil, w.storedType(i), stored[i]))
	}
	size := w.sizeOf(stored)
	w.rowBytes += size
	return w.statement.charge(size)
}

func (w *writer) Insert(row []pgtype.Value) error {
	w.lastID++
	row[len(row)-1] = string(binary.BigEndian.AppendUint64(nil, w.lastID))
	return w.put(row)
}

func (w *writer) Delete(old []pgtype.Value) error {
	id := old[len(old)-1].(string)
	w.statement.Workspace.Observe([]byte(id))
	if stored, ok := w.rows.Delete(id); ok {
		w.rowBytes -= w.sizeOf(stored)
		for c, rows := range w.unique {
			rows.Delete(w.keyOf(c, stored))
		}
	}
	return nil
}

func (w *writer) Update(old, next []pgtype.Value, _ []pgquery.Assigned) error {
	return cmp.Or(w.Delete(old), w.put(next))
}

func (*writer) Claim([]pgtype.Value, bool) (bool, error) { return true, nil }

func (*writer) Reload([]pgtype.Value) error { return nil }

func (w *writer) Conflicts(columns []int, on *pgparse.Conflict, _ bool) (func([]pgtype.Value) ([]pgtype.Value, error), error) {
	arbiters, err := w.Arbiters(columns, on)
	return func(row []pgtype.Value) ([]pgtype.Value, error) {
		stored, err := w.prepare(row)
		if err != nil {
			return nil, err
		}
		for _, c := range arbiters {
			if existing, ok := w.unique[c].Get(w.keyOf(c, stored)); ok {
				return w.load(existing)
			}
		}
		return nil, nil
	}, err
}
