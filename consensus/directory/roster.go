package directory

import (
	"maps"
	"math"
	"slices"
	"strings"

	"aergo/repo/key"
)

// From edition 2 on, contracts know people by the roster of the Directory that a block cites. A clone's
// roster is that of its source, with the identities that the clone has added itself. DIRECTORY.md has the
// rules.

// Forever is the time until which a key bears its name if it has not been replaced.
const Forever = math.MaxUint64

// Bearer is the name that a key stands for.
type Bearer struct {
	Name  string // empty for a stranger
	Until uint64 // last time of a block, in milliseconds since the Unix epoch, in which it does
}

// Person is the holder of a name, with the Directory that has their permissions.
type Person struct {
	*Identity
	In *Directory
}

// At returns what a person may do on all branches at a time, and false for one who has no key or does not
// count then.
func (p Person) At(atMillis uint64) (Permission, bool) {
	if p.Key == (Key{}) || !p.isValidAt(atMillis) {
		return None, false
	}
	return p.In.Permission(p.Key, AnyBranch, atMillis), true
}

// roster is the names of a Directory. It is immutable once it is made.
type roster struct {
	bearers map[Key]Bearer
	people  map[string]Person
	taken   map[string]string // all names that are or were somebody's, by their folded form
}

// foldCase returns the form that is common to names which differ only in case. Names are ASCII.
func foldCase(name string) string { return strings.ToLower(name) }

// Source returns the newest block of the upstream Directory that this one knows, and nil if it is no clone's.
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

// Person returns the holder of a name that Bearer returns, and false if there is none.
func (d *Directory) Person(name string) (Person, bool) {
	p, known := d.roster().people[name]
	return p, known
}

// IsSameToContracts reports whether contracts learn the same from two blocks of one Directory.
func (d *Directory) IsSameToContracts(other *Directory) bool {
	sameRoles := func(a, b *Identity) bool {
		return a.Since == b.Since && a.Until == b.Until && slices.Equal(a.Roles, b.Roles)
	}
	return maps.EqualFunc(d.keys, other.keys, func(a, b *KeyRecord) bool { return *a == *b }) &&
		maps.EqualFunc(d.identities, other.identities, sameRoles) &&
		slices.Equal(d.grants, other.grants) && d.limits == other.limits &&
		slices.EqualFunc(d.protections, other.protections, (*Protection).Equal) && // for those who review in a clone
		d.Governor() == other.Governor() && slices.Equal(d.volumes, other.volumes) && // for those who read files
		(d.Upstream == nil || d.Source().ID == other.Source().ID)
}

// roster returns the names of a Directory, and none for nil.
func (d *Directory) roster() *roster {
	if d == nil {
		return &roster{}
	}
	d.once.Do(func() { d.known = d.makeRoster() })
	return d.known
}

// member is an identity with all its keys, the oldest first.
type member struct {
	*Identity
	keys    []KeyRecord
	founder bool
	listed  bool // it has a row, which the founder of a young Directory has not
}

// members returns the founder and the identities, in an order that is always the same.
func (d *Directory) members() []member {
	keys := map[string][]KeyRecord{}
	for _, r := range d.keys {
		keys[r.Identity] = append(keys[r.Identity], *r)
	}

	var all []member
	first := d.keys[d.Founder.Key]
	if first == nil {
		all = append(all, member{
			Identity: &Identity{Name: d.Founder.Name, Kind: Client, Key: d.Founder.Key},
			keys:     []KeyRecord{{Key: d.Founder.Key, State: Current}},
			founder:  true,
		})
	}
	for _, i := range d.Identities() {
		slices.SortFunc(keys[i.Name], compareKeyAge)
		all = append(all, member{Identity: i, keys: keys[i.Name], founder: first != nil && first.Identity == i.Name, listed: true})
	}
	return all
}

// nameIn returns the name that a roster has for one of the member's keys, and an empty one for none.
func (m *member) nameIn(r *roster) string {
	for _, k := range m.keys {
		if b, known := r.bearers[k.Key]; known {
			return b.Name
		}
	}
	return ""
}

// assignsName reports whether a member's name here is assigned by this Directory, and not inherited from
// upstream.
func (d *Directory) assignsName(m *member) bool {
	source := d.Source().roster()
	switch {
	case key.CheckName(m.Name) != nil: // a genesis may call its producer anything, even contract:bank
		return false
	case d.Upstream == nil:
		return true
	case m.founder: // whoever clones can choose any name
		return m.listed && m.nameIn(source) == "" && source.taken[foldCase(m.Name)] == ""
	}
	return m.nameIn(source) != m.Name && d.Upstream.roster().taken[foldCase(m.Name)] == ""
}

func (d *Directory) makeRoster() *roster {
	source, members := d.Source().roster(), d.members()
	r := &roster{bearers: map[Key]Bearer{}, people: map[string]Person{}, taken: map[string]string{}}

	// A name that was given here is not lost to somebody whom the source has given it later.
	given := map[string]bool{}
	for i := range members {
		if m := &members[i]; d.assignsName(m) {
			given[m.Name], r.taken[foldCase(m.Name)] = true, m.Name
		}
	}

	maps.Copy(r.taken, source.taken)
	for k, b := range source.bearers {
		if !given[b.Name] {
			r.bearers[k], r.people[b.Name] = b, source.people[b.Name]
		}
	}

	for i := range members {
		m := &members[i]
		switch name := m.nameIn(source); {
		case name != "" && !given[name]:
			r.add(m, name)
			if !m.founder { // who owns a clone has no more rights by that in the eyes of a contract
				r.people[name] = Person{m.Identity, d}
			}
		case d.assignsName(m):
			r.add(m, m.Name)
			r.people[m.Name] = Person{m.Identity, d}
		}
	}
	return r
}

// add has the keys of a member bear a name. One that the source has replaced stays replaced.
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
