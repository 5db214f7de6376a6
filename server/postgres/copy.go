package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgproto3"

	"aergo/internal/hint"
	"aergo/server/postgres/command"
	"aergo/server/postgres/copyformat"
	"aergo/server/postgres/wiretype"
	"aergo/sql/lexer"
	"aergo/sql/param"
	"aergo/table/value"
)

// COPY FROM runs an INSERT whenever it has collected this many values or bytes.
const (
	batchValues = 2000
	batchBytes  = 1 << 20
)

// copy runs COPY.
func (s *session) copy(ctx context.Context, c command.Copy) (tag string, err error) {
	format, err := copyformat.FormatOf(c.Options)
	if err != nil {
		return "", err
	}
	all, err := s.prepareQuery(ctx, cmp.Or(c.Query, "SELECT "+cmp.Or(c.Columns, "*")+" FROM "+c.Table), nil)
	if err != nil {
		return "", err
	}

	var count uint64
	if c.IsFrom {
		count, err = s.copyFrom(ctx, c.Table, all, format)
	} else {
		count, err = s.copyTo(ctx, all, format)
	}
	return fmt.Sprintf("COPY %d", count), err
}

func (st *statement) names() [][]byte {
	names := make([][]byte, len(st.columns))
	for i, c := range st.columns {
		names[i] = []byte(c.Name)
	}
	return names
}

// copyTo sends the rows of a query.
func (s *session) copyTo(ctx context.Context, st *statement, format copyformat.Format) (uint64, error) {
	p := &portal{statement: st, formats: formats{codeOfFormat(format)}}
	s.send((*pgproto3.CopyOutResponse)(copyResponse(st, format)))

	var line pgproto3.CopyData
	before, behind := format.Frame()
	write := func(cells [][]byte) { // clients count on a message for each row
		line.Data, before = format.AppendRow(append(line.Data[:0], before...), cells), nil
		s.send(&line)
	}
	if format.HasHeader {
		write(st.names())
	}

	out := s.newRowEncoder(p)
	err := s.fetch(ctx, p, 0, func(values [][]byte) error {
		cells, err := out.encode(values)
		if err != nil {
			return err
		}
		write(cells)
		return s.flushIfFull()
	})
	if out.reportMisfits(); err != nil {
		return 0, err
	}
	if behind != nil {
		s.send(&pgproto3.CopyData{Data: append(before, behind...)})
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

// copyResponse sends a client the format of the columns of a query.
func copyResponse(st *statement, format copyformat.Format) *pgproto3.CopyInResponse {
	code := codeOfFormat(format)
	return &pgproto3.CopyInResponse{OverallFormat: byte(code), ColumnFormatCodes: slices.Repeat([]uint16{uint16(code)}, len(st.columns))}
}

// copyFrom inserts the client's rows into a table. all asks for the columns that they have.
func (s *session) copyFrom(ctx context.Context, tableName string, all *statement, format copyformat.Format) (uint64, error) {
	if all.translated.Own {
		return 0, errorf(codeNotPermitted, "", "the catalog is read-only")
	}
	if err := s.block.tx.MayWrite(ctx); err != nil {
		return 0, err
	}
	s.send(copyResponse(all, format))
	if err := s.flush(); err != nil {
		return 0, err
	}

	data := &copyData{session: s}
	in := copyformat.NewReader(data, format, maxMessageBytes)
	b := &batch{session: s, table: tableName, all: all, isBinary: format.IsBinary}
	for {
		cells, err := in.Read()
		switch {
		case errors.Is(err, io.EOF):
			if _, err := io.Copy(io.Discard, data); err != nil { // what follows \.
				return 0, err
			}
			err = b.insert(ctx)
			return b.count, err
		case err != nil:
		case in.Line > 1 || !format.HasHeader:
			err = b.add(cells)
		case format.MatchHeader && !slices.EqualFunc(cells, all.names(), slices.Equal):
			err = hint.With(fmt.Errorf("%w: the header does not name the columns", copyformat.ErrRow),
				"make the first line list the columns in the order of the COPY, or use HEADER true to skip it")
		}
		if err != nil {
			return 0, &positionError{error: err, where: sanitize(fmt.Sprintf("COPY %s, line %d", tableName, in.Line))}
		}

		if len(b.values) >= batchValues || b.sizeBytes >= batchBytes {
			if err := b.insert(ctx); err != nil {
				return 0, err
			}
		}
	}
}

// batch is rows that wait to be inserted.
type batch struct {
	session  *session
	table    string
	all      *statement
	isBinary bool

	values    []param.Param
	sizeBytes int
	count     uint64
	last      *statement // that has inserted rows
}

func (b *batch) add(cells [][]byte) error {
	if len(cells) != len(b.all.natural) {
		return fmt.Errorf("%w: it has %d values for %d columns", copyformat.ErrRow, len(cells), len(b.all.natural))
	}
	for i, c := range b.all.natural {
		v, err := parameter{oid: wiretype.Of(c.Type), takesAny: c.Type == value.TypeAny}.read(len(b.values), b.isBinary, cells[i])
		if err != nil {
			return fmt.Errorf("column %s: %w", c.Name, err)
		}
		b.values, b.sizeBytes = append(b.values, v), b.sizeBytes+len(v.Value)
	}
	return nil
}

// insert inserts the rows that wait.
func (b *batch) insert(ctx context.Context) (err error) {
	if len(b.values) == 0 {
		return nil
	}
	if b.last == nil || len(b.last.params) != len(b.values) {
		if b.last, err = b.session.prepareInner(ctx, b.sql(), nil); err != nil {
			return err
		}
	}

	_, err = b.session.runChange(ctx, &portal{statement: b.last, values: b.values}, nil)
	b.count += uint64(len(b.values) / len(b.all.natural))
	b.values, b.sizeBytes = b.values[:0], 0
	return err
}

// sql returns an INSERT with a parameter for each value.
func (b *batch) sql() string {
	var names []string
	for _, c := range b.all.natural {
		names = append(names, lexer.Quote(c.Name))
	}

	sql := fmt.Appendf(nil, "INSERT INTO %s (%s) VALUES ($1", b.table, strings.Join(names, ", "))
	for i := 1; i < len(b.values); i++ {
		between := ", "
		if i%len(names) == 0 {
			between = "), ("
		}
		sql = fmt.Appendf(sql, "%s$%d", between, i+1)
	}
	return string(sql) + ")"
}

// copyData reads what a client sends during COPY FROM.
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
			return 0, errGone // which must not pass for the end of the rows
		}

		switch msg := msg.(type) {
		case *pgproto3.CopyData:
			d.rest = msg.Data
		case *pgproto3.CopyDone:
			d.ended = true
		case *pgproto3.CopyFail:
			return 0, errorf(codeCanceled, "", "the client canceled COPY: %.200s", msg.Message)
		case *pgproto3.Flush, *pgproto3.Sync: // which drivers send before they know that it is a COPY
		default:
			return 0, errorf(codeProtocol, "", "a %T is not expected during COPY", msg)
		}
	}

	n := copy(p, d.rest)
	d.rest = d.rest[n:]
	return n, nil
}
