package postgres

import (
	"fmt"

	"github.com/jackc/pgx/v5/pgproto3"

	"aergo/repo/words"
	"aergo/server/postgres/wiretype"
	"aergo/table/value"
)

// namedExceptions is how many exceptions of a column a notice names.
const namedExceptions = 3

// rowEncoder gives the values of an answer the forms that a portal asks for.
type rowEncoder struct {
	session *session
	portal  *portal
	count   uint64

	buf     []byte
	ends    []int // of the cells in buf; -1 for NULL
	row     pgproto3.DataRow
	misfits map[int]*columnMisfits // by column
}

// columnMisfits are the exceptions in a column: texts among values of another type, which Postgres cannot
// represent.
type columnMisfits struct {
	count int64
	first string
}

func (s *session) newRowEncoder(p *portal) *rowEncoder {
	n := len(p.columns)
	return &rowEncoder{session: s, portal: p, buf: []byte{}, ends: make([]int, n), row: pgproto3.DataRow{Values: make([][]byte, n)}}
}

// encode returns the forms of values, nil for NULL. They are valid until the next call.
func (r *rowEncoder) encode(values [][]byte) ([][]byte, error) {
	if len(values) != len(r.ends) {
		return nil, errStale
	}

	r.buf = r.buf[:0]
	for i, enc := range values {
		if r.ends[i] = -1; value.KindOf(enc) == value.KindNull || value.Absent(enc) {
			continue
		}
		var err error
		if r.buf, err = wiretype.Append(r.buf, r.portal.columns[i].Type, r.portal.formats.isBinary(i), enc); err == nil {
			r.ends[i] = len(r.buf)
		} else if err := r.recordMisfit(i, enc, err); err != nil {
			return nil, err
		}
	}

	from := 0
	for i, end := range r.ends {
		if r.row.Values[i] = nil; end >= 0 {
			r.row.Values[i], from = r.buf[from:end], end
		}
	}
	r.count++
	return r.row.Values, nil
}

// recordMisfit records a value that does not fit its column's type. A text is sent as NULL; anything else is
// an error.
func (r *rowEncoder) recordMisfit(column int, enc []byte, why error) error {
	text, isText := value.AsText(enc)
	if !isText {
		return errorf(codeOutOfRange, "convert it with CAST(x AS NUMERIC) or CAST(x AS TEXT)",
			"column %s: %v", r.portal.columns[column].Name, why)
	}

	if r.misfits == nil {
		r.misfits = map[int]*columnMisfits{}
	}
	if r.misfits[column] == nil {
		r.misfits[column] = &columnMisfits{first: fmt.Sprintf("%.40q", text)}
	}
	r.misfits[column].count++
	return nil
}

// send sends a row.
func (r *rowEncoder) send(values [][]byte) error {
	if _, err := r.encode(values); err != nil {
		return err
	}
	r.session.send(&r.row)
	return r.session.flushIfFull()
}

// reportMisfits notifies the client of the values that were sent as NULL.
func (r *rowEncoder) reportMisfits() {
	for i, c := range r.portal.columns {
		if m := r.misfits[i]; m != nil {
			r.session.notice(levelNotice,
				errorf(codeDone, "use CAST(x AS TEXT) to see the exceptions", "column %s is of type %v, and returns NULL for %s, such as %s",
					c.Name, c.Type, words.Count(m.count, "exception", ""), m.first))
		}
	}
}
