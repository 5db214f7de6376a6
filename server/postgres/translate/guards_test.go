package translate

import (
	"errors"
	"strings"
	"testing"

	"aergo/sql/pgparse"
	"aergo/table"
	"aergo/table/value"
)

// translateText translates a statement, which has to parse. Every table has the key id, the integer n and
// the text s.
func translateText(t *testing.T, text string) (string, error) {
	t.Helper()
	st, err := pgparse.Parse(text)
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	schema := &table.Schema{Key: []string{"id"}, Columns: []table.Column{
		{Name: "id", Type: value.TypeInteger}, {Name: "n", Type: value.TypeInteger}, {Name: "s", Type: value.TypeText},
	}}
	out, err := Statement(st, Context{
		Schema:    func(string) *table.Schema { return schema },
		IsForeign: func(function string) bool { return function == "obj_description" },
	})
	return out.SQL, err
}

// refusal is a statement with a gap (@). It translates with valid in the gap, and fails with invalid in it.
type refusal struct{ statement, valid, invalid, words string }

func checkRefusals(t *testing.T, code string, refusals []refusal) {
	for _, r := range refusals {
		t.Run(r.words, func(t *testing.T) {
			_, err := translateText(t, strings.Replace(r.statement, "@", r.valid, 1))
			if err != nil {
				t.Errorf("with %q: %v", r.valid, err)
			}

			_, err = translateText(t, strings.Replace(r.statement, "@", r.invalid, 1))
			var e *pgparse.Error
			if !errors.As(err, &e) {
				t.Errorf("got %v, want error %s", err, code)
			} else if e.Code != code || !strings.Contains(e.Message, r.words) {
				t.Errorf("got error %s %q, want %s with %q", e.Code, e.Message, code, r.words)
			}
		})
	}
}

func TestRefusesUnsupportedCalls(t *testing.T) {
	checkRefusals(t, pgparse.CodeUnsupported, []refusal{
		{"SELECT @(1)", "abs", "pg_typeof", "the function pg_typeof in"},
		{"SELECT @('a')", "shop.format", "format", "the function format in"},
		{"SELECT @(1)", "abs", "obj_description", "the function obj_description in"},
		{"SELECT * FROM @(1)", "json_each", "unnest", "the function unnest in"},
		{"SELECT left(s, @) FROM t", "1", "n", "left with these arguments"},
		{"SELECT @", "current_date", "current_user", "the function current_user"},
		{"SELECT substr(s, @) FROM t", "n", "'a+'", "substring with a regular expression"},
		{"SELECT substr(s, @) FROM t", "n", "s", "substring with a regular expression"},
	})
}

func TestRefusesUnsupportedExpressions(t *testing.T) {
	checkRefusals(t, pgparse.CodeUnsupported, []refusal{
		{"SELECT $1::@", "text", "text[]", "arrays as values"},
		{"SELECT $1::@", "text", "polygon", "the type polygon"},
		{"SELECT @ interval '1 day'", "now() +", "", "an interval that is not added"},
		{"INSERT INTO t VALUES (@)", "1", "DEFAULT", "DEFAULT as a value"},
		{"SELECT @", "1", "ARRAY[1]", "arrays and rows as values"},
		{"SELECT @ FROM t", "s", "s[1]", "arrays and rows as values"},
		{"SELECT @ FROM t", "t.s", "(t).s", "arrays and rows as values"},
		{"SELECT 1 @ 2", "&", "#", "the operator #"},
		{"SELECT 1 @ ANY (SELECT 1)", "=", "<", "ANY and ALL other than"},
		{"SELECT 1 @ ALL (SELECT 1)", "<>", "=", "ANY and ALL other than"},
	})
}

func TestRefusesUnsupportedQueries(t *testing.T) {
	checkRefusals(t, pgparse.CodeUnsupported, []refusal{
		{"SELECT 1 @ ALL SELECT 1", "UNION", "INTERSECT", "INTERSECT ALL"},
		{"SELECT DISTINCT @ n FROM t", "", "ON (s)", "DISTINCT ON"},
		{"SELECT 1 FROM t, @ (SELECT 1) u", "", "LATERAL", "LATERAL"},
		{"SELECT 1 FROM json_each('[]') @", "", "WITH ORDINALITY", "WITH ORDINALITY"},
		{"SELECT 1 FROM (t JOIN u ON true) @", "", "j", "an alias for a join"},
	})
	checkRefusals(t, pgparse.CodeUndefinedTable, []refusal{
		{"SELECT 1 FROM @.t", "public", "private", "table private.t does not exist"},
	})
}

func TestRefusesWrongLiterals(t *testing.T) {
	checkRefusals(t, pgparse.CodeInvalidText, []refusal{
		{"SELECT '@'::bytea", `\x0f`, `\x0g`, "not a value of type bytea"},
		{"SELECT '@'::bool", "yes", "maybe", "not a value of type boolean"},
		{"SELECT 1 = ANY ('@')", "{1}", "{1", "is not an array"},
	})
}

func TestRefusesALargeTranslation(t *testing.T) {
	checkRefusals(t, pgparse.CodeLimit, []refusal{
		// Each element counts as 256 bytes, before the array is read.
		{"SELECT 1 = ANY ('{@1}')", "1,", strings.Repeat("1,", maxWrittenBytes/256), "too large"},
	})
}
