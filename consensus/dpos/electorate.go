package dpos

import (
	"aergo/consensus"
	"aergo/repo/key"
)

// diffElectorate returns the operations that turn c.Before into c.After: first registrations and
// resignations, then withdrawals of stake, additions of stake, and votes, each group by ascending key.
func diffElectorate(c consensus.Change) []Operation {
	return append(diffCandidates(c.Before.Candidates, c.After.Candidates), diffAccounts(c.Before.Accounts, c.After.Accounts)...)
}

// diffCandidates returns the registrations and resignations that lead from the list of candidates before to
// the list after. A key that is missing from the later list has been rotated, so its candidacy ends.
func diffCandidates(before, after []consensus.EligibleCandidate) []Operation {
	var ops []Operation
	mergeByKey(before, after, func(c consensus.EligibleCandidate) key.Public { return c.Key }, func(old, now *consensus.EligibleCandidate) {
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

// diffAccounts returns the changes of stakes and votes between two lists of accounts. Withdrawals come first,
// so that the total stake cannot overflow in between.
func diffAccounts(before, after []consensus.Account) []Operation {
	var less, more, votes []Operation
	mergeByKey(before, after, func(a consensus.Account) key.Public { return a.Key }, func(old, now *consensus.Account) {
		from, to := effectiveAccount(old), effectiveAccount(now)
		owner := to.Key
		if now == nil {
			owner = from.Key
		}
		switch {
		case to.Stake < from.Stake:
			less = append(less, Operation{Kind: OpUnstake, Key: owner, Amount: from.Stake - to.Stake})
		case to.Stake > from.Stake:
			more = append(more, Operation{Kind: OpStake, Key: owner, Amount: to.Stake - from.Stake})
		}
		if to.For != from.For && to.For != (key.Public{}) {
			votes = append(votes, Operation{Kind: OpVote, Key: owner, Candidate: to.For})
		}
	})
	return append(append(less, more...), votes...)
}

// effectiveAccount returns a as the election counts it: the stake is zero if a is nil or votes for no
// candidate.
func effectiveAccount(a *consensus.Account) consensus.Account {
	if a == nil {
		return consensus.Account{}
	}
	c := *a
	if c.For == (key.Public{}) {
		c.Stake = 0
	}
	return c
}

// mergeByKey walks two lists that are sorted by key. It calls fn once per key with the element of each list,
// or nil where a list lacks the key.
func mergeByKey[T any](before, after []T, of func(T) key.Public, fn func(old, now *T)) {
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
