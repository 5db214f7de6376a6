package program

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"aergo/contract"
	"aergo/contract/engine"
	"aergo/contract/value"
	"aergo/internal/test/must"
	"aergo/repo/object"
)

const till = `CREATE TABLE till (id TEXT PRIMARY KEY, n INTEGER CHECK (n >= 0)) CLOSED;
CREATE FUNCTION put(who TEXT, amount INTEGER) AS INSERT INTO till (id, n) VALUES (who, amount); EMIT put(who); RETURN caller(); END;
CREATE FUNCTION fail(who TEXT, amount INTEGER) AS CALL put(who, amount); REQUIRE false ELSE 'no'; END;
CREATE FUNCTION total() AS RETURN (SELECT sum(n) FROM till); END;`

func TestLanguagesCallEachOther(t *testing.T) {
	w := newWorld(t)
	w.set("till", 2, till)
	w.add("between", engine.Function{Name: "put"}, calling("till", "put"))
	w.set("old", 1, `CREATE FUNCTION put(who TEXT) AS LET said = CALL "between".put(who, 5); RETURN said; END;`)

	w.answers(`"contract:between"`, "old.put", engine.OfText("a"))
	w.answers("5", "till.total")
}

func TestInnerCallsAreUndone(t *testing.T) {
	w := newWorld(t)
	w.set("till", 2, till)
	w.add("careful", engine.Function{Name: "try"}, func(l engine.Ledger, _ []engine.Value) (engine.Value, error) {
		var caught []string
		for i, function := range []string{"put", "fail", "put", "put"} {
			mark := l.Mark()
			_, _, err := l.Call("till", function, []engine.Value{engine.OfText(fmt.Sprint(i)), engine.OfInt([]int64{1, 10, -1, 100}[i])}, 1000)
			if err == nil {
				_, err = l.Keep(mark)
			}
			if err != nil {
				l.Revert(mark)
				caught = append(caught, err.Error())
			}
		}
		return engine.OfText(strings.Join(caught, "; ")), nil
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

	// The first language goes on as it was, but is no way round for others.
	w.set("shop", 1, table+shop)
	w.answers("5", "shop.rate")
	w.add("vault", engine.Function{Name: "rate"}, calling("shop", "rate"), closed)
	w.refuses("contract vault is closed, and calls only closed contracts: fees is open", "vault.rate")

	w.set("fees", 2, fees, closed)
	w.answers("5", "vault.rate")
}

func TestRunningContractsAreNotEntered(t *testing.T) {
	w := newWorld(t)
	one := func(engine.Ledger, []engine.Value) (engine.Value, error) { return engine.OfInt(1), nil }
	w.add("a", engine.Function{Name: "plain"}, one)
	w.add("a", engine.Function{Name: "ready", Reentrant: true}, one)
	w.add("a", engine.Function{Name: "deep", Reentrant: true}, calling("a", "deep"))
	for _, name := range []string{"plain", "ready"} {
		w.add("a", engine.Function{Name: "to_" + name}, calling("b", name))
		w.add("b", engine.Function{Name: name}, calling("a", name))
	}

	w.refuses("contract a is running already, and plain is not REENTRANT", "a.to_plain")
	w.answers("1", "a.to_ready")
	w.refuses("more than 16 deep", "a.deep")
}

func TestUpgradesRunOnce(t *testing.T) {
	w := newWorld(t)
	w.set("till", 2, till)
	ran := 0
	count := func(engine.Ledger, []engine.Value) (engine.Value, error) { ran++; return engine.Value{}, nil }
	for _, f := range []engine.Function{{Name: "first", Upgrade: true}, {Name: "second", Upgrade: true}, {Name: "use"}} {
		w.add("c", f, count, closed)
	}
	w.add("other", engine.Function{Name: "first"}, calling("c", "first"))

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
	w.add("clock", engine.Function{Name: "now"}, func(l engine.Ledger, _ []engine.Value) (engine.Value, error) {
		_, time := l.Block()
		return time, nil
	})

	w.block = contract.Block{Height: 1, TimeMillis: signedAt}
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
		{0, 0, engine.DefaultSteps}, {7, 0, 7}, {1 << 40, 0, engine.MaxSteps},
		{0, 5_000_000, 5_000_000}, {7, 100, 7}, {700, 100, 100},
	} {
		w.steps = c.allowed
		if got := w.rt.limit(&object.Transaction{CostLimit: c.stated}, w); uint64(got) != c.want {
			t.Errorf("%+v: a call may take %d steps", c, got)
		}
	}
}

func TestFirstLanguageKnowsNoFiles(t *testing.T) {
	w := newWorld(t)
	file, err := engine.OfAny(value.AppendFile(nil, object.FileRef{SizeBytes: 3}))
	must.Do(t, err)
	w.set("old", 1, `CREATE FUNCTION take(x ANY) AS RETURN 1; END; CREATE FUNCTION ask() AS CALL new.give(); END;`)
	w.add("new", engine.Function{Name: "pass"}, calling("old", "take"))
	w.add("new", engine.Function{Name: "give"}, func(engine.Ledger, []engine.Value) (engine.Value, error) { return file, nil })

	w.refuses(engine.NoFiles, "old.take", file)
	w.refuses(engine.NoFiles, "new.pass", file)
	w.refuses(engine.NoFiles, "old.ask")
}

func TestWhatCannotBeForeseenSaysSo(t *testing.T) {
	w := newWorld(t)
	w.set("till", 2, till)
	w.add("blind", engine.Function{Name: "put"}, calling("till", "put"))

	for name, wantAll := range map[string]bool{"till.put": false, "blind.put": true} {
		tx, dict := w.draft(name, engine.OfText("a"), engine.OfInt(1))
		all := false
		must.Do(t, w.rt.Declarer(w).Declare(tx, dict, nil, func(a contract.Access) { all = all || a.Part == contract.PartAll }))
		if all != wantAll {
			t.Errorf("%s declares the whole state: %v", name, all)
		}
	}
}

func TestTrace(t *testing.T) {
	w := newWorld(t)
	w.set("till", 2, till)
	w.add("by", engine.Function{Name: "fail"}, calling("till", "fail"))
	tx, dict := w.draft("by.fail", engine.OfText("a"), engine.OfInt(1))

	var got []string
	must.Do(t, w.rt.Trace(tx, dict, w, &contract.Outcome{}, func(s Step) {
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

// TestAbsentRowsAreForeseen has a call of the first language write where a row is not there.
func TestAbsentRowsAreForeseen(t *testing.T) {
	w := newWorld(t)
	w.set("c", 1, `CREATE TABLE t (id TEXT PRIMARY KEY);
CREATE FUNCTION f() AS IF (SELECT id FROM t WHERE id = 'a') IS NULL THEN INSERT INTO t (id) VALUES ('b'); END IF; END;`)
	tx, dict := w.draft("c.f")

	var written []string
	must.Do(t, w.rt.Declarer(w).Declare(tx, dict, nil, func(a contract.Access) {
		if a.Mode == contract.Write {
			written = append(written, string(a.Key))
		}
	}))
	if effects := w.call("c.f").Effects; len(effects) != 1 || !slices.Contains(written, string(effects[0].Key)) {
		t.Errorf("it declares to write %q, and does %+v", written, effects)
	}
}
