package people

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"aergo/repo/key"
)

// ChangeKind is the kind of a change to the registry.
type ChangeKind string

// The changes that a Request can ask for.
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

// The changes that the registry records by itself, without a Request.
const (
	SignIn ChangeKind = "sign-in" // a sign-in added a person or account, or changed the email or groups
	Note   ChangeKind = "note"    // records a change outside the registry

	EndSession ChangeKind = "end-session" // one browser has signed out

	// Changes of links. Entry.Person is the invited person, who may not exist yet.
	AddLink    ChangeKind = "add-link"
	RemoveLink ChangeKind = "remove-link"
	UseLink    ChangeKind = "use-link"

	SetGroups ChangeKind = "groups" // the provider reported new groups outside a successful sign-in
	Suspend   ChangeKind = "suspend"
	Resume    ChangeKind = "resume"

	// Changes by a SCIM client. For SetGroup and RemoveGroup, Entry.Person is the group's name.
	Provision   ChangeKind = "provision"
	SetGroup    ChangeKind = "set-group"
	RemoveGroup ChangeKind = "remove-group"
	JoinGroup   ChangeKind = "join-group"
	LeaveGroup  ChangeKind = "leave-group"
)

// Entry is one change in the journal.
type Entry struct {
	N      uint64     `json:"n"` // sequence number, from 1
	Time   time.Time  `json:"time"`
	By     string     `json:"by"`
	Verb   ChangeKind `json:"verb"`
	Person string     `json:"person"`

	Teams   []string   `json:"teams,omitempty"`
	Key     key.Public `json:"key,omitzero"`
	Own     bool       `json:"own,omitempty"` // Key is in the keyring of the daemon's user
	Invited bool       `json:"invited,omitempty"`
	Stolen  bool       `json:"stolen,omitempty"`
	Login   string     `json:"login,omitempty"`
	Typed   string     `json:"typed,omitempty"` // the name of an added person, as it was typed
	Account string     `json:"account,omitempty"`
	Email   string     `json:"email,omitempty"`
	Token   string     `json:"token,omitempty"` // the token's ID; with a Key, if that comes or ends with it
	Hash    string     `json:"hash,omitempty"`  // the hash of a token or link; omitted by History
	Until   time.Time  `json:"until,omitzero"`
	Label   string     `json:"label,omitempty"` // label of a key or token; otherwise the reason

	Session    string   `json:"session,omitempty"` // the ID of the session that has ended
	Link       *Link    `json:"link,omitempty"`
	Parent     Parent   `json:"parent,omitzero"`      // of a key or token
	Source     Source   `json:"source,omitempty"`     // of a suspension
	Profile    *Profile `json:"profile,omitempty"`    // omitted by History
	Group      Group    `json:"group,omitzero"`       // only the ID for JoinGroup and LeaveGroup
	Repository string   `json:"repository,omitempty"` // the repository that a Note is about
	Act        string   `json:"act,omitempty"`        // the action on Repository; empty for a webhook change
}

// Words describes the change in a sentence, without its author and time.
func (e Entry) Words() string {
	teams := "no team"
	if len(e.Teams) > 0 {
		teams = "@" + strings.Join(e.Teams, ", @")
	}

	var text string
	switch e.Verb {
	case Note:
		return e.Person + " " + e.Label
	case AddLink:
		return "the link " + e.Link.ID + " was made for " + e.Link.Purpose()
	case RemoveLink:
		return "the link " + e.Link.ID + " for " + e.Link.Purpose() + " was withdrawn"
	case UseLink:
		text = "used the link " + e.Link.ID
	case Add:
		text = "was added, in " + teams
		if e.Invited {
			text += ", and invited to sign in"
		}
	case Invite:
		text = "was invited to sign in"
	case SignIn:
		text = "signed in, in " + teams
	case SetGroups:
		text = "has groups at the provider that stand for " + teams
	case Join, JoinGroup:
		text = "joined " + teams
	case Leave, LeaveGroup:
		text = "left " + teams
	case AddKey:
		text = "was given the key " + e.Key.Short()
	case RemoveKey:
		text = "lost the key " + e.Key.Short()
	case AddToken:
		text = "was given the token " + e.Token
	case RemoveToken:
		text = "lost the token " + e.Token
	case SetMail:
		text = "has the new mail address " + e.Email
	case SignOut:
		text = "was signed out"
	case EndSession:
		text = "signed out in one browser"
	case Revoke:
		text = "was revoked"
		if e.Stolen {
			text += ", with stolen keys"
		}
	case Restore:
		text = "was restored"
	case Suspend:
		text = "was suspended"
	case Resume:
		text = "had a suspension lifted"
	case Provision:
		text = "was provisioned"
	case SetGroup:
		text = "is a group that stands for " + teams
	case RemoveGroup:
		text = "is no longer a group"
	}

	if e.Label != "" {
		text += " (" + e.Label + ")"
	}
	return e.Person + " " + text
}

// state is the result of applying a journal's entries in order.
type state struct {
	last     uint64
	people   map[string]*Person    // by the name in lower case
	keys     map[key.Public]string // name of each key's current or former owner
	ofTokens map[key.Public]Parent // the token of each key that is derived from one
	accounts map[string]string
	tokens   map[string]Parent // by hash, including removed tokens
	links    map[string]Link   // by hash, including those that are used or have expired
	teams    map[string]bool   // every team that has ever been used

	groups    map[string]Group  // by ID
	userNames map[string]string // names of people, by foldLogin of their Login and their SCIM userName
	spellings map[string]string // see recordSpelling
	children  map[string]bool   // names of people who have had a key or token with a parent
}

func newState() state {
	return state{
		people: map[string]*Person{}, keys: map[key.Public]string{}, accounts: map[string]string{},
		tokens: map[string]Parent{}, links: map[string]Link{}, teams: map[string]bool{Everyone: true},
		groups: map[string]Group{}, userNames: map[string]string{}, spellings: map[string]string{}, children: map[string]bool{},
		ofTokens: map[key.Public]Parent{},
	}
}

// person returns the person with a name, ignoring case, or nil.
func (s *state) person(name string) *Person { return s.people[strings.ToLower(name)] }

// apply applies the next entry. It checks only enough to keep the state consistent, since the entry was
// validated when it was written.
func (s *state) apply(e Entry) error {
	known := s.person(e.Person)
	switch {
	case e.N != s.last+1:
		return fmt.Errorf("it has the unexpected number %d", e.N)
	case e.Verb == Note:
		s.last = e.N
		return nil
	case e.Verb == SetGroup, e.Verb == RemoveGroup:
		s.applyGroup(e)
		return nil
	case e.Link == nil && (e.Verb == AddLink || e.Verb == RemoveLink || e.Verb == UseLink):
		return errors.New("it names no link")
	case e.Verb == AddLink, e.Verb == RemoveLink:
		s.applyLink(e)
		return nil
	case known == nil && (e.Verb != Add && e.Verb != SignIn || e.Key.IsZero()):
		return fmt.Errorf("it refers to %q, who was never added", e.Person)
	case known == nil:
		known = &Person{Name: e.Person, Login: e.Login, Key: e.Key, Kept: !e.Own}
		s.recordSpelling(e.Person, cmp.Or(e.Typed, e.Login))
	}

	p := *known
	if !p.apply(e) {
		return fmt.Errorf("this version of aergo does not support the action %q", e.Verb)
	}

	if e.Verb == AddToken || e.Verb == AddKey {
		p.Holders = p.holdersWith(s.person(e.By))
	}
	if e.Verb == JoinGroup || e.Verb == LeaveGroup {
		p.Provisioned = s.teamsOfGroups(p.Memberships)
	}
	p.Lost = with(p.Lost, without(known.Teams(), func(team string) bool { return p.In(team) || slices.Contains(p.Lost, team) })...)
	if known.Profile != nil {
		delete(s.userNames, foldLogin(known.Profile.UserName))
	}
	if p.Profile != nil {
		s.userNames[foldLogin(p.Profile.UserName)] = p.Name
	}
	if p.Login != "" {
		s.userNames[foldLogin(p.Login)] = p.Name
	}
	if e.Parent != (Parent{}) {
		s.children[p.Name] = true
	}

	s.last, s.people[strings.ToLower(p.Name)] = e.N, &p
	if !e.Key.IsZero() {
		s.keys[e.Key] = p.Name
	}
	if e.Verb == AddKey && e.Token != "" {
		s.ofTokens[e.Key] = e.Parent
	}
	if e.Account != "" {
		s.accounts[e.Account] = p.Name
	}
	if e.Verb == UseLink {
		s.applyLink(e)
	} else if e.Hash != "" {
		s.tokens[e.Hash] = Parent{p.Name, e.Token}
	}
	if p.Sessions != known.Sessions {
		s.dropLinksOf(p.Name)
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
	case UseLink:
		p.UsesLinks = true
	case SetMail:
		p.Email = e.Email
	case SignIn:
		p.Groups, p.Email, p.Account = sortedSet(e.Teams), e.Email, e.Account
		if !slices.Contains(p.Accounts, e.Account) {
			p.Accounts, p.Invited = with(p.Accounts, e.Account), false
		}
	case SetGroups:
		p.Groups = sortedSet(e.Teams)
	case Suspend:
		p.Suspensions, p.Sessions = with(p.Suspensions, e.Source), e.N
	case Resume:
		p.Suspensions = without(p.Suspensions, func(s Source) bool { return e.Source == "" || s == e.Source })
	case Provision:
		p.Profile, p.Email = e.Profile, cmp.Or(e.Email, p.Email)
	case JoinGroup:
		p.Memberships = sortedSet(with(p.Memberships, e.Group.ID))
	case LeaveGroup: // the last sign-in may have reported the same group
		p.Memberships = without(p.Memberships, func(id string) bool { return id == e.Group.ID })
		p.Groups = without(p.Groups, func(team string) bool { return slices.Contains(e.Teams, team) })
	case Join:
		p.Joined = sortedSet(with(p.Joined, e.Teams...))
	case Leave:
		p.Joined = without(p.Joined, func(team string) bool { return slices.Contains(e.Teams, team) })
	case AddKey:
		p.Machines = with(p.Machines, Machine{e.Key, e.Label, e.Time, e.Parent, e.Token != ""})
	case RemoveKey:
		p.Machines, p.Former = without(p.Machines, func(m Machine) bool { return m.Key == e.Key }), with(p.Former, e.Key)
		p.LastKeys = without(p.LastKeys, func(k key.Public) bool { return k == e.Key })
		if e.Token != "" {
			p.LastKeys = with(p.LastKeys, e.Key)
		}
	case AddToken:
		p.Tokens = with(p.unexpiredTokens(e.Time), Token{e.Token, e.Label, e.Time, e.Until, e.Parent})
	case RemoveToken:
		p.Tokens = without(p.Tokens, func(t Token) bool { return t.ID == e.Token })
	case SignOut:
		p.Sessions, p.Ended = e.N, nil
	case EndSession:
		p.Ended = with(p.Ended, e.Session)
	case Revoke:
		*p = Person{
			Name: p.Name, Login: p.Login, Email: p.Email, Accounts: p.Accounts, Holders: p.Holders, UsesLinks: p.UsesLinks,
			Left: true, Former: with(p.Former, p.Keys()...), LastKeys: with(p.LastKeys, p.Keys()...), Sessions: e.N,
		}
		if e.Stolen {
			p.LastKeys = nil
		}
	case Restore:
		p.Left, p.Key, p.Kept, p.LastKeys = false, e.Key, !e.Own, nil
		p.Former = without(p.Former, func(k key.Public) bool { return k == e.Key })
	default:
		return false
	}
	return true
}
