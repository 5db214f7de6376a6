package signin

import (
	"slices"

	"aergo/consensus/directory"
	"aergo/ops/admin"
)

// This file answers who has access to a repository, and by which grants.

// reaches reports whether a grant applies to an identity: by its name, through a team, or as to anyone.
func reaches(g directory.Grant, who *directory.Identity) bool {
	return who.Key != directory.Key{} && (g.Subject == directory.Anyone || len(who.Among([]string{g.Subject})) > 0)
}

// reachedBy returns the identities to which a grant applies.
func reachedBy(d *directory.Directory, g directory.Grant) []*directory.Identity {
	return slices.DeleteFunc(slices.Clone(d.Identities()), func(who *directory.Identity) bool { return !reaches(g, who) })
}

// waysOf returns the grants by which the named identity has access.
func waysOf(d *directory.Directory, name string) (ways []grantJSON) {
	who := d.Identity(name)
	for _, g := range d.Grants() {
		if who != nil && reaches(g, who) {
			ways = append(ways, describeGrant(g))
		}
	}
	return ways
}

// grantedTo returns the permission on all branches that is granted to a name itself.
func grantedTo(d *directory.Directory, name string) directory.Permission {
	for _, g := range d.Grants() {
		if g.Subject == name && g.Pattern == admin.EveryBranch {
			return g.May
		}
	}
	return directory.None
}

// isAdministered reports whether somebody besides the host itself can administer a repository, once the grant
// next has taken the place of its like. The registry says who has left, since the Directory follows later.
func (s *Service) isAdministered(d *directory.Directory, next directory.Grant) bool {
	if owner, _ := s.registry.ByKey(d.Owner.Key); owner != nil && owner.IsActive() { // the caller has read the registry
		return true
	}
	isActive := func(who *directory.Identity) bool {
		p, _ := s.registry.ByKey(who.Key)
		return p == nil || p.IsActive()
	}
	kept := slices.DeleteFunc(d.Grants(), func(g directory.Grant) bool { return g.Subject == next.Subject && g.Pattern == next.Pattern })
	return slices.ContainsFunc(append(kept, next), func(g directory.Grant) bool {
		return g.May == directory.Admin && g.Pattern == admin.EveryBranch && slices.ContainsFunc(reachedBy(d, g), isActive)
	})
}
