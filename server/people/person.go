package people

import (
	"slices"
	"time"

	"aergo/consensus/directory"
	"aergo/repo/key"
	"aergo/repo/object"
)

// The teams that mean something to the host itself.
const (
	Everyone = "everyone"     // has all people who have not left
	Admins   = "aergo-admins" // manages people and teams on the pages
)

// What one person can have.
const (
	MaxTeams    = 63 // with Everyone these are the roles that a Directory allows an identity
	MaxMachines = 16
	MaxTokens   = 64
)

// Person is somebody in the registry, or a program. It is immutable: a change makes another one.
type Person struct {
	Name     string
	Email    string
	Accounts []string // by which the person signs in; see Account.ID
	Invited  bool     // the next new account with this name is this person's
	Left     bool

	// Account is the account of the last sign-in.
	Account string
	// Suspensions are the sources that deny the person access. While there is one, no key, token or session
	// counts, and the person is in no team.
	Suspensions []Source
	// Profile is what a SCIM client has said of the person; nil if none has.
	Profile *Profile

	Key      key.Public // the daemon signs with it; zero if the person has left
	Kept     bool       // it is in the registry's folder, and not among the keys of the daemon's user
	Machines []Machine
	Former   []key.Public // keys that count no more
	Tokens   []Token
	// Holders are the other people who have ever added a token or key of this one, and their holders,
	// ascending. Work that was signed meanwhile stays, so nobody leaves the list.
	Holders []string

	Joined []string // teams that an administrator has given, ascending
	Groups []string // teams that the last sign-in has given, ascending

	Memberships []string // IDs of the SCIM groups that have the person
	Provisioned []string // teams that these groups stand for, ascending

	// Sessions changes when all sessions of the person end.
	Sessions uint64
}

// Machine is a key that a person holds.
type Machine struct {
	Key   key.Public `json:"key"`
	Label string     `json:"label"`
	Added time.Time  `json:"added"`

	Parent Parent `json:"parent,omitzero"`
}

// Token is what the registry knows of a token, which is not the token itself.
type Token struct {
	ID    string    `json:"id"`
	Label string    `json:"label"`
	Added time.Time `json:"added"`
	Until time.Time `json:"until,omitzero"`

	Parent Parent `json:"parent,omitzero"`
}

// Identity returns the identity that the person's requests act as.
func (p *Person) Identity() object.Identity { return object.Identity{Name: p.Name, Key: p.Key} }

// Teams returns the person's teams but Everyone, ascending.
func (p *Person) Teams() []string {
	if !p.IsActive() {
		return nil
	}
	return sortedSet(slices.Concat(p.Joined, p.Groups, p.Provisioned))
}

// HolderRoles returns the roles by which a Directory knows the holders.
func (p *Person) HolderRoles() []string {
	roles := make([]string, len(p.Holders))
	for i, name := range p.Holders {
		roles[i] = directory.HolderPrefix + name
	}
	return roles
}

// holdersWith returns the holders once somebody has added a token or key. maker is nil for the operator.
func (p *Person) holdersWith(maker *Person) []string {
	if maker == nil || maker.Name == p.Name {
		return p.Holders
	}
	all := sortedSet(slices.Concat(p.Holders, maker.Holders, []string{maker.Name}))
	return without(all, func(name string) bool { return name == p.Name })
}

// IsActive reports whether the person has neither left nor been suspended.
func (p *Person) IsActive() bool { return !p.Left && len(p.Suspensions) == 0 }

// fitsTeams reports whether a Directory can list a person with the teams of all three origins.
func fitsTeams(teams ...[]string) bool { return len(sortedSet(slices.Concat(teams...))) <= MaxTeams }

// In reports whether the person is in a team.
func (p *Person) In(team string) bool {
	return p.IsActive() &&
		(team == Everyone || slices.Contains(p.Joined, team) || slices.Contains(p.Groups, team) || slices.Contains(p.Provisioned, team))
}

// Keys returns the keys that count, the daemon's first.
func (p *Person) Keys() []key.Public {
	if p.Left {
		return nil
	}

	keys := []key.Public{p.Key}
	for _, m := range p.Machines {
		keys = append(keys, m.Key)
	}
	return keys
}

// Has reports whether a key is one of the person's that count.
func (p *Person) Has(k key.Public) bool {
	return p.IsActive() && (k == p.Key || p.machineIndex(k) >= 0)
}

func (p *Person) machineIndex(k key.Public) int {
	return slices.IndexFunc(p.Machines, func(m Machine) bool { return m.Key == k })
}

func (p *Person) tokenIndex(id string) int {
	return slices.IndexFunc(p.Tokens, func(t Token) bool { return t.ID == id })
}

// sortedSet returns names in ascending order, each once.
func sortedSet(names []string) []string { return slices.Compact(slices.Sorted(slices.Values(names))) }

// with returns a list with more elements, and leaves the list as it is: earlier Persons share it.
func with[T any](list []T, more ...T) []T { return slices.Concat(list, more) }

// without is with for taking elements out.
func without[T any](list []T, gone func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(list), gone)
}
