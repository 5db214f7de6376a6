// Package dirsync keeps the Directories of a host's repositories in step with the host's people, so that a
// clone can be verified without the host. A team is a role in a Directory. A Directory lists the members of
// each team that it grants a right, with their keys and teams, and revokes people who have left.
//
// The package gives no person a right. It does not touch the owner, servers, roles that are not teams, or an
// identity that shares only its name with one of the host's people. If the owner is one of these people,
// their other keys become administrators.
package dirsync

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"aergo/consensus/directory"
	"aergo/ops/admin"
	"aergo/ops/proposal"
	"aergo/repo"
	"aergo/repo/editions"
	"aergo/repo/key"
	"aergo/server/people"
)

// planner computes the changes that bring a Directory up to date with the registry.
type planner struct {
	*directory.Directory
	edition uint64 // edition of the Directory's next block
	granted []string
	isTeam  func(role string) bool
	awaited map[key.Public]uint64 // see findAwaited
}

// step holds the next Directory changes for one person. Applying a step may make another step possible.
type step struct {
	person  string
	changes []directory.Change
	trouble error // describes a change that cannot be made; nil if there is none
}

// grantedTeams returns the roles to which a Directory grants any right.
func grantedTeams(d *directory.Directory) []string {
	var teams []string
	for _, g := range d.Grants() {
		if team, ok := strings.CutPrefix(g.Subject, directory.RolePrefix); ok {
			teams = append(teams, team)
		}
	}
	return teams
}

// subjects returns whose changes concern the Directory, spelled as in a grant: its owner, its identities, and
// the teams that it grants a right.
func (d *planner) subjects() []string {
	all := []string{d.Owner.Name}
	for _, who := range d.Identities() {
		all = append(all, who.Name)
	}
	for _, team := range d.granted {
		all = append(all, directory.RolePrefix+team)
	}
	return all
}

// next returns the next step for a person. The step has no changes if the Directory is as up to date about
// the person as it can be.
func (d *planner) next(p *people.Person) step {
	s := step{person: p.Name, trouble: d.explainAwaited(p)}
	if c, found := d.retire(p); found {
		return d.addIfAllowed(s, c)
	}

	known := d.Identity(p.Name)
	switch {
	case p.Name == d.Owner.Name && (slices.Contains(p.Keys(), d.Owner.Key) || slices.Contains(p.Former, d.Owner.Key)):
		if p.Left {
			s.trouble = errors.New(p.Name + " is revoked, but still owns it")
		} else if slices.Contains(p.Keys(), d.Owner.Key) {
			s.changes = d.enrollOwnersKey(p)
		}
	case p.Left && slices.ContainsFunc(p.LastKeys, d.awaits):
		return d.update(s, p, *known)
	case p.Left:
		if known != nil && known.Key != (directory.Key{}) {
			s.trouble = fmt.Errorf("%s is revoked, but its Directory has this name with another key; run aergo directory revoke %[1]s", p.Name)
		}
	case known != nil && d.isSamePerson(p):
		return d.update(s, p, *known)
	case known != nil && known.Key == (directory.Key{}):
		return d.restore(s, p)
	case !slices.ContainsFunc(d.granted, p.In):
	case known != nil:
		s.trouble = fmt.Errorf("its Directory has a different %s; if that is the same person, run aergo people key %[1]s %x", p.Name, known.Key)
	default:
		return d.addIfAllowed(s, d.admissionChange(p, d.granted))
	}
	return s
}

// findAwaited returns the keys of leavers and of ended tokens that have signed open proposals, each with the
// number of one. No block applies the transactions of a revoked key, so these stay until the proposals end,
// unless they are those of a program that a thief could sign as.
func (d *planner) findAwaited(ctx context.Context, r *repo.Repo, all []*people.Person) map[key.Public]uint64 {
	var last []key.Public
	stolen := slices.DeleteFunc(slices.Clone(all), func(p *people.Person) bool { return !p.Left || len(p.LastKeys) > 0 })
	for _, p := range all {
		if slices.ContainsFunc(stolen, func(q *people.Person) bool { return slices.Contains(p.Holders, q.Name) }) {
			continue
		}
		for _, k := range p.LastKeys {
			if record, _ := d.Record(k); record.State == directory.Current && record.Identity == p.Name && p.Name != d.Owner.Name {
				last = append(last, k)
			}
		}
	}
	if len(last) == 0 {
		return nil
	}

	signers, _ := proposal.FindSigners(ctx, r.Inside()) // unreadable proposals must not hold up a revocation
	maps.DeleteFunc(signers, func(k key.Public, _ uint64) bool { return !slices.Contains(last, k) })
	return signers
}

func (d *planner) awaits(k key.Public) bool { return d.awaited[k] > 0 }

// explainAwaited says which key of p is not revoked yet, if any.
func (d *planner) explainAwaited(p *people.Person) error {
	at := slices.IndexFunc(p.LastKeys, d.awaits)
	if at < 0 {
		return nil
	}
	what, command := "the key of "+p.Name+" has no rights", "revoke "+p.Name+" --stolen"
	if !p.Left {
		what, command = "the key of an ended token of "+p.Name+" is refused", "key "+p.Name+" "+p.LastKeys[at].Short()+" --remove"
	}
	return fmt.Errorf("%s, and is revoked once proposal %d is merged or closed; if it was stolen, run aergo people %s",
		what, d.awaited[p.LastKeys[at]], command)
}

// admissionChange returns the change that makes a person known to a Directory. If the repository comes from
// one that had the person, their name is free only for a key that they had there. The others follow.
func (d *planner) admissionChange(p *people.Person, granted []string) directory.Change {
	who := &directory.Identity{Name: p.Name, Kind: directory.Client, Key: p.Key, Roles: rolesOf(p, nil, granted), Since: sinceOf(p, 0)}
	for _, k := range p.Keys() {
		if d.Source().Bearer(k).Name == p.Name {
			who.Key = k
			break
		}
	}
	return directory.Change{Add: who, Kept: p.Kept && who.Key == p.Key}
}

// enrollOwnersKey returns the changes for the next key of the owner that the Directory lacks, if any.
func (d *planner) enrollOwnersKey(p *people.Person) []directory.Change {
	for _, k := range p.Keys() {
		if _, isListed := d.Record(k); !isListed && k != d.Owner.Key && editions.Of(d.edition).AdditionalKeys {
			return admin.Enroll(d.Directory, p.Name, k, p.Kept && k == p.Key).Changes
		}
	}
	return nil
}

// rolesOf returns a person's sorted roles for a Directory. localRoles are roles that the Directory has
// assigned by itself, which are kept. If not all teams fit, the granted teams come first, and then the teams
// that an administrator has assigned.
func rolesOf(p *people.Person, localRoles, granted []string) []string {
	roles := slices.Concat(localRoles, p.HolderRoles())
	slices.Sort(roles)
	roles = slices.Compact(roles)
	for _, team := range slices.Concat([]string{people.Everyone}, granted, p.Joined, p.Teams()) {
		if len(roles) < people.MaxRoles && p.In(team) && !slices.Contains(roles, team) {
			roles = append(roles, team)
		}
	}
	slices.Sort(roles)
	return roles
}

// suspensionMillis is 4,400 years. A suspension postpones the start of an identity's validity by that much,
// so that no grant or approval counts for it, even in clones. Unlike a revocation this can be undone, and it
// preserves a start time that an administrator has set.
const suspensionMillis = 1 << 47

// IsSuspended reports whether a host has suspended an identity, as it does for a leaver with a proposal.
func IsSuspended(who directory.Identity) bool { return who.Since&suspensionMillis != 0 }

// sinceOf returns the time from which a person's identity is to be valid. That is sinceMillis with the bit
// suspensionMillis cleared if the person is active. For an inactive person the bit is set, which suspends the
// identity.
func sinceOf(p *people.Person, sinceMillis uint64) uint64 {
	if p.IsActive() {
		return sinceMillis &^ suspensionMillis
	}
	return sinceMillis | suspensionMillis
}

// addIfAllowed adds c to s, the changes planned for one person. If the Directory does not allow c, it records
// the reason in s instead.
func (d *planner) addIfAllowed(s step, c directory.Change) step {
	if err := d.Allows(d.edition, c); err != nil {
		s.trouble = fmt.Errorf("%s: %w", s.person, err)
	} else {
		s.changes = append(s.changes, c)
	}
	return s
}

// retire returns a change that revokes or detaches one of a person's former keys, under whatever name the
// Directory lists it. It returns false if no such change is needed.
func (d *planner) retire(p *people.Person) (directory.Change, bool) {
	for _, k := range p.Former {
		record, known := d.Record(k)
		if !known || record.Identity == d.Owner.Name || d.awaits(k) {
			continue
		}
		// Skip keys that are no longer current in the Directory. The exception is a key that the host kept
		// for a person who has left, and that a repository administrator has replaced: the key's identity
		// still belongs to this person.
		if record.State != directory.Current && !(p.Left && record.Kept && record.State == directory.Rotated) {
			continue
		}

		stays := func(other directory.KeyRecord) bool {
			return d.awaits(other.Key) || other.State == directory.Current && !p.Left && !slices.Contains(p.Former, other.Key)
		}
		if record.State != directory.Current || !slices.ContainsFunc(d.Keys(record.Identity), stays) {
			return directory.Change{Revoke: record.Identity}, true
		}
		return directory.Change{Detach: &directory.KeyOf{Name: record.Identity, Key: k}}, true
	}
	return directory.Change{}, false
}

// isSamePerson reports whether the Directory's identity with p's name is really p, meaning that they share a
// current key.
func (d *planner) isSamePerson(p *people.Person) bool {
	return slices.ContainsFunc(p.Keys(), func(k key.Public) bool {
		record, _ := d.Record(k)
		return record.Identity == p.Name && record.State == directory.Current
	})
}

// update gives an identity the teams, validity and keys of its person. That takes all rights from a leaver.
func (d *planner) update(s step, p *people.Person, known directory.Identity) step {
	if known.Kind != directory.Client && !p.Left {
		return s
	}

	roles := rolesOf(p, slices.DeleteFunc(slices.Clone(known.Roles), d.isTeam), d.granted)
	if slices.ContainsFunc(d.granted, func(team string) bool { return p.In(team) && !slices.Contains(roles, team) }) {
		s.trouble = fmt.Errorf("%s is in more teams with rights here than the %d that a Directory can list", p.Name, people.MaxRoles)
	}
	since := sinceOf(p, known.Since)
	if !slices.Equal(roles, known.Roles) || since != known.Since {
		known.Roles = roles
		known.Since = since
		return d.addIfAllowed(s, directory.Change{Add: &known}) // in its own step, so that a refused key cannot block it
	}

	for _, k := range p.Keys() {
		switch record, taken := d.Record(k); {
		case !taken && k != d.Founder.Key:
			s = d.addIfAllowed(s, directory.Change{Attach: &directory.KeyOf{Name: p.Name, Key: k}, Kept: p.Kept && k == p.Key})
		case record.Identity != p.Name:
			s.trouble = fmt.Errorf("its Directory has the key %s of %s under another name", k.Short(), p.Name)
		}
	}
	return s
}

// restore gives a revoked identity the new key of a person who was restored. An identity that the
// repository's administrators revoked stays revoked, as does a different identity of the same name.
func (d *planner) restore(s step, p *people.Person) step {
	switch _, known := d.Record(p.Key); {
	case !slices.ContainsFunc(d.granted, p.In):
	case !known && d.wasKeptFor(p):
		return d.addIfAllowed(s, directory.Change{Rotate: &directory.Rotation{Name: p.Name, Key: p.Key}, Kept: p.Kept})
	default:
		s.trouble = errors.New("its Directory has revoked " + p.Name)
	}
	return s
}

// wasKeptFor reports whether the identity of p's name has had a key that the host kept for p.
func (d *planner) wasKeptFor(p *people.Person) bool {
	return slices.ContainsFunc(p.Former, func(k key.Public) bool {
		record, _ := d.Record(k)
		return record.Identity == p.Name && record.Kept
	})
}

// grantsMore reports whether the Directory grants rights to k through a team that p is not in.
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
