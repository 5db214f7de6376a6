package pgscript

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"aergo/sql/dialect"
	"aergo/sql/param"
)

func TestScriptsAreRefusedBeforeTheyRun(t *testing.T) {
	one, _ := param.Of("x")
	for _, c := range []struct {
		sql, want string
		params    []param.Param
	}{
		{sql: `SELECT 1, aergo_tag('a')`, want: "statement of its own"},
		{sql: `SELECT aergo_tag('a') FROM t`, want: "statement of its own"},
		{sql: `EXPLAIN SELECT aergo_tag('a')`, want: "statement of its own"},
		{sql: `SELECT aergo_tag('a') AS 1`, want: "1 is not expected"},
		{sql: `CALL aergo_tag(name)`, want: "name is not expected"},
		{sql: `CALL aergo_tag('a' 'b')`, want: "'b' is not expected"},
		{sql: `CALL aergo_tag('1'::int)`, want: "int is not expected"},
		{sql: `CALL aergo_tag(`, want: "unexpected end"},
		{sql: `CALL aergo_switch('a', 'b')`, want: "does not take"},
		{sql: `CALL aergo_tag('a', name => 'b')`, want: "does not take"},
		{sql: `CALL aergo_tag(at => 'a', 'b')`, want: "does not take"},
		{sql: `BEGIN; CALL aergo_tag('a'); COMMIT`, want: "inside a transaction"},
		{sql: "CALL aergo_tag('a');\n CALL aergo_tag('b'); SELECT (", want: "line 2, column 31"},
		{sql: `CALL aergo_tag($1); SELECT $2`, want: "$2 has no value", params: one},
		{sql: `CALL aergo_tag($1); SELECT :other`, want: ":other has no value", params: one},
		{sql: `CALL aergo_tag($1)`, want: "two values", params: append(one, one...)},
		{sql: `CALL aergo_tag('a')`, want: "no statement uses", params: one},
	} {
		_, err := Split(c.sql, c.params)
		if !errors.Is(err, dialect.ErrStatement) || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v", c.sql, err)
		}
	}
}

func TestPartsKeepTheirPositionsAndParameters(t *testing.T) {
	params, _ := param.Of("x", "y")
	parts, err := Split("SELECT $2; SELECT $2;\n CALL aergo_tag($1); SELECT 'é'; CALL aergo_tag('b'); SELECT 1", params)
	if err != nil {
		t.Fatal(err)
	}

	var got []string
	for _, p := range parts {
		got = append(got, fmt.Sprintf("%t %q %v %d", p.Call != nil, p.SQL(), p.Texts(), len(p.Params)))
	}
	want := []string{
		`false "SELECT $2; SELECT $2" map[2:y] 1`,
		`true "\n CALL aergo_tag($1)" map[1:x] 1`,
		`false "\n` + strings.Repeat(" ", 21) + `SELECT 'é'" map[] 0`,
		`true "\n` + strings.Repeat(" ", 33) + `CALL aergo_tag('b')" map[] 0`,
		`false "\n` + strings.Repeat(" ", 54) + `SELECT 1" map[] 0`,
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}
