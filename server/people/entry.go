package people

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"aergo/repo/key"
)

// ChangeKind is the kind of a change to the registry.
type ChangeKind string

// The changes that can be asked for.
const (
	Add         ChangeKind = "add"
	Invite      ChangeKind = "invite"
	Join        ChangeKind = "join"
	Leave       ChangeKind = "leave"
	AddKey      ChangeKind = "add-key"
	RemoveKey   ChangeKind = "remove-key"
	AddToken    ChangeKind = "add-token"
	RemoveToken ChangeKind = "remove-token"
	SetMail     ChangeKind = "mail"
	SignOut     ChangeKind = "sign-out"
	Revoke      ChangeKind = "revoke"
	Restore     ChangeKind = "restore"
)

// The changes that are recorded otherwise.
const (
	SignIn ChangeKind = "sign-in" // has brought a new person, account, address or groups
	Note   ChangeKind = "note"    // of a change outside the registry
)

// Entry is a change as the journal has it.
type Entry struct {
	N      uint64     `json:"n"` // from 1
	Time   time.Time  `json:"time"`
	By     string     `json:"by"`
	Verb   ChangeKind `json:"verb"`
	Person string     `json:"person"`

	Teams   []string   `json:"teams,omitempty"`
	Key     key.Public `json:"key,omitzero"`
	Own     bool       `json:"own,omitempty"` // the key is one of the daemon's user
	Invited bool       `json:"invited,omitempty"`
	Account string     `json:"account,omitempty"`
	Email   string     `json:"email,omitempty"`
	Token   string     `json:"token,omitempty"` // its id
	Hash    string     `json:"hash,omitempty"`  // of the token; History leaves it out
	Until   time.Time  `json:"until,omitzero"`
	Label   string     `json:"label,omitempty"` // of a key or token; else why the change was made
}

// Words says what has happened, without who did it and when.
func (e Entry) Words() string {
	teams := "no team"
	if len(e.Teams) > 0 {
		teams = "@" + strings.Join(e.Teams, ", @")
	}

	what := map[ChangeKind]string{
		Add: "was added, in " + teams, Invite: "was invited to sign in", SignIn: "signed in, in " + teams,
		Join: "joined " + teams, Leave: "left " + teams,
		AddKey: "was given the key " + e.Key.Short(), RemoveKey: "lost the key " + e.Key.Short(),
		AddToken: "was given the token " + e.Token, RemoveToken: "lost the token " + e.Token,
		SignOut: "was signed out", Revoke: "was revoked", Restore: "was restored", SetMail: "has the new mail address " + e.Email,
	}[e.Verb]
	switch {
	case e.Verb == Note:
		return e.Person + " " + e.Label
	case e.Verb == Add && e.Invited:
		what += ", and invited to sign in"
	}

	if e.Label != "" {
		what += " (" + e.Label + ")"
	}
	return e.Person + " " + what
}

// state is what the entries of a journal come to.
type state struct {
	last     uint64
	people   map[string]*Person    // by the name in lower case
	keys     map[key.Public]string // names of who has or had them
	accounts map[string]string
	tokens   map[string]tokenRef // by hash; those that were removed, too
	teams    map[string]bool     // all that anybody has ever been in
}

// tokenRef says where a token is.
type tokenRef struct{ person, id string }

func newState() state {
	return state{
		people: map[string]*Person{}, keys: map[key.Public]string{}, accounts: map[string]string{},
		tokens: map[string]tokenRef{}, teams: map[string]bool{Everyone: true},
	}
}

// person returns the person with a name, ignoring case, or nil.
func (s *state) person(name string) *Person { return s.people[strings.ToLower(name)] }

// apply takes the next entry. It checks no more than keeps the state whole: the rules were kept when it was
// written.
func (s *state) apply(e Entry) error {
	known := s.person(e.Person)
	switch {
	case e.N != s.last+1:
		return fmt.Errorf("it has the unexpected number %d", e.N)
	case e.Verb == Note:
		s.last = e.N
		return nil
	case known == nil && (e.Verb != Add && e.Verb != SignIn || e.Key.IsZero()):
		return fmt.Errorf("it refers to %q, who was never added", e.Person)
	case known == nil:
		known = &Person{Name: e.Person, Key: e.Key, Kept: !e.Own}
	}

	p := *known
	if !p.apply(e) {
		return fmt.Errorf("this version of aergo does not support the action %q", e.Verb)
	}

	s.last, s.people[strings.ToLower(p.Name)] = e.N, &p
	if !e.Key.IsZero() {
		s.keys[e.Key] = p.Name
	}
	if e.Account != "" {
		s.accounts[e.Account] = p.Name
	}
	if e.Hash != "" {
		s.tokens[e.Hash] = tokenRef{p.Name, e.Token}
	}
	for _, team := range e.Teams {
		s.teams[team] = true
	}
	return nil
}

// apply applies an entry to a copy of a person, and returns false if its kind is unknown.
func (p *Person) apply(e Entry) bool {
	switch e.Verb {
	case Add:
		p.Joined, p.Invited = sortedSet(e.Teams), e.Invited
	case Invite:
		p.Invited = true
	case SetMail:
		p.Email = e.Email
	case SignIn:
		p.Groups, p.Email = sortedSet(e.Teams), e.Email
		if !slices.Contains(p.Accounts, e.Account) {
			p.Accounts, p.Invited = with(p.Accounts, e.Account), false
		}
	case Join:
		p.Joined = sortedSet(with(p.Joined, e.Teams...))
	case Leave:
		p.Joined = without(p.Joined, func(team string) bool { return slices.Contains(e.Teams, team) })
	case AddKey:
		p.Machines = with(p.Machines, Machine{e.Key, e.Label, e.Time})
	case RemoveKey:
		p.Machines, p.Former = without(p.Machines, func(m Machine) bool { return m.Key == e.Key }), with(p.Former, e.Key)
	case AddToken:
		p.Tokens = with(p.Tokens, Token{e.Token, e.Label, e.Time, e.Until})
	case RemoveToken:
		p.Tokens = without(p.Tokens, func(t Token) bool { return t.ID == e.Token })
	case SignOut:
		p.Sessions = e.N
	case Revoke:
		*p = Person{Name: p.Name, Email: p.Email, Accounts: p.Accounts, Left: true, Former: with(p.Former, p.Keys()...), Sessions: e.N}
	case Restore:
		p.Left, p.Key, p.Kept = false, e.Key, !e.Own
		p.Former = without(p.Former, func(k key.Public) bool { return k == e.Key })
	default:
		return false
	}
	return true
}
