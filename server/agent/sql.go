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

// sqlAction runs a query or a statement in a database.
type sqlAction struct {
	Database, Password string
	Query, Execute     string
	Done               string // the table that records the IDs of executed tasks

	db     *sqlsource.Database
	text   string   // the SQL, with parameters in place of placeholders
	params []string // the placeholder name for each parameter
	job    *jobSettings
}

func (q *sqlAction) configure(s *Settings, j *jobSettings) (source string, err error) {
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
	p, err := j.parseSetting("sql", q.Query+q.Execute, nil)
	for _, each := range p {
		q.text += each.text
		if each.name == "" {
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
	q.db.SetMaxIdleConns(0) // the file may be replaced, or the server restarted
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
	return textOf(v) // as text, a decimal keeps all its digits
}

// query returns a list of rows, each a map from column names to values.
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

// countMark separates a task's ID from the number of rows that the task changed, in the database table that
// records executed tasks (the setting Done).
const countMark = " changed "

// execute runs the statement and records the task's ID in one transaction, unless the ID is already recorded.
// If the job uses @result, execute returns the number of changed rows. That number is recorded too, so that a
// task repeated after a crash has the same result.
func (q *sqlAction) execute(ctx context.Context, id string, args []any) (changed any, err error) {
	tx, err := q.db.BeginTx(ctx, nil)
	if err != nil {
		return nil, err
	}
	defer func() { _ = tx.Rollback() }() // a no-op after Commit

	counts := slices.ContainsFunc(q.job.uses, func(u placeholderUse) bool { return u.name == "@result" })
	isNew, err := q.recordDone(ctx, tx, id)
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
	if _, err := q.recordDone(ctx, tx, id+countMark+count); err != nil {
		return nil, err
	}
	return json.Number(count), tx.Commit()
}

// recordDone inserts id into the Done table, and reports whether it was new.
func (q *sqlAction) recordDone(ctx context.Context, tx *sql.Tx, id string) (bool, error) {
	noted, err := tx.ExecContext(ctx, "INSERT INTO "+q.Done+" (id) VALUES ("+q.db.Parameter(1)+") ON CONFLICT (id) DO NOTHING", id)
	if err != nil {
		return false, errors.New("sql.done: " + err.Error()) // not wrapped, so it never counts as a data error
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
