package agent

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"

	"aergo/bridge/sqlsource"
)

// sqlAction asks a database, or changes it.
type sqlAction struct {
	Database, Password string
	Query, Execute     string
	Done               string // the table with the ids of what is executed

	db     *sqlsource.Database
	text   string   // with parameters
	params []string // the names of their values
}

func (q *sqlAction) read(s *Settings, j *jobSettings) (source string, err error) {
	switch {
	case countTrue(q.Query != "", q.Execute != "") != 1:
		return "", errors.New("sql needs either query or execute")
	case (q.Execute != "") != regexp.MustCompile(`^\w+(\.\w+)?$`).MatchString(q.Done):
		return "", errors.New("sql.execute needs sql.done, the name of a table (id TEXT PRIMARY KEY) that records which events are done")
	}
	if err := q.open(s); err != nil {
		return "", err
	}

	p, err := j.pattern("sql", q.Query+q.Execute, nil)
	for _, each := range p {
		if q.text += each.text; each.name == "" {
			continue
		}
		if strings.Count(q.text, "'")%2 == 1 {
			return "", fmt.Errorf("sql: {%s} becomes a parameter, so write it without quotes", each.name)
		}
		q.params = append(q.params, each.name)
		q.text += q.db.Parameter(len(q.params))
	}
	return q.db.Name, err
}

func (q *sqlAction) open(s *Settings) error {
	password, err := s.secret("sql.password", q.Password)
	if err != nil {
		return err
	}

	address := q.Database
	switch {
	case address == "":
		err = errors.New("it must be the path of an SQLite file, or postgres://USER@HOST/DATABASE")
	case sqlsource.IsFile(address):
		address = s.path(address)
		_, err = os.Stat(address)
	case regexp.MustCompile(`://[^/@]*:[^/]*@|[?&]password=`).MatchString(address):
		err = errors.New("it must not contain a password; use sql.password")
	}

	if err == nil {
		q.db, err = sqlsource.Open(address, password)
	}
	if err != nil {
		return fmt.Errorf("sql.database: %w", err)
	}
	q.db.SetMaxIdleConns(0) // a file may be replaced, and a server started again
	return nil
}

func (q *sqlAction) act(ctx context.Context, t task) (result any, err error) {
	args := make([]any, len(q.params))
	for i, name := range q.params {
		v, err := t.values.get(name)
		if err != nil {
			return nil, err
		}
		args[i] = parameterOf(v)
	}

	if q.Execute != "" {
		err = q.execute(ctx, t.id, args)
	} else {
		result, err = q.query(ctx, args)
	}
	if sqlsource.IsDataError(err) {
		return nil, &failure{"the database refuses these values, or answers too much", err}
	}
	return result, err
}

func parameterOf(v any) any {
	switch v := v.(type) {
	case nil, bool:
		return v
	case json.Number:
		if n, err := v.Int64(); err == nil {
			return n
		}
	}
	return textOf(v) // so a decimal keeps its digits
}

// query returns a list of rows, each by the names of its columns.
func (q *sqlAction) query(ctx context.Context, args []any) ([]any, error) {
	found, err := q.db.Select(ctx, maxResultBytes, q.text, args...)
	rows := make([]any, len(found.Rows))
	for i, row := range found.Rows {
		named := map[string]any{}
		for n, v := range row {
			if raw, isRaw := v.([]byte); isRaw {
				v = hex.EncodeToString(raw)
			}
			named[found.Columns[n]] = v
		}
		rows[i] = named
	}
	return rows, err
}

// execute runs the statement and notes its id in one transaction, unless the id is there.
func (q *sqlAction) execute(ctx context.Context, id string, args []any) error {
	tx, err := q.db.BeginTx(ctx, nil)
	if err != nil {
		return err
	}
	defer func() { _ = tx.Rollback() }() // which does nothing after a commit

	noted, err := tx.ExecContext(ctx, "INSERT INTO "+q.Done+" (id) VALUES ("+q.db.Parameter(1)+") ON CONFLICT (id) DO NOTHING", id)
	if err != nil {
		return errors.New("sql.done: " + err.Error()) // whatever it is, the values are not to blame
	}
	if n, err := noted.RowsAffected(); n == 0 {
		return err
	}

	if _, err := tx.ExecContext(ctx, q.text, args...); err != nil {
		return err
	}
	return tx.Commit()
}
