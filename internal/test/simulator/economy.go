package simulator

import (
	"errors"
	"fmt"
	"slices"

	"aergo/consensus/term"
	"aergo/contract/lang"
	"aergo/internal/test/memledger"
	"aergo/repo/key"
)

const (
	founder     = "founder"
	network     = "network:" // the caller of hooks
	blockReward = 1000
)

// absentees are candidates whose nodes never run.
var absentees = []string{"gone0", "gone1", "gone2", "gone3"}

// backers hold tokens and run no node.
var backers = []string{"ada", "ben", "cy"}

// economy is the contracts of a governed cluster, and the people who use them.
type economy struct {
	flaw       flaw
	candidates []string
	names      map[key.Public]string
	directory  term.Election // without the governor's answers
	issued     int           // tokens at the founding
}

// books is the state of the contracts after a block. It is immutable once that block has been executed.
type books struct {
	ledger   *memledger.Ledger
	terms    int      // calls of end_term so far
	reported uint64   // blocks in the reports of these calls
	rewarded uint64   // blocks for which the treasury has had to mint a reward
	done     []string // the calls that have succeeded in the last block with content
}

// foundEconomy draws a governor and its settings, and returns the books of the genesis.
func foundEconomy(p *plan) (*economy, *books, error) {
	rng, seats := p.rng, p.genesis.Params.Seats
	e := &economy{flaw: drawFlaw(rng), names: map[key.Public]string{}}
	e.directory = term.Election{Candidates: map[string]key.Public{}, MaxSeats: seats}
	for i, d := range p.delegates {
		e.addCandidate(fmt.Sprint("node", i), d.signer.public)
	}
	e.directory.Votes = slices.Clone(e.candidates)
	for i, name := range absentees {
		e.addCandidate(name, newSigner(2000+i).public)
	}

	l, err := e.flaw.install()
	if err != nil {
		return nil, nil, err
	}
	var errs []error
	call := func(function string, args ...any) {
		_, err := l.Call(founder, function, args...)
		errs = append(errs, err)
	}
	for _, setting := range [][]any{
		{"block_reward", blockReward}, {"least_stake", 100}, {"seats", 1 + rng.IntN(seats+1)}, {"tiers", 1 + rng.IntN(3)},
		{"burn_share", rng.IntN(101)}, {"half_life", rng.IntN(3)}, {"unbonding_terms", rng.IntN(2)}, {"penalty_terms", rng.IntN(3)},
		{"absence_slots", rng.IntN(3)}, {"reputation", rng.IntN(8) == 0 && l.Steps == 0}, {"puzzles", rng.IntN(3) == 0},
	} {
		call("treasury.configure", setting...)
	}
	call("puzzles.configure", "hash", 1, 40, 300)
	for _, holder := range slices.Concat([]string{founder}, e.candidates, backers) {
		call("treasury.mint", holder, 20_000)
		e.issued += 20_000
	}
	if rng.IntN(5) > 0 { // otherwise the delegates have to nominate themselves
		for _, name := range e.candidates[:seats] {
			call("stake.seat", name, 100+rng.IntN(900))
		}
	}
	return e, &books{ledger: l}, errors.Join(errs...)
}

func (e *economy) addCandidate(name string, k key.Public) {
	e.candidates = append(e.candidates, name)
	e.directory.Candidates[name], e.names[k] = k, name
}

// askGovernor returns the election with the governor's answers. An answer that fails, or has another type,
// counts as none.
func (e *economy) askGovernor(b *books) *term.Election {
	l, election := b.ledger.Clone(), e.directory
	if answer, err := l.Call(network, "governor.delegates"); err == nil && answer.Value.Kind() == lang.List {
		var names []string
		_ = answer.Value.Elements(0, func(name lang.Value) (bool, error) { // the list is well formed
			names = append(names, name.Plain())
			return true, nil
		})
		election.Ranking = election.Rank(names)
	}
	if answer, err := l.Call(network, "governor.seats"); err == nil {
		if seats, ok := answer.Value.Int(1, 1<<40); ok {
			election.Seats = min(seats, election.MaxSeats)
		}
	}
	return &election
}

// execute returns the books after a block: the hooks that are due, and then each batch with its bill.
func (e *economy) execute(w *world, before *books, timeMillis uint64, due term.Calls, batches []batch) *books {
	b := *before
	b.ledger, b.done = before.ledger.Clone(), nil
	b.ledger.Block.TimeMillis = timeMillis

	for _, k := range due.Convict {
		e.callHook(w, &b, "convict", e.names[k])
	}
	if due.EndTerm != nil {
		e.endTerm(w, &b, due.EndTerm)
	}
	for _, batch := range batches {
		e.runBatch(w, &b, batch)
	}
	if due.EndTerm != nil {
		e.checkSupply(w, &b)
	}
	return &b
}

// callHook calls the governor as the network, and reports whether it has succeeded, as a sound governor must.
func (e *economy) callHook(w *world, b *books, hook string, args ...any) bool {
	result, err := b.ledger.Call(network, "governor."+hook, args...)
	if err != nil && hook != e.flaw.failing {
		w.wrong("%s%v: %v", hook, args, err)
	}
	for _, event := range result.Events {
		switch event.Name {
		case "Skipped":
			w.wrong("%s%v has skipped a part: %q", hook, args, event.Values)
		case "Demoted", "Left", "Returned":
			b.done = append(b.done, "event "+event.Name)
		}
	}
	return err == nil
}

func (e *economy) endTerm(w *world, b *books, report *term.Report) {
	var lines []any
	rewarded := uint64(0)
	for _, r := range report.Records {
		lines = append(lines, []any{e.names[r.Key], r.Made, r.Missed, r.Convicted, r.Originated})
		b.reported += r.Made
		if !r.Convicted {
			rewarded += r.Made
		}
	}

	b.terms++
	if e.callHook(w, b, "end_term", report.Term, lines, report.Seed[:]) {
		b.rewarded += rewarded
	}
}

// batch is a call, with the most that its author offers to pay.
type batch struct {
	author   string
	function string
	args     []any
	maximum  int
}

// runBatch reserves the maximum, runs the call, and charges for it even if it is refused.
func (e *economy) runBatch(w *world, b *books, batch batch) {
	if _, err := b.ledger.Call(network, "governor.reserve", batch.author, batch.maximum); err != nil {
		return
	}

	result, err := b.ledger.Call(batch.author, batch.function, batch.args...)
	if _, isRefusal := errors.AsType[*lang.Refusal](err); err == nil {
		b.done = append(b.done, batch.function)
	} else if !isRefusal {
		w.wrong("%+v: %v", batch, err)
	}
	e.callHook(w, b, "charge", batch.author, batch.maximum, []any{result.Steps, 0, 0}, min(batch.maximum, 7+int(result.Steps)/10))
}

// drawBatches returns the batches of a block. They aim at the ranking, also for candidates without a node.
func (e *economy) drawBatches(w *world, b *books) []batch {
	rng := w.rng
	pick := func(names []string) string { return names[rng.IntN(len(names))] }
	var batches []batch
	for range rng.IntN(3) {
		node, backer, amount := pick(e.candidates), pick(backers), 1+rng.IntN(2000)
		backed := pick(e.candidates[:e.directory.MaxSeats])
		if rng.IntN(2) == 0 {
			backed = pick(e.candidates)
		}
		owner, owned := backer, backed // of a stake that exists, if there is any
		if stakes := readRows(w, b, "stake_stakes", "backer", "candidate"); len(stakes) > 0 {
			stake := stakes[rng.IntN(len(stakes))]
			owner, owned = stake[0].Text(), stake[1].Text()
		}

		choices := [...]batch{
			{author: node, function: "stake.nominate", args: []any{amount, rng.IntN(101)}},
			{author: pick(e.directory.Votes), function: "stake.nominate", args: []any{amount, rng.IntN(101)}},
			{author: backer, function: "stake.back", args: []any{backed, amount, 1 + rng.IntN(3)}},
			{author: backer, function: "stake.back", args: []any{backed, 10 * amount, 1}},
			{author: owner, function: "stake.renew", args: []any{owned, 1 + rng.IntN(3)}},
			{author: owner, function: "stake.withdraw", args: []any{owned}},
			{author: node, function: "stake.resign"},
			{author: backer, function: "treasury.transfer", args: []any{node, 10 * amount}},
			{author: backer, function: "treasury.sponsor", args: []any{node, amount}},
			{author: node, function: "treasury.vote", args: []any{"seats", 4}},
			{author: node, function: "reputation.rate", args: []any{backed, rng.IntN(101)}},
			{author: backer, function: "puzzles.submit", args: []any{backed, b.terms, b.reported + rng.Uint64N(4), []any{}}},
			{author: backer, function: "puzzles.withdraw"},
		}
		chosen := choices[rng.IntN(len(choices))]
		chosen.maximum = rng.IntN(300)
		batches = append(batches, chosen)
	}
	return batches
}
