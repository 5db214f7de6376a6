package procedure

import (
	"errors"
	"fmt"
	"testing"

	"aergo/sql/lexer"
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
