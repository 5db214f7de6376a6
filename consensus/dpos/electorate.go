package dpos

import (
	"aergo/consensus"
	"aergo/repo/key"
)

// operations returns the operations that turn one electorate into another: first candidacies, then
// withdrawals of stake, additions, and votes, each by ascending key.
func operations(c consensus.Change) []Operation {
	return append(candidacies(c.Before.Candidates, c.After.Candidates), stakes(c.Before.Accounts, c.After.Accounts)...)
}

// candidacies returns registrations and resignations. A key that is missing afterwards was rotated,
// so its candidacy ends.
func candidacies(before, after []consensus.Eligible) []Operation {
	var ops []Operation
	pairs(before, after, func(c consensus.Eligible) key.Public { return c.Key }, func(old, now *consensus.Eligible) {
		switch {
		case now == nil:
			if !old.Resigned {
				ops = append(ops, Operation{Kind: OpResign, Key: old.Key})
			}
			return
		case old == nil, old.Anchor != now.Anchor, old.Resigned && !now.Resigned:
			ops = append(ops, Operation{Kind: OpRegister, Key: now.Key, Anchor: now.Anchor})
		case old.Resigned == now.Resigned:
			return
		}
		if now.Resigned {
			ops = append(ops, Operation{Kind: OpResign, Key: now.Key})
		}
	})
	return ops
}

func stakes(before, after []consensus.Account) []Operation {
	var less, more, votes []Operation
	pairs(before, after, func(a consensus.Account) key.Public { return a.Key }, func(old, now *consensus.Account) {
		from, to := counted(old), counted(now)
		who := to.Key
		if now == nil {
			who = from.Key
		}
		switch {
		case to.Stake < from.Stake:
			less = append(less, Operation{Kind: OpUnstake, Key: who, Amount: from.Stake - to.Stake})
		case to.Stake > from.Stake:
			more = append(more, Operation{Kind: OpStake, Key: who, Amount: to.Stake - from.Stake})
		}
		if to.For != from.For && to.For != (key.Public{}) {
			votes = append(votes, Operation{Kind: OpVote, Key: who, Candidate: to.For})
		}
	})
	return append(append(less, more...), votes...)
}

// counted returns an account without its stake if it votes for nobody.
func counted(a *consensus.Account) consensus.Account {
	if a == nil {
		return consensus.Account{}
	}
	c := *a
	if c.For == (key.Public{}) {
		c.Stake = 0
	}
	return c
}

// pairs merges two lists that are sorted by key. It calls fn for each key with the elements of both
// lists, nil where a list has none.
func pairs[T any](before, after []T, of func(T) key.Public, fn func(old, now *T)) {
	for len(before) > 0 || len(after) > 0 {
		var order int
		switch {
		case len(before) == 0:
			order = 1
		case len(after) == 0:
			order = -1
		default:
			order = consensus.CompareKeys(of(before[0]), of(after[0]))
		}
		var old, now *T
		if order <= 0 {
			old, before = &before[0], before[1:]
		}
		if order >= 0 {
			now, after = &after[0], after[1:]
		}
		fn(old, now)
	}
}
