package format

import (
	"bufio"
	"fmt"
	"io"
	"maps"
	"slices"

	"golang.org/x/text/transform"

	"aergo/internal/hint"
	"aergo/internal/inorder"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/inputerr"
	"aergo/table/keytext"
	"aergo/table/value"
)

// RowWriter writes the rows of a table in one format. A row is given by its encoded key and its encoded
// fields, which it does not keep. Close writes what is left, and does not close the writer beneath; without
// it the output is incomplete. After an error nothing more is written, and Close returns the error again.
type RowWriter interface {
	WriteRow(tuple, row []byte) error
	Close() error
}

// writeBufBytes is how much a writer gathers before it writes.
const writeBufBytes = 64 << 10

// CSVOptions say how CSV is written.
type CSVOptions struct {
	// Null is the null word; nil writes null as an empty cell.
	Null *string
	// Dialect is how the file is to be written.
	Dialect Dialect
}

// NewCSVWriter returns a writer of CSV with these columns, in this order; SchemaColumns and
// ColumnScan.Columns return them with the key's first. The columns marked Key are, in order,
// the components of the key. A row with a field that is no column is refused with ErrNoColumn: by a later
// call than its own, if there are many rows.
func NewCSVWriter(w io.Writer, columns []Column, opt CSVOptions) (RowWriter, error) {
	l, err := newCSVLineEncoder(columns, opt)
	if err != nil {
		return nil, err
	}
	c := &csvWriter{lines: l}
	c.sent = inorder.New(l.encodeBatch, c.write)
	enc, _, err := encodingOf(opt.Dialect.Encoding)
	if err != nil {
		return nil, err
	}
	if enc != nil {
		c.encoded = transform.NewWriter(w, enc.NewEncoder())
		w = c.encoded
	}
	c.w = bufio.NewWriterSize(w, writeBufBytes)
	_, c.err = c.w.Write(l.header())
	return c, c.err
}

type csvWriter struct {
	w       *bufio.Writer
	encoded *transform.Writer // what w writes to, unless that is UTF-8
	lines   *csvLineEncoder
	written int       // bytes of lines
	rows    *csvBatch // that came last
	sent    *inorder.Queue[*csvBatch]
	unused  []*csvBatch
	err     error
}

// csvBatch is rows that become lines together.
type csvBatch struct {
	data  []byte // a key and its row after the other
	ends  []int  // where each of them ends
	lines []byte
	err   error
}

const (
	// batchBytes is how much is read or written beside what goes on; less is not worth a second thread.
	batchBytes = 64 << 10
	// largeBatchBytes is from how much on several would take too much memory.
	largeBatchBytes = 4 << 20
)

func (c *csvWriter) WriteRow(tuple, row []byte) error {
	if c.err != nil {
		return c.err
	}
	if c.rows == nil {
		c.rows = c.newBatch()
	}
	b := c.rows
	b.data = append(b.data, tuple...)
	b.ends = append(b.ends, len(b.data))
	b.data = append(b.data, row...)
	b.ends = append(b.ends, len(b.data))
	if len(b.data) >= batchBytes || c.written < batchBytes {
		c.submitBatch()
	}
	return c.err
}

func (c *csvWriter) newBatch() *csvBatch {
	last := len(c.unused) - 1
	if last < 0 {
		return &csvBatch{}
	}
	b := c.unused[last]
	c.unused = c.unused[:last]
	b.data, b.ends, b.lines = b.data[:0], b.ends[:0], b.lines[:0]
	return b
}

// submitBatch has lines made of the rows that came last.
func (c *csvWriter) submitBatch() {
	b := c.rows
	c.rows = nil
	if len(b.data) < batchBytes || len(b.data) >= largeBatchBytes {
		c.sent.Now(b)
	} else {
		c.sent.Give(b)
	}
}

func (c *csvWriter) write(b *csvBatch) {
	if c.err == nil {
		c.err = b.err
	}
	if c.err == nil {
		_, c.err = c.w.Write(b.lines)
		c.written += len(b.lines)
	}
	if len(b.data) < largeBatchBytes {
		c.unused = append(c.unused, b)
	}
}

func (c *csvWriter) Close() error {
	if c.rows != nil {
		c.submitBatch()
	}
	c.sent.Finish()
	if c.err == nil {
		c.err = c.w.Flush()
	}
	if c.err == nil && c.encoded != nil {
		c.err = c.encoded.Close()
	}
	return c.err
}

// SchemaColumns returns the columns that a schema states, the key's first, the others in the order of their
// positions.
func SchemaColumns(s *table.Schema) []Column {
	var columns []Column
	for _, name := range s.Key {
		columns = append(columns, Column{Name: name, Type: value.TypeAny, Key: true})
	}
	for _, c := range s.Columns {
		if i := slices.Index(s.Key, c.Name); i >= 0 {
			columns[i].Type, columns[i].Position = c.Type, int(c.Position)
			continue
		}
		columns = append(columns, Column{Name: c.Name, Type: c.Type, Position: int(c.Position)})
	}
	return columns
}

// ColumnScan finds the columns of a table that states none: all rows are shown to it before the first is
// written.
type ColumnScan struct {
	fields map[string]struct{}
	keys   int
}

// Observe takes a row into account.
func (s *ColumnScan) Observe(tuple, row []byte) error {
	comps, err := key.Decode(tuple)
	if err != nil {
		return err
	}
	if s.fields == nil {
		s.fields, s.keys = map[string]struct{}{}, len(comps)
	}
	if len(comps) != s.keys {
		return hint.With(
			fmt.Errorf("key %s has %d parts, but other keys have %d", inputerr.Abbreviate(keytext.Format(comps)), len(comps), s.keys),
			"CSV needs the same key columns in every row; export the table with --format jsonl, which works for any keys")
	}
	for name := range table.Fields(row) {
		if _, ok := s.fields[string(name)]; !ok {
			s.fields[string(name)] = struct{}{}
		}
	}
	return nil
}

// Columns returns the key's columns and then the fields by name. keyNames names the first;
// those it does not name are called key, or key1, key2 and so on.
func (s *ColumnScan) Columns(keyNames []string) []Column {
	var columns []Column
	for i := range max(s.keys, 1) {
		c := Column{Name: "key", Key: true, Position: i}
		switch {
		case i < len(keyNames):
			c.Name = keyNames[i]
		case s.keys > 1:
			c.Name = fmt.Sprintf("key%d", i+1)
		}
		columns = append(columns, c)
	}
	for _, name := range slices.Sorted(maps.Keys(s.fields)) {
		columns = append(columns, Column{Name: name, Position: len(columns)})
	}
	return columns
}
