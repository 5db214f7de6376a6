package admin

import (
	"fmt"
	"slices"
	"strings"

	"aergo/consensus/directory"
)

// EveryBranch is the pattern of a grant on all branches.
const EveryBranch = "*"

// Enrollment is the way in which a Directory comes to know a key of a person.
type Enrollment struct {
	Identity string // the name of the identity that gets the key
	Changes  []directory.Change
}

// Enroll returns the changes that make k a key of the named person, for whom the caller vouches: a newcomer,
// a person who was revoked, or one with a further computer. isKept says that a host stores the key.
//
// An owner can have only one key. So each further key of the owner tess is an administrator of its own, such
// as tess.2, which counts as tess in approvals.
func Enroll(d *directory.Directory, name string, k directory.Key, isKept bool) Enrollment {
	if record, ok := d.Record(k); ok && record.State == directory.Current {
		return Enrollment{Identity: record.Identity}
	}

	c := directory.Change{Kept: isKept}
	switch known := d.Identity(name); {
	case name == d.Owner.Name:
		spare := name
		for n := 2; FindName(d, spare) != ""; n++ {
			spare = fmt.Sprintf("%s.%d", name, n)
		}
		c.Add = &directory.Identity{Name: spare, Kind: directory.Client, Key: k, Roles: []string{directory.HolderPrefix + name}}
		grant := directory.Grant{Subject: spare, Pattern: EveryBranch, May: directory.Admin}
		return Enrollment{spare, []directory.Change{c, {Grant: &grant}}}
	case known == nil:
		c.Add = &directory.Identity{Name: name, Kind: directory.Client, Key: k}
	case known.Key == directory.Key{}:
		c.Rotate = &directory.Rotation{Name: name, Key: k}
	default:
		c.Attach = &directory.KeyOf{Name: name, Key: k}
	}
	return Enrollment{name, []directory.Change{c}}
}

// Granting returns the changes, with which the identity gets a permission on all branches.
func (e Enrollment) Granting(may directory.Permission) []directory.Change {
	changes := slices.DeleteFunc(slices.Clone(e.Changes), func(c directory.Change) bool { return c.Grant != nil })
	return append(changes, directory.Change{Grant: &directory.Grant{Subject: e.Identity, Pattern: EveryBranch, May: may}})
}

// FindName returns the name of the owner or identity that equals name but for case, or "" if there is none.
func FindName(d *directory.Directory, name string) string {
	if strings.EqualFold(d.Owner.Name, name) {
		return d.Owner.Name
	}
	for _, i := range d.Identities() {
		if strings.EqualFold(i.Name, name) {
			return i.Name
		}
	}
	if p, ok := d.Person(name); ok { // of the repository that this one was cloned from
		return p.Name
	}
	return ""
}
