package witness

import (
	"slices"
	"strings"

	"aergo/consensus/lightclient"
	"aergo/contract/builtin"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/repo/object"
	"aergo/table/value"
)

// DatabaseKind names the kind of link whose source is a database. See [Database].
const DatabaseKind = "database"

// Database is the kind of a link to a source that has rows but no blocks. A proof is a statement whose body
// is Rows. The statement's number serves as the block's height, and its ID as the block's ID.
type Database struct {
	// TakesRanges is set from edition 3 on, whose statements may be about all rows in a range.
	TakesRanges bool
}

// decode is like DecodeRows, but refuses a range unless k.TakesRanges is set.
func (k Database) decode(body []byte) (*Rows, error) {
	rows, err := DecodeRows(body)
	if err == nil && rows.Range != nil && !k.TakesRanges {
		return nil, errNoRows()
	}
	return rows, err
}

func errNoRows() error { return lang.Refuse("the statement has no rows of a table") }

// CheckTrust implements link.Kind.
func (Database) CheckTrust(c *builtin.Call, l *link.Link) error {
	t, err := Begin(c, l)
	switch {
	case err != nil:
		return err
	case !t.NeedsWitnesses():
		return lang.Refuse("a link to a database needs witnesses")
	case l.Depth > 0:
		return lang.Refuse("a database has no blocks to wait for; its link can wait for a time")
	}
	l.Trust = t.String()
	return nil
}

// Table implements link.Kind.
func (k Database) Table(proof []byte) *lang.Table {
	s, err := DecodeStatement(proof)
	if err != nil {
		return nil
	}
	rows, err := k.decode(s.Body)
	if err != nil {
		return nil
	}
	return rows.Table
}

// The tables through which a database sends and receives messages.
const (
	inbox  = "aergo.inbox"
	outbox = "aergo.outbox"
)

// Check implements link.Kind.
func (k Database) Check(c *builtin.Call, l *link.Link, proof []byte) (*link.Facts, error) {
	t, err := TrustOf(l)
	if err != nil {
		return nil, err
	}
	s, err := Certified(c, l, t, proof)
	if err != nil {
		return nil, err
	}
	rows, err := k.decode(s.Body)
	if err != nil {
		return nil, err
	}

	// Nothing keeps a database from accepting a message later, so a row's absence from its inbox proves
	// nothing. To prove a timeout, the witnesses must show an inbox row that records the timeout.
	if rows.Table.Name == inbox && slices.ContainsFunc(rows.Rows, func(r link.Row) bool { return r.Values == nil }) {
		return nil, lang.Refuse("a database cannot prove that a message is missing from its inbox")
	}
	return &link.Facts{
		Block: link.Block{Height: s.Number, ID: s.ID(), TimeMillis: s.TimeMillis},
		Table: rows.Table, Rows: rows.Rows, Range: rows.Range, IsBuiltIn: rows.Table.Name == inbox || rows.Table.Name == outbox,
	}, nil
}

// Limits on the number of rows and columns in a [Rows] value.
const (
	MaxRows    = 500
	maxColumns = 1000
)

// Rows is the body of a witnesses' statement about some keys of a table. For each key it gives the row, or
// says that there is no row.
type Rows struct {
	Table *lang.Table
	Rows  []link.Row
	Range *link.Range // a range in which the table has no other rows; may be nil
}

// Encode returns r as the body of a statement. It refuses a number that a row cannot store.
func (r *Rows) Encode() ([]byte, error) {
	t, elements := r.Table, 4
	if r.Range != nil {
		elements++
	}
	b := object.AppendArray(object.AppendText(object.AppendArray(nil, elements), t.Name), 2*len(t.Columns))
	for _, c := range t.Columns {
		b = object.AppendText(object.AppendText(b, c.Name), c.Type)
	}
	b = object.AppendList(b, t.Key, object.AppendText)

	b = object.AppendArray(b, len(r.Rows))
	for _, row := range r.Rows {
		values := slices.Clone(row.Key)
		if row.Values != nil {
			values = append(values, row.Values.Values(t.ColumnNames())...)
		}

		b = object.AppendArray(b, len(values))
		for _, v := range values {
			enc, err := v.Append(nil)
			if err != nil {
				return nil, err
			}
			b = object.AppendBytes(b, enc)
		}
	}
	if r.Range != nil {
		b = r.Range.Append(b)
	}
	return b, nil
}

// DecodeRows decodes the output of Rows.Encode, and refuses any other input.
func DecodeRows(body []byte) (*Rows, error) {
	r := object.NewReader(body)
	elements := r.Array(5)
	out := &Rows{Table: readTable(r)}
	for range r.Array(MaxRows) {
		out.Rows = append(out.Rows, readRow(r, out.Table))
	}
	if elements == 5 {
		out.Range = new(lightclient.ReadKeyRange(r))
	}
	if r.End() != nil || elements < 4 {
		return nil, errNoRows()
	}
	return out, nil
}

func readTable(r *object.Reader) *lang.Table {
	t := &lang.Table{Name: r.Text(value.MaxNameBytes)}
	for range r.Array(2*maxColumns) / 2 {
		c := lang.Column{Name: r.Text(value.MaxNameBytes), Type: r.Text(value.MaxNameBytes)}
		if t.ColumnIndex(c.Name) >= 0 || !slices.Contains(strings.Fields("text integer decimal bool bytes list any"), c.Type) {
			r.Fail("a column is there twice, or has no type")
		}
		t.Columns = append(t.Columns, c)
	}

	for range r.Array(len(t.Columns)) {
		name := r.Text(value.MaxNameBytes)
		if t.ColumnIndex(name) < 0 || slices.Contains(t.Key, name) {
			r.Fail("the key is not made of columns")
		}
		t.Key = append(t.Key, name)
	}
	if len(t.Key) == 0 {
		r.Fail("there is no key")
	}
	return t
}

// readRow reads a key, followed by a value for each column if the row exists.
func readRow(r *object.Reader, t *lang.Table) link.Row {
	values := make([]lang.Value, r.Array(len(t.Key)+len(t.Columns)))
	for i := range values {
		enc := r.Bytes(MaxBodyBytes)
		err := value.Check(enc)
		if err == nil {
			values[i], err = lang.Of(enc)
		}
		if err != nil {
			r.Fail("a row has an invalid value")
		}
	}
	if len(values) == len(t.Key) {
		return link.Row{Key: values}
	}
	if len(values) != len(t.Key)+len(t.Columns) {
		r.Fail("a row lacks values")
		return link.Row{}
	}

	row := link.Row{Key: values[:len(t.Key)], Values: link.Record{}}
	for i, c := range t.Columns {
		row.Values[c.Name] = values[len(t.Key)+i]
	}
	if lang.CompareAll(row.Key, row.Values.Values(t.Key)) != 0 {
		r.Fail("a row has another key")
	}
	return row
}
