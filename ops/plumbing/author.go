package plumbing

import (
	"slices"

	"aergo/consensus/directory"
	"aergo/repo/object"
)

// AuthorName returns the author name to record for an identity. That is normally the identity's own name.
// There is one exception, which lets all of a person's machines use the same name: if the identity's key
// belongs to a person for whom a hosting server also keeps a key, the result is that person's name in the
// Directory.
func AuthorName(d *directory.Directory, who object.Identity) string {
	p, known := d.Person(d.Bearer(who.Key).Name)
	isKept := func(k directory.KeyRecord) bool { return k.Kept }

	if known && p.Name != who.Name && slices.ContainsFunc(p.In.Keys(p.Name), isKept) {
		return p.Name
	}
	return who.Name
}
