package link

import (
	"context"
	"errors"
	"slices"

	"aergo/consensus/lightclient"
	"aergo/contract/engine"
	"aergo/contract/relation"
	"aergo/contract/rule"
	"aergo/contract/table"
	"aergo/contract/value"
	"aergo/repo/object"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
)

// MaxRows bounds the rows that one proof is about.
const MaxRows = 1000

// Contents proves what a block of an aergo ledger holds, to somebody who believes the block: rows, or what a call has told,
// or nothing. All kinds of links to such ledgers share it.
type Contents struct {
	Table string
	Keys  [][]byte    // encoded tuples, ascending
	State state.Proof // of the table's schema, and of the rows
	Told  *lightclient.ToldProof
}

// Append appends the encoding of p.
func (p *Contents) Append(b []byte) []byte {
	b = object.AppendArray(object.AppendText(object.AppendArray(b, 3), p.Table), len(p.Keys))
	for _, k := range p.Keys {
		b = object.AppendBytes(b, k)
	}

	switch {
	case p.Table != "":
		return object.AppendBytes(b, p.State.Append(nil))
	case p.Told != nil:
		return object.AppendBytes(b, p.Told.Encode())
	}
	return object.AppendBytes(b, nil)
}

// ReadContents reads what Append has written.
func ReadContents(r *object.Reader) (p Contents) {
	r.ArrayOf(3)
	p.Table = r.Text(rowkey.MaxTableBytes)
	for range r.Array(MaxRows) {
		p.Keys = append(p.Keys, r.Bytes(rowkey.MaxTupleBytes))
	}

	var err error
	switch data := r.Bytes(value.MaxBytes); {
	case p.Table != "":
		p.State, err = state.DecodeProof(data)
	case len(p.Keys) > 0:
		err = errors.New("there are keys, and no table")
	case len(data) > 0:
		p.Told, err = lightclient.DecodeToldProof(data)
	}
	if err != nil {
		r.Fail("%v", err)
	}
	return p
}

// BlockOf returns the block of a header that has an id.
func BlockOf(id object.Hash, h *object.Header) Block {
	return Block{Height: h.Height, ID: id, TimeMillis: h.TimeMillis, State: h.State}
}

// Open returns what p shows of the block of a header that has an id, or refuses.
func (p *Contents) Open(id object.Hash, h *object.Header) (f *Facts, err error) {
	f = &Facts{Block: BlockOf(id, h)}
	if p.Told != nil {
		if f.Call, err = p.Told.Verify(h); err != nil {
			return nil, engine.Refuse("block %d does not have that call", h.Height)
		}
		f.Table = eventsTable()
		f.Rows, err = rowsOf(f.Call)
		return f, err
	}
	if p.Table == "" {
		return f, nil
	}

	rows, there, err := p.table(h.State)
	if err != nil {
		return nil, err
	}
	if there == nil {
		f.Table = &engine.Table{Name: p.Table}
		return f, nil
	}
	f.Table, f.IsBuiltIn = asQuoted(there), isBuiltIn(there, h)
	for _, tuple := range p.Keys {
		row, err := rowOf(rows, there, tuple)
		if err != nil {
			return nil, err
		}
		f.Rows = append(f.Rows, row)
	}
	return f, nil
}

// Edition is the first edition of the rules that has the contract.
const Edition = 2

// isBuiltIn says whether the contract has closed a table, as of a block.
func isBuiltIn(there *relation.Table, h *object.Header) bool {
	edition, _ := object.FindExtension(h.Extensions, object.ExtensionEdition)
	rules := rule.Of(there.Name, there.Schema)
	return object.NewReader(edition).Uint() >= Edition && rules != nil && rules.By == Contract
}

// Describe returns the table that Open will, nil if p is of none.
func (p *Contents) Describe() *engine.Table {
	if p.Told != nil {
		return eventsTable()
	}
	_, there, err := p.table(p.State.Root())
	if err != nil || there == nil {
		return nil
	}
	return asQuoted(there)
}

func unproven() error {
	return engine.Refuse("the proof does not show these rows in the state of its block")
}

// table returns the part of a state that p has, and the table in it: nil if that has none which states a key.
func (p *Contents) table(root object.Hash) (state.Tree, *relation.Table, error) {
	k, err := rowkey.Schema(p.Table)
	if err != nil || p.Table == EventsTable {
		return state.Tree{}, nil, unproven()
	}
	rows, err := p.State.Open(root)
	if err != nil {
		return rows, nil, unproven()
	}
	stated, exists, err := rows.Get(context.Background(), k)
	if err != nil {
		return rows, nil, unproven()
	}
	if !exists {
		return rows, nil, nil
	}

	schema, err := table.ParseSchema(stated)
	if err != nil {
		return rows, nil, unproven()
	}
	return rows, relation.Of(p.Table, schema), nil
}

// asQuoted returns the columns that quotes of a table have. A type that was found in the data allows exceptions, so it
// promises nothing. A file stays where it is, and is quoted by its name.
func asQuoted(there *relation.Table) *engine.Table {
	t := &engine.Table{Name: there.Name, Key: there.Key, Columns: slices.Clone(there.Columns)}
	for i := range t.Columns {
		switch stated, _ := there.Schema.Column(t.Columns[i].Name); {
		case there.InKey(i):
		case stated.Found:
			t.Columns[i].Type = value.TypeAny.String()
		case stated.Type == value.TypeFile:
			t.Columns[i].Type = value.TypeText.String()
		}
	}
	return t
}

// rowOf returns the row of an encoded key, as a program of its own ledger sees it.
func rowOf(rows state.Tree, there *relation.Table, tuple []byte) (Row, error) {
	key, err := there.KeyOf(tuple)
	if err != nil {
		return Row{}, engine.Refuse("the proof has what is no key of %s", there.Name)
	}
	data, exists, err := rows.Get(context.Background(), rowkey.RowFromEncoded(there.Name, tuple))
	if err != nil || exists && table.CheckRow(data) != nil {
		return Row{}, unproven()
	}

	// One key can be spelled in two ways. That no row has the odd spelling says nothing about the key.
	if usual, _, err := there.Tuple(key); err != nil || !exists && string(usual) != string(tuple) {
		return Row{}, engine.Refuse("the proof has what is no key of %s", there.Name)
	}
	if !exists {
		return Row{Key: key}, nil
	}

	out := Row{Key: key, Values: Record{}}
	row := &relation.Row{Table: there, Tuple: tuple, Data: data, HasFiles: true}
	for i, c := range there.Columns {
		v, err := row.Value(i)
		if err != nil { // it is so long that it is stored by itself
			out.Omitted = append(out.Omitted, c.Name)
		}
		out.Values[c.Name] = Named(v)
	}
	for name := range table.Fields(there.Schema.Show(data)) {
		if _, isColumn := out.Values[string(name)]; !isColumn {
			out.Omitted = append(out.Omitted, string(name))
		}
	}
	slices.Sort(out.Omitted)
	return out, nil
}

// Named returns a value as it is quoted: a file as the text HASH/SIZE, and any other value as it is.
func Named(v engine.Value) engine.Value {
	if hash, size, isFile := v.AsFile(); isFile {
		return engine.OfText(object.Hash([]byte(hash)).String() + "/" + engine.OfInt(size).Plain())
	}
	return v
}
