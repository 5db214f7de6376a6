package plumbing

import (
	"slices"

	"aergo/consensus/directory"
	"aergo/repo/object"
)

// AuthorName returns the name under which an identity writes: its own, unless its key belongs to a person for
// whom a host keeps a key, too. That person has one name, whatever each of their machines calls them.
func AuthorName(d *directory.Directory, who object.Identity) string {
	p, known := d.Person(d.Bearer(who.Key).Name)
	isKept := func(k directory.KeyRecord) bool { return k.Kept }

	if known && p.Name != who.Name && slices.ContainsFunc(p.In.Keys(p.Name), isKept) {
		return p.Name
	}
	return who.Name
}
