package postgres

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgproto3"

	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/server/postgres/command"
	"aergo/server/postgres/copyformat"
	"aergo/sql/lexer"
	"aergo/sql/pgparse"
	"aergo/sql/pgquery"
	"aergo/sql/pgschema"
	"aergo/sql/pgtable"
	"aergo/sql/pgtype"
	"aergo/sql/sqledit"
)

// COPY FROM inserts its rows in batches. Each may rewrite all of the table's nodes, and read it for a unique
// index. So a batch is batchGrowth times as large as all earlier ones, for which memory is reserved.
const (
	minBatchBytes = 1 << 20
	maxBatchBytes = 64 << 20
	batchGrowth   = 3
)

// copy runs COPY.
func (s *session) copy(ctx context.Context, c command.Copy) (tag string, err error) {
	format, err := copyformat.FormatOf(c.Options)
	if err != nil {
		return "", err
	}
	query, err := s.prepareCopy(ctx, c)
	if err != nil {
		return "", err
	}

	var count uint64
	if c.IsFrom {
		count, err = s.copyFrom(ctx, c.Table, query, format)
	} else {
		count, err = s.copyTo(ctx, query, format)
	}
	return fmt.Sprintf("COPY %d", count), err
}

// prepareCopy returns the query whose columns a COPY transfers. Of a table, these are the columns that can be
// written, so that COPY FROM reads what COPY TO has written.
func (s *session) prepareCopy(ctx context.Context, c command.Copy) (*statement, error) {
	if c.Query != "" {
		return s.prepareQuery(ctx, c.Query, nil)
	}
	list := []string{"*"}
	if c.Columns != nil {
		list = lists.Map(c.Columns, lexer.Quote)
	}
	st, err := s.prepareQuery(ctx, "SELECT "+strings.Join(list, ", ")+" FROM "+c.Table, nil)
	if err != nil {
		return nil, err
	}

	var written []string
	for _, column := range st.columns {
		switch name := lexer.Quote(column.Name); {
		case c.Columns != nil && slices.Contains(written, name):
			return nil, errorf(pgparse.CodeDuplicateColumn, "", "column %q specified more than once", column.Name)
		case !column.IsGenerated:
			written = append(written, name)
		case c.Columns != nil:
			return nil, errorf(pgschema.CodeColumnReference, "leave it out, or read it with COPY (SELECT ...) TO STDOUT",
				"column %q is a generated column", column.Name)
		}
	}
	if len(written) == len(st.columns) {
		return st, nil
	}
	return s.prepareQuery(ctx, "SELECT "+strings.Join(written, ", ")+" FROM "+c.Table, nil)
}

func (st *statement) names() [][]byte {
	return lists.Map(st.columns, func(c pgquery.Column) []byte { return []byte(c.Name) })
}

// copyTo sends the rows of a query.
func (s *session) copyTo(ctx context.Context, st *statement, format copyformat.Format) (uint64, error) {
	p := &portal{statement: st, formats: formats{codeOfFormat(format)}}
	s.send((*pgproto3.CopyOutResponse)(copyResponse(st, format)))

	var line pgproto3.CopyData
	header, trailer := format.Frame()
	write := func(cells [][]byte) { // clients expect one message per row
		line.Data, header = format.AppendRow(append(line.Data[:0], header...), cells), nil
		s.send(&line)
	}
	if format.HasHeader {
		write(st.names())
	}

	out := s.newRowEncoder(p)
	err := s.fetch(ctx, p, 0, func(values []pgtype.Value) error {
		cells, err := out.encode(values)
		if err != nil {
			return err
		}
		write(cells)
		return s.flushIfFull()
	})
	if err != nil {
		return 0, err
	}
	if trailer != nil {
		s.send(&pgproto3.CopyData{Data: append(header, trailer...)})
	}
	s.send(&pgproto3.CopyDone{})
	return out.count, nil
}

func codeOfFormat(format copyformat.Format) int16 {
	if format.IsBinary {
		return pgproto3.BinaryFormat
	}
	return pgproto3.TextFormat
}

// copyResponse returns the message that announces the format of a COPY's columns.
func copyResponse(st *statement, format copyformat.Format) *pgproto3.CopyInResponse {
	code := codeOfFormat(format)
	return &pgproto3.CopyInResponse{OverallFormat: byte(code), ColumnFormatCodes: slices.Repeat([]uint16{uint16(code)}, len(st.columns))}
}

// copyFrom inserts the client's rows into a table. query selects the columns that the rows supply.
func (s *session) copyFrom(ctx context.Context, tableName string, query *statement, format copyformat.Format) (uint64, error) {
	if !query.isTracked {
		return 0, errorf(codeNotPermitted, "", "the catalog is read-only")
	}
	if err := s.block.tx.MayWrite(ctx); err != nil {
		return 0, err
	}
	s.send(copyResponse(query, format))
	if err := s.flush(); err != nil {
		return 0, err
	}

	data := &copyData{session: s}
	in := copyformat.NewReader(data, format, maxMessageBytes)
	b := &batch{session: s, env: s.wireEnv(), table: tableName, query: query, isBinary: format.IsBinary}
	for {
		cells, err := in.Read()
		switch {
		case errors.Is(err, io.EOF):
			if _, err := io.Copy(io.Discard, data); err != nil { // discard any data after the end marker \.
				return 0, err
			}
			err = b.insert(ctx)
			return b.count, err
		case err != nil:
		case in.Line > 1 || !format.HasHeader:
			err = b.add(cells)
		case format.MatchHeader && !slices.EqualFunc(cells, query.names(), slices.Equal):
			err = hint.With(fmt.Errorf("%w: the header does not name the columns", copyformat.ErrRow),
				"make the first line list the columns in the order of the COPY, or use HEADER true to skip it")
		}
		if err != nil {
			return 0, &positionError{error: err, where: sanitize(fmt.Sprintf("COPY %s, line %d", tableName, in.Line))}
		}

		if b.sizeBytes >= min(max(minBatchBytes, batchGrowth*b.insertedBytes), maxBatchBytes) {
			if err := b.insert(ctx); err != nil {
				return 0, err
			}
		}
	}
}

// batch buffers the rows of a COPY FROM until they are inserted.
type batch struct {
	session  *session
	env      *pgtype.Env
	table    string
	query    *statement
	isBinary bool

	rows      [][]pgtype.Value
	sizeBytes int

	count         uint64 // of the earlier batches
	insertedBytes int
}

func (b *batch) add(cells [][]byte) (err error) {
	if len(cells) != len(b.query.columns) {
		return fmt.Errorf("%w: it has %d values for %d columns", copyformat.ErrRow, len(cells), len(b.query.columns))
	}
	row := make([]pgtype.Value, len(cells))
	for i, c := range b.query.columns {
		if row[i], err = readParameter(b.env, c.Type, b.isBinary, cells[i]); err != nil {
			return fmt.Errorf("column %s: %w", c.Name, err)
		}
	}
	b.rows = append(b.rows, row)
	b.sizeBytes += valuesBytes(row)
	return nil
}

// insert inserts the buffered rows.
func (b *batch) insert(ctx context.Context) error {
	s, rows, size := b.session, b.rows, b.sizeBytes
	if len(rows) == 0 {
		return nil
	}
	if s.settings.wantsReadOnly() {
		return errReadOnlyTransaction()
	}
	names, err := pgparse.ParseName(b.table)
	if err != nil {
		return err
	}
	names = append([]string{""}, names...)
	name := s.storedName(names[len(names)-2], names[len(names)-1])
	columns := lists.Map(b.query.columns, func(c pgquery.Column) string { return c.Name })

	b.count += uint64(len(rows))
	b.insertedBytes += size
	b.rows, b.sizeBytes = nil, 0
	return s.runStep(ctx, sqledit.Step{Changes: true, SizeBytes: size, Run: func(ctx context.Context, w *sqledit.Workspace) error {
		db := pgtable.Open(ctx, w, s.tableOptions(ctx, w))
		defer db.Close()
		_, err := db.Insert(name, columns, rows)
		return err
	}})
}

// copyData is an io.Reader over the CopyData messages of a COPY FROM.
type copyData struct {
	session *session
	rest    []byte
	ended   bool
}

// Read implements io.Reader.
func (d *copyData) Read(p []byte) (int, error) {
	for len(d.rest) == 0 {
		if d.ended {
			return 0, io.EOF
		}
		msg, err := d.session.receive()
		if err != nil {
			return 0, errGone // not io.EOF, which would mean that all rows have arrived
		}

		switch msg := msg.(type) {
		case *pgproto3.CopyData:
			d.rest = msg.Data
		case *pgproto3.CopyDone:
			d.ended = true
		case *pgproto3.CopyFail:
			return 0, errorf(codeCanceled, "", "the client canceled COPY: %.200s", msg.Message)
		case *pgproto3.Flush, *pgproto3.Sync: // drivers send these before they know that the statement is a COPY
		default:
			return 0, errorf(codeProtocol, "", "a %T is not expected during COPY", msg)
		}
	}

	n := copy(p, d.rest)
	d.rest = d.rest[n:]
	return n, nil
}
