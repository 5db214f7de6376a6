package message

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"aergo/contract/builtin"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/internal/test/contracttest"
	"aergo/internal/test/must"
	"aergo/repo/object"
)

type cells = contracttest.Cells

var (
	acmeLineage, betaLineage = object.Hash{1}, object.Hash{2}
	tooLong                  = strings.Repeat("x", MaxBytes+1)
)

// fixture is a ledger with the links acme and beta, and a message from acme that has not arrived yet.
type fixture struct {
	*contracttest.Ledger
	kind     *contracttest.Kind
	incoming Envelope
	outgoing cells  // the arguments of send
	id       string // ID of the message that was sent, or that the hub holds
}

func newFixture(t *testing.T) *fixture {
	f := &fixture{kind: &contracttest.Kind{}}
	kinds := link.Kinds{"stub": f.kind}
	f.Ledger = contracttest.New(t, builtin.New(link.Contract, "", kinds.Part(), Part(kinds)))
	f.Do("add", "acme", "stub", nil, acmeLineage)
	f.Do("add", "beta", "stub", nil, betaLineage)

	f.incoming = Envelope{
		Source: acmeLineage.String(), Target: contracttest.Lineage.String(), Number: 1,
		Sender: "orders", Contract: "stock", Function: "take", LastTime: f.Millis,
	}
	f.outgoing = cells{
		"route": "acme", "contract": "stock", "function": "take", "within": 1, "unit": "days", "fee": 0,
		"on_answer": []any{"answered"}, "on_refusal": []any{"refused"}, "on_timeout": []any{"late"},
	}
	return f
}

func (f *fixture) incomingID() string {
	id, err := f.incoming.ID()
	must.Do(f.T, err)
	return id
}

// prove makes every proof show the incoming message in the outbox of acme.
func (f *fixture) prove() { f.kind.Show(Outbox, link.Record(f.incoming.Row())) }

func (f *fixture) deliver() error {
	f.prove()
	return f.Run(Deliver, "acme")
}

func (f *fixture) expire() error {
	envelope, err := f.incoming.Encode()
	must.Do(f.T, err)
	return f.Run(Expire, envelope)
}

func (f *fixture) send() error {
	var args []any
	for name := range strings.FieldsSeq("route contract function arguments within unit in_order fee on_answer on_refusal on_timeout") {
		args = append(args, f.outgoing[name])
	}
	id, err := f.Try("send", args...)
	f.id = id.Text()
	return err
}

func (f *fixture) freeze() { f.Put(link.Table, cells{"name": "acme", "frozen": "it has forked"}) }

// expect checks the state of the incoming message, and all calls of other contracts so far.
func (f *fixture) expect(state string, calls ...string) {
	f.T.Helper()
	contracttest.Equal(f.T, "the state", f.Cell(Inbox, "state", f.incomingID()), state)
	if !slices.Equal(f.Calls, calls) {
		f.T.Errorf("the calls are %q, want %q", f.Calls, calls)
	}
}

func TestAMessageForAnotherLedgerIsNotDelivered(t *testing.T) {
	f := newFixture(t)
	f.incoming.Target = betaLineage.String()
	contracttest.Expect(t, f.deliver(), "the message is for another ledger")
	f.expect("no row")

	f.incoming.Target = contracttest.Lineage.String()
	must.Do(t, f.deliver())
	f.expect(Answered, "stock.take")
}

func TestDeliverRefusesMessages(t *testing.T) {
	check := contracttest.Refusals(t, newFixture, (*fixture).deliver)
	check("call from a contract", "only a transaction can call deliver", func(f *fixture) { f.Depth = 1 })
	check("bad proof", "forged", func(f *fixture) { f.kind.Failure = lang.Refuse("forged") })
	check("long arguments", "have at most", func(f *fixture) { f.incoming.Arguments = contracttest.Value([]any{tooLong}) })
	check("few steps", "steps after its proof", func(f *fixture) { f.Steps = Steps + stepsAfterFunction })
	check("predecessor is missing", "must wait for first", func(f *fixture) { f.incoming.After = "first" })
	for state, want := range map[string]string{Received: "must wait for first", Forwarded: "", Refused: ""} {
		check("predecessor is "+state, want, func(f *fixture) {
			f.incoming.After = "first"
			f.Put(Inbox, cells{"id": "first", "state": state})
		})
	}
}

func TestDeliverRefusesProofsOfOtherRows(t *testing.T) {
	setUp := func(t *testing.T) *fixture {
		f := newFixture(t)
		f.prove()
		f.kind.Facts.Rows[0].Values["id"] = text(f.incomingID())
		return f
	}
	const notOne = "does not show exactly one message"
	check := contracttest.Refusals(t, setUp, func(f *fixture) error { return f.Run(Deliver, "acme") })
	check("no table", notOne, func(f *fixture) { f.kind.Facts.Table = nil })
	check("another table", notOne, func(f *fixture) { f.kind.Facts.Table.Name = Sent })
	check("table made by hand", notOne, func(f *fixture) { f.kind.Facts.IsBuiltIn = false })
	check("no rows", notOne, func(f *fixture) { f.kind.Facts.Rows = nil })
	check("two rows", notOne, func(f *fixture) { f.kind.Facts.Rows = slices.Repeat(f.kind.Facts.Rows, 2) })
	check("absent row", notOne, func(f *fixture) { f.kind.Facts.Rows[0].Values = nil })
	check("another id", "does not match its id", func(f *fixture) { f.kind.Facts.Rows[0].Values["id"] = text("other") })
	check("source is not the link's ledger", "does not match its id", func(f *fixture) {
		f.Put(link.Table, cells{"name": "acme", "lineage": object.Hash{3}})
	})
}

func TestAMessageRunsAtMostOnce(t *testing.T) {
	f := newFixture(t)
	must.Do(t, f.deliver())
	must.Do(t, f.deliver())
	f.Millis++
	must.Do(t, f.expire())
	f.expect(Answered, "stock.take")
}

func TestALateMessageDoesNotRun(t *testing.T) {
	f := newFixture(t)
	f.Millis++
	must.Do(t, f.deliver())
	f.expect(TimedOut)
}

func TestAFailedFunctionRefusesItsMessage(t *testing.T) {
	for words, change := range map[string]func(*fixture){
		"sold out":                   func(f *fixture) { f.Failure = lang.Refuse("sold out") },
		"no reason was given":        func(f *fixture) { f.Failure = &lang.Refusal{} },
		"an answer cannot be a file": func(f *fixture) { f.Answer = text(tooLong) },
	} {
		f := newFixture(t)
		change(f)
		must.Do(t, f.deliver())
		f.expect(Refused, "stock.take")
		if got := f.Cell(Inbox, "words", f.incomingID()); !strings.HasPrefix(got, words) {
			t.Errorf("the reason is %q, want %q", got, words)
		}
	}
}

func TestAFailureToExecuteIsNoOutcome(t *testing.T) {
	f := newFixture(t)
	f.Failure = errors.New("the disk has failed")
	if err := f.deliver(); !errors.Is(err, f.Failure) {
		t.Errorf("got %v, want %v", err, f.Failure)
	}
}

func TestExpireRefusesTimelyForeignOrMalformedMessages(t *testing.T) {
	setUp := func(t *testing.T) *fixture {
		f := newFixture(t)
		f.Millis++
		return f
	}
	check := contracttest.Refusals(t, setUp, (*fixture).expire)
	check("in time", "has not passed", func(f *fixture) { f.Millis-- })
	check("another target", "for another ledger", func(f *fixture) { f.incoming.Target = betaLineage.String() })
	contracttest.Expect(t, setUp(t).Run(Expire, []any{envelopeMark}), "not a message envelope")
}

// newSender returns a fixture whose caller is the contract named orders.
func newSender(t *testing.T) *fixture {
	f := newFixture(t)
	f.SignIn("contract:orders")
	return f
}

func TestSendRefusesArguments(t *testing.T) {
	check := contracttest.Refusals(t, newSender, (*fixture).send)
	check("a person calls", "only a contract", func(f *fixture) { f.CallerName = "ben" })
	for _, c := range []struct {
		name, parameter string
		value           any
		want            string
	}{
		{"no function", "function", "", "the function of a message has 1 to"},
		{"long contract", "contract", strings.Repeat("c", maxNameBytes+1), "the contract of a message has 1 to"},
		{"longest route", "route", "acme/b/c/d", ""},
		{"long route", "route", "acme/b/c/d/e", "a route must be"},
		{"gap in the route", "route", "acme//c", "a route must be"},
		{"unknown link", "route", "other", "there is no link other"},
		{"negative fee", "fee", -1, "a fee must be"},
		{"long arguments", "arguments", []any{tooLong}, "have at most"},
		{"long handler", "on_answer", []any{"f", tooLong}, "have at most"},
		{"empty handler", "on_refusal", []any{}, "on_refusal must be NULL"},
		{"handler without a name", "on_timeout", []any{1}, "on_timeout must be NULL"},
		{"unknown unit", "unit", "weeks", "must be in blocks, seconds"},
		{"no time", "within", 0, "1 to 30 days"},
		{"most time", "within", MaxDays, ""},
		{"too much time", "within", MaxDays + 1, "1 to 30 days"},
	} {
		check(c.name, c.want, func(f *fixture) { f.outgoing[c.parameter] = c.value })
	}
	check("no blocks", "blocks, not 0", func(f *fixture) {
		f.outgoing["unit"] = "blocks"
		f.outgoing["within"] = 0
	})
}

func TestSendRefusesLinks(t *testing.T) {
	check := contracttest.Refusals(t, newSender, (*fixture).send)
	check("frozen", link.IsFrozen, (*fixture).freeze)
	check("no lineage", "has no lineage", func(f *fixture) { f.Put(link.Table, cells{"name": "acme", "lineage": nil}) })
	check("own lineage", "already passed", func(f *fixture) { f.Put(link.Table, cells{"name": "acme", "lineage": contracttest.Lineage}) })
	check("added by a keeper", link.NotApproved, func(f *fixture) { f.Put(link.Table, cells{"name": "acme", "by_keeper": true}) })
	check("name was another ledger's", "has carried", func(f *fixture) { f.Put(Channels, cells{"link": "acme", "lineage": betaLineage}) })
	check("ledger has another name", "already use link old", func(f *fixture) {
		f.Put(Channels, cells{"link": "old", "lineage": acmeLineage})
	})
	check("full", "limit for a link", func(f *fixture) {
		f.Put(Channels, cells{"link": "acme", "lineage": acmeLineage, "under_way": MaxUnderWay})
	})
}

func TestOnlyAnAdministratorApprovesALink(t *testing.T) {
	setUp := func(t *testing.T) *fixture {
		f := newFixture(t)
		f.Do("allow", "ben", true)
		f.Put(link.Table, cells{"name": "acme", "by_keeper": true, "added_by": "ben"})
		return f
	}
	check := contracttest.Refusals(t, setUp, func(f *fixture) error { return f.Run(Relay, "acme", true) })
	check("its keeper", link.NotApproved, func(f *fixture) { f.SignIn("ben") })
	check("a stranger", "can manage links", func(f *fixture) { f.SignIn("eve") })
}

// newSent returns a fixture with one message under way to acme. Proofs show that acme has answered it.
func newSent(t *testing.T) *fixture {
	f := newSender(t)
	must.Do(t, f.send())
	f.CallerName = "ada"
	f.IsAdmin = true
	f.showState(Answered)
	return f
}

func (f *fixture) showState(state string) {
	f.kind.Show(Inbox, link.Record{"state": text(state)}, f.id)
}

func (f *fixture) settle() error { return f.Run(Settle, "acme", 1, f.id) }

func TestSettleRefusesMessageWithoutProvenOutcome(t *testing.T) {
	check := contracttest.Refusals(t, newSent, (*fixture).settle)
	check("frozen link", link.IsFrozen, (*fixture).freeze)
	check("another message", "the proof is not about", func(f *fixture) { f.kind.Show(Inbox, nil, "other") })
	check("absent before the deadline", "may still take", func(f *fixture) { f.kind.Show(Inbox, nil, f.id) })
	check("inbox made by hand", "may still take", func(f *fixture) { f.kind.Facts.IsBuiltIn = false })
	check("received", "no outcome yet", func(f *fixture) { f.showState(Received) })
	check("forwarded", "no outcome yet", func(f *fixture) { f.showState(Forwarded) })
	check("handler refuses", "the handler orders.answered refuses: no", func(f *fixture) { f.Failure = lang.Refuse("no") })
}

func TestSettleCallsOneHandlerOnce(t *testing.T) {
	for _, c := range []struct {
		name, calls string
		change      func(*fixture)
	}{
		{"answered", "orders.answered", func(*fixture) {}},
		{"refused", "orders.refused", func(f *fixture) { f.showState(Refused) }},
		{"another id", "", func(f *fixture) { f.id = "other" }},
		{"absent after the deadline", "orders.late", func(f *fixture) {
			f.kind.Show(Inbox, nil, f.id)
			f.kind.Facts.TimeMillis = uint64(f.Millis + dayMillis + 1)
		}},
	} {
		f := newSent(t)
		c.change(f)
		must.Do(t, f.settle())
		must.Do(t, f.settle())
		contracttest.Equal(t, c.name+": the handler", strings.Join(f.Calls, " "), c.calls)
	}
}

func TestAnOutcomeIsCutToItsBounds(t *testing.T) {
	answered := outcomeOf(Row{"state": text(Answered), "answer": text(tooLong)}, "acme")
	contracttest.Equal(t, "the kind of a long answer", answered["answer"].Kind(), lang.Null)
	refused := outcomeOf(Row{"state": text(Refused), "words": text(tooLong)}, "acme")
	contracttest.Equal(t, "the size of a long reason", len(refused.Text("words")), maxReasonBytes)
}

func TestGiveUpRefuses(t *testing.T) {
	setUp := func(t *testing.T) *fixture {
		f := newSent(t)
		f.freeze()
		return f
	}
	check := contracttest.Refusals(t, setUp, func(f *fixture) error { return f.Run("give_up", "acme", 1) })
	check("no administrator", "only an administrator", func(f *fixture) { f.SignIn("ben") })
	check("ended already", "is under way", func(f *fixture) { f.Do("give_up", "acme", 1) })
	check("working link", "neither frozen nor gone", func(f *fixture) { f.Do("resume", "acme", 0) })
}

// newHub returns a fixture whose hub holds a message for beta. Before acme, the message has gone through the
// ledgers in passed.
func newHub(t *testing.T, passed ...any) *fixture {
	f := newFixture(t)
	f.incoming.Route = "beta"
	f.incoming.Passed = contracttest.Value(passed)
	must.Do(t, f.deliver())
	f.expect(Received, "hub.arrived")
	f.id = f.incomingID()
	f.SignIn("contract:hub")
	return f
}

func TestOnlyTheHubDecidesAndOnlyOnce(t *testing.T) {
	for _, function := range []string{"forward", "reject"} {
		t.Run(function, func(t *testing.T) {
			setUp := func(t *testing.T) *fixture { return newHub(t) }
			check := contracttest.Refusals(t, setUp, func(f *fixture) error { return f.Run(function, f.id) })
			check("another contract", "only the contract hub", func(f *fixture) { f.CallerName = "contract:orders" })
			check("a person named hub", "only the contract hub", func(f *fixture) { f.CallerName = Hub })
			check("forwarded", "not waiting for a decision", func(f *fixture) { f.Do("forward", f.id) })
			check("rejected", "not waiting for a decision", func(f *fixture) { f.Do("reject", f.id) })
		})
	}
}

func TestForwardRefusesLoopsAndLongRoutes(t *testing.T) {
	for want, passed := range map[string][]any{"": {"a", "b"}, "at most 4 hops": {"a", "b", "c"}, "already passed": {betaLineage}} {
		f := newHub(t, passed...)
		contracttest.Expect(t, f.Run("forward", f.id), want)
	}
}

func TestALateMessageLeavesTheHub(t *testing.T) {
	f := newHub(t)
	f.Millis++
	contracttest.Expect(t, f.Run("forward", f.id), "the deadline of the message has passed")
	must.Do(t, f.expire())
	f.expect(TimedOut, "hub.arrived", "hub.ended")
}
