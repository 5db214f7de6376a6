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
	"aergo/table/hiddenkey"
	"aergo/table/value"
)

// RowWriter writes the rows of a table in one format. WriteRow takes a row's encoded key and fields, and does
// not retain them. Close flushes the output, which is incomplete without it, and does not close the
// underlying writer. After an error nothing more is written, and Close returns the error again.
type RowWriter interface {
	WriteRow(tuple, row []byte) error
	Close() error
}

// writeBufBytes is the size of a writer's output buffer.
const writeBufBytes = 64 << 10

// CSVOptions configures a CSV writer.
type CSVOptions struct {
	// Null is the text that is written for null. If Null is nil, null is written as an empty cell.
	Null *string
	// Dialect is how the file is to be written.
	Dialect Dialect
}

// NewCSVWriter returns a writer of CSV with the given columns, in that order. SchemaColumns and
// ColumnScan.Columns return the key columns first. The columns marked Key are the components of the key, in
// order. A row with a field that has no column is refused with ErrNoColumn. Large outputs are encoded in the
// background, so that error may come from a later call.
func NewCSVWriter(w io.Writer, columns []Column, opt CSVOptions) (RowWriter, error) {
	l, err := newCSVLineEncoder(columns, opt)
	if err != nil {
		return nil, err
	}
	c := &csvWriter{}
	c.queue = inorder.New(l.encodeBatch, c.write)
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
	encoded *transform.Writer // encoder below w; nil for UTF-8
	written int               // bytes of rows written so far
	batch   *csvBatch         // the batch being filled
	queue   *inorder.Queue[*csvBatch]
	free    []*csvBatch
	err     error
}

// csvBatch is a group of rows that are encoded together.
type csvBatch struct {
	data  []byte // keys and rows, alternating
	ends  []int  // end offset of each key and row in data
	lines []byte
	err   error
}

const (
	// batchBytes is the size at which the buffered rows are encoded in the background. Fewer bytes are not
	// worth a goroutine.
	batchBytes = 64 << 10
	// largeBatchBytes is the size from which a group of rows ([csvBatch]) is encoded synchronously, because
	// encoding several such groups at a time would take too much memory.
	largeBatchBytes = 4 << 20
)

func (c *csvWriter) WriteRow(tuple, row []byte) error {
	if c.err != nil {
		return c.err
	}
	if c.batch == nil {
		c.batch = c.newBatch()
	}
	b := c.batch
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
	last := len(c.free) - 1
	if last < 0 {
		return &csvBatch{}
	}
	b := c.free[last]
	c.free = c.free[:last]
	b.data, b.ends, b.lines = b.data[:0], b.ends[:0], b.lines[:0]
	return b
}

// submitBatch queues the current batch for encoding and writing.
func (c *csvWriter) submitBatch() {
	b := c.batch
	c.batch = nil
	if len(b.data) < batchBytes || len(b.data) >= largeBatchBytes {
		c.queue.Now(b)
	} else {
		c.queue.Give(b)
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
		c.free = append(c.free, b)
	}
}

func (c *csvWriter) Close() error {
	if c.batch != nil {
		c.submitBatch()
	}
	c.queue.Finish()
	if c.err == nil {
		c.err = c.w.Flush()
	}
	if c.err == nil && c.encoded != nil {
		c.err = c.encoded.Close()
	}
	return c.err
}

// SchemaColumns returns the columns that a schema declares: the key columns first, then the others in order
// of position.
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

// ShownColumns is like SchemaColumns, in the order in which people see the columns: that of the file from
// which the table was made. Writers take the parts of a key in the order of their columns, so the key stays
// first if its parts have another order than in the file. So does a hidden key.
func ShownColumns(s *table.Schema) []Column {
	columns, byPosition := SchemaColumns(s), func(a, b Column) int { return a.Position - b.Position }
	if s.Note(table.FileOrderNote) != "" && !hiddenkey.Is(s.Key) && slices.IsSortedFunc(columns[:len(s.Key)], byPosition) {
		slices.SortStableFunc(columns, byPosition)
	}
	return columns
}

// ColumnScan finds the columns of a table that declares none. It must observe all rows before the first is
// written.
type ColumnScan struct {
	fields map[string]struct{}
	keys   int
}

// Observe records the fields of a row and the length of its key.
func (s *ColumnScan) Observe(tuple, row []byte) error {
	comps, err := key.Decode(tuple)
	if err != nil {
		return err
	}
	if s.fields == nil {
		s.fields, s.keys = map[string]struct{}{}, len(comps)
	}
	if len(comps) != s.keys {
		return hint.With(fmt.Errorf("key %s has %d parts, but other keys have %d", describeKey(tuple), len(comps), s.keys),
			"CSV needs the same key columns in every row; use aergo export --format jsonl, which works for any keys")
	}
	for name := range table.Fields(row) {
		if _, ok := s.fields[string(name)]; !ok {
			s.fields[string(name)] = struct{}{}
		}
	}
	return nil
}

// Columns returns the key columns, followed by the fields sorted by name. keyNames names the key columns; any
// without a name are called key, or key1, key2 and so on.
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
