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
	"sync/atomic"

	"aergo/repo/editions"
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
	Upstream *Directory      // the Directory that this repository was cloned from; nil for the original
	Founding Block           // block that founded the network; zero if there is none
	MadeBy   uint64          // edition of the block
	View

	TimeMillis uint64           // time of the block
	Settings   *GenesisSettings // the lineage's settings; nil unless it was founded from a file

	followed     *Directory // the latest block of Upstream that this chain has followed, or nil
	rosterOnce   sync.Once
	cachedRoster *roster // built on first use

	editionOnce sync.Once
	edition     uint64
	next        atomic.Pointer[View] // see ViewAfter
}

// Block identifies a block by its ID, and holds the block's time.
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

// Roots holds the root hashes in the header of an empty block.
type Roots struct{ State, Body, Tree, Receipts object.Hash }

// Delegates returns the hash that block headers state as their set of delegates when owner is the only
// delegate.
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

// Administers reports whether a key belongs to an administrator in d or in a Directory upstream of d. Block
// execution calls it without a time, so it is false for an identity whose validity is limited in time.
//
// A clone counts the administrators that its origin had when it was cloned. From edition 3 on it also counts
// the administrators in the newest block of the origin that it knows.
func (d *Directory) Administers(k Key) bool {
	if d.administersAlong(k, func(at *Directory) *Directory { return at.Upstream }) {
		return true
	}
	return d != nil && editions.Of(d.MadeBy).LaterAdministrators && d.administersAlong(k, (*Directory).Source)
}

// administersAlong looks for an administrator's key in d, and in the Directories to which next leads.
func (d *Directory) administersAlong(k Key, next func(*Directory) *Directory) bool {
	for at := d; at != nil; at = next(at) {
		switch {
		case at.KeyState(k) == Revoked:
			return false
		case at.Permission(k, AnyBranch, 0) >= Admin && at.Permission(k, AnyBranch, math.MaxUint64) >= Admin:
			return true
		}
	}
	return false
}

// Answers returns the Directory whose chain begins with the given genesis, searching d and then upstream. It
// returns nil if there is none.
func (d *Directory) Answers(genesis object.Hash) *Directory {
	for at := d; at != nil; at = at.Upstream {
		if at.Genesis == genesis {
			return at
		}
	}
	return nil
}

// NameOf returns the name of the present or former holder of a key, according to this Directory or, failing
// that, the upstream Directories. It returns "" for an unknown key, and for a holder whose upstream name
// belongs to another person here. Blocks of edition 1 use NameOf, and later blocks use Bearer.
func (d *Directory) NameOf(k Key) string {
	var searched []*Directory
	for at := d; at != nil; at = at.Upstream {
		name := ""
		if r, known := at.Record(k); known && r.State != Revoked {
			name = r.Identity
		} else if k == at.Owner.Key {
			name = at.Owner.Name
		}
		switch {
		case name != "" && slices.ContainsFunc(searched, func(d *Directory) bool { return d.Owner.Name == name || d.Identity(name) != nil }):
			return ""
		case name != "":
			return name
		}
		searched = append(searched, at)
	}
	return ""
}
