package link_test

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"aergo/contract/builtin"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/internal/test/contracttest"
	"aergo/repo/object"
)

type cells = contracttest.Cells

// fixture is a ledger in which the keeper ben has added the link acme and has quoted order 7 from acme's
// block 5.
type fixture struct {
	*contracttest.Ledger
	contract *builtin.Contract
	kind     *contracttest.Kind
	args     []any // arguments of the call under test
}

func newFixture(t *testing.T) *fixture {
	f := &fixture{kind: &contracttest.Kind{}}
	f.contract = builtin.New(link.Contract, "", link.Kinds{"stub": f.kind}.Part())
	f.Ledger = contracttest.New(t, f.contract)
	for _, keeper := range []string{"ben", "cem", "contract:index"} {
		f.Do("allow", keeper, true)
	}

	f.SignIn("ben")
	f.Do("add", "acme", "stub")
	f.kind.Facts.Block = link.Block{Height: 5, ID: object.Hash{5}, TimeMillis: uint64(f.Millis)}
	f.kind.Show("orders", link.Record{"id": lang.OfText("7")}, "7")
	f.Do("quote", "acme")
	return f
}

// refusalsOf checks that calling function with args succeeds on a new fixture. It returns a function that
// applies a change to another new fixture, repeats the call and expects the refusal want.
func refusalsOf(t *testing.T, function string, args ...any) func(name, want string, change func(*fixture)) {
	setUp := func(t *testing.T) *fixture {
		f := newFixture(t)
		f.args = append(f.args, args...)
		return f
	}
	return contracttest.Refusals(t, setUp, func(f *fixture) error { return f.Run(function, f.args...) })
}

func (f *fixture) freeze() { f.Do("freeze", "acme", "it has forked") }

func TestAddRefusesUnauthorizedCallersAndInvalidLinks(t *testing.T) {
	check := refusalsOf(t, "add", "beta", "stub", nil, object.Hash{2}, nil, nil, 0, 0, 0)
	check("a stranger", "can manage links", func(f *fixture) { f.SignIn("eve") })
	check("a closed contract", "", func(f *fixture) { f.SignIn("contract:index") })
	check("an open contract", "is not closed", func(f *fixture) {
		f.SignIn("contract:index")
		f.OpenContract = "index"
	})
	check("a former keeper", "can manage links", func(f *fixture) {
		f.IsAdmin = true
		f.Do("allow", "ben", false)
		f.IsAdmin = false
	})
	for _, name := range []string{"", "9lives", "_a", "bEta", "a.b", strings.Repeat("a", 33)} {
		check("name "+name, "the name of a link has", func(f *fixture) { f.args[0] = name })
	}
	check("reserved name", "no link can be called", func(f *fixture) { f.args[0] = "contract" })
	check("name in use", "there is a link acme already", func(f *fixture) { f.args[0] = "acme" })
	check("unknown kind", "no kind of link", func(f *fixture) { f.args[1] = "other" })
	check("short lineage", "64 hexadecimal digits", func(f *fixture) { f.args[3] = "ab" })
	check("negative delay", "is not between", func(f *fixture) { f.args[7] = -1 })
	check("bad trust", "no trust", func(f *fixture) { f.kind.Failure = lang.Refuse("no trust") })
	check("too many links", "at most 64 links", func(f *fixture) {
		for i := 1; i < link.MaxLinks; i++ {
			f.Put(link.Table, cells{"name": fmt.Sprint("l", i)})
		}
	})
	for isAdmin, want := range map[bool]string{false: "can reuse that name", true: ""} {
		check(fmt.Sprint("former name, administrator: ", isAdmin), want, func(f *fixture) {
			f.Do("add", "beta", "stub")
			f.Do("remove", "beta")
			f.IsAdmin = isAdmin
		})
	}
}

func TestAKeeperCannotAppointKeepers(t *testing.T) {
	contracttest.Expect(t, newFixture(t).Run("allow", "eve", true), "can appoint keepers")
}

func TestOnlyItsKeeperManagesALink(t *testing.T) {
	for function, second := range map[string]any{"change": "address", "freeze": "why", "resume": 5, "forget": "orders"} {
		t.Run(function, func(t *testing.T) {
			check := refusalsOf(t, function, "acme", second)
			check("another keeper", "which ben added", func(f *fixture) { f.SignIn("cem") })
			check("a stranger", "can manage links", func(f *fixture) { f.SignIn("eve") })
			check("unknown link", "there is no link beta", func(f *fixture) { f.args[0] = "beta" })
			check("an administrator", "", func(f *fixture) {
				f.CallerName = "ada"
				f.IsAdmin = true
			})
		})
	}
}

func TestManagingALinkRefusesArguments(t *testing.T) {
	f := newFixture(t)
	contracttest.Expect(t, f.Run("freeze", "acme", " "), "needs a reason")
	contracttest.Expect(t, f.Run("resume", "acme", 6), "between 0 and 5")
	contracttest.Expect(t, f.Run("resume", "acme", -1), "between 0 and 5")
	contracttest.Expect(t, f.Run("forget", "acme", "people"), "nothing is quoted of acme.people")
	contracttest.Expect(t, f.Run("remove", "acme"), "still quoted")

	f.Do("forget", "acme", "orders")
	f.SignIn("cem")
	contracttest.Expect(t, f.Run("remove", "acme"), "which ben added")
	f.SignIn("ben")
	contracttest.Expect(t, f.Run("remove", "acme"), "")
}

func TestQuoteRefusesBadProofsAndUnusableBlocks(t *testing.T) {
	check := refusalsOf(t, "quote", "acme")
	check("frozen link", link.IsFrozen, (*fixture).freeze)
	check("bad proof", "forged", func(f *fixture) { f.kind.Failure = lang.Refuse("forged") })
	check("huge height", "out of range", func(f *fixture) { f.kind.Facts.Height = math.MaxInt64 + 1 })
	check("huge time", "out of range", func(f *fixture) { f.kind.Facts.TimeMillis = math.MaxInt64 + 1 })
	check("contradiction", "contradicts link acme: split", func(f *fixture) { f.kind.Facts.Contradiction = "split" })
	check("second block at a height", "two blocks at height 5", func(f *fixture) { f.kind.Facts.ID = object.Hash{6} })
	check("no table", "does not show a table", func(f *fixture) { f.kind.Facts.Table = nil })
	check("absent table", "does not show a table", func(f *fixture) { f.kind.Facts.Table.Key = nil })
	check("other columns in an earlier block", "have changed since block 4", func(f *fixture) {
		f.kind.Show("orders", nil, "7")
		f.kind.Facts.Table.Columns = link.Columns("id text", "note text")
		f.kind.Facts.Height = 4
	})
	for age, want := range map[int64]string{999: "is not yet 1000 ms old", 1000: ""} {
		check(fmt.Sprint("block of age ", age), want, func(f *fixture) {
			f.Do("change", "acme", nil, 0, 1000)
			f.kind.Facts.Height = 6
			f.Millis += age
		})
	}
}

func TestQuoteRefusesColumnsThatAnotherKindDescribes(t *testing.T) {
	first, second := &contracttest.Kind{}, &contracttest.Kind{}
	first.Show("orders", nil, "7")
	second.Show("orders", nil, "7")
	l := contracttest.New(t, builtin.New(link.Contract, "", link.Kinds{"first": first, "second": second}.Part()))
	l.Do("add", "acme", "second")
	l.Do("quote", "acme")

	first.Facts.Table.Columns = link.Columns("id integer")
	contracttest.Expect(t, l.Run("quote", "acme"), "does not show the columns")
}

func TestAnEarlierBlockUndoesNothing(t *testing.T) {
	f := newFixture(t)
	f.kind.Show("orders", nil, "7")
	f.kind.Facts.Height = 4
	f.Do("quote", "acme")
	contracttest.Equal(t, "the order", f.Cell("acme.orders", "id", "7"), "7")
	contracttest.Equal(t, "the height", f.Cell(link.Table, "height", "acme"), "5")
}

func TestFollowingAContradictionFreezesTheLink(t *testing.T) {
	f := newFixture(t)
	f.kind.Facts.Contradiction = "split"
	f.Do("follow", "acme")
	f.freeze() // a second freeze keeps the first reason
	contracttest.Equal(t, "the reason", f.Cell(link.Table, "frozen", "acme"), "split")
}

func TestContractsCannotReadUnreliableQuotes(t *testing.T) {
	read := func(f *fixture) error {
		orders, _ := f.Table("acme.orders")
		return f.contract.GuardOf(orders.Name)(f.Ledger, builtin.Read{Table: orders, Key: []lang.Value{lang.OfText("7")}, Exists: true})
	}
	check := contracttest.Refusals(t, newFixture, read)
	check("frozen link", link.IsFrozen, (*fixture).freeze)
	check("no quote", link.NotQuoted, func(f *fixture) { f.Do("forget", "acme", "orders") })
	check("dropped block", link.Dropped, func(f *fixture) { f.Do("resume", "acme", 4) })
	check("other columns", link.OtherColumns, func(f *fixture) { f.Define(&lang.Table{Name: "acme.orders"}) })
	check("row is gone", link.Gone, func(f *fixture) {
		f.kind.Show("orders", nil, "7")
		f.Do("quote", "acme")
	})
	for age, want := range map[int64]string{1000: "", 1001: link.TooOld} {
		check(fmt.Sprint("quote of age ", age), want, func(f *fixture) {
			f.Do("change", "acme", nil, 0, 0, 1000)
			f.Millis += age
		})
	}
}

func TestFactsAnswerOnlyForTheirRows(t *testing.T) {
	setUp := func(*testing.T) *contracttest.Kind {
		k := &contracttest.Kind{}
		k.Show("orders", nil, "7")
		return k
	}
	check := contracttest.Refusals(t, setUp, func(k *contracttest.Kind) error {
		_, err := k.Facts.Row("orders", lang.OfText("7"))
		return err
	})
	check("no table", "is not about row 7", func(k *contracttest.Kind) { k.Facts.Table = nil })
	check("another table", "is not about row 7", func(k *contracttest.Kind) { k.Show("people", nil, "7") })
	check("another key", "is not about row 7", func(k *contracttest.Kind) { k.Show("orders", nil, "8") })
}
