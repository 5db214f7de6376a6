package syntax_test

import (
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"

	"aergo/contract/aergosql/syntax"
	"aergo/contract/lang"
	"aergo/internal/test/must"
)

// parenthesize formats x with parentheses around every operation, to show how its operators bind.
func parenthesize(x syntax.Expr) string {
	switch x := x.(type) {
	case *syntax.Column:
		return x.Name
	case *syntax.Unary:
		return "(" + x.Op + " " + parenthesize(x.X) + ")"
	case *syntax.Binary:
		return "(" + parenthesize(x.X) + " " + x.Op + " " + parenthesize(x.Y) + ")"
	case *syntax.Between:
		return "(" + parenthesize(x.X) + " BETWEEN " + parenthesize(x.Low) + " AND " + parenthesize(x.High) + ")"
	}
	return "?"
}

func TestOperatorsBindAsInSQL(t *testing.T) {
	for text, want := range map[string]string{
		"a + b * c = d":           "((a + (b * c)) = d)",
		"a - b - c < d":           "(((a - b) - c) < d)",
		"a / b * c < d":           "(((a / b) * c) < d)",
		"-a * (b + c) > d":        "(((- a) * (b + c)) > d)",
		"a or b and c":            "(a OR (b AND c))",
		"NOT a = b AND c":         "((NOT (a = b)) AND c)",
		"a BETWEEN b AND c AND d": "((a BETWEEN b AND c) AND d)",
	} {
		c, err := syntax.ParseCondition(text)
		must.Do(t, err)
		if got := parenthesize(c.X); got != want {
			t.Errorf("%s is read as %s, want %s", text, got, want)
		}
	}
}

func function(body string) string { return "CREATE FUNCTION f(x INTEGER) AS\n" + body + "\nEND;" }

func TestEachEditionTakesItsOwnAndAllEarlierSources(t *testing.T) {
	for body, since := range map[string]syntax.Edition{
		"require x > 0 else 'it''s small';":       syntax.First,
		"LET try = 1; LET send = try;":            syntax.First, // keywords of later editions are valid names
		"IF x > 0 THEN RETURN 1; END IF;":         syntax.First,
		"RETURN;":                                 syntax.Second,
		"RETURN [1, 2];":                          syntax.Second,
		"RETURN self();":                          syntax.Second,
		"FOR i IN 1..x LOOP EMIT e(i); END LOOP;": syntax.Second,
		"TRY EMIT e(); CATCH EMIT f(); END TRY;":  syntax.Second,
	} {
		for edition := syntax.First; edition <= syntax.Second; edition++ {
			if _, err := syntax.Parse(function(body), edition); (err == nil) != (edition >= since) {
				t.Errorf("%s in edition %d: %v", body, edition, err)
			}
		}
	}
}

func TestRefusalsNameTheirLine(t *testing.T) {
	for _, body := range []string{
		"RETURN 'open;",
		"RETURN x'0';",
		"RETURN nothing(x);",
		"RETURN abs(x, x);",
		"LET select = 1;",
		"RETURN (SELECT a FROM t RIGHT JOIN u ON a = b);",
		"INSERT INTO t (a) VALUES (1) ON CONFLICT DO NOTHING;",
	} {
		_, err := syntax.Parse(function(body), syntax.Second)
		if refused := new(lang.Error); !errors.As(err, &refused) || refused.Line != 2 {
			t.Errorf("%s: %v, want a refusal of line 2", body, err)
		}
	}
}

func TestASourceHasABound(t *testing.T) {
	source := function("RETURN x;")
	source += strings.Repeat(" ", 48<<10-len(source))
	_, err := syntax.Parse(source, syntax.Second)
	must.Do(t, err)

	if _, err := syntax.Parse(source+" ", syntax.Second); err == nil {
		t.Error("more than 48 KiB are taken")
	}
}

// Nesting is limited to 64 levels. The function's body uses one level, each pair of brackets uses two, and so
// does the innermost value.
func TestNestingHasABound(t *testing.T) {
	for brackets, isTaken := range map[int]bool{30: true, 31: false} {
		body := "RETURN " + strings.Repeat("(", brackets) + "x" + strings.Repeat(")", brackets) + ";"
		if _, err := syntax.Parse(function(body), syntax.Second); (err == nil) != isTaken {
			t.Errorf("%d brackets: %v", brackets, err)
		}
	}
}

func TestRenamingTouchesColumnsAlone(t *testing.T) {
	c, err := syntax.ParseCondition(`a <> 'a' AND length("b c") > length(a)`)
	must.Do(t, err)
	if got := c.Columns(); !slices.Equal(got, []string{"a", "b c"}) {
		t.Errorf("the columns are %q", got)
	}

	names := map[string]string{"a": "order", "b c": `5"`}
	const want = `"order" <> 'a' AND length("5""") > length("order")`
	if got := c.Renamed(func(name string) string { return names[name] }); got != want {
		t.Errorf("renamed, it is %s, want %s", got, want)
	}
}

func TestATableHasItsKeyAndItsRules(t *testing.T) {
	p, err := syntax.Parse("CREATE TABLE t (a TEXT, b INTEGER, c TEXT UNIQUE, PRIMARY KEY (b, a)) CLOSED;", syntax.First)
	must.Do(t, err)

	want := &lang.Table{
		Name: "t", Key: []string{"b", "a"}, Closed: true,
		Columns: []lang.Column{{Name: "a", Type: "text"}, {Name: "b", Type: "integer"}, {Name: "c", Type: "text"}},
		Rules:   []lang.Rule{{Kind: lang.RuleUnique, Columns: []string{"c"}}},
	}
	if got := p.Tables[0]; !reflect.DeepEqual(got, want) {
		t.Errorf("read %+v, want %+v", got, want)
	}
}

// TestCheckKeepsItsMeaning stores a condition with a comment and with spaces in a string. Blocks of the
// second edition must keep getting the damaged text.
func TestCheckKeepsItsMeaning(t *testing.T) {
	const table = "CREATE TABLE t (a INTEGER PRIMARY KEY, s TEXT, CHECK (a>0 -- positive\n\tAND s <> 'x  y'))"
	const intact, damaged = "a>0 AND s <> 'x  y'", "a>0 -- positive AND s <> 'x y'"
	for edition, want := range map[syntax.Edition]string{syntax.Second: damaged, syntax.Third: intact} {
		p, err := syntax.Parse(table+";", edition)
		must.Do(t, err)
		if got := p.Tables[0].Rules[0].Check; got != want {
			t.Errorf("edition %d stores %q, want %q", edition, got, want)
		}
	}
}
