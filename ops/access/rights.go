package access

import (
	"cmp"
	"slices"

	"aergo/consensus/directory"
)

// everyBranch is the pattern of a grant on the whole repository.
const everyBranch = "*"

// Rights says what an identity may do in a repository, and why.
type Rights struct {
	Name string
	Key  directory.Key
	// May is the permission on all branches, as [Authorize] finds it. Grants may give more on some of them.
	May     directory.Permission
	IsOwner bool              // which gives every right
	Grants  []directory.Grant // those that reach the identity
}

// ListRights returns the rights of everybody whom a Directory names and lets read at a time, the owner first.
func ListRights(d *directory.Directory, atMillis uint64) []Rights {
	all := []Rights{{Name: d.Owner.Name, Key: d.Owner.Key, May: directory.Admin, IsOwner: true}}
	for _, who := range d.Identities() {
		if who.Key == d.Owner.Key || d.Holder(who.Key, atMillis) == nil || !Allows(d, who.Key, Read, AllBranches, atMillis) {
			continue
		}
		may := max(d.Permission(who.Key, directory.AnyBranch, atMillis), directory.Read) // any grant lets them read all
		all = append(all, Rights{Name: who.Name, Key: who.Key, May: may, Grants: grantsOf(&d.View, who.Name)})
	}
	return all
}

// Reaches reports whether a grant applies to an identity: by its name, through a team, or as to anyone.
func Reaches(g directory.Grant, who *directory.Identity) bool {
	return who != nil && who.Key != directory.Key{} && (g.Subject == directory.Anyone || len(who.Among([]string{g.Subject})) > 0)
}

func grantsOf(v *directory.View, name string) []directory.Grant {
	who := v.Identity(name)
	all := slices.DeleteFunc(v.GrantsTo(who), func(g directory.Grant) bool { return !Reaches(g, who) })
	slices.SortStableFunc(all, func(a, b directory.Grant) int { return cmp.Compare(a.Subject, b.Subject) })
	return all
}

// GrantedTo returns the permission on all branches that is granted to a name itself.
func GrantedTo(d *directory.Directory, name string) directory.Permission {
	for _, g := range d.Grants() {
		if g.Subject == name && g.Pattern == everyBranch {
			return g.May
		}
	}
	return directory.None
}

// HasLost reports whether a grant to the named identity or to one of its teams has ended, has been lowered,
// or no longer reaches it. That counts even if another grant gives the same.
func HasLost(before, after *directory.View, name string) bool {
	left := grantsOf(after, name)
	return slices.ContainsFunc(grantsOf(before, name), func(old directory.Grant) bool {
		return old.Subject != directory.Anyone && !slices.ContainsFunc(left, func(g directory.Grant) bool {
			return g.Subject == old.Subject && g.Pattern == old.Pattern && g.May >= old.May
		})
	})
}
