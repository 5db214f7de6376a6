package people

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"aergo/internal/problem"
	"aergo/repo"
)

// Account is an identity as a sign-in provider reports it.
type Account struct {
	ID     string // never changes, is never given to another, and begins with the provider
	Name   string // that a new person gets
	Email  string // empty if there is none that was verified
	Groups []string
}

// Admit returns the person who holds an account, and sets their teams from its Groups. A new account gets a
// new person, or the one who was invited under its name. The error wraps repo.ErrNotPermitted if the person
// has left, or if the name is taken or invalid.
func (r *Registry) Admit(ctx context.Context, a Account) (*Person, error) {
	provider, _, _ := strings.Cut(a.ID, " ")
	name := a.Name

	_, err := r.write(ctx, "provider:"+provider, func() (Entry, error) {
		p, err := r.findHolder(ctx, a)
		if err != nil {
			return Entry{}, err
		}
		e := Entry{Verb: SignIn, Person: p.Name, Account: a.ID, Email: a.Email, Teams: sortedSet(a.Groups)}
		name = p.Name

		switch {
		case len(sortedSet(with(p.Joined, e.Teams...))) > MaxTeams:
			return e, errNotPermitted("ask the operator to select groups with the setting signin_groups",
				"%s is in more than %d groups", name, MaxTeams)
		case p.Key.IsZero():
			return e, r.assignKey(ctx, &e, false)
		case slices.Contains(p.Accounts, a.ID) && p.Email == a.Email && slices.Equal(p.Groups, e.Teams):
			return Entry{}, nil
		}
		return e, nil
	})
	if err != nil {
		return nil, err
	}
	return r.ByName(name)
}

// findHolder returns the person who is going to hold an account. A new person has no key yet.
func (r *Registry) findHolder(ctx context.Context, a Account) (*Person, error) {
	p, err := viewState(r, func(s *state) *Person { return s.person(s.accounts[a.ID]) })
	isNew := p == nil
	if isNew && err == nil {
		p, err = r.ByName(a.Name)
	}

	switch {
	case err != nil:
		return nil, err
	case p != nil && p.Left:
		return nil, errNotPermitted("ask an administrator to run aergo people restore "+p.Name,
			"the access of %s to this host was revoked", p.Name)
	case p != nil && isNew && !p.Invited:
		return nil, errNotPermitted("if that is you, ask an administrator to run aergo people invite "+p.Name, "the name %s is already taken", p.Name)
	case p != nil:
		return p, nil
	}

	if err := checkName(a.Name); err != nil {
		return nil, errNotPermitted("ask the operator to take names from another field, with oidc_name or ldap_name", "%v", err)
	}
	if r.opts.Own == nil {
		return &Person{Name: a.Name}, nil
	}

	own, err := r.opts.Own.List(ctx)
	if slices.ContainsFunc(own, func(name string) bool { return strings.EqualFold(name, a.Name) }) {
		hint := "if that is you, ask the operator to run aergo people add " + a.Name + " --invite"
		return nil, errNotPermitted(hint, "the name %s belongs to one of the daemon's own keys", a.Name)
	}
	return &Person{Name: a.Name}, err
}

func errNotPermitted(hint, format string, args ...any) error {
	return problem.WithHint(hint, fmt.Errorf("sign-in: %w: %s", repo.ErrNotPermitted, fmt.Sprintf(format, args...)))
}
