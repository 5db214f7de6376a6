package people

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/internal/problem"
	"aergo/repo"
)

// Account is an identity as a sign-in provider reports it.
type Account struct {
	ID     string // permanent and never reused; begins with the provider's name
	Name   string // the name for a new person
	Email  string // empty if there is no verified address
	Groups []string

	FormerID      string   // the ID that earlier releases gave the account, if that was another
	MemberOf      []string // the DNs of all groups, if the provider is an LDAP server
	Ambiguous     []string // group names that also belong to a group which the account is not in
	GroupsUnknown bool     // the provider did not report groups, which differs from having none
	GroupsProblem string   // for the operator: why groups that the provider has sent were not understood
}

// Source identifies the mechanism that has suspended a person. Each source lifts only its own suspension.
type Source string

// The mechanisms that can suspend a person.
const (
	ByProvider Source = "provider"    // the account is gone, or not in the required group
	ByProfile  Source = "scim"        // the user is not active
	ByGroup    Source = "scim-groups" // the user was removed from the required group
)

// suspension returns the journal entry that suspends the person's access on behalf of source, for the given
// reason. If reason is empty, the entry lifts the suspension by source instead. It returns nil if the person
// is already in that state.
func (p *Person) suspension(source Source, reason string) []Entry {
	switch isSuspended := slices.Contains(p.Suspensions, source); {
	case isSuspended == (reason != ""):
		return nil
	case isSuspended:
		return []Entry{{Verb: Resume, Person: p.Name, Source: source}}
	}
	return []Entry{{Verb: Suspend, Person: p.Name, Source: source, Label: reason}}
}

func (a Account) author() string {
	provider, _, _ := strings.Cut(a.ID, " ")
	return "provider:" + provider
}

// teamsFor returns the teams that p belongs to according to the account's groups. If the provider has not
// reported the groups, p's teams stay unchanged. For a team whose group name is ambiguous, p's current
// membership is kept.
func (a Account) teamsFor(p *Person) []string {
	if a.GroupsUnknown {
		return p.Groups
	}
	return sortedSet(with(a.Groups, without(p.Groups, func(team string) bool { return !slices.Contains(a.Ambiguous, team) })...))
}

// Update applies an identity provider's current data about an account, whether or not the account may sign
// in. a.Groups and a.Ambiguous must already be team names. A non-empty refusal suspends the person who holds
// the account. Update does nothing unless that person last signed in with this account.
func (r *Registry) Update(ctx context.Context, a Account, refusal string) error {
	_, err := r.writeAll(ctx, a.author(), func() ([]Entry, error) {
		p, err := viewState(r, func(s *state) *Person { return s.person(s.accounts[a.ID]) })
		if p == nil || p.Left || p.Account != a.ID {
			return nil, err
		}

		teams := a.teamsFor(p)
		if !fitsTeams(p.Joined, p.Provisioned, teams) { // too many teams: apply only the removals
			teams = without(p.Groups, func(team string) bool { return !slices.Contains(teams, team) })
		}
		entries := p.suspension(ByProvider, refusal)
		if !slices.Equal(teams, p.Groups) {
			entries = slices.Insert(entries, 0, Entry{Verb: SetGroups, Person: p.Name, Teams: teams})
		}
		return entries, nil
	})
	return err
}

// Admit returns the person who holds an account, and sets their teams from its Groups. A new account gets a
// new person, or the person who was invited under its name. The error wraps repo.ErrNotPermitted if the
// person has left or is suspended, or if the name is taken or invalid.
func (r *Registry) Admit(ctx context.Context, a Account) (*Person, error) {
	name := a.Name
	_, err := r.writeAll(ctx, a.author(), func() ([]Entry, error) {
		p, err := r.findHolder(ctx, a)
		if err != nil {
			return nil, err
		}
		e := Entry{Verb: SignIn, Person: p.Name, Login: p.Login, Account: a.ID, Email: cmp.Or(a.Email, p.Email), Teams: a.teamsFor(p)}
		name = p.Name

		switch {
		case slices.Contains(p.Suspensions, ByProfile) || slices.Contains(p.Suspensions, ByGroup):
			return nil, errNotPermitted("ask your account administrator for access to this host", "the access of %s is suspended", name)
		case !fitsTeams(p.Joined, p.Provisioned, e.Teams):
			return nil, errNotPermitted("ask the operator to select groups with the setting signin_groups",
				"%s is in more than %d groups", name, MaxTeams)
		case p.Key.IsZero():
			err = r.assignKey(ctx, &e, false)
		case p.Account == a.ID && p.Email == e.Email && slices.Equal(p.Groups, e.Teams):
			return p.suspension(ByProvider, ""), nil
		}
		return append([]Entry{e}, p.suspension(ByProvider, "")...), err
	})
	if errors.Is(err, repo.ErrNotPermitted) {
		err = cmp.Or(r.Update(ctx, a, ""), err)
	}
	if err != nil {
		return nil, err
	}
	return r.ByName(name)
}

// findHolder returns the person to whom the sign-in account a belongs or will be assigned. If that person is
// new to the registry, they have no key yet.
func (r *Registry) findHolder(ctx context.Context, a Account) (*Person, error) {
	p, err := viewState(r, func(s *state) *Person {
		// Only the first sign-in after the upgrade can claim a former ID.
		if p := s.person(s.accounts[a.FormerID]); p != nil && p.Accounts[len(p.Accounts)-1] == a.FormerID {
			return p
		}
		return s.person(s.accounts[a.ID])
	})
	isNew := p == nil
	if isNew && err == nil {
		p, err = r.ByUserName(a.Name)
	}

	switch {
	case err != nil:
		return nil, err
	case p != nil && p.Left:
		return nil, errNotPermitted("ask an administrator to run aergo people restore "+p.Name,
			"the access of %s to this host was revoked", p.Name)
	case p != nil && isNew && (!p.Invited || foldLogin(p.UserName()) != foldLogin(a.Name)):
		return nil, errNotPermitted("if that is you, ask an administrator to run aergo people invite "+p.Name, "the name %s is already taken", p.Name)
	case p != nil:
		return p, nil
	}

	if p, err = r.newPerson(a.Name); err != nil {
		return nil, errNotPermitted("ask the operator to take names from another field, with oidc_name or ldap_name", "%v", err)
	}
	own, err := r.ownName(ctx, p.Name)
	if own != "" {
		hint := "if that is you, ask the operator to run aergo people add " + a.Name + " --invite"
		return nil, errNotPermitted(hint, "the name %s belongs to one of the daemon's own keys", p.Name)
	}
	return p, err
}

func errNotPermitted(hint, format string, args ...any) error {
	return problem.WithHint(hint, fmt.Errorf("sign-in: %w: %s", repo.ErrNotPermitted, fmt.Sprintf(format, args...)))
}
