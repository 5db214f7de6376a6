package agent

import (
	"context"
	"database/sql"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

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
	job    *jobSettings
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

	q.job = j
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
		result, err = q.execute(ctx, t.id, args)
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

// countMark stands between a task's id and the number of rows that it has changed, in the table Done.
const countMark = " changed "

// execute runs the statement and notes its id in one transaction, unless the id is there. If the job's answer
// needs it, it returns how many rows the statement has changed. That is noted too, so that a task which is
// repeated after a crash has the same result.
func (q *sqlAction) execute(ctx context.Context, id string, args []any) (changed any, err error) {
	tx, err := q.db.BeginTx(ctx, nil)
	if err != nil {
		return nil, err
	}
	defer func() { _ = tx.Rollback() }() // which does nothing after a commit

	counts := slices.ContainsFunc(q.job.uses, func(u placeholderUse) bool { return u.name == "@result" })
	isNew, err := q.noteDone(ctx, tx, id)
	switch {
	case err != nil || !isNew && !counts:
		return nil, err
	case !isNew:
		return q.readCount(ctx, tx, id)
	}

	done, err := tx.ExecContext(ctx, q.text, args...)
	if err != nil {
		return nil, err
	}
	if !counts {
		return nil, tx.Commit()
	}
	n, err := done.RowsAffected()
	if err != nil {
		return nil, err
	}
	count := strconv.FormatInt(n, 10)
	if _, err := q.noteDone(ctx, tx, id+countMark+count); err != nil {
		return nil, err
	}
	return json.Number(count), tx.Commit()
}

// noteDone adds a row to the table Done, and reports whether it is new.
func (q *sqlAction) noteDone(ctx context.Context, tx *sql.Tx, id string) (bool, error) {
	noted, err := tx.ExecContext(ctx, "INSERT INTO "+q.Done+" (id) VALUES ("+q.db.Parameter(1)+") ON CONFLICT (id) DO NOTHING", id)
	if err != nil {
		return false, errors.New("sql.done: " + err.Error()) // whatever it is, the values are not to blame
	}
	n, err := noted.RowsAffected()
	return n > 0, err
}

// readCount returns the number of rows that a finished task has changed.
func (q *sqlAction) readCount(ctx context.Context, tx *sql.Tx, id string) (any, error) {
	var note string
	prefix := id + countMark
	query := fmt.Sprintf("SELECT id FROM %s WHERE substr(id, 1, %d) = %s", q.Done, utf8.RuneCountInString(prefix), q.db.Parameter(1))
	err := tx.QueryRowContext(ctx, query, prefix).Scan(&note)
	if errors.Is(err, sql.ErrNoRows) {
		return nil, failf("the statement has run before, and the number of its rows was not recorded")
	}
	return json.Number(strings.TrimPrefix(note, prefix)), err
}
