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

// Limits on the contents of one proof.
const (
	MaxRows  = 1000
	MaxCells = 1 << 16 // rows times columns
	// MaxFields bounds the total number of columns, rules and indexes of the proven table, because its schema
	// is parsed before the call that receives the proof has been charged any step.
	MaxFields = 1 << 10
)

// Contents proves data in a block of an aergo ledger to a verifier that already trusts the block: some rows,
// all rows of a range, the result and events of a call, or nothing. All kinds of link to aergo ledgers use
// it.
type Contents struct {
	Table string
	Keys  [][]byte    // encoded tuples, ascending
	State state.Proof // proves the table's schema and the rows
	Call  *lightclient.CallProof
	// Selection may hold a range of keys, which is then used instead of Keys. It may also hold a signed
	// [lightclient.Statement], and State is then a proof against the tree whose root the statement signs.
	lightclient.Selection

	// schema repeats the table's schema from State, so that the table can be described without the cost of
	// opening the state proof.
	schema    []byte
	isDecoded bool
	kind      Ledger // the kind that has decoded the proof
}

// Append appends the encoding of p.
func (p *Contents) Append(b []byte) []byte {
	if p.Selection.IsZero() {
		return p.appendElements(object.AppendArray(b, 4))
	}
	return p.Selection.Append(p.appendElements(object.AppendArray(b, 6)))
}

// appendElements appends the four elements that every encoding of Contents has: the table's name, the keys,
// the schema, and the proof of the rows or of the call.
func (p *Contents) appendElements(b []byte) []byte {
	b = object.AppendList(object.AppendText(b, p.Table), p.Keys, object.AppendBytes)

	schema, shown := p.schema, []byte(nil)
	switch {
	case p.Table != "":
		if !p.isDecoded {
			_, schema, _ = p.open(p.State.Root()) // on an error, Open refuses the proof later
		}
		shown = p.State.Append(nil)
	case p.Call != nil:
		shown = p.Call.Encode()
	}
	return object.AppendBytes(object.AppendBytes(b, schema), shown)
}

// ReadContents decodes the output of Contents.Append.
func ReadContents(r *object.Reader) (p Contents) {
	elements := r.Array(6)
	if elements != 4 && elements != 6 {
		r.Fail("the contents have %d elements", elements)
	}
	p.Table = r.Text(rowkey.MaxTableBytes)
	for range r.Array(MaxRows) {
		k := r.Bytes(rowkey.MaxTupleBytes)
		if n := len(p.Keys); n > 0 && bytes.Compare(p.Keys[n-1], k) >= 0 { // duplicates could repeat one large row a thousand times
			r.Fail("the keys do not ascend")
		}
		p.Keys = append(p.Keys, k)
	}

	var err error
	p.schema, p.isDecoded = r.Bytes(value.MaxBytes), true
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
		p.Selection = lightclient.ReadSelection(r, p.Keys...)
		if p.Selection.IsZero() || p.Table == "" {
			r.Fail("it selects no rows")
		}
	}
	return p
}

// BlockOf returns the Block with the given ID and header.
func BlockOf(id object.Hash, h *object.Header) Block {
	return Block{Height: h.Height, ID: id, TimeMillis: h.TimeMillis, State: h.State}
}

// Open verifies p against the block with the given ID and header, and returns the facts that p proves, or a
// refusal. It does not check the signatures of a statement: see Proof.CheckStatement.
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
	if err != nil || p.isDecoded && !bytes.Equal(schema, p.schema) {
		return nil, errUnproven()
	}
	remote, err := p.table(schema)
	if err != nil {
		return nil, err
	}
	if remote == nil {
		f.Table = &lang.Table{Name: p.Table}
		return f, nil
	}
	tuples, err := p.tuples(rows)
	if err != nil {
		return nil, err
	}
	if int64(len(tuples))*int64(len(remote.Columns)) > MaxCells {
		return nil, lang.Refuse("a proof covers at most %d cells", MaxCells)
	}

	f.Table, f.IsBuiltIn = quotedColumns(remote), isBuiltIn(remote, h)
	f.Range, f.Splits = p.Range, SplitsOf(remote)
	for _, tuple := range tuples {
		row, err := rowOf(rows, remote, tuple)
		if err != nil {
			return nil, err
		}
		f.Rows = append(f.Rows, row)
	}
	return f, nil
}

// tuples returns the encoded keys that p covers: p.Keys, or the keys of all rows in p.Range.
func (p *Contents) tuples(rows state.Tree) (tuples [][]byte, err error) {
	if p.Range == nil {
		return p.Keys, nil
	}

	tooMany := lang.Refuse("a proof covers at most %d rows", MaxRows)
	from, to := p.Range.StateKeys(p.Table)
	skip := len(rowkey.TablePrefix(p.Table))
	err = rows.Range(context.Background(), from, to, func(k, _ []byte) error {
		tuples = append(tuples, bytes.Clone(k[skip:]))
		if len(tuples) > MaxRows {
			return tooMany
		}
		return nil
	})
	if err != nil && !errors.Is(err, tooMany) {
		err = errUnproven()
	}
	return tuples, err
}

// Edition is the first edition of aergo's rules that has the contract aergo.links.
const Edition = editions.Edition2

// isBuiltIn reports whether a table of the other ledger belongs to that ledger's built-in contract
// aergo.links, as of the block with the header h.
func isBuiltIn(remote *relation.Table, h *object.Header) bool {
	edition, _ := object.FindExtension(h.Extensions, object.ExtensionEdition)
	rules := rule.Of(remote.Name, remote.Schema)
	return editions.Of(object.NewReader(edition).Uint()).BuiltinContracts && rules != nil && rules.By == Contract
}

// Describe returns the table that Open would return on success, or nil if p has no table. p must come from
// ReadContents.
func (p *Contents) Describe() *lang.Table {
	if p.Call != nil {
		return eventsTable()
	}
	remote, err := p.table(p.schema)
	if err != nil || remote == nil {
		return nil
	}
	return quotedColumns(remote)
}

func errUnproven() error {
	return lang.Refuse("the proof does not show these rows in the state of its block")
}

// open verifies p.State against root. It returns the partial state tree, and the table's encoded schema,
// which is nil if the table does not exist.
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

// table parses an encoded schema. It returns nil if the schema is empty or declares no key.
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

// quotedColumns returns the definition of the local table that holds the rows copied (quoted) from the table
// remote. A column whose type was inferred gets the type any, because it may hold values that do not fit the
// inferred type. A file column becomes text, because the file stays in its ledger and only its name is
// copied.
func quotedColumns(remote *relation.Table) *lang.Table {
	t := &lang.Table{Name: remote.Name, Key: remote.Key, Columns: slices.Clone(remote.Columns)}
	for i := range t.Columns {
		switch stated, _ := remote.Schema.Column(t.Columns[i].Name); {
		case remote.InKey(i):
		case stated.Found:
			t.Columns[i].Type = value.TypeAny.String()
		case stated.Type == value.TypeFile:
			t.Columns[i].Type = value.TypeText.String()
		}
	}
	return t
}

// rowOf returns the row with the encoded key tuple, as a program of the other ledger would see it.
func rowOf(rows state.Tree, remote *relation.Table, tuple []byte) (Row, error) {
	key, err := remote.KeyOf(tuple)
	if err != nil {
		return Row{}, lang.Refuse("the proof has an invalid key for %s", remote.Name)
	}
	data, exists, err := rows.Get(context.Background(), rowkey.RowFromEncoded(remote.Name, tuple))
	if err != nil || exists && table.CheckRow(data) != nil {
		return Row{}, errUnproven()
	}

	// A key can have two encodings. The absence of a row with the non-canonical encoding proves nothing about
	// the key.
	if usual, _, err := remote.Tuple(key); err != nil || !exists && string(usual) != string(tuple) {
		return Row{}, lang.Refuse("the proof has an invalid key for %s", remote.Name)
	}
	if !exists {
		return Row{Key: key}, nil
	}

	out := Row{Key: key, Values: Record{}}
	row := &relation.Row{Table: remote, Tuple: tuple, Data: data, HasFiles: true}
	for i, c := range remote.Columns {
		v, err := row.Value(i)
		if err != nil { // a long value, stored outside its row
			out.Omitted = append(out.Omitted, c.Name)
		}
		out.Values[c.Name] = QuotedValue(v)
	}
	for name := range table.Fields(remote.Schema.Show(data)) {
		if _, isColumn := out.Values[string(name)]; !isColumn {
			out.Omitted = append(out.Omitted, string(name))
		}
	}
	slices.Sort(out.Omitted)
	return out, nil
}

// QuotedValue returns v as it is stored when its row is copied from another ledger: a file becomes the text
// HASH/SIZE, and other values are unchanged.
func QuotedValue(v lang.Value) lang.Value {
	if hash, size, isFile := v.AsFile(); isFile {
		return lang.OfText(object.Hash([]byte(hash)).String() + "/" + lang.OfInt(size).Plain())
	}
	return v
}
