// Package invite describes the links with which a host lets people and their devices in, and implements the
// protocol by which commands make, list, withdraw and accept them. PROTOCOL.md specifies it.
//
// The package checks no rights and stores nothing; server/people does.
package invite

import (
	"strings"
	"time"
)

// OperatorPrefix begins the name under which a host's operator acts. No person's name has a colon.
const OperatorPrefix = "operator:"

// Kind says what an invitation does for the person who accepts it.
type Kind string

// The kinds of invitations.
const (
	Newcomer Kind = "person"   // adds a person to the host
	Device   Kind = "device"   // signs in a further browser or computer of a person
	Recovery Kind = "recovery" // is like Device, but an administrator makes it, and it signs out all other browsers
)

// Invitation is a link without its secret.
type Invitation struct {
	ID    string    `json:"id"`
	Kind  Kind      `json:"kind"`
	Name  string    `json:"name"` // empty for a host's first administrator, who chooses it
	By    string    `json:"by"`
	Until time.Time `json:"until"`

	IsAdmin    bool   `json:"admin,omitempty"`      // the person will manage the host's people
	Repository string `json:"repository,omitempty"` // the repository in which the person gets May
	May        string `json:"may,omitempty"`
}

// Verb is the action of a request.
type Verb string

// The verbs. Show and Accept need only the secret of a link, and Prepare an administrator of the repository;
// the others need a person of the host.
const (
	Create   Verb = "create"
	List     Verb = "list"
	Withdraw Verb = "withdraw"
	Show     Verb = "show"
	Accept   Verb = "accept"
	Prepare  Verb = "prepare" // checks a grant to Name on Branches, which the caller is about to sign
)

// Request asks a host to do something with invitations.
type Request struct {
	Verb       Verb   `json:"verb"`
	Repository string `json:"repository,omitempty"` // for Create, List and Prepare

	// For Create, Name is the person to invite; without it, the link is for another device of the caller. For
	// Accept, it is the name that a first administrator has chosen.
	Name    string `json:"name,omitempty"`
	May     string `json:"may,omitempty"` // a permission in Repository; the default is write
	IsAdmin bool   `json:"admin,omitempty"`
	// IsSamePerson confirms that Name is the person whom the host or the repository knows by that name.
	IsSamePerson bool `json:"same_person,omitempty"`
	// IsFromPage says that the sender may not know the accounts, so even an exact name confirms nothing.
	IsFromPage bool  `json:"from_page,omitempty"`
	Seconds    int64 `json:"seconds,omitempty"` // the link's lifetime; 0 is the default
	// Origin is the scheme and host by which the caller reaches the host's pages, if it knows them.
	Origin string `json:"origin,omitempty"`

	Branches string `json:"branches,omitempty"` // for Prepare
	ID       string `json:"id,omitempty"`       // for Withdraw
	Secret   string `json:"secret,omitempty"`   // for Show and Accept
}

// Answer is the result of a request.
type Answer struct {
	// Invitation is the one that the request is about. It has no ID if Create has found that the person has
	// an account, and has given them access at once.
	Invitation Invitation `json:"invitation,omitzero"`
	// Link is set by Create. It cannot be shown again.
	Link string `json:"link,omitempty"`
	// Open is set by List.
	Open []Invitation `json:"open,omitempty"`
	// Repositories is set by Show and Accept to the invitation's repository, or else to some that its person
	// can read.
	Repositories []string `json:"repositories,omitempty"`

	// Prepare sets Key if the grant names a person of the host whom the repository does not know yet. IsKept
	// says that the host stores that key.
	Key       string `json:"key,omitempty"`
	IsKept    bool   `json:"kept,omitempty"`
	LacksTeam bool   `json:"lacks_team,omitempty"` // the grant is for a team without members
}

// Maker returns the name of the person who has made the invitation, without the mark of an operator.
func (i Invitation) Maker() string { return strings.TrimPrefix(i.By, OperatorPrefix) }

// Purpose says in a few words what an invitation is for.
func (i Invitation) Purpose() string {
	switch {
	case i.Name == "":
		return "the first administrator"
	case i.Kind == Device:
		return "another device of " + i.Name
	case i.Kind == Recovery:
		return i.Name + ", to sign in again"
	}
	return i.Name
}
