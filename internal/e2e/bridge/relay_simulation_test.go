package bridge_test

import (
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/tidwall/btree"

	"aergo/bridge/links"
	"aergo/bridge/relay"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/contract/link/message"
	"aergo/contract/templates"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/value"
)

var seeds = flag.Int("seeds", 10, "how many worlds are simulated")

// minted is the number of coins that each ledger mints, and prepaid is the fee credit of each sender at the
// hub.
const minted, prepaid = 1000, 60

// routes returns, for each of the ledgers a, b and c, its routes to the other two. The hub h lies between a
// and c.
func routes() map[string][]string {
	return map[string][]string{"a": {"b", "h/c"}, "b": {"a", "c"}, "c": {"b", "h/a"}}
}

// callOf parses a call that is written as on the command line. Each argument is read as JSON, or as text if
// it is not valid JSON.
func callOf(format string, args ...any) *table.Call {
	words := strings.Fields(fmt.Sprintf(format, args...))
	dot := strings.LastIndex(words[0], ".")
	call := &table.Call{Contract: words[0][:dot], Function: words[0][dot+1:]}
	for _, word := range words[1:] {
		enc, err := value.ParseJSON([]byte(word))
		if err != nil {
			enc = value.AppendText(nil, word)
		}
		call.Args = append(call.Args, enc)
	}
	return call
}

// newSimulatedWorld creates the ledgers with which every seed begins.
func newSimulatedWorld(t *testing.T) *world {
	w := newWorld()
	for _, name := range []string{"a", "b", "c", "h"} {
		first := &mockBlock{rows: new(btree.Map[string, []byte]), at: execution.Block{Lineage: object.Sum([]byte(name))}}
		w.chains = append(w.chains, &simChain{w: w, name: name, head: first})
	}
	set := func(c *simChain, name, source string) {
		if template, ok := templates.Source(source, name); ok {
			source = template
		}
		rows, err := w.runtime.Install(name, source, 2, false)
		must.Do(t, err)
		for k, row := range rows {
			c.head.rows.Set(k, row)
		}
	}

	for _, pair := range []string{"ab", "ba", "bc", "cb", "ah", "ha", "ch", "hc"} {
		to := w.chain(pair[1:])
		add, err := links.AddCall(&link.Link{Name: to.name, Kind: simulated, Address: to.name, Lineage: to.head.at.Lineage}).Encode()
		must.Do(t, err)
		must.Do(t, w.chain(pair[:1]).next("ada", add))
	}
	for _, c := range w.chains[:3] {
		set(c, "coin", "coin")
		set(c, "post", post+`CREATE FUNCTION damage(yes BOOLEAN) AS DELETE FROM broken; IF yes THEN INSERT INTO broken (id) VALUES (1); END IF; END;`)
		ways := routes()[c.name]
		must.Do(t, c.next("ada", callOf("coin.setup"), callOf("coin.mint ada %d", minted),
			callOf("coin.trust %s 100 10", ways[0]), callOf("coin.trust %s 100 10", ways[1])))
	}

	hub := w.chain("h")
	set(hub, "hub", "hub")
	set(hub, "cash", "token")
	must.Do(t, hub.next("ada", callOf("hub.setup"), callOf("cash.setup"), callOf("cash.mint ada 1000"),
		callOf("cash.approve contract:hub 1000"), callOf("hub.charge cash 10")))
	for _, sender := range []string{"a:coin", "a:post", "c:coin", "c:post"} {
		must.Do(t, hub.next("ada", callOf("hub.sponsor %s %d", sender, prepaid)))
	}
	return w
}

// simulation is the run of one seed.
type simulation struct {
	*world
	*rand.Rand
	t        *testing.T
	sent     int          // the number of messages sent
	recorded []submission // all calls that relays made, executed or not
	seen     map[string]int
}

type submission struct {
	at   *simChain
	call *table.Call
}

var errCrash = errors.New("the relay has died")

// TestRelaySimulationKeepsTokensAndSettlesMessagesOnce runs random histories in which relays crash,
// duplicate, delay and falsify calls, ledgers fork, targets and handlers refuse, and links freeze. After
// every step the number of tokens must be unchanged. In the end every message must have exactly one outcome,
// which agrees with the calls that its target ran.
func TestRelaySimulationKeepsTokensAndSettlesMessagesOnce(t *testing.T) {
	t.Parallel()
	w, seen := newSimulatedWorld(t), map[string]int{}
	var first []*mockBlock
	for _, c := range w.chains {
		first = append(first, c.head)
	}

	random.Each(t, *seeds, func(t *testing.T, seed uint64) {
		clear(w.blocks)
		w.millis = 1 << 40
		for i, c := range w.chains {
			c.head = first[i]
			c.certify()
		}

		s := &simulation{world: w, Rand: rand.New(rand.NewPCG(seed, 0)), t: t, seen: seen}
		if s.IntN(2) == 0 {
			must.Do(t, w.chain("h").next("ada", callOf("hub.appoint kim 3"), callOf("hub.appoint lee 1")))
		}
		for range 80 {
			s.step()
			s.checkSums()
		}
		s.millis += uint64(s.IntN(2)) * 3_600_000
		for _, c := range w.chains {
			for _, row := range c.final.all(message.Outbox) {
				s.submitDishonestCalls(c, row)
			}
		}
		s.drainMessages()
		s.checkOutcomes()
	})
	t.Logf("in %d worlds: %v", *seeds, seen)
}

func pick[T any](s *simulation, from []T) T { return from[s.IntN(len(from))] }

// try executes call in a new block. A refusal does not fail the test.
func (s *simulation) try(at *simChain, caller string, call *table.Call) {
	if err := at.next(caller, call); !errors.Is(err, repo.ErrRefused) {
		must.Do(s.t, err)
	}
}

func (s *simulation) step() {
	c := pick(s, s.chains)
	switch n := s.IntN(100); {
	case n < 16:
		s.send(pick(s, s.chains[:3]))
	case n < 46:
		s.relay(c)
	case n < 58 && len(s.recorded) > 0:
		s.replay()
	case n < 70 && len(c.final.all(message.Outbox)) > 0:
		s.submitDishonestCalls(c, pick(s, c.final.all(message.Outbox)))
	case n < 76:
		c.certify()
	case n < 80:
		c.head = c.final
	case n < 83:
		s.millis += uint64(s.IntN(40 * 60_000))
	case n < 88:
		must.Do(s.t, c.next("ada"))
	case n < 91:
		l := pick(s, c.head.all(link.Table))
		verb := pick(s, []string{"freeze %s %d!", "resume %s %d null", "resume %s %d null"})
		s.try(c, "ada", callOf("aergo.links."+verb, l.Text("name"), l.Int("height")))
	case n < 93 && c.name != "h":
		s.try(c, "ada", callOf("post.damage %t", s.IntN(2) == 0))
	default:
		hub := s.chain("h")
		for _, m := range hub.head.all("hub_open") {
			s.try(hub, pick(s, []string{"kim", "kim", "lee"}), callOf("hub.vote %q %t", m.Text("message"), s.IntN(4) > 0))
		}
	}
	if s.IntN(3) > 0 {
		c.certify()
	}
}

// send sends a message with a unique number. The contract post refuses messages with negative numbers.
func (s *simulation) send(from *simChain) {
	s.sent++
	route, n := pick(s, routes()[from.name]), s.sent*pick(s, []int{1, 1, 1, -1})
	switch s.IntN(4) {
	case 0:
		s.try(from, "ada", callOf("post.ask %s %d %d", route, n, 1+s.IntN(6)))
	case 1:
		from, route = s.chains[0], pick(s, routes()["a"]) // so that ordered messages share a channel
		s.try(from, "ada", callOf("post.queue %s %d %d", route, n, 1+s.IntN(90)))
	default:
		s.try(from, "ada", callOf("coin.move %s r%d %d", route, s.sent, 1+s.IntN(120)))
	}
	from.certify()
}

// relay runs a relay that may read blocks that are not final, and may crash before or after submitting its
// calls.
func (s *simulation) relay(at *simChain) {
	s.submit = func(at *simChain, calls []*table.Call) error {
		for _, call := range calls {
			s.recorded = append(s.recorded, submission{at, call})
		}
		switch s.IntN(4) {
		case 0:
			return errCrash
		case 1:
			_ = at.next("rita", calls...)
			return errCrash
		}
		return at.next("rita", calls...)
	}
	if err := s.run(at.client(s.IntN(8) == 0)); !errors.Is(err, errCrash) {
		must.Do(s.t, err)
	}
}

func (s *simulation) run(clients ...*links.Client) error {
	r := &relay.Relay{Ledgers: clients, OnReport: func(*links.Client, relay.Report) error { return nil }}
	return r.Run(s.t.Context())
}

// replay resubmits a recorded relay call, either unchanged or with another ledger, step limit or last
// argument.
func (s *simulation) replay() {
	old := pick(s, s.recorded[max(len(s.recorded)-12, 0)*s.IntN(2):])
	at, call := old.at, *old.call
	call.Args = slices.Clone(call.Args)
	switch s.IntN(6) {
	case 0:
		at = pick(s, s.chains)
	case 1:
		call.Steps = uint64(1 + s.IntN(800))
	case 2:
		other := pick(s, s.recorded).call.Args
		call.Args[len(call.Args)-1] = other[len(other)-1]
	}
	s.try(at, "eve", &call)
}

// submitDishonestCalls makes calls for a message in transit that no honest relay would make at this point. It
// either expires the message, or settles it and only then delivers it, possibly to the wrong ledger.
func (s *simulation) submitDishonestCalls(from *simChain, row message.Row) {
	to, e := s.chain(row.Text("link")), message.EnvelopeOf(row)
	prove := func(of *simChain, table string, key ...lang.Value) lang.Value {
		proof, _ := source{mockBlock: of.final}.Prove(s.t.Context(), table, key)
		return lang.OfBytes(string(proof))
	}
	try := func(at *simChain, function string, args ...lang.Value) {
		call, err := links.Call{Function: function, Args: args}.Encode()
		must.Do(s.t, err)
		s.try(at, "eve", call)
	}

	if s.IntN(3) == 0 {
		list, _ := e.Encode()
		try(to, message.Expire, list)
		return
	}
	sent := prove(from, message.Outbox, row["link"], row["number"])
	try(from, message.Settle, row["link"], row["number"], row["id"], prove(to, message.Inbox, row["id"]))
	try(pick(s, []*simChain{to, to, pick(s, s.chains)}), message.Deliver, lang.OfText(from.name), sent)
}

// drainMessages resumes frozen links, repairs broken handlers, and runs an honest relay until no message is
// in transit. The hub's keepers cast no further votes.
func (s *simulation) drainMessages() {
	s.submit = func(at *simChain, calls []*table.Call) error {
		defer at.certify()
		return at.next("rita", calls...)
	}
	var clients []*links.Client
	for _, c := range s.chains {
		for _, l := range c.head.all(link.Table) {
			if l.Text("frozen") != "" {
				must.Do(s.t, c.next("ada", callOf("aergo.links.resume %s %d null", l.Text("name"), l.Int("height"))))
			}
		}
		if len(c.head.all("broken")) > 0 {
			must.Do(s.t, c.next("ada", callOf("post.damage false")))
		}
		c.certify()
		clients = append(clients, c.client(false))
	}

	must.Do(s.t, s.run(clients...))
	s.millis += (message.MaxDays + 1) * 24 * 3_600_000
	must.Do(s.t, s.run(clients...))
	s.checkSums()
}

// checkSums checks that the final blocks conserve the minted tokens and prepaid fees. Each token is either in
// a balance or in an undelivered message.
func (s *simulation) checkSums() {
	sum, hasArrived := int64(0), map[string]bool{}
	for _, c := range s.chains[:3] {
		for _, r := range c.final.all("coin_balances") {
			sum, hasArrived[r.Text("holder")] = sum+r.Int("balance"), true
		}
	}
	for _, c := range s.chains[:3] {
		for _, m := range c.final.all(message.Outbox) {
			var receiver string
			var amount int64
			if _, err := fmt.Sscanf(m["arguments"].Plain(), "[%q,%d]", &receiver, &amount); err == nil && !hasArrived[receiver] {
				sum += amount
			}
		}
	}

	fees, hub := int64(0), s.chain("h").final
	for table, column := range map[string]string{"hub_credits": "credit", "hub_open": "locked", "hub_debts": "due"} {
		for _, r := range hub.all(table) {
			fees += r.Int(column)
		}
	}
	if sum != 3*minted || fees != 4*prepaid {
		s.t.Fatalf("there are %d of %d tokens, and %d of %d in fees", sum, 3*minted, fees, 4*prepaid)
	}
}

// checkOutcomes compares the outcomes reported to senders with the calls that their targets ran.
func (s *simulation) checkOutcomes() {
	ran, told := map[int]int{}, map[int]int{}
	var order []int // numbers of post's messages as they ran, ledger by ledger
	for _, c := range s.chains {
		if left := len(c.final.all(message.Outbox)) + len(c.final.all("hub_open")); left > 0 {
			s.t.Fatalf("%s has %d messages that never end", c.name, left)
		}
		for _, r := range c.final.all("log") {
			var caller string
			var n int
			if _, err := fmt.Sscanf(r.Text("what"), "%d", &n); err == nil {
				told[n]++
			} else if _, err := fmt.Sscanf(r.Text("what"), "%s %d", &caller, &n); err == nil {
				ran[n], order = ran[n]+1, append(order, n)
			}
		}
	}

	last := map[string]int{} // by route, the index in order of the last IN ORDER message
	for _, c := range s.chains[:3] {
		for _, m := range c.final.all(message.Sent) {
			state, n := m.Text("state"), 0
			s.seen[state]++
			if strings.Contains(m.Text("words"), lang.TooManySteps) {
				s.t.Fatal("a relay has had a message refused")
			}
			if _, err := fmt.Sscanf(m["arguments"].Plain(), "[%d]", &n); err != nil {
				continue
			}

			if (state == message.Answered) != (ran[n] == 1) || ran[n] > 1 || told[n] != 1 {
				s.t.Fatalf("message %d is %s: it has run %d times, and has %d outcomes", n, state, ran[n], told[n])
			}
			if place := slices.Index(order, n); m["in_order"].IsTrue() && place >= 0 {
				if place < last[m.Text("link")] {
					s.t.Fatalf("message %d has overtaken another one", n)
				}
				last[m.Text("link")] = place
			}
			delete(ran, n)
		}
	}
	if len(ran) > 0 {
		s.t.Fatalf("messages have run that nobody has sent: %v", ran)
	}
}
