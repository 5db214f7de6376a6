package aergosql

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"aergo/contract/lang"
	"aergo/internal/test/must"
	"aergo/internal/test/programs"
	"aergo/repo/object"
	"aergo/table/value"
)

const commented = `-- A shop.
-- given: stock {"id":"a"}

/* It sells
 * pens. */

CREATE TABLE stock (id TEXT PRIMARY KEY); -- of no function
-- Sells some.
--
-- Note: not all.
-- case: sell(1)  answers 1
CREATE FUNCTION sell(n INTEGER) AS
  IF n > 1 THEN
    EMIT sold(1, n); EMIT sold(n + 1, 2);
  END IF;
  FOR s IN (SELECT id FROM stock) LOOP
    EMIT sold(s.id, 3);
  END LOOP;
  RETURN n;
END; -- of sell
CREATE FUNCTION bare() AS END;
-- Far above.

CREATE FUNCTION apart() AS END;`

func TestCommentsLinesAndEventsAreDescribed(t *testing.T) {
	for edition := range corpora {
		p, err := compile(edition, commented)
		must.Do(t, err)
		l := programs.NewLedger(p)
		var reached []int
		l.Reached = func(line int) { reached = append(reached, line) }
		_, _, err = run(p, l, "sell", 1)
		must.Do(t, err)

		sell := p.Function("sell")
		got := fmt.Sprintf("%q %q %q %q %v %v %v",
			p.Comment, sell.Comment, p.Function("bare").Comment, p.Function("apart").Comment, sell.Lines, reached, sell.Emits)
		const want = `"A shop.\n\nIt sells\npens." "Sells some.\n\nNote: not all." "" "" [13 14 16 17 19] [13 16 19] [{sold 2 [id n] [any any]}]`
		if got != want {
			t.Errorf("edition %d has\n%s, want\n%s", edition, got, want)
		}
	}
}

// TestEditionsDifferOnVariableAsCallTarget checks the only construct that both editions accept but read
// differently: a variable before the dot of a call.
func TestEditionsDifferOnVariableAsCallTarget(t *testing.T) {
	const source = "CREATE PRIVATE FUNCTION g(t TEXT) AS CALL t.pay(); END; CREATE FUNCTION f() AS CALL g('a'); END;"
	first, err := compile(1, source)
	must.Do(t, err)
	second, err := compile(2, source)
	must.Do(t, err)

	was, is := first.Function("f"), second.Function("f")
	if was.CallsAny || len(was.Calls) != 1 || !is.CallsAny || len(is.Calls) != 0 || was.Digest == is.Digest {
		t.Errorf("f is %+v, and was %+v", is, was)
	}
}

func TestTheFirstEditionSaysWhatItLacks(t *testing.T) {
	for _, source := range []string{
		"CREATE FUNCTION f() RETURNS TEXT AS END;", "CREATE REENTRANT FUNCTION f() AS END;", "CREATE UPGRADE FUNCTION f() AS END;",
		"CREATE FUNCTION f(a FILE) AS END;", "CREATE FUNCTION f() AS TRY CATCH END TRY; END;", "CREATE FUNCTION f() AS RETURN [1]; END;",
		"CREATE FUNCTION f() AS RETURN block_time(); END;", "CREATE FUNCTION f() AS RETURN sha256('a'); END;",
	} {
		_, err := compile(1, source)
		if at := new(lang.Error); !errors.As(err, &at) || !strings.Contains(at.Help, "second edition") {
			t.Errorf("%s: %v", source, err)
		}
		_, err = compile(2, source)
		must.Do(t, err)
	}
}

func TestAdviceFitsTheEdition(t *testing.T) {
	for statement, want := range map[string][2]string{
		"RETURN now()": {"signed_at()", "block_time()"}, "WHILE TRUE LOOP END LOOP": {"FOR row IN", "FOR i IN 1..n"},
		"FOR i IN 1 TO 5 LOOP END LOOP": {"", "1..n"},
	} {
		for i := range want {
			_, err := compile(Edition(i+1), "CREATE FUNCTION f() AS "+statement+"; END;")
			if at := new(lang.Error); !errors.As(err, &at) || !strings.Contains(at.Help, want[i]) {
				t.Errorf("%s in edition %d: %v, %q", statement, i+1, err, at.Help)
			}
		}
	}
}

func TestFileValuesAllowEqualitySizeAndHashButNoOrderOrCasts(t *testing.T) {
	file := func(size uint64) lang.Value {
		v, err := lang.OfAny(value.AppendFile(nil, object.FileRef{SizeBytes: size, Hash: object.Hash{0xab, byte(size)}}))
		must.Do(t, err)
		return v
	}
	for answer, want := range map[string]string{
		"[a = a, a = b, a <> b, a IN (b, a), file_size(b), hex(substr(file_hash(a), 1, 2))]": `[true,false,true,true,2,"ab01"]`,
		"(SELECT id FROM t WHERE doc = b)":                                                   "2",
		"a < b":                                                                              "no order",
		"(SELECT id FROM t WHERE doc > b)":                                                   "no order", "max(a, b)": "no order",
		"(SELECT max(doc) FROM t)": "no order", "[a]": "holds no file", "a || 'x'": "joins texts", "CAST(a AS TEXT)": "cannot be made",
		"CAST(CAST(file_hash(a) AS ANY) AS FILE)": "cannot be made", "sha256(a)": "neither bytes nor a text",
	} {
		p, err := compile(2, `CREATE TABLE t (id INTEGER PRIMARY KEY, doc FILE);
			CREATE FUNCTION f(a FILE, b FILE) AS INSERT INTO t (id, doc) VALUES (1, a), (2, b); RETURN `+answer+"; END;")
		must.Do(t, err)
		got, _, err := run(p, programs.NewLedger(p), "f", file(1), file(2))
		if err == nil && got.String() != want || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s is %v (%v), want %s", answer, got, err, want)
		}
	}
}

func TestEventsHaveTypesWhereTheyAreCertain(t *testing.T) {
	p, err := Edition(2).Compile(`
CREATE FUNCTION f(n INTEGER, changed INTEGER, d DECIMAL) AS EMIT e(caller(), n, changed, d); LET changed = 'a'; END;
CREATE FUNCTION g(m INTEGER) AS EMIT e('', m, m, m); EMIT e(); END;`)
	must.Do(t, err)
	if got := fmt.Sprint(p.Describe().Events()); got != "[{e 4 [ n changed d] [text integer any any]} {e 0 [] []}]" {
		t.Errorf("the events are %s", got)
	}
}
