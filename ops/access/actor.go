package access

import (
	"aergo/consensus/directory"
	"aergo/repo/object"
)

// Actor is the party for whom an operation runs. The zero Actor may do nothing.
type Actor struct {
	kind kind
	key  directory.Key
	name string // for messages; may be empty
}

type kind uint8

const (
	nobody kind = iota
	localUser
	host
	keyHolder
)

// LocalUser returns the actor who has opened a repository's folder. They could rewrite its files, so they may
// do everything.
func LocalUser() Actor { return Actor{kind: localUser} }

// Host returns the actor of a daemon's own work, such as making blocks of accepted batches. It can use a
// repository but is granted no [Action], so a request that is served without naming its caller is refused.
func Host() Actor { return Actor{kind: host} }

// HolderOf returns the actor who has proved to hold a key, by a signature, a connection or a token. The zero
// key stands for an anonymous visitor.
func HolderOf(k directory.Key) Actor { return Actor{kind: keyHolder, key: k} }

// Signer is like HolderOf, and refusals to [Sign] use the identity's name.
func Signer(who object.Identity) Actor { return Actor{kind: keyHolder, key: who.Key, name: who.Name} }

// Key returns the actor's key, and whether the actor is known by one.
func (a Actor) Key() (directory.Key, bool) { return a.key, a.kind == keyHolder }

// Check fails for the zero Actor.
func (a Actor) Check() error {
	if a.kind == nobody {
		return errNoCaller
	}
	return nil
}
