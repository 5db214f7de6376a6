package governance

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"aergo/consensus/directory"
	"aergo/consensus/term"
	"aergo/internal/hint"
	"aergo/ops/plumbing"
	"aergo/repo/key"
	"aergo/table/value"
)

// The functions by which a governor chooses the delegates, and learns how they behave.
const (
	askDelegates = "delegates" // () RETURNS LIST
	askSeats     = "seats"     // () RETURNS INTEGER
	askTerm      = "term"      // () RETURNS INTEGER
	askUnseat    = "unseat"    // (report LIST) RETURNS LIST
	hookEndTerm  = "end_term"  // (term INTEGER, report LIST, seed BYTES)
	hookConvict  = "convict"   // (name TEXT)
)

func termHooks() []string { return []string{hookEndTerm, hookConvict} }

// The step limits of the governor's functions for elections. They are part of the consensus rules.
const (
	rankingSteps = 100_000
	endTermSteps = 5_000_000
	convictSteps = 500_000
)

// NeedsTerms reports whether the governor influences who is elected as a delegate, or is notified at the end
// of each term of office. If so, package term runs the network's elections, so that the governor cannot elect
// delegates that are absent.
func (c *Charter) NeedsTerms() bool { return c.HasHook(maySit) || c.followsTerms() }

// followsTerms reports whether the governor ranks the candidates of each term, or is notified of their
// conduct.
func (c *Charter) followsTerms() bool {
	return c.HasHook(askDelegates) || c.HasHook(hookEndTerm) || c.HasHook(hookConvict)
}

// newElection returns the candidates that are eligible as delegates at the given time, and the Directory's
// votes for them.
func (c *Charter) newElection(atMillis uint64) *term.Election {
	d := c.Directory
	e := &term.Election{Candidates: d.Electable(atMillis), MaxSeats: d.Network().Seats}
	if d.Network().Engine == directory.Solo {
		e.MaxSeats = 1
	}
	for _, who := range d.Ranking() {
		if slices.Contains(c.Denied, who.Key) {
			delete(e.Candidates, who.Name)
		} else {
			e.Votes = append(e.Votes, who.Name)
		}
	}
	return e
}

// AskElection returns c.Election with the ranking of candidates and the number of seats that the governor
// contract chooses. It runs that contract, so callers use it only when a term begins. notices has an
// explanation for each answer of the contract that was ignored.
func (c *Charter) AskElection(ctx context.Context) (e *term.Election, notices []string, err error) {
	if !c.HasHook(askDelegates) {
		return c.Election, nil, nil
	}

	answered := *c.Election
	names, rankingErr := c.governor.callNames(ctx, askDelegates)
	answered.Ranking = answered.Rank(names)
	if len(names) > 0 && len(answered.Ranking) == 0 {
		rankingErr = noAnswerError(askDelegates + " names no candidate of the Directory")
	}
	seats, seatsErr := c.governor.callInteger(ctx, askSeats, 1, "a positive integer")
	answered.Seats = int(min(seats, int64(answered.MaxSeats)))
	_, unseatErr := c.askUnseat(ctx, nil) // called only to get a notice if it fails

	for _, err := range []error{rankingErr, seatsErr, unseatErr} {
		if errors.Is(err, ErrNoAnswer) {
			notices = append(notices, c.describeNoAnswer(err))
		} else if err != nil {
			return nil, nil, err
		}
	}
	return &answered, notices, nil
}

// StakeContract is the name under which the governor of the templates keeps its stakes.
const StakeContract = "stake"

// AskElector returns the contract whose ranking replaces the Directory's votes: StakeContract if the governor
// uses it, and otherwise the governor. It is empty if the votes count.
func (c *Charter) AskElector(ctx context.Context) (string, error) {
	if !c.HasHook(askDelegates) {
		return "", nil
	}
	e, _, err := c.AskElection(ctx)
	switch {
	case err != nil || len(e.Ranking) == 0:
		return "", err
	case slices.ContainsFunc(c.inputs, func(in input) bool { return in.amendment == nil && !in.IsTable && in.Name == StakeContract }):
		return StakeContract, nil
	}
	return c.Directory.Network().Governor, nil
}

// AskTerm returns the governor's own number for the current term, or 0 if it has none. It is only for
// display, so that people see one numbering.
func (c *Charter) AskTerm(ctx context.Context) (uint64, error) {
	if !c.HasHook(askTerm) {
		return 0, nil
	}
	answer, err := c.governor.call(ctx, askTerm)
	number, _ := value.AsUint(answer)
	return number, plumbing.Ignore(err, ErrNoAnswer)
}

// Unseated returns the delegates that the governor wants to replace by backup candidates, given the records
// of the delegates' conduct in this term so far. It returns none if the governor gives no answer.
func (c *Charter) Unseated(ctx context.Context, records []term.Record) ([]string, error) {
	names, err := c.askUnseat(ctx, records)
	return names[:min(len(names), term.MaxRanking)], plumbing.Ignore(err, ErrNoAnswer)
}

func (c *Charter) askUnseat(ctx context.Context, records []term.Record) ([]string, error) {
	if !c.HasHook(askUnseat) {
		return nil, nil
	}
	return c.governor.callNames(ctx, askUnseat, c.encodeReport(records))
}

// callNames calls a function of the governor that returns a list of names, and returns that list.
func (g *governor) callNames(ctx context.Context, function string, args ...[]byte) ([]string, error) {
	answer, err := g.callWithin(ctx, rankingSteps, function, args...)
	if err != nil {
		return nil, err
	}

	errNotNames := noAnswerError(function + " did not return a list of names")
	if value.KindOf(answer) != value.KindList {
		return nil, errNotNames
	}
	var names []string
	for element := range value.Elements(answer) {
		name, ok := value.AsText(element)
		if !ok {
			return nil, errNotNames
		}
		names = append(names, string(name))
	}
	return names, nil
}

// TermCalls returns the system calls that notify the governor of convictions and of the end of a term. It
// omits the calls of functions that the governor lacks.
func (c *Charter) TermCalls(due term.Calls) []SystemCall {
	var calls []SystemCall
	for _, k := range due.Convict {
		if who, known := c.Directory.Record(k); known && c.HasHook(hookConvict) {
			calls = append(calls, SystemCall{Function: hookConvict, Args: [][]byte{encodeText(who.Identity)}, Steps: convictSteps})
		}
	}
	if r := due.EndTerm; r != nil && c.HasHook(hookEndTerm) {
		args := [][]byte{encodeUint(r.Term), c.encodeReport(r.Records), value.AppendBytes(nil, r.Seed[:])}
		calls = append(calls, SystemCall{Function: hookEndTerm, Args: args, Steps: endTermSteps})
	}
	return calls
}

// encodeReport encodes a list with one entry per delegate, sorted by name. An entry holds the delegate's
// name, the numbers of blocks that it has made and missed, whether it was convicted, and the number of
// batches that were submitted to its node. A delegate that has replaced its key during the term has one entry
// for both keys.
func (c *Charter) encodeReport(records []term.Record) []byte {
	byName := map[string]term.Record{}
	for _, r := range records {
		if who, known := c.Directory.Record(r.Key); known {
			byName[who.Identity] = byName[who.Identity].Plus(r)
		}
	}

	var lines [][]byte
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		r := byName[name]
		lines = append(lines, value.AppendList(nil,
			encodeText(name), encodeUint(r.Made), encodeUint(r.Missed), value.AppendBool(nil, r.Convicted), encodeUint(r.Originated)))
	}
	return value.AppendList(nil, lines...)
}

// CheckVoters fails with directory.ErrBadChange unless each amendment that a change of the Directory d
// proposes has the current delegates as its voters. after lists the amendments after the change. seated lists
// the delegates that package term has elected, and is nil if the chain has no terms.
func CheckVoters(d *directory.Directory, after []directory.Amendment, seated []key.Public) error {
	for _, a := range after[min(len(d.Amendments()), len(after)):] {
		want := d.Voters()
		if seated != nil {
			want = d.NamesOf(seated)
		}
		if !slices.Equal(a.Voters, want) {
			names := strings.Join(want, ", ")
			err := fmt.Errorf("change %d: %w: its voters are not the delegates, %s", a.Number, directory.ErrBadChange, names)
			return hint.With(err, "the delegates have changed; run aergo network change again in the folder of a node")
		}
	}
	return nil
}
