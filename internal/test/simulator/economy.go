package simulator

import (
	"errors"
	"fmt"
	"slices"

	"aergo/consensus/term"
	"aergo/contract/lang"
	"aergo/internal/test/memledger"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/table/execution"
)

const (
	founder     = "founder"
	network     = "network:" // the caller of hooks
	blockReward = 1000
)

// absentees are candidates whose nodes never run.
var absentees = []string{"gone0", "gone1", "gone2", "gone3"}

// backers are the simulated identities that hold tokens but run no node.
var backers = []string{"ada", "ben", "cy"}

// economy holds the contracts of a governed cluster, and simulates their users.
type economy struct {
	flaw       flaw
	candidates []string
	names      map[key.Public]string
	directory  term.Election // the election without the governor's answers
	issued     int           // the tokens minted at the founding
}

// contractState is the state of the contracts after a block. It is immutable once that block has been
// executed.
type contractState struct {
	ledger   *memledger.Ledger
	terms    int      // the number of end_term calls so far
	reported uint64   // the number of blocks in the reports of these calls
	rewarded uint64   // the number of blocks for which the treasury had to mint a reward
	done     []string // the calls that succeeded in the last block with content
	unseated []string // the result of governor.unseat after that block
}

// foundEconomy installs a randomly chosen governor contract with random settings, and returns the contract
// state at genesis.
func foundEconomy(p *plan, governors *Governors) (*economy, *contractState, error) {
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

	l, err := governors.install(e.flaw)
	if err != nil {
		return nil, nil, err
	}
	for _, name := range backers { // only members have an allowance
		l.Members[name] = execution.Member{Permission: "write"}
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
		{"allowance", rng.IntN(2) * 500},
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
	return e, &contractState{ledger: l}, errors.Join(errs...)
}

func (e *economy) addCandidate(name string, k key.Public) {
	e.candidates = append(e.candidates, name)
	e.directory.Candidates[name], e.names[k] = k, name
}

// askGovernor calls the governor contract for the ranking of candidates and the number of seats, and returns
// an election with these values. If a call fails or returns the wrong type, its result is ignored.
func (e *economy) askGovernor(b *contractState) *term.Election {
	l, election := b.ledger.Clone(), e.directory
	election.Ranking = election.Rank(askNames(l, "governor.delegates"))
	if answer, err := l.Call(network, "governor.seats"); err == nil {
		if seats, ok := answer.Value.Int64(1, 1<<40); ok {
			election.Seats = int(min(seats, int64(election.MaxSeats)))
		}
	}
	return &election
}

// askNames calls a function that returns a list of names. It returns nil if the call fails.
func askNames(l *memledger.Ledger, function string, args ...any) (names []string) {
	if answer, err := l.Call(network, function, args...); err == nil && answer.Value.Kind() == lang.List {
		_ = answer.Value.Elements(0, func(name lang.Value) (bool, error) { // the list is well formed
			names = append(names, name.Plain())
			return true, nil
		})
	}
	return names
}

func (e *economy) listRecords(records []term.Record) []any {
	lines := []any{}
	for _, r := range records {
		lines = append(lines, []any{e.names[r.Key], r.Made, r.Missed, r.Convicted, r.Originated})
	}
	return lines
}

// callTermHooks notifies the governor of convictions and of the end of a term.
func (e *economy) callTermHooks(w *world, b *contractState, due term.Calls) {
	for _, k := range due.Convict {
		e.callHook(w, b, "convict", e.names[k])
	}
	if due.EndTerm != nil {
		e.endTerm(w, b, due.EndTerm)
	}
}

// callHook calls a function of the governor, with the network as the caller, and reports whether the call
// succeeded. A failed call fails the simulation, unless the simulated governor's deliberate flaw is that this
// function fails.
func (e *economy) callHook(w *world, b *contractState, hook string, args ...any) bool {
	result, err := b.ledger.Call(network, "governor."+hook, args...)
	if err != nil && hook != e.flaw.failing {
		w.failf("%s%v: %v", hook, args, err)
	}
	for _, event := range result.Events {
		switch event.Name {
		case "Skipped":
			w.failf("%s%v has skipped a part: %q", hook, args, event.Values)
		case "Demoted", "Left", "Returned":
			b.done = append(b.done, "event "+event.Name)
		}
	}
	return err == nil
}

func (e *economy) endTerm(w *world, b *contractState, report *term.Report) {
	rewarded := uint64(0)
	for _, r := range report.Records {
		b.reported += r.Made
		if !r.Convicted {
			rewarded += r.Made
		}
	}

	b.terms++
	if e.callHook(w, b, "end_term", report.Term, e.listRecords(report.Records), report.Seed[:]) {
		b.rewarded += rewarded
	}
}

// batch is a contract call, with its author's fee offer.
type batch struct {
	author   string
	function string
	args     []any
	offer    object.Offer
}

// drawBatches returns random batches for a block. They are chosen to change the governor's ranking of the
// candidates, including the candidates that run no node.
func (e *economy) drawBatches(w *world, b *contractState) []batch {
	rng := w.rng
	pick := func(names []string) string { return names[rng.IntN(len(names))] }
	var batches []batch
	for range rng.IntN(3) {
		node, backer, amount := pick(e.candidates), pick(backers), 1+rng.IntN(2000)
		backed := pick(e.candidates[:e.directory.MaxSeats])
		if rng.IntN(2) == 0 {
			backed = pick(e.candidates)
		}
		owner, owned := backer, backed // replaced by an existing stake, if there is one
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
			{author: founder, function: "treasury.configure", args: []any{"allowance", rng.IntN(2) * amount}},
			{author: node, function: "reputation.rate", args: []any{backed, rng.IntN(101)}},
			{author: backer, function: "puzzles.submit", args: []any{backed, b.terms, b.reported + rng.Uint64N(4), []any{}}},
			{author: backer, function: "puzzles.withdraw"},
		}
		chosen := choices[rng.IntN(len(choices))]
		chosen.offer.MaxFee = rng.Uint64N(2) * rng.Uint64N(600)
		if rng.IntN(16) == 0 { // offer more than some authors can pay
			chosen.offer = object.Offer{Tip: rng.Uint64N(30_000), MaxFee: rng.Uint64N(2) * 31_000}
		}
		batches = append(batches, chosen)
	}
	return batches
}
