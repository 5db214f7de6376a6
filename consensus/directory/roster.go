package directory

import (
	"maps"
	"math"
	"slices"
	"strings"

	"aergo/repo/key"
)

// From edition 2 on, contracts identify people by a roster, which maps keys to names. It comes from the
// Directory block that the running block's header cites. A clone's roster is the roster of the repository
// that it was cloned from, plus the identities that the clone has added itself. DIRECTORY.md has the rules.

// Forever is the Bearer.Until of a key that has not been replaced.
const Forever = math.MaxUint64

// Bearer is the identity name under which contracts see a signing key, and the time until which the key has
// that name.
type Bearer struct {
	Name  string // empty for an unknown key
	Until uint64 // last block time, in Unix milliseconds, at which the key has the name
}

// Person is the identity that a name belongs to, together with the Directory that records its permissions.
type Person struct {
	*Identity
	In *Directory
}

// At returns the person's permission on all branches at the given time. It returns false if the person has no
// current key, or is not valid at that time.
func (p Person) At(atMillis uint64) (Permission, bool) {
	if p.Key == (Key{}) || !p.isValidAt(atMillis) {
		return None, false
	}
	return p.In.Permission(p.Key, AnyBranch, atMillis), true
}

// roster maps keys to names, and names to people, for one Directory. It is immutable once built.
type roster struct {
	bearers map[Key]Bearer
	people  map[string]Person
	taken   map[string]string // all current and former names, by their foldCase form
}

// foldCase returns the form that is common to names which differ only in case. Names are ASCII.
func foldCase(name string) string { return strings.ToLower(name) }

// Source returns the newest block of the upstream Directory that d knows, or nil if the repository is not a
// clone.
func (d *Directory) Source() *Directory {
	if d.followed != nil {
		return d.followed
	}
	return d.Upstream
}

// Bearer returns the name by which contracts know a key. A revoked key keeps its name: whether its
// transactions enter a block is decided before they run.
func (d *Directory) Bearer(k Key) Bearer {
	if b, known := d.roster().bearers[k]; known {
		return b
	}
	return Bearer{Until: Forever}
}

// Person returns the person whom contracts know by the given name (see [Directory.Bearer]). It returns false
// if nobody has that name.
func (d *Directory) Person(name string) (Person, bool) {
	p, known := d.roster().people[name]
	return p, known
}

// IsSameToContracts reports whether two blocks of one Directory give contracts the same information.
func (d *Directory) IsSameToContracts(other *Directory) bool {
	sameRoles := func(a, b *Identity) bool {
		return a.Name == b.Name && a.Since == b.Since && a.Until == b.Until && slices.Equal(a.Roles, b.Roles)
	}
	return slices.Equal(d.KeyRecords(), other.KeyRecords()) && slices.EqualFunc(d.Identities(), other.Identities(), sameRoles) &&
		slices.Equal(d.Grants(), other.Grants()) && d.limits == other.limits &&
		slices.EqualFunc(d.protections, other.protections, (*Protection).Equal) && // needed by reviewers in a clone
		d.Governor() == other.Governor() && slices.Equal(d.volumes, other.volumes) && // needed by readers of files
		(d.Upstream == nil || d.Source().ID == other.Source().ID)
}

// roster returns the Directory's maps from keys to names and from names to people, which it builds on first
// use. For a nil Directory the maps are empty.
func (d *Directory) roster() *roster {
	if d == nil {
		return &roster{}
	}
	d.rosterOnce.Do(func() { d.cachedRoster = d.makeRoster() })
	return d.cachedRoster
}

// member is an identity with all its keys, the oldest first.
type member struct {
	*Identity
	keys    []KeyRecord
	founder bool
	listed  bool // has a row in the Directory, which the founder may lack at first
}

// members returns the founder and the identities, in a deterministic order.
func (d *Directory) members() []member {
	var all []member
	first := d.record(d.Founder.Key)
	if first == nil {
		all = append(all, member{
			Identity: &Identity{Name: d.Founder.Name, Kind: Client, Key: d.Founder.Key},
			keys:     []KeyRecord{{Key: d.Founder.Key, State: Current}},
			founder:  true,
		})
	}
	for _, i := range d.Identities() {
		all = append(all, member{Identity: i, keys: d.Keys(i.Name), founder: first != nil && first.Identity == i.Name, listed: true})
	}
	return all
}

// nameIn returns the name under which the [roster] r lists one of m's keys, or "" if r lists none of these
// keys.
func (m *member) nameIn(r *roster) string {
	for _, k := range m.keys {
		if b, known := r.bearers[k.Key]; known {
			return b.Name
		}
	}
	return ""
}

// assignsName reports whether the name that the member m has in d is assigned by d itself, and not inherited
// from the Directory of the upstream repository.
func (d *Directory) assignsName(m *member) bool {
	source := d.Source().roster()
	switch {
	case key.CheckName(m.Name) != nil: // a genesis may give its producer any name, even contract:bank
		return false
	case d.Upstream == nil:
		return true
	case m.founder: // the person who clones can choose any name
		return m.listed && m.nameIn(source) == "" && source.taken[foldCase(m.Name)] == ""
	}
	return m.nameIn(source) != m.Name && d.Upstream.roster().taken[foldCase(m.Name)] == ""
}

func (d *Directory) makeRoster() *roster {
	source, members := d.Source().roster(), d.members()
	r := &roster{bearers: map[Key]Bearer{}, people: map[string]Person{}, taken: map[string]string{}}

	// A name that this Directory has assigned stays with its holder, even if the upstream Directory later
	// gives the name to another person.
	assignedHere := map[string]bool{}
	for i := range members {
		if m := &members[i]; d.assignsName(m) {
			assignedHere[m.Name], r.taken[foldCase(m.Name)] = true, m.Name
		}
	}

	maps.Copy(r.taken, source.taken)
	for k, b := range source.bearers {
		if !assignedHere[b.Name] {
			r.bearers[k], r.people[b.Name] = b, source.people[b.Name]
		}
	}

	for i := range members {
		m := &members[i]
		switch name := m.nameIn(source); {
		case name != "" && !assignedHere[name]:
			r.add(m, name)
			if !m.founder { // owning a clone gives no additional rights in contracts
				r.people[name] = Person{m.Identity, d}
			}
		case d.assignsName(m):
			r.add(m, m.Name)
			r.people[m.Name] = Person{m.Identity, d}
		}
	}
	return r
}

// add maps all keys of a member to name. A rotated key has the name only until the time that its record
// states. A key that the upstream Directory has replaced keeps its time limit from there, if that limit is
// earlier.
func (r *roster) add(m *member, name string) {
	for _, k := range m.keys {
		until := uint64(Forever)
		if k.State == Rotated {
			until = k.Until
		}
		if b, known := r.bearers[k.Key]; known {
			until = min(until, b.Until)
		}
		r.bearers[k.Key] = Bearer{name, until}
	}
}
