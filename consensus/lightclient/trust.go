package lightclient

import (
	"slices"

	"aergo/consensus"
	"aergo/internal/problem"
	"aergo/repo/key"
	"aergo/repo/object"
)

// ErrUnproven is wrapped by the error for a record that does not prove its claim under the given Trust.
var ErrUnproven = problem.New("witness.unproven", "invalid proof")

// ErrFounders is wrapped if the verifier trusts only a lineage (a ledger's ID), but the proof does not show
// that the ledger's first owner founded the network alone. The lineage identifies that owner and no other
// founding delegate.
var ErrFounders = problem.New("witness.founders", "the lineage alone does not identify the founding delegates")

// Trust holds the keys or hashes that a verifier trusts in advance. For a network that its owner founded
// alone the lineage is enough, because it determines the owner. The zero Trust trusts nobody.
type Trust struct {
	Lineage   object.Hash // lineage of the repository; zero to accept any
	Delegates object.Hash // consensus.HashKeys of the delegates at Height; zero to derive them from Owner or Lineage
	Owner     key.Public  // owner of a repository without a network, or a network's sole founder; may be zero
	Chain     object.Hash // branch id of the delegates' chain; zero to accept any
	Height    uint64      // height of the last known change of delegates; 0 for the founding delegates
}

// TrustKeys returns a Trust in the given founding delegates. The order of the keys does not matter.
func TrustKeys(lineage object.Hash, delegates ...key.Public) Trust {
	return Trust{Lineage: lineage, Delegates: hashOf(delegates)}
}

// IsZero reports whether t trusts nobody.
func (t Trust) IsZero() bool { return t.Lineage.IsZero() && t.Delegates.IsZero() && t.Owner.IsZero() }

func hashOf(delegates []key.Public) object.Hash {
	return consensus.HashKeys(slices.SortedFunc(slices.Values(delegates), consensus.CompareKeys))
}
