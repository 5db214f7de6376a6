package sqledit_test

import (
	"strings"
	"testing"

	"aergo/internal/test/repotest"
)

// TestRulesFarIntoAScript defines tables after more text than the AERGOSQL parser accepts, as a database dump
// does. The definitions must work, and errors must have the right line and column.
func TestRulesFarIntoAScript(t *testing.T) {
	before := strings.Repeat("-- a line\n", 10_000)
	r := repotest.New(t)
	if got := run(t, r, before+"CREATE TABLE t (id INT PRIMARY KEY, day DATE NOT NULL)"); got != "CREATE TABLE t 0-0" {
		t.Error(got)
	}
	for sql, want := range map[string]string{
		"CREATE TABLE u (id INT PRIMARY KEY CHECK (id > ))":  "error: line 10001, column 48: ",
		"CREATE TABLE u (id INT PRIMARY KEY\nCHECK (id > ))": "error: line 10002, column 13: ",
	} {
		if got := run(t, r, before+sql); !strings.HasPrefix(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
