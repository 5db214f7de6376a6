package dialect

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"aergo/internal/test/must"
)

// translate parses a script, and returns its first statement rewritten for SQLite.
func translate(sql string) (*Query, error) {
	script, _, err := Parse(sql)
	if err != nil {
		return nil, err
	}
	return script[0].Write(fakeCatalogue{}, false)
}

func TestKindsOfResults(t *testing.T) {
	q, err := translate("SELECT id + 1, id / 2, 0x10, 1.5, name || 1, id > 2, true, 2.5, NULL FROM shop")
	must.Do(t, err)

	var got []Kind
	for _, c := range q.Columns {
		got = append(got, c.Kind)
	}
	if want := []Kind{Integer, Number, Integer, Number, Text, Bool, Bool, Number, Null}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestParametersAreRefused(t *testing.T) {
	if _, err := translate("SELECT id FROM shop WHERE name = ?"); err == nil || !strings.Contains(err.Error(), "takes no parameters") {
		t.Errorf("got %v", err)
	}
}

// TestErrorsPointAtTheirCause checks the column of each error. A ^ in the script marks the expected position.
func TestErrorsPointAtTheirCause(t *testing.T) {
	for _, marked := range []string{
		"SELECT 'ä', ^'open", "SELECT 1 ^/* /* open", "SELECT a^::int", "SELECT a.^", "SELECT 1 ^2", "SELECT (1 ^FROM shop",
		"^EXPLAIN SELECT 1", "^DROP TABLE shop", "WITH a AS (SELECT 1) ^DELETE FROM shop", "SELECT 1; ^BEGIN",
		"SELECT * FROM shop, ^missing", "SELECT id FROM shop WHERE day < ^'01.03.2024'",
	} {
		before, after, _ := strings.Cut(marked, "^")
		_, err := translate(before + after)
		if e := new(Error); !errors.As(err, &e) || e.Line != 1 || e.Column != 1+len([]rune(before)) {
			t.Errorf("%s: %v", marked, err)
		}
	}
}
