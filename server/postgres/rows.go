package postgres

import (
	"context"
	"slices"

	"github.com/jackc/pgx/v5/pgproto3"

	"aergo/internal/lists"
	"aergo/sql/pgquery"
	"aergo/sql/pgtype"
	"aergo/sql/sqledit"
)

// rowEncoder encodes result rows in the text or binary formats that a portal asks for.
type rowEncoder struct {
	session *session
	portal  *portal
	env     *pgtype.Env
	count   uint64

	buf  []byte
	ends []int // end offset of each cell in buf; -1 for NULL
	row  pgproto3.DataRow
}

func (s *session) newRowEncoder(p *portal) *rowEncoder {
	return &rowEncoder{session: s, portal: p, env: s.wireEnv(), buf: []byte{}}
}

// begin must be called before the first row, or at the end of a result without rows.
func (r *rowEncoder) begin() {
	p := r.portal
	r.ends, r.row.Values = make([]int, len(p.columns)), make([][]byte, len(p.columns))
	if p.describesLate && p.columns != nil {
		r.session.send(p.description())
	}
}

// wireEnv returns the environment in which values are read from the client and written to it.
func (s *session) wireEnv() *pgtype.Env {
	env := s.env()
	env.Catalog = &objectNames{session: s}
	return env
}

// objectNames is a pgtype.Catalog that opens the session's catalog when it is first needed, as for a value of
// type regclass.
type objectNames struct {
	session *session
	catalog pgtype.Catalog
}

func (o *objectNames) open() error {
	if o.catalog != nil {
		return nil
	}
	tx, err := o.session.transaction()
	if err != nil {
		return err
	}
	return tx.Inspect(o.session.ctx, func(ctx context.Context, w *sqledit.Workspace) error {
		o.catalog = o.session.tableOptions(ctx, w).Env.Catalog
		return nil
	})
}

// Name implements pgtype.Catalog.
func (o *objectNames) Name(t pgtype.Type, oid int64) string {
	if o.open() != nil {
		return pgtype.Show(&pgtype.Env{}, pgtype.OID, oid)
	}
	return o.catalog.Name(t, oid)
}

// Find implements pgtype.Catalog.
func (o *objectNames) Find(t pgtype.Type, name string) (int64, error) {
	if err := o.open(); err != nil {
		return 0, err
	}
	return o.catalog.Find(t, name)
}

// Enum implements pgtype.Catalog.
func (o *objectNames) Enum(t pgtype.Type) (*pgtype.Enum, error) {
	if err := o.open(); err != nil {
		return nil, err
	}
	return o.catalog.Enum(t)
}

// encode returns the wire format of each value, or nil for NULL. The cells are valid until the next call.
func (r *rowEncoder) encode(values []pgtype.Value) (cells [][]byte, err error) {
	if r.count == 0 {
		r.begin()
	}
	if len(values) != len(r.ends) {
		return nil, errStale
	}

	r.buf = r.buf[:0]
	for i, v := range values {
		t := r.portal.columns[i].Type
		if e, ok := v.(*pgquery.Exception); ok && !r.portal.formats.isBinary(i) {
			t, v = pgtype.Text, e.Text
		} else if ok { // the binary format has no room for a value of another type
			if err := e.AsNull(); err != nil {
				return nil, err
			}
			v = nil
		}
		switch {
		case v == nil:
			r.ends[i] = -1
			continue
		case !r.portal.formats.isBinary(i):
			r.buf = pgtype.AppendText(r.buf, r.env, t, v)
		default:
			if r.buf, err = pgtype.AppendBinary(r.buf, r.env, t, v); err != nil {
				return nil, err
			}
		}
		r.ends[i] = len(r.buf)
	}

	from := 0
	for i, end := range r.ends {
		r.row.Values[i] = nil
		if end >= 0 {
			r.row.Values[i], from = r.buf[from:end], end
		}
	}
	r.count++
	return r.row.Values, nil
}

// send sends a row.
func (r *rowEncoder) send(values []pgtype.Value) error {
	if _, err := r.encode(values); err != nil {
		return err
	}
	r.session.send(&r.row)
	return r.session.flushIfFull()
}

// A rowBuffer keeps the result of a statement that may run again.
type rowBuffer struct {
	rows                [][]pgtype.Value
	sizeBytes, maxBytes int64
	memory              sqledit.Reservation
}

func (b *rowBuffer) add(row []pgtype.Value) error {
	b.rows = append(b.rows, slices.Clone(row))
	b.sizeBytes += int64(valueBytes + valuesBytes(row))
	if b.sizeBytes > b.maxBytes {
		return errorf(codeLimit, "lock or change fewer rows at a time", "the result needs more than %d MiB", b.maxBytes>>20)
	}
	return b.memory.Cover(b.sizeBytes)
}

func (b *rowBuffer) reset() {
	b.memory.Release()
	b.rows, b.sizeBytes = nil, 0
}

func (b *rowBuffer) send(fn rowFunc) error {
	return lists.Each(b.rows, fn)
}
