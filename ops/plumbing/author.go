package plumbing

import (
	"slices"

	"aergo/consensus/directory"
	"aergo/repo/object"
)

// AuthorName returns the name to record for an identity. That is the identity's own name, unless its key
// belongs to a person for whom a host also holds a key. Such a person has a single name, whatever each of
// their machines calls them.
func AuthorName(d *directory.Directory, who object.Identity) string {
	p, known := d.Person(d.Bearer(who.Key).Name)
	isKept := func(k directory.KeyRecord) bool { return k.Kept }

	if known && p.Name != who.Name && slices.ContainsFunc(p.In.Keys(p.Name), isKept) {
		return p.Name
	}
	return who.Name
}
