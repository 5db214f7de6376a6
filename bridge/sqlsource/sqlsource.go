// Package sqlsource queries external SQL databases: SQLite files and PostgreSQL servers.
//
// It never creates a database or puts a value into the text of a statement, and its errors and names
// contain no password.
package sqlsource

import (
	"cmp"
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"net/url"
	"path/filepath"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/lib/pq"
	"github.com/ncruces/go-sqlite3"
	"github.com/ncruces/go-sqlite3/driver"

	"aergo/internal/hint"
)

// ErrTooLarge is wrapped when a result exceeds its limit.
var ErrTooLarge = errors.New("the query's result is too large")

// Database is a pool of connections. It is safe for concurrent use.
type Database struct {
	*sql.DB
	Name string // "sqlite:FILE" or "postgres://HOST/DATABASE"; safe to show and store

	paramPrefix string // "?" or "$"
}

// IsFile reports whether an address is the path of a file.
func IsFile(address string) bool { return !strings.Contains(address, "://") }

// Open returns the database at an address: the path of a file, or postgres://USER@HOST/DATABASE with the
// options of libpq. A non-empty password overrides the one in the address. It does not connect yet.
func Open(address, password string) (*Database, error) {
	if IsFile(address) {
		escaped := strings.ReplaceAll(url.QueryEscape(address), "+", "%20")
		db, err := driver.Open("file:" + escaped + "?mode=rw&_pragma=busy_timeout(5000)&modeof=" + escaped)
		return &Database{DB: db, Name: "sqlite:" + filepath.Base(address), paramPrefix: "?"}, err
	}

	u, err := url.Parse(address) // this error would reveal the password
	if err != nil || u.Scheme != "postgres" && u.Scheme != "postgresql" {
		return nil, errors.New("a database must be the path of an SQLite file, or postgres://USER@HOST/DATABASE")
	}
	config, err := pq.NewConfig(address)
	if err != nil {
		return nil, err
	}
	config.Password = cmp.Or(password, config.Password)

	connector, err := pq.NewConnectorConfig(config)
	if err != nil {
		return nil, err
	}
	return &Database{DB: sql.OpenDB(connector), Name: "postgres://" + u.Host + u.Path, paramPrefix: "$"}, nil
}

// Parameter returns the placeholder for a statement's n-th parameter, counted from 1.
func (d *Database) Parameter(n int) string { return d.paramPrefix + strconv.Itoa(n) }

// Result holds the rows of a query. A value is nil, a bool, a json.Number with all its digits, a string or a
// []byte. Dates and times are RFC 3339 strings.
type Result struct {
	Columns []string
	Rows    [][]any
}

// Select runs a query in a transaction that cannot write. The error wraps ErrTooLarge if the values have more
// than limitBytes together.
func (d *Database) Select(ctx context.Context, limitBytes int, query string, args ...any) (Result, error) {
	tx, err := d.BeginTx(ctx, &sql.TxOptions{ReadOnly: true})
	if err != nil {
		return Result{}, err
	}
	defer func() { _ = tx.Rollback() }() // nothing was written

	rows, err := tx.QueryContext(ctx, query, args...)
	if err != nil {
		return Result{}, err
	}
	defer func() { _ = rows.Close() }()
	return read(rows, limitBytes)
}

func read(rows *sql.Rows, limitBytes int) (out Result, err error) {
	types, err := rows.ColumnTypes()
	if err != nil {
		return out, err
	}
	for _, t := range types {
		out.Columns = append(out.Columns, t.Name())
	}

	for left := limitBytes; rows.Next(); {
		row, into := make([]any, len(types)), make([]any, len(types))
		for i := range row {
			into[i] = &row[i]
		}
		if err := rows.Scan(into...); err != nil {
			return Result{}, err
		}

		for i, v := range row {
			row[i] = normalizeValue(v, types[i].DatabaseTypeName())
			left -= sizeOf(row[i])
		}
		if left < 0 {
			return Result{}, hint.With(fmt.Errorf("%w: it has more than %d bytes", ErrTooLarge, limitBytes),
				"ask for fewer rows or columns")
		}
		out.Rows = append(out.Rows, row)
	}
	return out, rows.Err()
}

// normalizeValue converts a driver's value for a column of a type into one of the value types of a Result.
func normalizeValue(v any, typeName string) any {
	switch v := v.(type) {
	case int64:
		return json.Number(strconv.FormatInt(v, 10))
	case float64:
		digits := strconv.FormatFloat(v, 'f', -1, 64)
		if math.IsInf(v, 0) || math.IsNaN(v) {
			return digits
		}
		return json.Number(digits)
	case time.Time:
		if typeName == "DATE" && v.Equal(v.Truncate(24*time.Hour)) {
			return v.Format(time.DateOnly)
		}
		return v.UTC().Format(time.RFC3339Nano)
	case []byte: // the PostgreSQL driver returns unknown types as bytes
		switch {
		case typeName == "NUMERIC" && json.Valid(v):
			return json.Number(v)
		case typeName != "BYTEA" && typeName != "BLOB" && utf8.Valid(v):
			return string(v)
		}
	}
	return v
}

func sizeOf(v any) int {
	switch v := v.(type) {
	case string:
		return 1 + len(v)
	case json.Number:
		return 1 + len(v)
	case []byte:
		return 1 + len(v)
	}
	return 1
}

// IsDataError reports whether an error was caused by the values of a statement, so that a retry would fail
// again.
func IsDataError(err error) bool {
	if pqErr := pq.As(err); pqErr != nil {
		const badData, brokenConstraint, pastLimit, raised = "22", "23", "54", "P0"
		class := pqErr.Code.Class()
		return class == badData || class == brokenConstraint || class == pastLimit || class == raised
	}
	return errors.Is(err, ErrTooLarge) || errors.Is(err, sqlite3.CONSTRAINT) ||
		errors.Is(err, sqlite3.MISMATCH) || errors.Is(err, sqlite3.TOOBIG)
}
