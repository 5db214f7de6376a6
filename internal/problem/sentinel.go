package problem

import (
	"errors"
	"slices"
)

// sentinels maps the ID of a kind to its declared error. It is written only during package initialization.
// Keeping the errors themselves lets a client rebuild, from an ID on the wire, an error that is identical to
// the server's.
var sentinels = map[string]error{}

// New is like errors.New, for a sentinel that users may see. id names its Kind. Call New only to initialize a
// package variable.
func New(id, text string) error { return Register(id, errors.New(text)) }

// Register records err as the sentinel error with the given ID, and returns err. Use it instead of New for an
// error that wraps a more general error.
func Register(id string, err error) error {
	if sentinels[id] != nil {
		panic("problem: two errors have the ID " + id)
	}
	sentinels[id] = err
	return err
}

// subkinds maps the ID of a subkind to its sentinel. It is written only during package initialization.
var subkinds = map[string]error{}

// NewSubkind is like New for a subkind: a sentinel that tells apart the errors of one [Kind]. Protocols send
// its ID, so callers on the other side can test for it. It has no code of its own, so giving an error a
// subkind changes nothing for scripts.
func NewSubkind(id, text string) error {
	subkinds[id] = New(id, text)
	return subkinds[id]
}

// Subkind returns the subkind with the given ID, or nil if this program does not know it.
func Subkind(id string) error { return subkinds[id] }

// SubkindsOf returns the sorted IDs of the subkinds that err matches.
func SubkindsOf(err error) []string {
	var ids []string
	for id, sentinel := range subkinds {
		if errors.Is(err, sentinel) {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}
