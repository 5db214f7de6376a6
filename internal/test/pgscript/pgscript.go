// Package pgscript replays files of statements whose answers were recorded from PostgreSQL.
//
// Blank lines separate the statements, and the first paragraph is a comment. The lines of an answer begin
// with "> ": the columns and the rows, or ERROR and a SQLSTATE. A statement without an answer must succeed.
package pgscript

import (
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"aergo/internal/test/must"
)

// Replay runs each statement of a file on the connection that next returns, and checks its answer.
func Replay(t testing.TB, path string, next func() *pgconn.PgConn) {
	t.Helper()
	text, err := os.ReadFile(path)
	must.Do(t, err)
	for _, block := range strings.Split(strings.TrimSpace(string(text)), "\n\n")[1:] {
		lines := strings.Split(block, "\n> ")
		statement, answer := lines[0], lines[1:]
		results, err := next().Exec(t.Context(), statement).ReadAll()
		if len(answer) == 0 {
			if err != nil {
				t.Errorf("%s: %v", statement, err)
			}
			continue
		}

		got, want := Format(results, err), strings.Join(answer[1:], "; ")
		if code, isError := strings.CutPrefix(answer[0], "ERROR "); isError {
			want = code
		} else if want == "" && strings.HasSuffix(got, " 0") { // a command tag means no rows
			got = ""
		}
		if got != want {
			t.Errorf("%s\n got %s\nwant %s\nerror: %v", statement, got, want, err)
		}
	}
}

// Format returns the rows of each statement of a script, or the command tag of a statement without rows. If
// the script has failed, it returns the SQLSTATE, or the message of an error that has none.
func Format(results []*pgconn.Result, err error) string {
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		return e.Code
	}
	if err != nil {
		return err.Error()
	}

	var lines []string
	for _, r := range results {
		if len(r.Rows) == 0 {
			lines = append(lines, r.CommandTag.String())
		}
		for _, row := range r.Rows {
			cells := make([]string, len(row))
			for i, cell := range row {
				cells[i] = string(cell)
				if cell == nil {
					cells[i] = "NULL"
				}
			}
			lines = append(lines, strings.Join(cells, "|"))
		}
	}
	return strings.Join(lines, "; ")
}
