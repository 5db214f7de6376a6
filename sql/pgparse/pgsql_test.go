package pgparse

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/sql/lexer"
)

// formatExpr formats an expression in fully parenthesized prefix notation.
func formatExpr(e *Expr) string {
	head := e.Text + strings.Join(e.Names, ".")
	if e.Op == Cast {
		head = fmt.Sprintf("::{%s %v %v}", e.Type.Name, e.Type.Modifiers, e.Type.IsArray)
	}
	if e.Args == nil {
		return head
	}
	for _, a := range e.Args {
		head += " " + formatExpr(a)
	}
	return "(" + strings.TrimSpace(head) + ")"
}

func TestOperatorsBindAsInPostgres(t *testing.T) {
	for text, want := range map[string]string{
		"a OR NOT b = c AND d":                     "(or a (and (not (= b c)) d))",
		"a || b + c * d ^ 2":                       "(|| a (+ b (* c (^ d 2))))",
		"a = b IS NOT NULL":                        "(not null (= a b))",
		"a NOT ILIKE b || c ESCAPE d = e":          "(= (!~~* a (like_escape (|| b c) d)) e)",
		"-a::int[] - b":                            "(- (- (::{int4 [] true} a)) b)",
		"a<-1":                                     "(< a -1)",
		`T."B" OPERATOR(pg_catalog.~) c`:           "(~ t.B c)",
		"a::timestamp(3) with time zone":           "(::{timestamptz [3] false} a)",
		`a::"char"::char(2)`:                       "(::{bpchar [2] false} (::{char [] false} a))",
		"a + b AT TIME ZONE 'UTC'":                 "(+ a (timezone UTC b))",
		`E'\'\x41\n' || $x$'$$x$ /* /* */ */ -- c`: "(|| 'A\n '$)",
	} {
		st, err := Parse("SELECT " + text)
		must.Do(t, err)
		if got := formatExpr(st.Query.Select.Items[0].Value); got != want {
			t.Errorf("%s is read as %s", text, got)
		}
	}
}

func TestNamesOfWithHoldOnlyInside(t *testing.T) {
	st, err := Parse("SELECT $3 FROM (WITH a AS (SELECT * FROM a), b AS (TABLE a) SELECT * FROM b, b c, s.b) x, b")
	must.Do(t, err)
	from := st.Query.Select.From
	a, b := from[0].Query.With[0], from[0].Query.With[1]
	if got := fmt.Sprint(a.Uses, a.OwnUses, b.Uses, from[1].Common, st.Params); got != "1 0 2 <nil> 3" {
		t.Error(got)
	}
}

func TestErrorsHaveCodes(t *testing.T) {
	for text, code := range map[string]string{
		"SELECT 'a": CodeSyntax, "SELECT /* /* */": CodeSyntax, "SELECT 1x": CodeSyntax,
		"SELECT $a$": CodeSyntax, "SELECT 1; SELECT 2": CodeSyntax,
		`SELECT E'\xff'`: CodeEncoding, `SELECT E'\0'`: CodeEncoding, "SELECT $0": CodeNoParameter, "SELECT $65536": CodeNoParameter,
		"SELECT ARRAY[[1]]": CodeUnsupported, "SELECT 1" + strings.Repeat(", 1", maxColumns): CodeLimit,
		"SELECT 1 = 1 = true": CodeSyntax, "(SELECT 1 ORDER BY 1) ORDER BY 1": CodeSyntax, "SELECT FROM a JOIN b USING": CodeSyntax,
		"WITH a AS (SELECT) (WITH b AS (SELECT) SELECT)": CodeSyntax, "SELECT FROM a JOIN b USING (c) AS d": CodeUnsupported,
		"SELECT 1" + strings.Repeat(" UNION SELECT 1", maxChain+2): CodeLimit,
	} {
		_, err := Parse(text)
		if e := new(Error); !errors.As(err, &e) || e.Code != code {
			t.Errorf("%.40s: %v", text, err)
		}
	}
}

func TestDeepStatementsAreRefused(t *testing.T) {
	for _, level := range []string{
		"(", "NOT ", "- ", "f(", "a[", "ARRAY[", "CASE WHEN ", "CAST(", "(SELECT ", "1 + ", "a::int + ", "1 IN (", "1 BETWEEN 1 AND (",
		"f() OVER (ORDER BY ", "1 FROM (SELECT ", "1 UNION (SELECT ", "(WITH a AS (SELECT ", "1 FROM a JOIN b ON (SELECT ",
	} {
		_, err := Parse("SELECT " + strings.Repeat(level, 2000) + "1")
		if e := new(Error); !errors.As(err, &e) || e.Code != CodeLimit {
			t.Errorf("%s: %v", level, err)
		}
	}
}

func TestReservedWordsAreInOrder(t *testing.T) {
	if !slices.IsSorted(Reserved()) {
		t.Error("a search would miss some")
	}
}

// FuzzParse checks that no input makes the parsers panic, and that any text survives being quoted as an
// identifier or a literal and parsed again.
func FuzzParse(f *testing.F) {
	f.Add(`WITH RECURSIVE a(b) AS (VALUES (1)) SELECT E'\u00e4', $1::int[], (x).y[1] FROM a LEFT JOIN f(1) g USING (b) ORDER BY 1 LIMIT 2`)
	f.Add(`UPDATE public.t SET a = CASE WHEN b THEN $$c$$ END RETURNING *`)
	f.Fuzz(func(t *testing.T, text string) {
		Parse(text)
		ParseType(text)

		if names, err := ParseName(Identifier(text)); err != nil || len(names) != 1 || names[0] != text {
			t.Errorf("the name comes back as %q, %v", names, err)
		}
		if st, err := Parse("SELECT " + lexer.Literal(text)); err != nil || st.Query.Select.Items[0].Value.Text != text {
			t.Errorf("the text does not come back: %v", err)
		}
	})
}
