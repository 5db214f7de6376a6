// Package directory implements the Directory of a repository: the record of its owner, identities, keys and
// permissions. If a network of delegates runs the repository, the Directory also holds the network's
// parameters, candidates and votes.
//
// A Directory is a chain of blocks of its own. The producer of its first block, the genesis, is the owner.
// The hash of a new ledger's genesis is the ledger's lineage. The genesis of a clone names the lineage that
// it shares, and the Directory block from which it was cloned. Later blocks contain batches of transactions,
// like the blocks of any branch, and Check, the system contract, decides which changes they may make.
// DIRECTORY.md specifies the tables and rules.
//
// The package holds no private keys, and does not execute blocks.
package directory

import (
	"math"
	"slices"
	"sync"

	"aergo/repo/object"
)

// NonceSize is the length of the random bytes that make a genesis unique.
const NonceSize = 16

// Directory is the state of a repository's Directory after one of its blocks. It is immutable.
type Directory struct {
	ID       object.Hash // id of the block
	Genesis  object.Hash // id of the first block of the chain
	Height   uint64
	Lineage  object.Hash // shared by all forks
	Founder  object.Identity
	Owner    object.Identity // with the current key; the only delegate if there is no network
	Upstream *Directory      // Directory from which this one was forked; nil for the first one of a lineage
	Founding Block           // block that founded the network; zero if there is none
	MadeBy   uint64          // edition of the block
	View

	TimeMillis uint64           // time of the block
	Settings   *GenesisSettings // of the lineage; nil unless it was founded from a file

	followed *Directory // later block of Upstream that this chain has absorbed last; nil for none
	once     sync.Once
	known    *roster // made when it is first needed

	editionOnce sync.Once
	edition     uint64
}

// Block is the id and time of a block.
type Block struct {
	ID         object.Hash
	TimeMillis uint64
}

// Genesis returns the first header of a Directory. upstream is nil for a new ledger. The caller
// signs the header and stores it with the empty trees.
func Genesis(owner object.Identity, nonce [NonceSize]byte, timeMillis uint64, upstream *Directory, empty Roots) *object.Header {
	h := &object.Header{
		TimeMillis: timeMillis, Producer: owner, Consensus: nonce[:],
		State: empty.State, Account: empty.State, Entries: empty.Body, Tree: empty.Tree, Receipts: empty.Receipts,
		Delegates: Delegates(owner), NextDelegates: Delegates(owner),
	}
	if upstream != nil {
		h.Lineage, h.Directory = upstream.Lineage, upstream.ID
	}
	return h
}

// Roots is the hashes in the header of an empty block.
type Roots struct{ State, Body, Tree, Receipts object.Hash }

// Delegates returns the hash by which headers name a set of one delegate.
func Delegates(owner object.Identity) object.Hash {
	b := object.AppendArray(nil, 1)
	return object.Sum(object.AppendBytes(b, owner.Key[:]))
}

// Permission returns the permission of a key on a branch at a time. The owner is always an administrator.
func (d *Directory) Permission(k Key, branch string, atMillis uint64) Permission {
	if k == d.Owner.Key {
		return Admin
	}
	return d.View.Permission(k, branch, atMillis)
}

// MayWrite reports whether a key has write permission on all branches.
func (d *Directory) MayWrite(k Key, atMillis uint64) bool {
	return d.Permission(k, AnyBranch, atMillis) >= Write
}

// Administers reports whether a key is an administrator's, here or upstream. Execution asks for it, and knows
// no time: so it is false for an identity that is valid for a time alone.
func (d *Directory) Administers(k Key) bool {
	for at := d; at != nil; at = at.Upstream {
		switch {
		case at.KeyState(k) == Revoked:
			return false
		case at.Permission(k, AnyBranch, 0) >= Admin && at.Permission(k, AnyBranch, math.MaxUint64) >= Admin:
			return true
		}
	}
	return false
}

// Answers returns this Directory or the upstream one whose chain begins with a genesis, and nil if
// there is none.
func (d *Directory) Answers(genesis object.Hash) *Directory {
	for at := d; at != nil; at = at.Upstream {
		if at.Genesis == genesis {
			return at
		}
	}
	return nil
}

// NameOf returns the name of the present or former holder of a key: by this Directory, else by those upstream
// of it. It is empty for a stranger, and for a holder whose upstream name belongs to somebody else here.
// Blocks of edition 1 go by it, later ones by Bearer.
func (d *Directory) NameOf(k Key) string {
	var names []string // of the Directories that have been asked
	for at := d; at != nil; at = at.Upstream {
		name := ""
		if r, known := at.Record(k); known && r.State != Revoked {
			name = r.Identity
		} else if k == at.Owner.Key {
			name = at.Owner.Name
		}
		switch {
		case name != "" && slices.Contains(names, name):
			return ""
		case name != "":
			return name
		case at.Upstream == nil: // a stranger's call must not cost more with each member
			return ""
		}
		names = append(names, at.Owner.Name)
		for other := range at.identities {
			names = append(names, other)
		}
	}
	return ""
}
