package procedure

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"aergo/sql/dialect"
	"aergo/sql/lexer"
	"aergo/sql/param"
)

func parse(sql string) (*Call, error) { return Parse(sql, lexer.Span{To: len(sql)}) }

func TestParse(t *testing.T) {
	for sql, want := range map[string]string{
		`SELECT aergo_merge('it''s')`:                        "aergo_merge 1 map[source:it's] map[]",
		`select AERGO_MERGE($01::text, mode=>'ours') AS "A"`: "A 1 map[mode:ours] map[source:1]",
		`SELECT * FROM aergo_resolve('t', -2, NULL)`:         "block 2 map[key:-2 table_name:t] map[]",
		`CALL aergo_delete_branch(force => TRUE)`:            "name 2 map[force:true] map[]",
	} {
		c, err := parse(sql)
		if err != nil {
			t.Fatalf("%s: %v", sql, err)
		}
		if got := fmt.Sprint(c.Columns[0].Name, " ", len(c.Columns), c.constants, c.bound); got != want {
			t.Errorf("%s: %s", sql, got)
		}
	}
}

func TestOtherStatementsAreNoCalls(t *testing.T) {
	for _, sql := range []string{`SELECT 'aergo_commit(1)' -- aergo_commit(`, `SELECT aergo_tag FROM aergo_log('x')`, `SELECT a_b(1)`} {
		c, err := parse(sql)
		if c != nil || err != nil {
			t.Errorf("%s: %v, %v", sql, c, err)
		}
	}
}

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

func TestBadArgumentsReachNoOperation(t *testing.T) {
	for _, sql := range []string{
		`aergo_commit('')`, `aergo_merge(NULL)`, `aergo_merge($1)`, `aergo_merge('a', mode => 'mine')`, `aergo_delete_branch('a', 'yes')`,
		`aergo_resolve('t', 1)`, `aergo_resolve('t', 1, 'f', 'ours', 'ann')`, `aergo_resolve('t', 1, 'f', author => 'a', value => 1)`,
		`aergo_resolve('t', 1, 'f', 'both')`, `aergo_resolve('t', 1, value => 1)`,
	} {
		c, err := parse("CALL " + sql)
		if err == nil {
			_, err = c.Run(t.Context(), nil, nil)
		}
		if !errors.As(err, new(*ArgumentError)) {
			t.Errorf("%s: %v", sql, err)
		}
	}
}
