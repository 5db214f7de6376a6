package people

import (
	"slices"
	"time"

	"aergo/consensus/directory"
	"aergo/internal/lists"
	"aergo/repo/key"
	"aergo/repo/object"
)

// Teams with a special meaning to the host.
const (
	Everyone = "everyone"     // contains all people who have not left
	Admins   = "aergo-admins" // may manage people and teams in the browser
)

// Limits for one person.
const (
	MaxTeams    = 1024
	MaxRoles    = 64 // in a Directory, for teams and holders together
	MaxMachines = 16
	MaxTokens   = 64
)

// Person is a user or a program in the registry. It is immutable: each change creates a new Person.
type Person struct {
	Name     string
	Login    string // the name at the provider, if it differs from Name
	Email    string
	Accounts []string // the person's sign-in accounts; see Account.ID
	Invited  bool     // the next new account with this name is linked to this person
	Left     bool
	// UsesLinks is set once the person has signed in with a link.
	UsesLinks bool

	// Account is the account with which the person last signed in.
	Account string
	// Suspensions lists each [Source] that has suspended the person's access. Unless the list is empty, the
	// person's keys, tokens and sessions are invalid, and the person is in no team.
	Suspensions []Source
	// Profile is the person's profile from a SCIM client, or nil if there is none.
	Profile *Profile

	Key      key.Public // the daemon signs for the person with this key; zero if they have left
	Kept     bool       // Key is stored in the registry's folder, not in the keyring of the daemon's user
	Machines []Machine
	Former   []key.Public // keys that are revoked or removed
	// LastKeys are those of Former with which the person has left, or whose tokens have ended, unless they
	// were stolen. A Directory keeps them for as long as they sign an open proposal.
	LastKeys []key.Public
	Tokens   []Token
	// Holders are the sorted names of the other people who could sign as this person: everyone who has ever
	// added a token or key for this person, and the Holders of each of them. Names are never removed, since
	// the work that was signed meanwhile remains.
	Holders []string

	Joined []string // teams assigned by an administrator, sorted
	Groups []string // teams from the last sign-in, sorted
	Lost   []string // teams that the person has been taken out of at some time

	Memberships []string // IDs of the SCIM groups that the person is in
	Provisioned []string // teams that Memberships map to, sorted

	// Sessions is a value that changes whenever the person is signed out of all sessions.
	Sessions uint64
	// Ended has the IDs of the sessions that the person has signed out of one by one.
	Ended []string
}

// Machine describes a signing key that a person stores on their own computer.
type Machine struct {
	Key   key.Public `json:"key"`
	Label string     `json:"label"`
	Added time.Time  `json:"added"`

	Parent Parent `json:"parent,omitzero"`
	// IsOfToken says that the key is derived from its Parent. Such a key does not count towards MaxMachines.
	IsOfToken bool `json:"of_token,omitempty"`
}

// Token is the metadata of a token. The secret itself is not stored.
type Token struct {
	ID    string    `json:"id"`
	Label string    `json:"label"`
	Added time.Time `json:"added"`
	Until time.Time `json:"until,omitzero"`

	Parent Parent `json:"parent,omitzero"`
}

// Identity returns the identity that the person's requests act as.
func (p *Person) Identity() object.Identity { return object.Identity{Name: p.Name, Key: p.Key} }

// Teams returns the person's teams except Everyone, sorted. It returns nil if the person is not active.
func (p *Person) Teams() []string {
	if !p.IsActive() {
		return nil
	}
	return sortedSet(slices.Concat(p.Joined, p.Groups, p.Provisioned))
}

// HolderRoles returns a Directory role for each name in p.Holders. With these roles a Directory records who
// else can sign as p.
func (p *Person) HolderRoles() []string {
	return lists.Map(p.Holders, func(name string) string { return directory.HolderPrefix + name })
}

// holdersWith returns the value that p.Holders, the other people who could sign as p, has after the person
// maker adds a token or key for p. maker is nil for the host's operator.
func (p *Person) holdersWith(maker *Person) []string {
	if maker == nil || maker.Name == p.Name {
		return p.Holders
	}
	all := sortedSet(slices.Concat(p.Holders, maker.Holders, []string{maker.Name}))
	return without(all, func(name string) bool { return name == p.Name })
}

// IsActive reports whether the person has neither left nor been suspended.
func (p *Person) IsActive() bool { return !p.Left && len(p.Suspensions) == 0 }

// IsProgram reports whether p is an account for a program: it cannot sign in, and can authenticate only with
// the tokens that administrators create.
func (p *Person) IsProgram() bool {
	return len(p.Accounts) == 0 && !p.Invited && !p.UsesLinks && p.Kept
}

// fitsTeams reports whether the union of the lists has at most MaxTeams teams.
func fitsTeams(teams ...[]string) bool { return len(sortedSet(slices.Concat(teams...))) <= MaxTeams }

// In reports whether the person is in a team.
func (p *Person) In(team string) bool {
	return p.IsActive() &&
		(team == Everyone || slices.Contains(p.Joined, team) || slices.Contains(p.Groups, team) || slices.Contains(p.Provisioned, team))
}

// Keys returns the person's current keys, starting with the key that the daemon signs with.
func (p *Person) Keys() []key.Public {
	if p.Left {
		return nil
	}

	return append([]key.Public{p.Key}, lists.Map(p.Machines, func(m Machine) key.Public { return m.Key })...)
}

// Has reports whether k is a current key of the person, and the person is active.
func (p *Person) Has(k key.Public) bool {
	return p.IsActive() && (k == p.Key || slices.ContainsFunc(p.Machines, func(m Machine) bool { return m.Key == k }))
}

func (p *Person) hasRoomForMachine() bool {
	return len(without(p.Machines, func(m Machine) bool { return m.IsOfToken })) < MaxMachines
}

func (p *Person) tokenIndex(id string) int {
	return slices.IndexFunc(p.Tokens, func(t Token) bool { return t.ID == id })
}

// sortedSet returns names sorted and without duplicates.
func sortedSet(names []string) []string { return slices.Compact(slices.Sorted(slices.Values(names))) }

// with returns a copy of list with more appended. It never modifies list, which earlier Persons share.
func with[T any](list []T, more ...T) []T { return slices.Concat(list, more) }

// without returns a copy of list without the elements for which remove returns true.
func without[T any](list []T, remove func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(list), remove)
}
