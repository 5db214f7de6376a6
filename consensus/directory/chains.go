package directory

import (
	"slices"

	"aergo/repo/object"
)

// Under dpos a key makes blocks only with a hash chain that is derived from it. The candidate's row has the
// chain's anchor, and the identity's row the key, so a change of one row alone would let an election seat a
// delegate that can never sign. The invariant is that no electable candidate has another key's anchor. If the
// new key's anchor is not known, the candidacy is suspended until that key's node registers it.

// NeedsChains reports whether the network's engine uses hash chains, or may do so after an amendment.
func (v *View) NeedsChains(atMillis uint64) bool {
	if v.network == nil {
		return false
	}
	return v.network.UsesChains() || slices.ContainsFunc(v.Amendments(), func(a Amendment) bool {
		amended, err := v.network.With(a.Settings...)
		return err == nil && amended.UsesChains() && (a.Stage(atMillis) == Open || a.Stage(atMillis) == Adopted)
	})
}

// Suspension returns the candidacy of an identity whose key has no hash chain yet. To engines, and to earlier
// releases, it is a resignation.
func Suspension(name string) Candidate {
	return Candidate{Name: name, Anchor: object.Sum([]byte("aergo/no-chain/v1")), Resigned: true}
}

// IsSuspended reports whether the candidacy waits for a hash chain.
func (c Candidate) IsSuspended() bool { return c == Suspension(c.Name) }

// KeysWithoutChain returns the new keys that changes give to candidates, without also giving them an anchor.
// It leaves out those who have resigned.
func (v *View) KeysWithoutChain(changes []Change) (keys []KeyOf) {
	for _, c := range changes {
		var next KeyOf
		switch {
		case c.Rotate != nil:
			next = KeyOf{Name: c.Rotate.Name, Key: c.Rotate.Key}
		case c.Replace != nil:
			next = KeyOf{Name: c.Replace.Name, Key: c.Replace.Key}
		case c.Add != nil:
			next = KeyOf{Name: c.Add.Name, Key: c.Add.Key}
		}
		candidate := v.candidates[next.Name]
		if candidate == nil || candidate.Resigned && !candidate.IsSuspended() || next.Key == (Key{}) || next.Key == v.keyOf(next.Name) {
			continue
		}
		if !slices.ContainsFunc(changes, func(c Change) bool { return c.Candidate != nil && c.Candidate.Name == next.Name }) {
			keys = append(keys, next)
		}
	}
	return keys
}

// StandingKeys returns, by name, the keys of the candidates who have one and have not resigned.
func (v *View) StandingKeys() map[string]Key {
	keys := map[string]Key{}
	for name, c := range v.candidates {
		if k := v.keyOf(name); !c.Resigned && k != (Key{}) {
			keys[name] = k
		}
	}
	return keys
}

// MayChangeStanding reports whether the transactions of a chunk could change StandingKeys.
func MayChangeStanding(c *object.Chunk) bool {
	return slices.Contains(c.Names, tableIdentities) || slices.Contains(c.Names, tableCandidates)
}
