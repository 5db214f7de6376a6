package link

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"aergo/consensus/lightclient"
	"aergo/contract/lang"
	"aergo/contract/relation"
	"aergo/contract/rule"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// Bounds of what one proof is about.
const (
	MaxRows  = 1000
	MaxCells = 1 << 16 // rows times columns
	// MaxFields bounds the columns, rules and indexes of the table. It is described before the call has paid
	// a step.
	MaxFields = 1 << 10
)

// Contents proves what a block of an aergo ledger holds, to somebody who believes the block: rows, all rows
// of a range, the result and events of a call, or nothing. All kinds of links to such ledgers share it.
type Contents struct {
	Table string
	Keys  [][]byte    // encoded tuples, ascending
	State state.Proof // of the table's schema, and of the rows
	Call  *lightclient.CallProof
	// Selection has a range in place of Keys, or a statement whose tree State is of.
	lightclient.Selection

	// The encoding repeats the schema, so that the table is known without the work of opening the state.
	schema []byte
	isRead bool
	kind   Ledger // that has decoded it
}

// Append appends the encoding of p.
func (p *Contents) Append(b []byte) []byte {
	if p.Selection.IsZero() {
		return p.appendElements(object.AppendArray(b, 4))
	}
	return p.Selection.Append(p.appendElements(object.AppendArray(b, 6)))
}

// appendElements appends the elements that all contents have.
func (p *Contents) appendElements(b []byte) []byte {
	b = object.AppendArray(object.AppendText(b, p.Table), len(p.Keys))
	for _, k := range p.Keys {
		b = object.AppendBytes(b, k)
	}

	schema, shown := p.schema, []byte(nil)
	switch {
	case p.Table != "":
		if !p.isRead {
			_, schema, _ = p.open(p.State.Root()) // without it Open will refuse, too
		}
		shown = p.State.Append(nil)
	case p.Call != nil:
		shown = p.Call.Encode()
	}
	return object.AppendBytes(object.AppendBytes(b, schema), shown)
}

// ReadContents reads what Append has written.
func ReadContents(r *object.Reader) (p Contents) {
	elements := r.Array(6)
	if elements != 4 && elements != 6 {
		r.Fail("the contents have %d elements", elements)
	}
	p.Table = r.Text(rowkey.MaxTableBytes)
	for range r.Array(MaxRows) {
		k := r.Bytes(rowkey.MaxTupleBytes)
		if n := len(p.Keys); n > 0 && bytes.Compare(p.Keys[n-1], k) >= 0 { // else one large row could count a thousand times
			r.Fail("the keys do not ascend")
		}
		p.Keys = append(p.Keys, k)
	}

	var err error
	p.schema, p.isRead = r.Bytes(value.MaxBytes), true
	switch data := r.Bytes(value.MaxBytes); {
	case p.Table != "":
		p.State, err = state.DecodeProof(data)
	case len(p.Keys)+len(p.schema) > 0:
		err = errors.New("it has keys or a schema but no table")
	case len(data) > 0:
		p.Call, err = lightclient.DecodeCallProof(data)
	}
	if err != nil {
		r.Fail("%v", err)
	}

	if elements == 6 {
		if p.Selection = lightclient.ReadSelection(r, p.Keys...); p.Selection.IsZero() || p.Table == "" {
			r.Fail("it selects no rows")
		}
	}
	return p
}

// BlockOf returns the block of a header that has an id.
func BlockOf(id object.Hash, h *object.Header) Block {
	return Block{Height: h.Height, ID: id, TimeMillis: h.TimeMillis, State: h.State}
}

// Open returns what p shows of the block of a header that has an id, or refuses. It believes a
// statement: see Proof.CheckStatement.
func (p *Contents) Open(id object.Hash, h *object.Header) (f *Facts, err error) {
	f = &Facts{Block: BlockOf(id, h)}
	if p.Call != nil {
		if f.Call, err = p.Call.Verify(h); err != nil {
			return nil, lang.Refuse("block %d does not have that call", h.Height)
		}
		f.Table = eventsTable()
		f.Range = RangeBelow(rowkey.Append(nil, rowkey.Text(transactionOf(f.Call))))
		f.Rows, err = eventRows(f.Call)
		return f, err
	}
	if p.Table == "" {
		return f, nil
	}

	root := h.State
	if p.Statement != nil {
		root = p.State.Root()
	}
	rows, schema, err := p.open(root)
	if err != nil || p.isRead && !bytes.Equal(schema, p.schema) {
		return nil, errUnproven()
	}
	there, err := p.table(schema)
	if err != nil {
		return nil, err
	}
	if there == nil {
		f.Table = &lang.Table{Name: p.Table}
		return f, nil
	}
	tuples, err := p.tuples(rows)
	if err != nil {
		return nil, err
	}
	if len(tuples)*len(there.Columns) > MaxCells {
		return nil, lang.Refuse("a proof covers at most %d cells", MaxCells)
	}

	f.Table, f.IsBuiltIn = quotedColumns(there), isBuiltIn(there, h)
	f.Range, f.Splits = p.Range, SplitsOf(there)
	for _, tuple := range tuples {
		row, err := rowOf(rows, there, tuple)
		if err != nil {
			return nil, err
		}
		f.Rows = append(f.Rows, row)
	}
	return f, nil
}

// tuples returns the encoded keys that p is about: its own, or those of all rows in its range.
func (p *Contents) tuples(rows state.Tree) (tuples [][]byte, err error) {
	if p.Range == nil {
		return p.Keys, nil
	}

	tooMany := lang.Refuse("a proof covers at most %d rows", MaxRows)
	from, to := p.Range.StateKeys(p.Table)
	skip := len(rowkey.TablePrefix(p.Table))
	err = rows.Range(context.Background(), from, to, func(k, _ []byte) error {
		if tuples = append(tuples, bytes.Clone(k[skip:])); len(tuples) > MaxRows {
			return tooMany
		}
		return nil
	})
	if err != nil && !errors.Is(err, tooMany) {
		err = errUnproven()
	}
	return tuples, err
}

// Edition is the first edition of the rules that has the contract.
const Edition = editions.Edition2

// isBuiltIn reports whether the contract has closed a table, as of a block.
func isBuiltIn(there *relation.Table, h *object.Header) bool {
	edition, _ := object.FindExtension(h.Extensions, object.ExtensionEdition)
	rules := rule.Of(there.Name, there.Schema)
	return editions.Of(object.NewReader(edition).Uint()).BuiltinContracts && rules != nil && rules.By == Contract
}

// Describe returns the table that Open will if it does not refuse, nil if p is of none. p is from
// ReadContents.
func (p *Contents) Describe() *lang.Table {
	if p.Call != nil {
		return eventsTable()
	}
	there, err := p.table(p.schema)
	if err != nil || there == nil {
		return nil
	}
	return quotedColumns(there)
}

func errUnproven() error {
	return lang.Refuse("the proof does not show these rows in the state of its block")
}

// open returns the part of a state that p has, and the schema of the table in it: nil if it has none.
func (p *Contents) open(root object.Hash) (rows state.Tree, schema []byte, err error) {
	k, err := rowkey.Schema(p.Table)
	if err != nil || p.Table == EventsTable {
		return rows, nil, errUnproven()
	}
	if rows, err = p.State.Open(root); err == nil {
		schema, _, err = rows.Get(context.Background(), k)
	}
	return rows, schema, err
}

// table returns the table of an encoded schema, nil if there is none or it states no key.
func (p *Contents) table(stated []byte) (*relation.Table, error) {
	if len(stated) == 0 {
		return nil, nil
	}
	if table.CheckRow(stated) != nil {
		return nil, errUnproven()
	}
	if table.FieldCount(stated) > MaxFields {
		return nil, lang.Refuse("a quoted table has at most %d columns, rules and indexes", MaxFields)
	}

	schema, err := table.ParseSchema(stated)
	if err != nil || p.kind.RefusesParts && (table.HasParts(stated) || table.HasNotes(stated)) {
		return nil, errUnproven()
	}
	return relation.Of(p.Table, schema), nil
}

// quotedColumns returns the columns that quotes of a table have. A type that was found in the data allows
// exceptions, so it guarantees nothing. A file stays where it is, and is quoted by its name.
func quotedColumns(there *relation.Table) *lang.Table {
	t := &lang.Table{Name: there.Name, Key: there.Key, Columns: slices.Clone(there.Columns)}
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
		return Row{}, lang.Refuse("the proof has an invalid key for %s", there.Name)
	}
	data, exists, err := rows.Get(context.Background(), rowkey.RowFromEncoded(there.Name, tuple))
	if err != nil || exists && table.CheckRow(data) != nil {
		return Row{}, errUnproven()
	}

	// One key can be spelled in two ways. The absence of a row with the unusual spelling proves nothing about
	// the key.
	if usual, _, err := there.Tuple(key); err != nil || !exists && string(usual) != string(tuple) {
		return Row{}, lang.Refuse("the proof has an invalid key for %s", there.Name)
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
		out.Values[c.Name] = QuotedValue(v)
	}
	for name := range table.Fields(there.Schema.Show(data)) {
		if _, isColumn := out.Values[string(name)]; !isColumn {
			out.Omitted = append(out.Omitted, string(name))
		}
	}
	slices.Sort(out.Omitted)
	return out, nil
}

// QuotedValue returns a value as it is quoted: a file as the text HASH/SIZE, and any other value as it is.
func QuotedValue(v lang.Value) lang.Value {
	if hash, size, isFile := v.AsFile(); isFile {
		return lang.OfText(object.Hash([]byte(hash)).String() + "/" + lang.OfInt(size).Plain())
	}
	return v
}
