package vm

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"aergo/contract/lang"
	"aergo/internal/test/must"
	"aergo/repo/object"
	"aergo/table/execution"
	"aergo/table/value"
)

const till = `CREATE TABLE till (id TEXT PRIMARY KEY, n INTEGER CHECK (n >= 0)) CLOSED;
CREATE FUNCTION put(who TEXT, amount INTEGER) AS INSERT INTO till (id, n) VALUES (who, amount); EMIT put(who); RETURN caller(); END;
CREATE FUNCTION fail(who TEXT, amount INTEGER) AS CALL put(who, amount); REQUIRE false ELSE 'no'; END;
CREATE FUNCTION total() AS RETURN (SELECT sum(n) FROM till); END;`

func TestLanguagesCallEachOther(t *testing.T) {
	w := newWorld(t)
	w.set("till", 2, till)
	w.add("between", lang.Function{Name: "put"}, calling("till", "put"))
	w.set("old", 1, `CREATE FUNCTION put(who TEXT) AS LET said = CALL "between".put(who, 5); RETURN said; END;`)

	w.answers(`"contract:between"`, "old.put", lang.OfText("a"))
	w.answers("5", "till.total")
}

func TestInnerCallsAreUndone(t *testing.T) {
	w := newWorld(t)
	w.set("till", 2, till)
	w.add("careful", lang.Function{Name: "try"}, func(l lang.Ledger, _ []lang.Value) (lang.Value, error) {
		var caught []string
		for i, function := range []string{"put", "fail", "put", "put"} {
			mark := l.Mark()
			_, _, err := l.Call("till", function, []lang.Value{lang.OfText(fmt.Sprint(i)), lang.OfInt([]int64{1, 10, -1, 100}[i])}, 1000)
			if err == nil {
				_, err = l.Keep(mark)
			}
			if err != nil {
				l.Revert(mark)
				caught = append(caught, err.Error())
			}
		}
		return lang.OfText(strings.Join(caught, "; ")), nil
	})

	out := w.answers(`"no; till: check (n >= 0) does not hold"`, "careful.try")
	if len(out.Events) != 2 {
		t.Errorf("it has emitted %d events, want those of the two calls that were kept", len(out.Events))
	}
	w.answers("101", "till.total")
}

func TestClosedContractsCallClosedOnes(t *testing.T) {
	const fees, shop = `CREATE FUNCTION rate() AS RETURN 5; END;`, `CREATE FUNCTION rate() AS LET r = CALL fees.rate(); RETURN r; END;`
	const table = `CREATE TABLE t (id TEXT PRIMARY KEY) CLOSED;`
	w := newWorld(t)
	w.set("fees", 2, fees)

	w.set("open", 2, shop)
	w.answers("5", "open.rate")
	w.set("shop", 2, table+shop)
	w.refuses("contract shop is closed, and calls only closed contracts: fees is open", "shop.rate")

	// A closed contract in language 1 may still call open contracts, but other closed contracts cannot use it
	// to get around the restriction.
	w.set("shop", 1, table+shop)
	w.answers("5", "shop.rate")
	w.add("vault", lang.Function{Name: "rate"}, calling("shop", "rate"), closed)
	w.refuses("contract vault is closed, and calls only closed contracts: fees is open", "vault.rate")

	w.set("fees", 2, fees, closed)
	w.answers("5", "vault.rate")
}

func TestRunningContractsAreNotEntered(t *testing.T) {
	w := newWorld(t)
	one := func(lang.Ledger, []lang.Value) (lang.Value, error) { return lang.OfInt(1), nil }
	w.add("a", lang.Function{Name: "plain"}, one)
	w.add("a", lang.Function{Name: "ready", Reentrant: true}, one)
	w.add("a", lang.Function{Name: "deep", Reentrant: true}, calling("a", "deep"))
	for _, name := range []string{"plain", "ready"} {
		w.add("a", lang.Function{Name: "to_" + name}, calling("b", name))
		w.add("b", lang.Function{Name: name}, calling("a", name))
	}

	w.refuses("contract a is running already, and plain is not REENTRANT", "a.to_plain")
	w.answers("1", "a.to_ready")
	w.refuses("more than 16 deep", "a.deep")
}

func TestUpgradesRunOnce(t *testing.T) {
	w := newWorld(t)
	w.set("till", 2, till)
	ran := 0
	count := func(lang.Ledger, []lang.Value) (lang.Value, error) { ran++; return lang.Value{}, nil }
	for _, f := range []lang.Function{{Name: "first", Upgrade: true}, {Name: "second", Upgrade: true}, {Name: "use"}} {
		w.add("c", f, count, closed)
	}
	w.add("other", lang.Function{Name: "first"}, calling("c", "first"))

	w.refuses("c.first has to run first", "c.use")
	w.refuses("only an administrator upgrades it", "c.first")
	w.isAdmin = true
	w.refuses("which no contract calls", "other.first")
	w.refuses("c.first has to run first", "c.second")
	for _, name := range []string{"c.first", "c.first", "c.second", "c.first", "c.use"} {
		w.answers("null", name)
	}
	if ran != 3 {
		t.Errorf("%d functions have run, want each of three once", ran)
	}
}

func TestCallsAndTime(t *testing.T) {
	w := newWorld(t)
	w.set("till", 1, till)
	w.add("clock", lang.Function{Name: "now"}, func(l lang.Ledger, _ []lang.Value) (lang.Value, error) {
		_, time := l.Block()
		return time, nil
	})

	w.block = execution.Block{Height: 1, TimeMillis: signedAt}
	if w.answers("null", "till.total").Timed || !w.answers("1000", "clock.now").Timed {
		t.Error("a call is timed if, and only if, it asks for its block")
	}
	w.block.TimeMillis--
	w.refuses(SignedLater, "till.total")
	w.rt = Of(1)
	w.answers("null", "till.total")
}

func TestStepsOfACall(t *testing.T) {
	w := newWorld(t)
	for _, c := range []struct{ stated, allowed, want uint64 }{
		{0, 0, lang.DefaultSteps}, {7, 0, 7}, {1 << 40, 0, lang.MaxSteps},
		{0, 5_000_000, 5_000_000}, {7, 100, 7}, {700, 100, 100},
	} {
		w.steps = c.allowed
		if got := w.rt.stepLimit(&object.Transaction{CostLimit: c.stated}, w); uint64(got) != c.want {
			t.Errorf("%+v: a call may take %d steps", c, got)
		}
	}
}

func TestFirstLanguageKnowsNoFiles(t *testing.T) {
	w := newWorld(t)
	file, err := lang.OfAny(value.AppendFile(nil, object.FileRef{SizeBytes: 3}))
	must.Do(t, err)
	w.set("old", 1, `CREATE FUNCTION take(x ANY) AS RETURN 1; END; CREATE FUNCTION ask() AS CALL new.give(); END;`)
	w.add("new", lang.Function{Name: "pass"}, calling("old", "take"))
	w.add("new", lang.Function{Name: "give"}, func(lang.Ledger, []lang.Value) (lang.Value, error) { return file, nil })

	w.refuses(lang.NoFiles, "old.take", file)
	w.refuses(lang.NoFiles, "new.pass", file)
	w.refuses(lang.NoFiles, "old.ask")
}

func TestUnpredictableCallDeclaresWholeState(t *testing.T) {
	w := newWorld(t)
	w.set("till", 2, till)
	w.add("blind", lang.Function{Name: "put"}, calling("till", "put"))

	for name, wantAll := range map[string]bool{"till.put": false, "blind.put": true} {
		tx, dict := w.draft(name, lang.OfText("a"), lang.OfInt(1))
		all := false
		must.Do(t, w.rt.Declarer(w).Declare(tx, dict, nil, func(a execution.Access) { all = all || a.Part == execution.PartAll }))
		if all != wantAll {
			t.Errorf("%s declares the whole state: %v", name, all)
		}
	}
}

func TestTraceListsStepsOfNestedCallsInOrder(t *testing.T) {
	w := newWorld(t)
	w.set("till", 2, till)
	w.add("by", lang.Function{Name: "fail"}, calling("till", "fail"))
	tx, dict := w.draft("by.fail", lang.OfText("a"), lang.OfInt(1))

	var got []string
	must.Do(t, w.rt.Trace(tx, dict, w, &execution.Outcome{}, func(s Step) {
		if s.Kind != StepLine {
			got = append(got, fmt.Sprint(s.Depth, " ", s.Contract, " ", s.Kind, " ", s.Text))
		}
	}))
	want := []string{
		"0 by call fail('a', 1)", "1 till call fail('a', 1)", "1 till insert till/a", "1 till emit put('a')",
		"1 till refuse no", "0 by refuse no",
	}
	if !slices.Equal(got, want) {
		t.Errorf("the trace is\n%s", strings.Join(got, "\n"))
	}
}

// TestAbsentRowsArePredicted checks that access prediction for language 1 covers a write that happens only if
// another row is absent.
func TestAbsentRowsArePredicted(t *testing.T) {
	w := newWorld(t)
	w.set("c", 1, `CREATE TABLE t (id TEXT PRIMARY KEY);
CREATE FUNCTION f() AS IF (SELECT id FROM t WHERE id = 'a') IS NULL THEN INSERT INTO t (id) VALUES ('b'); END IF; END;`)
	tx, dict := w.draft("c.f")

	var written []string
	must.Do(t, w.rt.Declarer(w).Declare(tx, dict, nil, func(a execution.Access) {
		if a.Mode == execution.Write {
			written = append(written, string(a.Key))
		}
	}))
	if effects := w.call("c.f").Effects; len(effects) != 1 || !slices.Contains(written, string(effects[0].Key)) {
		t.Errorf("it declares to write %q, and does %+v", written, effects)
	}
}
