package pgcheck

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"

	"aergo/ops/columnar"
	"aergo/ops/index"
	"aergo/ops/plumbing"
	rowkey "aergo/repo/state/key"
	"aergo/sql/pgquery"
	"aergo/sql/pgtype"
)

// A digest stands for the values that a row has in a unique index or a foreign key.
type digest [16]byte

// newKey returns an expression for a list of values. It is NULL for rows that do not meet the condition.
func (t *relation) newKey(list, condition string) *expression {
	return t.newExpression("CASE WHEN ("+condition+") THEN ROW("+list+") END", pgquery.Column{})
}

// digest evaluates a result of newKey. ok is false if any part is NULL, so that the row equals no other.
func (e *expression) digest(r *row) (_ digest, ok bool, _ error) {
	v, err := e.evaluate(r)
	record, ok := v.(pgtype.Record)
	if !ok || slices.Contains(record.Values, nil) {
		return digest{}, false, err
	}
	sum := sha256.Sum256(pgtype.AppendKey(nil, pgtype.RecordType, record))
	sum[0] >>= 1 // see index.Function
	return digest(sum[:]), true, nil
}

// Opening an index costs about as much as reading smallTableRows rows, and each search as searchRows.
const (
	smallTableRows = 512
	searchRows     = 16
)

// find calls fn for each row of the later state whose key has one of the wanted digests. It skips rows whose
// key cannot be computed. fn may delete from wanted.
func (x *comparison) find(key *expression, wanted map[digest]string, fn func(digest, *row) error) error {
	if len(wanted) == 0 {
		return nil
	}
	t := key.table
	visit := func(r *row) error {
		d, ok, err := key.digest(r)
		if _, isWanted := wanted[d]; ok && isWanted {
			return fn(d, r)
		}
		if isRowsFault(err) {
			return nil
		}
		return err
	}

	tuples, isIndexed, err := x.searchIndex(key, wanted)
	if err := plumbing.Ignore(err, index.ErrUnavailable); err != nil {
		return err
	}
	if !isIndexed {
		return t.eachRow(visit)
	}
	split := t.newSplitter()
	for _, tuple := range tuples {
		stored, exists, err := t.in.tree.Get(t.in.ctx, rowkey.RowFromEncoded(t.ID, tuple))
		if exists {
			err = visit(split(tuple, stored))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// searchIndex returns the rows that find has to read. ok is false if it had better read all.
func (x *comparison) searchIndex(key *expression, wanted map[digest]string) (tuples [][]byte, ok bool, _ error) {
	t, ctx := key.table, x.after.ctx
	rows, err := x.after.definitions.Reader().Table(ctx, t.Name, "")
	if err != nil {
		return nil, false, err
	}
	count, err := rows.Count(ctx, nil, nil)
	if err != nil || count < uint64(smallTableRows+searchRows*len(wanted)) || !isRepeatable(key.text) {
		return nil, false, err
	}

	var finder index.Finder
	defer finder.Close()
	definition := key.index()
	// Index files are written only for stored states, and the later state is not stored yet.
	if err := finder.In(rows.In(x.before.tree), &definition).Prepare(ctx); err != nil {
		return nil, false, err
	}
	digests := make([][]byte, 0, len(wanted))
	for d := range wanted {
		digests = append(digests, d[:])
	}
	return finder.In(rows, &definition).Find(ctx, index.Search{Equal: [][][]byte{digests}}, int(count/searchRows))
}

// index returns an index of the digests of a key.
func (e *expression) index() index.Definition {
	t, meaning := e.table, e.stored
	var fields []columnar.Field
	for _, at := range e.inputs {
		c := &t.Columns[at]
		fields, meaning = append(fields, t.fields[at]), fmt.Sprintf("%s %d(%d)", meaning, c.Type, c.Mod)
		if c.Enum != nil {
			meaning += fmt.Sprintf("%q", c.Enum.Labels)
		}
	}

	r := &row{cells: make([][]byte, len(t.fields))}
	return index.OfFunction(t.Name, meaning, fields, func(b *columnar.Batch, i int) ([]byte, bool) {
		for f, at := range e.inputs {
			r.cells[at] = b.Columns[f].At(i)
		}
		d, ok, err := e.digest(r)
		if !ok {
			return nil, err == nil || errors.Is(err, errErased)
		}
		return d[:], true
	})
}
