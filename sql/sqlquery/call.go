package sqlquery

import (
	"context"
	"errors"
	"fmt"

	"github.com/ncruces/go-sqlite3"

	"aergo/sql/dialect"
	"aergo/table/value"
)

// Limits of a call of one of SQLite's functions.
const (
	callMemoryBytes = 64 << 20
	callResultBytes = 16 << 20
	callCellBytes   = 32 // the overhead of a value in the result
)

// NewCaller returns a session for Call.
func NewCaller(ctx context.Context) *Session {
	s := Engine{MemoryBytes: callMemoryBytes, valueBytes: callResultBytes}.newSession(ctx, nil)
	s.calls = map[string]*sqlite3.Stmt{}
	return s
}

// Call lets another engine use SQLite's functions. It runs sql, which is in SQLite's own syntax and reads no
// table, and returns its rows. The arguments and results are encoded values.
func (s *Session) Call(sql string, args [][]byte) (rows [][][]byte, err error) {
	defer func() {
		if r := recover(); r != nil {
			err = s.recoverPanic(nil, r)
		}
	}()
	st, err := s.prepareCall(sql)
	if err != nil {
		return nil, err
	}
	defer func() { _ = st.Reset() }() // only repeats the error of Step
	for i, enc := range args {
		if err := bindEncoded(st, i+1, enc); err != nil {
			return nil, err
		}
	}

	for sizeBytes := 0; st.Step(); {
		row := make([][]byte, st.ColumnCount())
		for i := range row {
			row[i] = appendCell(nil, st, i, dialect.Text)
			sizeBytes += callCellBytes + len(row[i])
		}
		if sizeBytes > callResultBytes {
			return nil, errLargeResult()
		}
		rows = append(rows, row)
	}
	if errors.Is(st.Err(), sqlite3.TOOBIG) {
		return nil, errLargeResult()
	}
	return rows, st.Err()
}

func errLargeResult() error {
	return fmt.Errorf("%w: a function's result is larger than %d MB", ErrLimit, callResultBytes>>20)
}

func (s *Session) prepareCall(sql string) (*sqlite3.Stmt, error) {
	if s.conn == nil {
		clear(s.calls) // they belong to a connection that has failed
	}
	if err := s.open(); err != nil || s.calls[sql] != nil {
		return s.calls[sql], err
	}
	st, _, err := s.conn.Prepare(sql)
	if err == nil {
		s.calls[sql] = st
	}
	return st, err
}

// bindEncoded binds a value as queries hold it: a truth value as 1 or 0, and a decimal as its text.
func bindEncoded(st *sqlite3.Stmt, at int, enc []byte) error {
	if truth, ok := value.AsBool(enc); ok {
		return st.BindBool(at, truth)
	}
	if data, ok := value.AsBytes(enc); ok {
		return st.BindBlob(at, data)
	}
	if n, scale, ok := value.AsSmall(enc); ok && scale == 0 {
		return st.BindInt64(at, n)
	}
	if value.KindOf(enc) == value.KindNull {
		return st.BindNull(at)
	}
	return st.BindText(at, string(value.AppendPlain(nil, enc)))
}
