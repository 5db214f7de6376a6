package vm

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"aergo/contract/lang"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/table/execution"
)

// confinedWorld is a world that fails the test whenever a call accesses a row that it has not declared.
type confinedWorld struct {
	*world
	declared []execution.Access
}

func (c *confinedWorld) check(k []byte, atLeast execution.Mode, parts ...execution.Part) {
	covers := func(a execution.Access) bool {
		if a.Part == execution.PartBelow {
			return atLeast == execution.Read && bytes.HasPrefix(k, a.Key)
		}
		return bytes.Equal(a.Key, k) && a.Mode >= atLeast && slices.Contains(parts, a.Part)
	}
	if !slices.ContainsFunc(c.declared, covers) {
		c.t.Errorf("%q is touched in mode %v, and not declared", k, atLeast)
	}
}

func (c *confinedWorld) Exists(k []byte) (bool, error) {
	c.check(k, execution.Read, execution.PartExistence)
	return c.world.Exists(k)
}

func (c *confinedWorld) Row(k []byte) ([]byte, bool, error) {
	c.check(k, execution.Read, execution.PartRow)
	return c.world.Row(k)
}

func (c *confinedWorld) Rows(prefix []byte, fn func(k, row []byte) (bool, error)) error {
	c.check(prefix, execution.Read)
	return c.world.Rows(prefix, fn)
}

// statementsOfCalls holds the statements from which random functions are built. # is a placeholder for the
// contract's name, and $ for nested statements.
var statementsOfCalls = []string{
	"INSERT INTO #_people (id, mail, n) VALUES (a, b, amount);",
	"INSERT INTO #_people (id, n) VALUES (b, block_height());",
	"INSERT INTO #_pets (id, owner) VALUES (b, a);",
	"INSERT INTO #_tags (id, n) VALUES (a, amount);",
	"UPDATE #_people SET n = n + k WHERE id = a;",
	"UPDATE #_tags SET n = n - 1 WHERE id = b;",
	"DELETE FROM #_tags WHERE id = a;",
	"INSERT INTO #_notes (id, tag) VALUES (a, b);",
	"LET a = b;",
	"LET k = coalesce((SELECT n FROM #_people WHERE id = b), 0);",
	"LET k = (SELECT count(*) FROM #_pets WHERE owner = a);",
	"LET k = 1 / k;",
	"REQUIRE k <> 0;",
	"RETURN k;",
	"CALL other.f0(other, b, a, k);",
	"LET k = CALL other.f1('x', a, b, amount);",
	"IF k > 0 THEN $ ELSE LET k = -k; $ END IF;",
	"IF block_time() % 2 = 0 THEN $ END IF;",
	"FOR i IN 1..2 LOOP $ END LOOP;",
	"TRY $ CATCH $ END TRY;",
	"TRY $ CATCH $ END TRY;",
	"TRY $ CATCH $ END TRY;",
}

func randomStatements(rng *rand.Rand, depth int) (text string) {
	for left := 1 + rng.IntN(3); left > 0; {
		s := statementsOfCalls[rng.IntN(len(statementsOfCalls))]
		if depth == 0 && strings.Contains(s, "$") {
			continue
		}
		for strings.Contains(s, "$") {
			s = strings.Replace(s, "$", randomStatements(rng, depth-1), 1)
		}
		text, left = text+s+"\n", left-1
	}
	return text
}

func randomContract(rng *rand.Rand, name string) string {
	source := `CREATE TABLE #_people (id TEXT PRIMARY KEY, mail TEXT UNIQUE, n INTEGER CHECK (n >= 0));
CREATE TABLE #_pets (id TEXT PRIMARY KEY, owner TEXT REFERENCES #_people);
CREATE TABLE #_tags (id TEXT PRIMARY KEY, n INTEGER CHECK (n >= 0));
CREATE TABLE #_notes (id TEXT PRIMARY KEY, tag TEXT REFERENCES #_tags);
`
	for i, kind := range []string{"", "REENTRANT", ""} {
		source += fmt.Sprintf("CREATE %s FUNCTION f%d(other TEXT, first TEXT, b TEXT, amount INTEGER) AS\nLET a = first; LET k = amount;\n%sEND;\n",
			kind, i, randomStatements(rng, 2))
	}
	return strings.ReplaceAll(source, "#", name)
}

// TestCallsStayWithinWhatIsPredicted runs random contracts that call each other through parameters, catch
// refusals and write to tables with rules. The accesses that a call declares on the initial state must cover
// its accesses on every later state.
func TestCallsStayWithinWhatIsPredicted(t *testing.T) {
	rng, foreseen := random.New(t), 0
	oneOf := func(texts ...string) string { return texts[rng.IntN(len(texts))] }
	for range 60 {
		w, first := newWorld(t), newWorld(t)
		sources := map[string]string{"x": randomContract(rng, "x"), "y": randomContract(rng, "y")}
		for name, source := range sources {
			w.set(name, 2, source)
			first.set(name, 2, source)
		}

		for i := range 30 {
			w.block = execution.Block{Height: uint64(i), TimeMillis: signedAt + uint64(i)}
			name := oneOf("x.", "y.") + oneOf("f0", "f1", "f2")
			args := []lang.Value{
				lang.OfText(oneOf("x", "y", "contract:y", "none")), lang.OfText(oneOf("p", "q", "r")), lang.OfText(oneOf("p", "q", "r")),
				lang.OfInt(rng.Int64N(4) - 1),
			}
			tx, dict := w.draft(name, args...)
			view, isAlone := &confinedWorld{world: w}, false
			must.Do(t, first.rt.Declarer(first).Declare(tx, dict, nil, func(a execution.Access) {
				view.declared, isAlone = append(view.declared, a), isAlone || a.Part == execution.PartAll
			}))

			if !isAlone {
				foreseen++
				var out execution.Outcome
				must.Do(t, w.rt.Run(tx, dict, view, nil, &out))
				for _, e := range out.Effects {
					view.check(e.Key, execution.Write, execution.PartRow)
				}
			}
			if t.Failed() {
				t.Fatalf("%s%v of\n%s\n%s", name, args, sources["x"], sources["y"])
			}
			w.call(name, args...)
		}
	}
	if foreseen < 600 {
		t.Errorf("only %d calls are foreseen", foreseen)
	}
}
