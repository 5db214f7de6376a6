package aergosql

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"aergo/contract/lang"
	"aergo/internal/test/must"
	"aergo/internal/test/programs"
)

// TestLongTextsTakeSteps checks that an expression whose work grows with the length of its texts costs more
// steps accordingly, since every validator has to do that work.
func TestLongTextsTakeSteps(t *testing.T) {
	p, err := compile(1, `
CREATE PRIVATE FUNCTION long() AS
  LET s = 'aaaaaaa';
  FOR a IN (SELECT 1 UNION SELECT 2 UNION SELECT 3 UNION SELECT 4 UNION SELECT 5) LOOP LET s = s||s||s||s||s||s||s||s; END LOOP;
  RETURN s;
END;
CREATE FUNCTION matches() AS LET s = CALL long(); LET p = substr(s, 1, 2000); RETURN s LIKE '%' || p || 'b'; END;
CREATE FUNCTION measures() AS LET s = CALL long(); RETURN length(s); END;
CREATE FUNCTION compares() AS LET s = CALL long(); RETURN s < s; END;
CREATE FUNCTION makes() AS LET s = CALL long(); END;`)
	if err != nil {
		t.Fatal(err)
	}
	l := programs.NewLedger(p)
	_, made, err := run(p, l, "makes")
	if err != nil {
		t.Fatal(err)
	}
	const bytes = 7 << 15
	for name, least := range map[string]int{"measures": bytes / bytesPerStep, "compares": 2 * bytes / bytesPerStep} {
		if _, steps, err := run(p, l, name); err != nil || steps-made < least {
			t.Errorf("%s takes %d steps for the text, %v, and at least %d were wanted", name, steps-made, err, least)
		}
	}
	refused := &lang.Refusal{}
	if _, steps, err := run(p, l, "matches"); !errors.As(err, &refused) || steps <= lang.DefaultSteps {
		t.Errorf("a pattern that is tried at each character ends after %d steps with %v", steps, err)
	}
}

func TestDepthOfCalls(t *testing.T) {
	const source = "CREATE FUNCTION f(n INTEGER) AS IF n > 1 THEN CALL f(n - 1); END IF; END;"
	for _, c := range []struct {
		edition         Edition
		waiting, passes int // the contracts that have called it; the depth of calls allowed
	}{{1, 0, 16}, {1, 3, 4}, {1, 4, 0}, {1, 15, 0}, {2, 0, 16}, {2, 15, 16}} {
		p, err := compile(c.edition, source)
		must.Do(t, err)
		for n := max(c.passes, 1); n <= c.passes+1; n++ {
			in := lang.Invocation{Function: p.Function("f"), Args: []lang.Value{lang.OfInt(int64(n))}, Steps: lang.DefaultSteps, Depth: c.waiting}
			if _, _, err := p.Run(programs.NewLedger(p), in); (refusalOf(err) != nil) != (n > c.passes) {
				t.Errorf("%+v, %d deep: %v", c, n, err)
			}
		}
	}
}

func TestNestingIsBounded(t *testing.T) {
	for _, around := range [][3]string{
		{"LET x = ", "[", "]"}, {"LET x = ", "[1][", "]"}, {"", "TRY ", "; CATCH END TRY"}, {"", "FOR i IN 1..2 LOOP ", "; END LOOP"},
	} {
		inside := "self()"
		if around[0] == "" {
			inside = "RETURN"
		}
		for depth, compiles := range map[int]bool{20: true, 65: false} {
			_, err := compile(2, "CREATE FUNCTION f() AS "+around[0]+strings.Repeat(around[1],
				depth)+inside+strings.Repeat(around[2], depth)+"; END;")
			if compiles != (err == nil) || err != nil && !strings.Contains(err.Error(), "nested deeper") {
				t.Errorf("%d of %q: %v", depth, around[1], err)
			}
		}
	}
}

// BenchmarkSteps measures the time per step for each kind of expression. No kind should take much longer than
// the others.
func BenchmarkSteps(b *testing.B) {
	const (
		point = "x'79be667ef9dcbbac55a06295ce870b07029bfcdb2dce28d959f2815b16f81798'" // x of the base point of secp256k1
		key   = "x'3d4017c3e843895a92b70aa74d1b7ebc9c982ccf2ec4968cc0cd55f12af4660c'"
	)
	for _, x := range []string{
		"i + 1", "i / 7", "(SELECT n FROM t WHERE id = 1)", "sha256(long)", "sha256('a')", "keccak256(long)", "keccak256('a')", "hex(long)",
		"many || [i]", "many[1000]", "length(many)", "0 IN many", "[i, i]",
		"verify_ed25519(" + key + ", 'a', " + key + " || " + key + ")", "recover_secp256k1(" + key + ", " + point + " || " + key + " || x'00')",
	} {
		p, err := compile(2, `CREATE TABLE t (id INTEGER PRIMARY KEY, n INTEGER); CREATE FUNCTION f(long TEXT, many LIST) AS
			FOR i IN 1..1000000 LOOP LET x = `+x+"; END LOOP; END;")
		must.Do(b, err)
		many, err := lang.OfList(slices.Repeat([]lang.Value{lang.OfInt(1)}, 1000))
		must.Do(b, err)
		b.Run(x[:min(len(x), 17)], func(b *testing.B) {
			steps := 0
			for b.Loop() {
				_, taken, _ := run(p, programs.NewLedger(p), "f", strings.Repeat("a", 4096), many)
				steps += taken
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(steps), "ns/step")
		})
	}
}

// TestLongValuesTakeStepsWhereverTheyGo checks that a statement costs steps in proportion to the length of
// its value, for each statement that the second edition can repeat with one long value.
func TestLongValuesTakeStepsWhereverTheyGo(t *testing.T) {
	const bytes = 64 << 10
	for _, statement := range []string{
		"TRY LET x = s + 1; CATCH END TRY", "TRY REQUIRE FALSE ELSE s; CATCH END TRY", "TRY CALL self.refuse(s); CATCH END TRY", "EMIT e(s)",
		"INSERT INTO t (id, long) VALUES (2, s)", "UPDATE t SET long = s",
		"LET x = (SELECT long FROM t)", "FOR r IN (SELECT * FROM t) LOOP END LOOP",
	} {
		p, err := compile(2, `CREATE TABLE t (id INTEGER PRIMARY KEY, long TEXT); CREATE FUNCTION refuse(n INTEGER) AS END;
			CREATE FUNCTION fill(s TEXT) AS INSERT INTO t (id, long) VALUES (1, s); END; CREATE FUNCTION f(s TEXT) AS `+statement+"; END;")
		must.Do(t, err)
		l, long := programs.NewLedger(p), strings.Repeat("a", bytes)
		_, _, err = run(p, l, "fill", long)
		must.Do(t, err)
		if _, steps, err := run(p, l, "f", long); err != nil || steps < bytes/bytesPerStep {
			t.Errorf("%s takes %d steps: %v", statement, steps, err)
		}
	}
}
