package pgtable

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"

	"aergo/internal/lists"
	"aergo/ops/columnar"
	"aergo/ops/index"
	"aergo/sql/pgparse"
	"aergo/sql/pgquery"
	"aergo/sql/pgschema"
	"aergo/sql/pgtype"
)

// indexRows finds rows by a unique index that is partial or on expressions. It searches an index of
// digests for the rows from before the statement, until reading them all is cheaper, and has a map of the
// statement's writes. An entry may be stale, so each match is checked against the current row.
type indexRows struct {
	target   *target
	index    *pgschema.Index
	entry    func(row []pgtype.Value) (pgtype.Value, error) // returns a Record, or NULL for a row outside the index
	ids      map[string]pgtype.Value
	isLoaded bool // ids also has the rows from before the statement

	isArbiter bool     // ON CONFLICT searches the index, so ids has to follow the writes
	added     []string // the keys that the statement has written

	text     string // the expression of entry
	inputs   []int  // the columns that it reads
	searches int
}

// entryBytes is the approximate size of an entry of indexRows, excluding its key and ID.
const entryBytes = 64

func (t *target) newIndexRows(x *pgschema.Index) (*indexRows, error) {
	values := lists.Map(x.Elements, func(e pgschema.IndexElement) string { return "(" + e.Value + ")" })
	text := "CASE WHEN " + cmp.Or(x.Where, "true") + " THEN ROW(" + strings.Join(values, ", ") + ") END"
	e, err := pgparse.ParseExpr(text)
	if err != nil {
		return nil, err
	}
	entry, err := t.db.CompileExpr(e, t.columns, pgquery.Column{})
	return &indexRows{target: t, index: x, entry: entry, ids: map[string]pgtype.Value{}, text: text, inputs: t.Inputs(e)}, err
}

// keyOf returns the key of a row in the index, or "" if the row can collide with no other.
func (x *indexRows) keyOf(row []pgtype.Value) (string, error) {
	v, err := x.entry(row[:len(x.target.columns)])
	record, ok := v.(pgtype.Record)
	if !ok || slices.ContainsFunc(record.Values, func(v pgtype.Value) bool { return v == nil }) {
		return "", err
	}
	return string(pgtype.AppendKey(nil, pgtype.RecordType, record)), nil
}

func (x *indexRows) add(row []pgtype.Value) error {
	key, err := x.keyOf(row)
	if key == "" {
		return err
	}
	x.ids[key] = row[len(row)-1]
	return x.target.db.reserve(int64(entryBytes + len(key) + pgtype.Size(row[len(row)-1])))
}

// loadExisting adds the rows that existed before the statement. Only the first call has an effect.
func (x *indexRows) loadExisting() (err error) {
	if x.isLoaded {
		return nil
	}
	x.isLoaded = true
	written := maps.Clone(x.ids)
	defer maps.Copy(x.ids, written)
	all := pgquery.Request{Values: []int{2 * len(x.target.columns)}}
	for column := range x.target.columns {
		all.Values = append(all.Values, column)
	}
	failed := x.target.Open(all)("", nil, func(row []pgtype.Value) bool {
		err = x.add(row)
		return err == nil
	})
	return cmp.Or(failed, err)
}

func (x *indexRows) find(row []pgtype.Value) ([]pgtype.Value, error) {
	if err := x.lock(nil, row); err != nil {
		return nil, err
	}
	want, err := x.keyOf(row)
	if want == "" {
		return nil, err
	}
	ids, ok, err := x.search(want)
	if err != nil {
		return nil, err
	}
	if !ok {
		if err := x.loadExisting(); err != nil {
			return nil, err
		}
	}
	if id, ok := x.ids[want].(string); ok {
		ids = append(ids, []byte(id))
	}

	for _, id := range ids {
		existing, key, err := x.read(id)
		if err != nil {
			return nil, err
		}
		if key == want {
			return existing, nil
		}
	}
	return nil, nil
}

// read returns the current row with an ID, and its key in the index. The key is "" if the row is gone.
func (x *indexRows) read(id []byte) ([]pgtype.Value, string, error) {
	row, err := x.target.findByID(string(id))
	if row == nil {
		return nil, "", err
	}
	key, err := x.keyOf(row)
	return row, key, err
}

// Opening an index costs about as much as reading smallTableRows rows, and each search as searchRows.
const (
	smallTableRows = 256
	searchRows     = 16
)

// search returns the IDs of the rows that may have had one of the keys before the statement. ok is false if
// the caller has to read all rows instead.
func (x *indexRows) search(keys ...string) (ids [][]byte, ok bool, _ error) {
	t := x.target
	count, err := t.Count()
	if err != nil {
		return nil, false, err
	}
	x.searches += len(keys)
	if x.isLoaded || t.hasInferredColumns || count < uint64(smallTableRows+searchRows*x.searches) {
		return nil, false, nil
	}

	digests := lists.Map(keys, digestOf)
	return t.db.finder().In(t.rows, x.definition()).Find(t.db.ctx, index.Search{Equal: [][][]byte{digests}}, int(count))
}

func digestOf(key string) []byte {
	const digestBytes = 8
	sum := sha256.Sum256([]byte(key))
	sum[0] >>= 1 // see index.Function
	return sum[:digestBytes]
}

// definition returns the index of digests. Its name has all that the expression's result depends on.
func (x *indexRows) definition() *index.Definition {
	t, env := x.target, x.target.db.opts.Env
	name := fmt.Appendf(nil, "%q %s %t %t %t", x.text, env.Zone, env.IsISOInterval, env.IsDayFirst, env.IsYearFirst)
	var fields []columnar.Field
	for _, at := range x.inputs {
		c := &t.Columns[at]
		fields, name = append(fields, t.field(at, false)), fmt.Appendf(name, " %q %d(%d)", c.Name, c.Type, c.Mod)
		if c.Enum != nil {
			name = fmt.Appendf(name, "%q", c.Enum.Labels)
		}
	}

	row := make([]pgtype.Value, 2*len(t.columns))
	return new(index.OfFunction(t.Name, string(name), fields, func(b *columnar.Batch, i int) ([]byte, bool) {
		for f, at := range x.inputs {
			row[at] = nil
			if enc := b.Columns[f].At(i); !columnar.IsNull(enc) && t.decodeSlow(row, at, enc, nil, true) != nil {
				return nil, false
			}
		}
		key, err := x.keyOf(row)
		if key == "" {
			return nil, err == nil
		}
		return digestOf(key), true
	}))
}
