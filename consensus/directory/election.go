package directory

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"

	"aergo/consensus"
	"aergo/internal/lists"
	"aergo/repo/key"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
)

// maxTokens bounds the total of all tokens, so that sums do not overflow.
const maxTokens = math.MaxInt64

// Allotment is the number of tokens that an identity may stake.
type Allotment struct {
	Name   string // name of the identity
	Amount uint64
}

// Candidate is a server that can be elected to make blocks.
type Candidate struct {
	Name     string      // name of the identity
	Anchor   object.Hash // anchor of the candidate's hash chain: see package hashchain
	Resigned bool        // the candidate can no longer be elected
}

// Vote is the stake of an identity and the candidate it votes for.
type Vote struct {
	Name  string // name of the voting identity
	Stake uint64 // at most the identity's allotment
	For   string // name of a candidate; empty for none
}

// Allotments returns the number of tokens that each identity may stake, sorted by the identity's name.
func (v *View) Allotments() []Allotment {
	return lists.Map(slices.Sorted(maps.Keys(v.tokens)), func(name string) Allotment { return Allotment{name, v.tokens[name]} })
}

// Candidates returns the candidates, sorted by name.
func (v *View) Candidates() []Candidate { return byName(v.candidates) }

// Candidate returns the candidacy of an identity, or nil if there is none. The caller must not modify it.
func (v *View) Candidate(name string) *Candidate { return v.candidates[name] }

// Votes returns the votes, sorted by the voter's name.
func (v *View) Votes() []Vote { return byName(v.votes) }

func byName[T any](rows map[string]*T) []T {
	return lists.Map(slices.Sorted(maps.Keys(rows)), func(name string) T { return *rows[name] })
}

// Electorate returns candidates and votes by public key, for the consensus engine. Identities
// without a current key are left out.
func (v *View) Electorate() consensus.Electorate {
	var e consensus.Electorate
	for name, c := range v.candidates {
		if k := v.keyOf(name); k != (Key{}) {
			e.Candidates = append(e.Candidates, consensus.EligibleCandidate{Key: k, Anchor: c.Anchor, Resigned: c.Resigned})
		}
	}
	for name, a := range v.votes {
		if k := v.keyOf(name); k != (Key{}) {
			e.Accounts = append(e.Accounts, consensus.Account{Key: k, Stake: a.Stake, For: v.keyOf(a.For)})
		}
	}
	slices.SortFunc(e.Candidates, func(a, b consensus.EligibleCandidate) int { return bytes.Compare(a.Key[:], b.Key[:]) })
	slices.SortFunc(e.Accounts, func(a, b consensus.Account) int { return bytes.Compare(a.Key[:], b.Key[:]) })
	return e
}

// Ranking returns the electable candidates, by descending stake of their voters and then by ascending key, as
// engines rank them.
func (v *View) Ranking() []*Identity {
	weight := map[string]uint64{}
	for name, vote := range v.votes {
		if v.keyOf(name) != (Key{}) {
			weight[vote.For] += vote.Stake
		}
	}

	var all []*Identity
	for name, c := range v.candidates {
		if weight[name] > 0 && !c.Resigned && v.keyOf(name) != (Key{}) {
			all = append(all, v.Identity(name))
		}
	}
	slices.SortFunc(all, func(a, b *Identity) int {
		return cmp.Or(cmp.Compare(weight[b.Name], weight[a.Name]), bytes.Compare(a.Key[:], b.Key[:]))
	})
	return all
}

// Electable returns, by name, the keys of the candidates that have not resigned and could produce a block at
// the given time. It includes candidates without votes.
func (d *Directory) Electable(atMillis uint64) map[string]key.Public {
	keys := map[string]key.Public{}
	for name, c := range d.candidates {
		if k := d.keyOf(name); !c.Resigned && d.Produces(k, atMillis) {
			keys[name] = k
		}
	}
	return keys
}

// Voters returns the sorted names of the candidates that vote on a new amendment: the top of the Ranking, one
// for each seat.
func (v *View) Voters() []string {
	var names []string
	for _, i := range v.Ranking() {
		if len(names) < v.network.Seats {
			names = append(names, i.Name)
		}
	}
	slices.Sort(names)
	return names
}

// NamesOf returns the sorted names of the identities that hold or held the given keys.
func (d *Directory) NamesOf(keys []key.Public) []string {
	var names []string
	for _, k := range keys {
		if who, known := d.Record(k); known {
			names = append(names, who.Identity)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// keyOf returns the current key of an identity, and zero for none.
func (v *View) keyOf(name string) Key {
	if i := v.Identity(name); i != nil {
		return i.Key
	}
	return Key{}
}

func (v *View) readTokensRow(comps []rowkey.Component, r row) error {
	name, err := textKey(comps, 1)
	if err != nil {
		return err
	}
	fields := r.fields()
	v.tokens[name[0]] = fields.uint(fieldAmount)
	return fields.end()
}

func (v *View) readCandidateRow(comps []rowkey.Component, r row) error {
	name, err := textKey(comps, 1)
	if err != nil {
		return err
	}
	fields := r.fields()
	c := &Candidate{Name: name[0], Anchor: fields.hash(fieldAnchor), Resigned: fields.flag(fieldResigned)}
	if err := fields.end(); err != nil {
		return fmt.Errorf("candidate %s: %w", c.Name, err)
	}
	if c.Anchor.IsZero() {
		return fmt.Errorf("candidate %s: it has no anchor", c.Name)
	}
	v.candidates[c.Name] = c
	return nil
}

func (v *View) readVoteRow(comps []rowkey.Component, r row) error {
	name, err := textKey(comps, 1)
	if err != nil {
		return err
	}
	fields := r.fields()
	v.votes[name[0]] = &Vote{Name: name[0], Stake: fields.uint(fieldStake), For: fields.text(fieldFor)}
	return fields.end()
}

// checkNetwork returns an error if the rows about a network contradict each other, or if there are
// any without a network.
func (v *View) checkNetwork() error {
	if err := v.readNetwork(); err != nil {
		return err
	}
	if err := v.readAmendments(); err != nil {
		return err
	}
	if v.network == nil && len(v.tokens)+len(v.candidates)+len(v.votes)+len(v.names) > 0 {
		return fmt.Errorf("there are tokens, candidates, votes or names, but no network")
	}
	total := uint64(0)
	for _, a := range v.Allotments() {
		if v.Identity(a.Name) == nil {
			return fmt.Errorf("tokens belong to the unknown identity %q", a.Name)
		}
		if a.Amount > maxTokens-total {
			return fmt.Errorf("the total number of tokens is too large")
		}
		total += a.Amount
	}
	for _, c := range v.Candidates() {
		if i := v.Identity(c.Name); i == nil || i.Kind != Server {
			return fmt.Errorf("candidate %q is not a registered server", c.Name)
		}
	}
	for _, a := range v.Votes() {
		switch {
		case v.Identity(a.Name) == nil:
			return fmt.Errorf("a vote belongs to the unknown identity %q", a.Name)
		case a.Stake > v.tokens[a.Name]:
			return fmt.Errorf("%s stakes %d tokens, but has only %d", a.Name, a.Stake, v.tokens[a.Name])
		case a.For != "" && v.candidates[a.For] == nil:
			return fmt.Errorf("%s votes for %q, who is not a candidate", a.Name, a.For)
		}
	}
	return v.checkNames()
}

// checkElection is the part of Check about networks. A network's parameters change only when an amendment is
// put in force, which CheckAmendments checks. Candidates can resign, but not be removed. When a network is
// founded, the owner must be a candidate with a stake.
func checkElection(founder Key, before, after *View, height uint64) error {
	switch {
	case before.network != nil &&
		(after.network == nil || after.network.Amended == before.network.Amended && *after.network != *before.network):
		return fmt.Errorf("%w: a network's settings cannot be changed without a vote", ErrInvalid)
	case before.network == nil && after.network != nil:
		return after.checkFounding(founder, height)
	}
	for name := range before.candidates {
		if after.candidates[name] == nil {
			return fmt.Errorf("%w: candidate %s was removed, but candidates can only resign", ErrInvalid, name)
		}
	}
	return nil
}

// checkFounding returns an error if the new network would have no delegate.
func (v *View) checkFounding(founder Key, height uint64) error {
	if v.network.Founded != height {
		return fmt.Errorf("%w: the network is founded at height %d, not %d", ErrInvalid, height, v.network.Founded)
	}
	owner := ""
	if r := v.record(founder); r != nil {
		owner = r.Identity
	}
	c, a := v.candidates[owner], v.votes[owner]
	if c == nil || c.Resigned || a == nil || a.For != owner || a.Stake == 0 {
		return fmt.Errorf("%w: a network's founder must be a candidate, and must stake on their own candidacy", ErrInvalid)
	}
	return nil
}
