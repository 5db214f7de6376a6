package plumbing

import (
	"slices"

	"aergo/consensus/directory"
	"aergo/repo/object"
)

// AuthorName returns the author name to record for an identity. That is normally the identity's own name. But
// if its key belongs to a person for whom a hosting server also keeps a key, it is that person's name in the
// Directory, so that all of the person's machines use the same name.
func AuthorName(d *directory.Directory, who object.Identity) string {
	p, known := d.Person(d.Bearer(who.Key).Name)
	isKept := func(k directory.KeyRecord) bool { return k.Kept }

	if known && p.Name != who.Name && slices.ContainsFunc(p.In.Keys(p.Name), isKept) {
		return p.Name
	}
	return who.Name
}
