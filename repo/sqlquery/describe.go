package sqlquery

import (
	"github.com/ncruces/go-sqlite3"

	"aergo/contract/value"
	"aergo/repo/sqlquery/dialect"
)

// Describe returns the columns of the answer to a query, and does not run it. Its parameters need no values.
func (s *Session) Describe(st *dialect.Statement) (columns []Column, err error) {
	var prepared *sqlite3.Stmt
	defer s.in.endAttempt()
	defer func() {
		if r := recover(); r != nil {
			err = s.in.broken(prepared, r)
		}
	}()
	if err := s.in.open(); err != nil {
		return nil, err
	}
	q, err := st.Write(s.in, s.in.wide)
	if err != nil {
		return nil, err
	}
	s.in.query, s.in.failed = q, nil
	if prepared, _, err = s.in.conn.Prepare(q.Text); err != nil {
		return nil, s.in.fault(q, err)
	}
	if q.Explains {
		return explainColumns(), prepared.Close()
	}

	columns = make([]Column, prepared.ColumnCount())
	for i := range columns {
		if columns[i].Name = prepared.ColumnName(i); len(q.Columns) == len(columns) {
			columns[i].Type = TypeOf(q.Columns[i].Kind)
		}
	}
	return columns, prepared.Close()
}

// TypeOf returns the type that values of a kind have. Floats come as decimals.
func TypeOf(kind dialect.Kind) value.Type {
	if kind == dialect.Float {
		return value.TypeDecimal
	}
	return typeOf(kind)
}
