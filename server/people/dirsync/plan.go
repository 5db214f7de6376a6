// Package dirsync keeps the Directories of a host's repositories in step with the host's people, so that a
// clone can be verified without the host. A team is a role in a Directory. A Directory lists the members of
// each team that it grants a right, with their keys and teams, and revokes people who have left.
//
// The package grants nothing. It does not touch the owner, servers, roles that are not teams, or an identity
// that shares only its name with one of the host's people.
package dirsync

import (
	"fmt"
	"slices"
	"strings"

	"aergo/consensus/directory"
	"aergo/repo/key"
	"aergo/server/people"
)

// planner finds what a Directory lacks.
type planner struct {
	*directory.Directory
	edition uint64 // of its next block
	granted []string
	isTeam  func(role string) bool
}

// step is what is to be done next for one person. Some steps make another one possible.
type step struct {
	person  string
	changes []directory.Change
	trouble string // what cannot be done; empty for nothing
}

// grantedTeams returns the roles that a Directory grants anything.
func grantedTeams(d *directory.Directory) []string {
	var teams []string
	for _, g := range d.Grants() {
		if team, ok := strings.CutPrefix(g.Subject, directory.RolePrefix); ok {
			teams = append(teams, team)
		}
	}
	return teams
}

// next returns the step for a person, which has no changes if the Directory says all that it can.
func (d *planner) next(p *people.Person) step {
	s := step{person: p.Name}
	if c, found := d.retire(p); found {
		return d.addIfAllowed(s, c)
	}

	known := d.Identity(p.Name)
	switch {
	case p.Name == d.Owner.Name && (slices.Contains(p.Keys(), d.Owner.Key) || slices.Contains(p.Former, d.Owner.Key)):
		if p.Left {
			s.trouble = p.Name + " is revoked, but still owns it"
		}
	case p.Left:
		if known != nil && known.Key != (directory.Key{}) {
			s.trouble = fmt.Sprintf("%s is revoked, but its Directory has this name with another key; run aergo directory revoke %[1]s", p.Name)
		}
	case known != nil && d.isSame(p):
		return d.update(s, p, *known)
	case known != nil && known.Key == (directory.Key{}):
		return d.restore(s, p)
	case !slices.ContainsFunc(d.granted, p.In):
	case known != nil:
		s.trouble = fmt.Sprintf("its Directory has a different %s; if that is the same person, run aergo people key %[1]s %x", p.Name, known.Key)
	default:
		return d.addIfAllowed(s, admissionChange(p))
	}
	return s
}

// admissionChange returns the change that makes a person known to a Directory.
func admissionChange(p *people.Person) directory.Change {
	who := &directory.Identity{Name: p.Name, Kind: directory.Client, Key: p.Key, Roles: rolesOf(p, nil), Since: sinceOf(p, 0)}
	return directory.Change{Add: who, Kept: p.Kept}
}

// rolesOf returns the roles of a person in a Directory that has given them some of its own, ascending.
func rolesOf(p *people.Person, own []string) []string {
	roles := slices.Concat(own, p.Teams(), p.HolderRoles())
	if p.IsActive() {
		roles = append(roles, people.Everyone)
	}
	slices.Sort(roles)
	return slices.Compact(roles)
}

// suspensionMillis is 4,400 years. A suspension postpones the start of an identity's validity by that much,
// so that no grant or approval counts for it, also in clones. Unlike a revocation this can be taken back, and
// the start that an administrator has set is not lost.
const suspensionMillis = 1 << 47

// sinceOf returns the start of a person's validity in a Directory that has the given one.
func sinceOf(p *people.Person, sinceMillis uint64) uint64 {
	if p.IsActive() {
		return sinceMillis &^ suspensionMillis
	}
	return sinceMillis | suspensionMillis
}

// addIfAllowed adds a change to a step, or why the Directory does not take it.
func (d *planner) addIfAllowed(s step, c directory.Change) step {
	if err := d.Allows(d.edition, c); err != nil {
		s.trouble = fmt.Sprintf("%s: %v", s.person, err)
	} else {
		s.changes = append(s.changes, c)
	}
	return s
}

// retire returns the change that ends one of a person's former keys, under whatever name the Directory has
// it.
func (d *planner) retire(p *people.Person) (directory.Change, bool) {
	for _, k := range p.Former {
		record, known := d.Record(k)
		if !known || record.Identity == d.Owner.Name {
			continue
		}
		// If an administrator of the repository has replaced a kept key, the name is still this person's.
		if record.State != directory.Current && !(p.Left && record.Kept && record.State == directory.Rotated) {
			continue
		}

		stays := func(other directory.KeyRecord) bool {
			return other.State == directory.Current && !slices.Contains(p.Former, other.Key)
		}
		if p.Left || !slices.ContainsFunc(d.Keys(record.Identity), stays) {
			return directory.Change{Revoke: record.Identity}, true
		}
		return directory.Change{Detach: &directory.KeyOf{Name: record.Identity, Key: k}}, true
	}
	return directory.Change{}, false
}

// isSame reports whether the identity with a person's name is that person: one key counts for both.
func (d *planner) isSame(p *people.Person) bool {
	return slices.ContainsFunc(p.Keys(), func(k key.Public) bool {
		record, _ := d.Record(k)
		return record.Identity == p.Name && record.State == directory.Current
	})
}

// update gives an identity the teams, validity and keys of its person.
func (d *planner) update(s step, p *people.Person, known directory.Identity) step {
	if known.Kind != directory.Client {
		return s
	}

	roles := rolesOf(p, slices.DeleteFunc(slices.Clone(known.Roles), d.isTeam))
	since := sinceOf(p, known.Since)
	if !slices.Equal(roles, known.Roles) || since != known.Since {
		known.Roles = roles
		known.Since = since
		return d.addIfAllowed(s, directory.Change{Add: &known}) // by itself, so that no key which is refused holds it up
	}

	for _, k := range p.Keys() {
		switch record, taken := d.Record(k); {
		case !taken && k != d.Founder.Key:
			s = d.addIfAllowed(s, directory.Change{Attach: &directory.KeyOf{Name: p.Name, Key: k}, Kept: p.Kept && k == p.Key})
		case record.Identity != p.Name:
			s.trouble = fmt.Sprintf("its Directory has the key %s of %s under another name", k.Short(), p.Name)
		}
	}
	return s
}

// restore gives a revoked identity the new key of a person who was restored. Anybody whom the repository's
// administrators have revoked stays out, as does somebody else of that name.
func (d *planner) restore(s step, p *people.Person) step {
	wasKept := func(k key.Public) bool {
		record, _ := d.Record(k)
		return record.Identity == p.Name && record.Kept
	}

	switch _, known := d.Record(p.Key); {
	case !slices.ContainsFunc(d.granted, p.In):
	case !known && slices.ContainsFunc(p.Former, wasKept):
		return d.addIfAllowed(s, directory.Change{Rotate: &directory.Rotation{Name: p.Name, Key: p.Key}, Kept: p.Kept})
	default:
		s.trouble = "its Directory has revoked " + p.Name
	}
	return s
}

// grantsMore reports whether the Directory has a person's key in a team that the person is not in.
func (d *planner) grantsMore(p *people.Person, k key.Public) bool {
	record, _ := d.Record(k)
	known := d.Identity(record.Identity)
	if known == nil || known.Name != p.Name || k == d.Owner.Key {
		return false
	}
	return slices.ContainsFunc(known.Roles, func(role string) bool {
		return slices.Contains(d.granted, role) && d.isTeam(role) && !p.In(role)
	})
}
