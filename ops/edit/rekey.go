package edit

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"aergo/format"
	"aergo/internal/lists"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/hiddenkey"
	"aergo/table/keytext"
	"aergo/table/normalize"
	"aergo/table/value"
)

// MisfitsError lists the rows that do not fit a new key.
type MisfitsError struct {
	error
	// Rows holds encoded keys: of a row without a value for the new key, or of two rows with the same value.
	Rows [][][]byte
}

func (e *MisfitsError) Unwrap() error { return e.error }

// MoveRows is like AddSchemaChange, for a merge that changes a table's key. That resolves the table's open
// cells, so the caller has to open them again.
func MoveRows(ctx context.Context, c *plumbing.Change, on Base, tableID string, key []string) ([]KeyMove, error) {
	tree, err := on.Ledger.PendingState(ctx, on.Pending, on.Head)
	if err != nil {
		return nil, err
	}
	step := newSchemaStep(SchemaChange{Table: tableID, Key: key, ListsMoves: true})
	step.isByMerge = true
	var out SchemaChangeResult
	err = changeSchema(ctx, c, on, tree, step, &out)
	return out.Moves, err
}

// rekey changes the key columns, and returns the moves of the rows to their new keys, or nil if there are
// none. It fails if the new keys are not unique.
func (ch *schemaChanger) rekey() (*rowMoves, error) {
	if len(ch.req.Key) == 0 || slices.Equal(ch.req.Key, ch.next.Key) {
		if !slices.ContainsFunc(ch.next.Key, func(name string) bool { return ch.dates[name] != nil }) {
			return nil, nil
		}
		ch.req.Key = ch.next.Key // same columns, but their dates are reformatted
		return ch.moveRows(ch.next.Key)
	}

	old := ch.next.Key
	rows := 0
	isField := false
	others := map[string]bool{}
	components := 0
	err := ch.eachRow(func(tuple, row []byte) error {
		rows++
		if rows == 1 {
			comps, err := rowkey.Decode(tuple)
			components = len(comps)
			if err != nil {
				return err
			}
		}
		for _, name := range ch.req.Key {
			enc, has := table.Lookup(row, ch.fieldOf(name))
			if text, _ := value.AsText(enc); name == hiddenkey.Column {
				ch.req.generated.last = max(ch.req.generated.last, string(text))
			}
			isField = isField || has
		}
		for name := range table.Fields(row) {
			if _, stated := ch.next.For(string(name)); !stated && !others[string(name)] {
				others[string(name)] = true
			}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}

	ch.next = ch.next.Copy()
	ch.next.Key = slices.Clone(ch.req.Key)
	switch {
	case rows == 0, len(old) == 0 && !isField && components == len(ch.req.Key):
		return nil, nil // no row moves; the key only gets column names
	case len(old) == 0 && components == 1:
		old = []string{"key"}
	case len(old) == 0:
		for i := range components {
			old = append(old, fmt.Sprintf("key%d", i+1))
		}
	}

	if !ch.next.IsOpen() {
		for _, name := range slices.Sorted(maps.Keys(others)) { // undeclared fields of old tables move with their rows
			ch.next = ch.next.With(table.Column{Name: name, Position: ch.next.Next(), Found: true})
		}
		for _, name := range old {
			if _, stated := ch.next.Column(name); !stated && !slices.Contains(ch.req.Key, name) {
				ch.next = ch.next.With(table.Column{
					Name:     name,
					ID:       ch.next.NewID(name),
					Position: ch.next.Next(),
					Found:    true,
				})
			}
		}
	}
	ch.next = ch.next.Copy()
	return ch.moveRows(old)
}

// declareGeneratedKey adds the column of generated keys to the table, if the request makes that column the
// key. If the table had the column before, it is restored with its values, so that rows get their former
// keys.
func (ch *schemaChanger) declareGeneratedKey() error {
	if _, has := ch.next.Column(hiddenkey.Column); has || !hiddenkey.Is(ch.req.Key) || ch.next.IsOpen() {
		return nil
	}
	c := table.Column{Name: hiddenkey.Column, ID: ch.next.NewID(hiddenkey.Column), Type: value.TypeText, Position: ch.next.Next()}
	at := slices.IndexFunc(ch.next.Dropped, func(c table.Column) bool { return c.Name == hiddenkey.Column })
	if at >= 0 {
		c = ch.next.Dropped[at]
		c.Dropped = false
	}
	ch.next = ch.next.With(c)
	return nil
}

// generatedKeys assigns generated keys to the rows of a table that is changed to have no key columns.
type generatedKeys struct {
	last  string // the highest key that a row has kept from before
	next  func() string
	byRow map[string]string // generated key by encoded former key
}

// keyFor returns the generated key for the row with the given former key. Repeated calls return the same key.
func (g *generatedKeys) keyFor(former []rowkey.Component) string {
	if g.next == nil {
		g.next = hiddenkey.KeysAfter(g.last)
		g.byRow = map[string]string{}
	}
	row := string(rowkey.Append(nil, former...))
	if g.byRow[row] == "" {
		g.byRow[row] = g.next()
	}
	return g.byRow[row]
}

// fieldOf returns the name under which rows store a column.
func (ch *schemaChanger) fieldOf(name string) string {
	if c, ok := ch.next.Column(name); ok {
		return c.Field()
	}
	return name
}

// rekeyRow returns the new key and fields of a row. ok is false if the row has no value for the new key.
func (ch *schemaChanger) rekeyRow(
	old []string, comps []rowkey.Component, row []byte,
) (key []rowkey.Component, fields []value.Field, ok bool) {
	fields = slices.DeleteFunc(table.FieldList(row), func(f value.Field) bool { // match by ID, as names are reused
		return slices.ContainsFunc(ch.next.Dropped, func(c table.Column) bool { return c.Field() == f.Name })
	})
	for i, f := range fields {
		if value.IsEmptyText(f.Enc) && slices.Contains(ch.cleared, f.Name) {
			fields[i].Enc = value.AppendNull(nil)
		}
		if c, ok := ch.next.For(f.Name); ok && slices.Contains(ch.retyped, c.Name) {
			if now, fits := ch.convertValue(c, f.Enc); fits && now != nil {
				fields[i].Enc = now
			}
		}
	}
	for _, name := range ch.req.Key {
		if i := slices.Index(old, name); i >= 0 && i < len(comps) {
			key = append(key, ch.dateKey(name, comps[i]))
			continue
		}
		field := ch.fieldOf(name)
		at := slices.IndexFunc(fields, func(f value.Field) bool { return f.Name == field })
		if at < 0 && hiddenkey.Is(ch.req.Key) {
			key = append(key, rowkey.Text(ch.req.generated.keyFor(comps)))
			continue
		}
		if at < 0 {
			return nil, nil, false
		}
		c, _ := ch.next.Column(name)
		component, ok := format.KeyOf(c.Type, fields[at].Enc)
		if !ok {
			return nil, nil, false
		}
		key = append(key, component)
		fields = slices.Delete(fields, at, at+1)
	}
	for i, name := range old {
		if i < len(comps) && !slices.Contains(ch.req.Key, name) {
			enc, err := format.ValueOf(nil, comps[i])
			if err != nil {
				return nil, nil, false
			}
			if c, stated := ch.next.Column(name); stated { // the key may be spelled differently from the column's values
				if fitted, ok := normalize.Fit(enc, c.Type, 0); ok {
					enc = fitted
				} else if fitted, ok := ch.convertValue(c, enc); ok && fitted != nil {
					enc = fitted
				}
			}
			fields = append(fields, value.Field{Name: ch.fieldOf(name), Enc: enc})
		}
	}
	return key, fields, true
}

// mergeKeys returns the transactions that combine rows whose keys are different spellings of the same key.
// The row whose key best fits the column survives, and gains the fields that it lacks. Where two rows
// disagree, the survivor's value wins and the other is reported in Lost.
func (ch *schemaChanger) mergeKeys() ([][]table.Spec, error) {
	first := map[string][]byte{}
	groups := map[string][][]byte{}
	var order []string
	spelling := query.SpellingOf(ch.next)
	err := ch.eachRow(func(tuple, _ []byte) error {
		comps, err := rowkey.Decode(tuple)
		if err != nil {
			return err
		}
		canonical := spelling.Canonical(comps)
		one, seen := first[canonical]
		if !seen {
			first[canonical] = slices.Clone(tuple)
			return nil
		}
		if groups[canonical] == nil {
			groups[canonical] = [][]byte{one}
			order = append(order, canonical)
		}
		groups[canonical] = append(groups[canonical], slices.Clone(tuple))
		return nil
	})
	if err != nil {
		return nil, err
	}
	return lists.TryMap(order, func(canonical string) ([]table.Spec, error) { return ch.mergeRows(groups[canonical]) })
}

// mergeRows returns the transaction that combines the rows with the given encoded keys.
func (ch *schemaChanger) mergeRows(tuples [][]byte) ([]table.Spec, error) {
	slices.SortStableFunc(tuples, func(a, b []byte) int { return ch.keyPenalty(a) - ch.keyPenalty(b) })
	var specs []table.Spec
	var kept []value.Field
	put := table.Spec{Code: table.Put, Table: ch.req.Table}
	for i, tuple := range tuples {
		comps, err := rowkey.Decode(tuple)
		if err != nil {
			return nil, err
		}
		row, _, err := ch.tree.Get(ch.ctx, rowkey.RowFromEncoded(ch.req.Table, tuple))
		if err != nil {
			return nil, err
		}
		if i == 0 {
			put.Key = comps
			kept = table.FieldList(row)
			continue
		}
		specs = append(specs, table.Spec{Code: table.Del, Table: ch.req.Table, Key: comps})
		for _, f := range table.FieldList(row) {
			at := slices.IndexFunc(kept, func(o value.Field) bool { return o.Name == f.Name })
			switch {
			case at < 0:
				kept = append(kept, f)
				put.Fields = append(put.Fields, f)
			case value.KindOf(kept[at].Enc) == value.KindNull && value.KindOf(f.Enc) != value.KindNull:
				kept[at] = f
				put.Fields = append(put.Fields, f)
			case !normalize.SamePlain(kept[at].Enc, f.Enc):
				ch.out.Lost = append(ch.out.Lost, fmt.Sprintf("%s/%s: %s keeps the value %s, and %s is discarded",
					ch.req.Table, keytext.Format(put.Key), f.Name, value.AppendJSON(nil, kept[at].Enc), value.AppendJSON(nil, f.Enc)))
			}
		}
	}
	if len(put.Fields) > 0 {
		specs = append(specs, put)
	}
	return specs, nil
}

// keyPenalty scores how badly an encoded key fits the table: 2 for each component of the wrong type, and 1
// for a spelling that is not canonical.
func (ch *schemaChanger) keyPenalty(tuple []byte) int {
	n := 0
	comps, _ := rowkey.Decode(tuple)
	for i, c := range comps {
		t := value.TypeAny
		if i < len(ch.next.Key) {
			column, _ := ch.next.Column(ch.next.Key[i])
			t = column.Type
		}
		if want, stated := table.ComponentType(t); stated && c.Type() != want {
			n += 2
		}
	}
	if !normalize.IsCanonicalKey(tuple) {
		n++
	}
	return n
}
