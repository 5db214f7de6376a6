package lightclient

import (
	"bytes"
	"slices"

	"aergo/consensus"
	"aergo/internal/problem"
	"aergo/repo/key"
	"aergo/repo/object"
)

// ErrUnproven is wrapped by errors about records that do not prove their claim to the holder of a Trust.
var ErrUnproven = problem.New("witness.unproven", "invalid proof")

// ErrFounders is wrapped where a lineage is trusted, and the network has more founders than the one whom that
// determines.
var ErrFounders = problem.New("witness.founders", "the lineage alone does not identify the founding delegates")

// Trust is the keys or hashes that a verifier trusts in advance. For a network that its owner
// founded alone the lineage is enough, because it determines the owner. The zero Trust trusts
// nobody.
type Trust struct {
	Lineage   object.Hash // lineage of the repository; zero to accept any
	Delegates object.Hash // consensus.HashKeys of the delegates at Height; zero to derive them from Owner or Lineage
	Owner     key.Public  // owner of a repository without a network, or sole founder of one; zero for none
	Chain     object.Hash // branch id of the delegates' chain; zero to accept any
	Height    uint64      // height of the last known change of delegates; 0 for the founding delegates
}

// TrustKeys returns the trust in founding delegates. The order of the keys does not matter.
func TrustKeys(lineage object.Hash, delegates ...key.Public) Trust {
	return Trust{Lineage: lineage, Delegates: hashOf(delegates)}
}

// IsZero reports whether t trusts nobody.
func (t Trust) IsZero() bool { return t.Lineage.IsZero() && t.Delegates.IsZero() && t.Owner.IsZero() }

func hashOf(delegates []key.Public) object.Hash {
	sorted := slices.Clone(delegates)
	slices.SortFunc(sorted, func(a, b key.Public) int { return bytes.Compare(a[:], b[:]) })
	return consensus.HashKeys(sorted)
}
