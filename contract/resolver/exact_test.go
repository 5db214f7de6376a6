package resolver

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/random"
)

// ruleGenerator generates random rules that are valid in both the SQLite language and the exact language.
type ruleGenerator struct{ *rand.Rand }

func (f ruleGenerator) pick(of ...string) string { return of[f.IntN(len(of))] }

func (f ruleGenerator) number(depth int) string {
	if depth == 0 {
		return f.pick("ours", "theirs", "base", "ours.u", "theirs.u", "base.u", fmt.Sprint(f.IntN(9)), "tx.time")
	}
	x, y := f.number(depth-1), f.number(depth-1)
	switch f.IntN(9) {
	case 0:
		return "abs(" + x + ")"
	case 1:
		return f.pick("min", "max", "coalesce", "ifnull", "nullif", "decimal_add",
			"decimal_sub", "decimal_cmp", "decimal_max") + "(" + x + ", " + y + ")"
	case 2:
		return "iif(" + f.condition(depth-1) + ", " + x + ", " + y + ")"
	case 3:
		return "CASE WHEN " + f.condition(depth-1) + " THEN " + x + " ELSE " + y + " END"
	case 4:
		return f.pick("length", "-length") + "(" + f.text(depth-1) + ")"
	case 5:
		return "instr(" + f.text(depth-1) + ", " + f.text(depth-1) + ")"
	}
	return "(" + x + f.pick(" + ", " - ", " * ") + y + ")"
}

func (f ruleGenerator) text(depth int) string {
	if depth == 0 {
		return f.pick("ours.n", "theirs.n", "base.n", "author.name", "'a'", "'Ab '", "cell.field", "cell.row_key", "author.roles")
	}
	x, y := f.text(depth-1), f.text(depth-1)
	switch f.IntN(7) {
	case 0:
		return f.pick("lower", "upper", "trim", "ltrim", "rtrim") + "(" + x + ")"
	case 1:
		return "replace(" + x + ", " + y + ", 'x')"
	case 2:
		return "substr(" + x + ", " + f.pick("1", "2", "-1") + ", 2)"
	case 3:
		return "CAST(" + f.number(depth-1) + " AS TEXT)"
	case 4:
		return f.pick("coalesce", "min", "max") + "(" + x + ", " + y + ")"
	}
	return x + " || " + y
}

func (f ruleGenerator) condition(depth int) string {
	if depth == 0 {
		return f.pick("theirs.u > ours.u", "base IS NULL", "has_role('clerk')", "has_role('boss')", "ours = theirs", "author.name LIKE 'a%'")
	}
	x, y := f.number(depth-1), f.number(depth-1)
	switch f.IntN(6) {
	case 0:
		return "(" + f.condition(depth-1) + f.pick(" AND ", " OR ") + f.condition(depth-1) + ")"
	case 1:
		return "NOT " + f.condition(depth-1)
	case 2:
		return x + f.pick(" IN (", " NOT IN (") + y + ", 3)"
	case 3:
		return x + " BETWEEN " + y + " AND 9"
	case 4:
		return f.text(depth-1) + f.pick(" = ", " < ", " LIKE ", " IS ") + f.text(depth-1)
	}
	return x + f.pick(" = ", " <> ", " < ", " >= ", " IS ", " IS NOT ") + y
}

// TestExactLanguageAgreesWithSQLiteOnRandomRules runs random rules on random cells, and checks that the exact
// language gives the same answer wherever the SQLite language gives one.
func TestExactLanguageAgreesWithSQLiteOnRandomRules(t *testing.T) {
	f := ruleGenerator{random.New(t)}
	side := func() string {
		fields := []string{`"n":` + f.pick(`"a"`, `"abc"`, `" Ada"`, "null"), `"u":` + f.pick("1", "5", "-7", "null")}
		if f.IntN(6) > 0 {
			fields = append(fields, fmt.Sprintf(`"v":%d`, f.IntN(40)-10))
		}
		return "{" + strings.Join(fields, ",") + "}"
	}
	answered := 0
	const rules = 400
	for range rules {
		source := []byte(f.number(3))
		if f.IntN(3) == 0 {
			source = fmt.Appendf(nil, "iif(%s, exclude('no: ' || %s), ours)", f.condition(2), f.text(2))
		}
		old, err := CompileIn(LanguageSQLite, source)
		must.Do(t, err)
		exact, err := CompileIn(LanguageExact, source)
		if err != nil {
			t.Fatalf("%s\n%v", source, err)
		}
		sessions := [2]*Session{old.NewSession(), exact.NewSession()}
		for range 4 {
			c := cell(t, side(), side(), side())
			a, errA := sessions[0].Resolve(t.Context(), c)
			b, errB := sessions[1].Resolve(t.Context(), c)
			if errB != nil && errA == nil {
				t.Fatalf("%s\n%v\nand before %s", source, errB, formatAnswer(a, nil))
			}
			if errA != nil {
				continue // 64-bit overflow, or an invalid result
			}
			answered++
			if formatAnswer(a, nil) != formatAnswer(b, nil) {
				t.Fatalf("%s\nanswers %s, and before %s", source, formatAnswer(b, nil), formatAnswer(a, nil))
			}
		}
		must.Do(t, sessions[0].Close())
	}
	if answered < 2*rules {
		t.Errorf("only %d cases were answered", answered)
	}
}

// TestExactRulesGiveExpectedAnswersAndErrors checks answers of the exact language, mainly where they differ
// from the answers of the SQLite language.
func TestExactRulesGiveExpectedAnswersAndErrors(t *testing.T) {
	numbers := [3]string{`{"v":10,"left":1}`, `{"v":12,"left":5}`, `{"v":15,"left":9}`}
	decimals := [3]string{`{"v":1.50}`, `{"v":10}`, `{"v":9.75}`}
	lists := [3]string{`{"v":["a"]}`, `{"v":["a","b"]}`, `{"v":["c"]}`}
	for _, test := range []struct {
		rows         [3]string
		source, want string
	}{
		{numbers, "ours.left + theirs.left", "14"},
		{numbers, "OURS+/* the other */THEIRS -- done", "27"},
		{numbers, "round((ours + theirs) / 2)", "14"},
		{numbers, "(ours + theirs) * 1.0", "27"},
		{numbers, "ours + 0.5", "line 1, column 1: on *: invalid result: got 12.5, but need an integer: use round(...)"},
		{numbers, "ours = 'x'", "line 1, column 1: on *: the rule cannot be evaluated: a number cannot be compared with a text: 12 and 'x'"},
		{numbers, "'7'", `line 1, column 1: on *: invalid result: got "7", but need a value of kind integer`},
		{numbers, "if(ours > 3, ours, exclude('few'))", "12"},
		{numbers, "iif(ours < 3, ours, exclude('many'))", "exclude: many"},
		{numbers, "exclude(7)", "line 1, column 1: on *: invalid result: a reason must be non-empty text"},
		{numbers, "fail('ask ' || author.key)", "line 1, column 1: on *: the rule reported a failure: ask 00ff"},
		{numbers, "unset()", "unset"},
		{numbers, "coalesce(set_null(), 3)", "null"},
		{numbers, "9223372036854775807 + ours", "9223372036854775819"},
		{decimals, "ours + theirs - base", "18.25"},
		{decimals, "max(ours, theirs)", "10"},
		{decimals, "theirs", "9.75"},
		{lists, "iif(length(ours) > length(theirs), ours, theirs)", `["a","b"]`},
		{
			[3]string{``, `{"v":3}`, `{"v":4}`}, "ours + theirs - base", "line 1, column 1: on *: invalid result: NULL, although neither side is null or missing; if base is null, use coalesce(base, 0); to clear the cell, use set_null() or unset()",
		},
		{[3]string{`{"v":2}`, `{}`, `{"v":4}`}, "ours", "unset"},
		{
			[3]string{`{"v":"x"}`, `{"v":"` + strings.Repeat("x", 3000) + `"}`, `{"v":"z"}`}, "replace(replace(ours, 'x', ours), 'x', ours)",
			"line 1, column 1: on *: the rule cannot be evaluated: a text is longer than 262144 bytes",
		},
	} {
		r, err := CompileIn(LanguageExact, []byte(test.source))
		if err != nil {
			t.Fatalf("%s: %v", test.source, err)
		}
		if got := formatAnswer(r.NewSession().Resolve(t.Context(), cell(t, test.rows[0], test.rows[1], test.rows[2]))); got != test.want {
			t.Errorf("%s\ngot  %s\nwant %s", test.source, got, test.want)
		}
	}
}

// TestUnknownRulesAreRefused checks the errors and hints for rules that the exact language refuses, many of
// which are valid in the SQLite language.
func TestUnknownRulesAreRefused(t *testing.T) {
	for source, want := range map[string]string{
		"on stock.tags:\n  SELECT json_group_array(value) FROM json_each(ours)": "line 2, column 3: on stock.tags: invalid resolver: a rule can read only one row, so it cannot use SELECT (refer to the value directly, as in ours.price; to merge lists, use union)",
		"json_array_length(ours)":            "line 1, column 1: on *: invalid resolver: a rule may not use json_array_length (write length(ours))",
		"(ours + theirs) / 2":                "line 1, column 1: on *: invalid resolver: a division adds six decimal places, so the rule must round its result (write round(ours / 2), round(ours / 2, 2) or floor(ours / 2))",
		"iif(instr(ours, 'x'), 1, 2)":        "line 1, column 1: on *: invalid resolver: a condition must be true or false, not a number or text (compare it with something, as in instr(ours, 'x') > 0)",
		"ours & 1":                           `line 1, column 6: on *: invalid resolver: unexpected "&" (write AND)`,
		"price":                              "line 1, column 1: on *: invalid resolver: there is no value price here (to read a column, write ours.price, theirs.price or base.price)",
		"author.age":                         "line 1, column 1: on *: invalid resolver: there is no value author.age here (author has name, key, roles)",
		"random()":                           "line 1, column 1: on *: invalid resolver: no function is called random (available are abs ceil char coalesce floor greatest ifnull iif instr least length lower ltrim max min nullif replace round rtrim sign substr trim upper)",
		"caller()":                           "line 1, column 1: on *: invalid resolver: no function is called caller (available are abs ceil char coalesce floor greatest ifnull iif instr least length lower ltrim max min nullif replace round rtrim sign substr trim upper)",
		"on stock.a: ours;\non stock.b: 1 +": "line 2, column 16: on stock.b: invalid resolver: the source ends where an expression is wanted ()",
	} {
		_, err := CompileIn(LanguageExact, []byte(source))
		e := &Error{}
		if !errors.As(err, &e) || !errors.Is(err, ErrProgram) || fmt.Sprintf("%v (%s)", e, e.Hint()) != want {
			t.Errorf("%s\ngot  %v (%s)\nwant %s", source, err, e.Help, want)
		}
	}
	if _, err := CompileIn(7, []byte("ours")); !errors.Is(err, ErrProgram) {
		t.Errorf("a language of the future: %v", err)
	}
}

// The product of two of these lengths does not fit into 32 bits.
func TestRulesOnLongTextsReachTheLimits(t *testing.T) {
	long := `{"v":"` + strings.Repeat("a", 50_000) + `"}`
	for _, language := range []uint64{LanguageSQLite, LanguageExact} {
		for source, want := range map[string]string{"trim(ours, ours)": "steps", "replace(ours, 'a', ours)": " bytes"} {
			r, err := CompileIn(language, []byte(source))
			if err != nil {
				t.Fatalf("%s: %v", source, err)
			}
			s := r.NewSession()
			got := formatAnswer(s.Resolve(t.Context(), cell(t, `{"v":"x"}`, long, `{"v":"z"}`)))
			if err := s.Close(); err != nil || !strings.Contains(got, want) {
				t.Errorf("%s in %v gives %.100s, %v; want a limit of %s", source, language, got, err, want)
			}
		}
	}
}
