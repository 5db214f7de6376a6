package dpos

import (
	"fmt"
	"iter"
	"maps"
	"math"
	"slices"

	"aergo/consensus"
	"aergo/repo/key"
	"aergo/repo/object"
)

// candidate is an identity that can be elected as a delegate.
type candidate struct {
	anchor   object.Hash
	resigned bool
	jailed   bool // convicted: never elected again, and its own stake is locked
}

// account is a stake and the candidate it votes for.
type account struct {
	stake     uint64
	candidate key.Public // zero if none
}

// Ledger holds the stakes, votes and candidates of a chain after a block. It is immutable; Apply returns a
// new Ledger.
type Ledger struct {
	candidates map[key.Public]candidate
	accounts   map[key.Public]account
	appointed  *Set   // delegates that the driver has chosen; nil while stakes elect them
	encoded    []byte // cached result of encode; nil before the first call
}

// newLedger returns the ledger of a genesis, which has either registrations or an electorate.
func newLedger(first []Registration, e consensus.Electorate) (*Ledger, error) {
	l := &Ledger{candidates: map[key.Public]candidate{}, accounts: map[key.Public]account{}}
	total := uint64(0)
	for _, c := range first {
		if _, twice := l.candidates[c.Key]; twice || total > math.MaxUint64-c.Stake {
			return nil, fmt.Errorf("genesis: %w: candidate %s", consensus.ErrInvalid, c.Key.Short())
		}
		total += c.Stake
		l.candidates[c.Key] = candidate{anchor: c.Anchor}
		l.accounts[c.Key] = account{stake: c.Stake, candidate: c.Key}
	}
	return l.Apply(diffElectorate(consensus.Change{After: e}))
}

// Jailed reports whether a delegate was convicted of signing contradicting headers.
func (l *Ledger) Jailed(k key.Public) bool { return l.candidates[k].jailed }

// Apply returns the ledger after all operations, or an error if one of them fails.
func (l *Ledger) Apply(ops []Operation) (*Ledger, error) {
	if len(ops) == 0 {
		return l, nil
	}
	next := l.clone()
	for i, op := range ops {
		if err := next.apply(op); err != nil {
			return nil, fmt.Errorf("operation %d: %w", i, err)
		}
	}

	var seated []key.Public
	for _, op := range ops {
		if op.Kind == OpSeat {
			seated = append(seated, op.Key)
		}
	}
	if len(seated) > consensus.MaxDelegates {
		return nil, fmt.Errorf("%w: %d delegates are appointed", consensus.ErrInvalid, len(seated))
	}
	if len(seated) > 0 {
		next.appointed = next.setOf(seated)
	}
	return next, nil
}

// setOf returns the [Set] of the candidates with the given keys, each with the anchor of the hash chain that
// the candidate has registered.
func (l *Ledger) setOf(keys []key.Public) *Set {
	var members []Delegate
	for _, k := range slices.Compact(sortedKeys(slices.Values(keys))) {
		members = append(members, Delegate{Key: k, Anchor: l.candidates[k].anchor})
	}
	return NewSet(members)
}

func (l *Ledger) apply(op Operation) error {
	c, isCandidate := l.candidates[op.Key]
	a := l.accounts[op.Key]
	switch op.Kind {
	case OpRegister:
		if c.jailed {
			return fmt.Errorf("%w: %s was banned for double signing", consensus.ErrInvalid, op.Key.Short())
		}
		l.candidates[op.Key] = candidate{anchor: op.Anchor}
	case OpResign:
		if !isCandidate {
			return fmt.Errorf("%w: %s is not a candidate", consensus.ErrInvalid, op.Key.Short())
		}
		c.resigned = true
		l.candidates[op.Key] = c
	case OpStake:
		if l.total() > math.MaxUint64-op.Amount {
			return fmt.Errorf("%w: the total stake is too large", consensus.ErrInvalid)
		}
		a.stake += op.Amount
		l.accounts[op.Key] = a
	case OpUnstake:
		if c.jailed || a.stake < op.Amount {
			return fmt.Errorf("%w: %s cannot withdraw %d", consensus.ErrInvalid, op.Key.Short(), op.Amount)
		}
		a.stake -= op.Amount
		l.accounts[op.Key] = a
	case OpVote:
		if target, known := l.candidates[op.Candidate]; !known || target.jailed {
			return fmt.Errorf("%w: %s is not a candidate", consensus.ErrInvalid, op.Candidate.Short())
		}
		a.candidate = op.Candidate
		l.accounts[op.Key] = a
	case OpConvict:
		if !isCandidate {
			return fmt.Errorf("%w: %s is not a candidate", consensus.ErrInvalid, op.Key.Short())
		}
		c.jailed = true
		l.candidates[op.Key] = c
	case OpSeat:
		if !isCandidate {
			return fmt.Errorf("%w: %s is not a candidate", consensus.ErrInvalid, op.Key.Short())
		}
	default:
		return fmt.Errorf("%w: operation of kind %d", consensus.ErrInvalid, op.Kind)
	}
	return nil
}

func (l *Ledger) clone() *Ledger {
	return &Ledger{candidates: maps.Clone(l.candidates), accounts: maps.Clone(l.accounts), appointed: l.appointed}
}

func sortedKeys(keys iter.Seq[key.Public]) []key.Public {
	return slices.SortedFunc(keys, consensus.CompareKeys)
}

func (l *Ledger) total() uint64 {
	sum := uint64(0)
	for _, a := range l.accounts {
		sum += a.stake
	}
	return sum
}

// ranking returns the electable candidates, sorted by the total stake of their voters, highest first, and
// then by ascending key.
func (l *Ledger) ranking() []Delegate {
	var ranked []Delegate
	for _, c := range l.listCandidates(nil) {
		if !c.Resigned && !c.Jailed && c.Weight > 0 {
			ranked = append(ranked, Delegate{Key: c.Key, Anchor: c.Anchor})
		}
	}
	return ranked
}

// elect returns the next set of delegates. A new term fills all seats by ranking. Within a term only
// convicted delegates are replaced, by the next candidates in the ranking. The ranking comes from the
// argument stakes, the stakes and votes ([Ledger]) of two rounds ago. Convictions come from latest, the
// newest Ledger. If nothing changes or no candidate is electable, elect returns set itself.
func elect(set *Set, newTerm bool, stakes, latest *Ledger, seats int) *Set {
	var members []Delegate
	if !newTerm {
		seats = set.Len()
	}
	for _, m := range set.members {
		if !newTerm && !latest.Jailed(m.Key) {
			members = append(members, m)
		}
	}
	for _, d := range stakes.ranking() {
		sitting := slices.ContainsFunc(members, func(m Delegate) bool { return m.Key == d.Key })
		if len(members) < seats && !sitting && !latest.Jailed(d.Key) {
			members = append(members, d)
		}
	}
	if len(members) == 0 {
		return set
	}
	next := NewSet(members)
	if next.equal(set) {
		return set
	}
	return next
}
