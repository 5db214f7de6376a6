package signin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"aergo/consensus/directory"
	"aergo/internal/problem"
	"aergo/net/invite"
	"aergo/ops/access"
	"aergo/ops/admin"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/server/people"
	"aergo/server/people/dirsync"
)

// A link gives no more than its maker has. checkMaker is the one place that decides so, and runs twice: when
// the link is made, and again when it is accepted, since the maker may have lost a right in between.

// inviter is the sender of a request about invitations.
type inviter struct {
	*people.Person
	// isDerived is set if the sender has shown a token, or a key that ends with one.
	isDerived bool
}

// AnswerPeer answers a request that the holder of the key k has sent over [invite.Protocol].
func (s *Service) AnswerPeer(ctx context.Context, k key.Public, req invite.Request) (invite.Answer, error) {
	switch req.Verb {
	case invite.Show:
		return s.show(ctx, req.Secret, k)
	case invite.Accept:
		out, _, err := s.accept(ctx, people.Acceptance{Secret: req.Secret, Name: req.Name, Key: k})
		return out, err
	case invite.Prepare:
		return s.prepareGrant(ctx, k, req)
	}

	p, err := s.registry.ByKey(k)
	if err != nil {
		return invite.Answer{}, err
	}
	if p == nil || !p.Has(k) {
		return invite.Answer{}, refuse("ask an administrator of the host to invite you, or run aergo invite on the host itself",
			"your key has no account on this host")
	}
	hasParent := func(m people.Machine) bool { return m.Key == k && m.Parent != people.Parent{} }
	return s.answer(ctx, inviter{p, k == p.Key || slices.ContainsFunc(p.Machines, hasParent)}, req) // only a token stands for p.Key
}

func (s *Service) answer(ctx context.Context, by inviter, req invite.Request) (out invite.Answer, err error) {
	switch req.Verb {
	case invite.Create:
		return s.create(ctx, by, req)
	case invite.List:
		out.Open, err = s.openLinks(ctx, by.Person, req.Repository)
		return out, err
	case invite.Withdraw:
		l, err := s.registry.Withdraw(ctx, by.Name, req.ID, func(l people.Link) bool { return s.mayManage(ctx, by.Person, l) })
		return invite.Answer{Invitation: l.Invitation}, err
	}
	return out, problem.Usagef("ask the operator to install a newer version of aergo", "unknown action %.40q", req.Verb)
}

// openLinks returns the open links that a person may withdraw: those for a repository, if one is named, and
// those for their own devices.
func (s *Service) openLinks(ctx context.Context, p *people.Person, repository string) (open []invite.Invitation, err error) {
	all, err := s.registry.Links()
	for _, l := range all {
		if (repository == "" || l.Repository == repository || l.Name == p.Name) && s.mayManage(ctx, p, l) && !s.isOutdated(ctx, l) {
			open = append(open, l.Invitation)
		}
	}
	return open, err
}

// mayManage reports whether a person may see and withdraw a link.
func (s *Service) mayManage(ctx context.Context, p *people.Person, l people.Link) bool {
	if l.By == p.Name || l.Name == p.Name && l.Kind != invite.Newcomer || p.In(people.Admins) {
		return true
	}
	return l.Repository != "" && s.useAsAdmin(ctx, p, l.Repository, func(*repo.Repo, *directory.Directory) error { return nil }) == nil
}

// create makes a link. A person who has an account needs none to get access to a repository.
func (s *Service) create(ctx context.Context, by inviter, req invite.Request) (invite.Answer, error) {
	l, invitee, err := s.draftLink(ctx, by, req)
	if err != nil {
		return invite.Answer{}, err
	}
	if invitee != nil && l.Repository != "" {
		return invite.Answer{Invitation: l.Invitation}, s.giveAccess(ctx, by.Person, l, invitee)
	}
	if err := s.checkMaker(ctx, by.Person, l); err != nil {
		return invite.Answer{}, err
	}

	origin, err := s.pagesOrigin(req.Origin)
	if err != nil {
		return invite.Answer{}, err
	}
	l, secret, err := s.registry.AddLink(ctx, l, time.Duration(min(max(req.Seconds, -1), 1<<30))*time.Second)
	if err != nil {
		return invite.Answer{}, err
	}
	return invite.Answer{Invitation: l.Invitation, Link: invite.Link{Origin: origin, Secret: secret}.String()}, nil
}

// draftLink returns the link that a request asks for, and its person if they have an account.
func (s *Service) draftLink(ctx context.Context, by inviter, req invite.Request) (l people.Link, invitee *people.Person, err error) {
	l.Invitation = invite.Invitation{Kind: invite.Device, Name: by.Name, By: by.Name}
	if req.Name == "" && by.isDerived {
		return l, nil, refuse("make the link in a browser that is signed in, or ask the operator to run aergo invite "+by.Name,
			"a token cannot sign in another device, which would outlast it")
	}
	if req.Name == "" {
		return l, by.Person, nil
	}

	l.Kind, l.IsAdmin, l.IsSamePerson, l.Typed = invite.Newcomer, req.IsAdmin, req.IsSamePerson, strings.TrimSpace(req.Name)
	if l.Name, err = people.NameFor(req.Name); err != nil {
		return l, nil, err
	}
	if invitee, err = s.registry.ByName(l.Name); err != nil {
		return l, nil, err
	}
	switch {
	case invitee == nil:
	case invitee.Name == by.Name:
		return l, nil, problem.Usagef("to sign in on another device, use your Account page, or leave the name out", "%s is your own name", by.Name)
	case l.IsAdmin:
		return l, nil, problem.Usagef("add them to @"+people.Admins+" on the People page", "%s has an account already", invitee.Name)
	case req.Repository == "" && by.In(people.Admins) && !l.IsSamePerson: // the link would sign in as that person
		return l, nil, dirsync.UnconfirmedError(invitee.Name, "this host has an account of that name")
	case req.Repository == "":
		l.Kind, l.Name = invite.Recovery, invitee.Name
	default:
		l.Name = invitee.Name
	}
	if req.Repository == "" {
		return l, invitee, nil
	}
	return l, invitee, s.addRepository(ctx, by.Person, &l, invitee, req)
}

// addRepository makes l a link into the repository of a request, if that can take the person's name.
func (s *Service) addRepository(ctx context.Context, by *people.Person, l *people.Link, invitee *people.Person, req invite.Request) error {
	may, ok := directory.ParsePermission(cmp.Or(req.May, directory.Write.String()))
	if !ok {
		return problem.Usagef("use read, propose, write or admin", "%.20q is not a permission", req.May)
	}
	return s.useAsAdmin(ctx, by, req.Repository, func(r *repo.Repo, d *directory.Directory) error {
		l.Repository, l.Directory, l.Height, l.May = req.Repository, d.Genesis, d.Height, may.String()
		if invitee != nil {
			return s.checkKnownInvitee(ctx, r, d, *l, invitee, !req.IsFromPage && l.Typed == invitee.Name)
		}

		l.Name = cmp.Or(admin.FindName(d, l.Name), l.Name)
		standIn, err := key.Generate(nil) // the person's key is made when they accept
		if err != nil {
			return err
		}
		_, err = s.follower.Enroll(ctx, r, &people.Person{Name: l.Name, Key: standIn.Public(), Kept: true}, l.IsSamePerson)
		return err
	})
}

// checkKnownInvitee returns an error unless the account of p is to get the permission of l at once. A new
// colleague may have the same name, so the inviter has to say that they mean this person. A command does so
// by spelling the account's name exactly.
func (s *Service) checkKnownInvitee(
	ctx context.Context, r *repo.Repo, d *directory.Directory, l people.Link, p *people.Person, isExact bool,
) error {
	if !p.IsActive() {
		return people.InactiveError(p)
	}
	if !l.IsSamePerson {
		const known = "this host has an account of that name"
		if _, err := s.follower.Enroll(ctx, r, p, false); errors.Is(err, dirsync.ErrUnconfirmed) {
			return dirsync.UnconfirmedError(p.Name, known+", and this repository knows someone of that name by another key")
		}
		if !isExact {
			return dirsync.UnconfirmedError(p.Name, known)
		}
	}
	if may, _ := directory.ParsePermission(l.May); keepsMore(d, p.Name, may) {
		return problem.WithHint("an invitation takes no right away; to give less, change the permission on the host's Access page",
			fmt.Errorf("%w: %s has %s access already", repo.ErrNothing, p.Name, access.GrantedTo(d, p.Name)))
	}
	return nil
}

// keepsMore reports whether more than may is granted to a name. A revoked identity keeps nothing.
func keepsMore(d *directory.Directory, name string, may directory.Permission) bool {
	return access.GrantedTo(d, name) > may && access.Reaches(directory.Grant{Subject: name}, d.Identity(name))
}

// checkMaker returns an error unless a person has all that a link would give, apart from its repository.
func (s *Service) checkMaker(ctx context.Context, maker *people.Person, l people.Link) error {
	switch {
	case l.Kind == invite.Device:
		return nil
	case maker.In(people.Admins) && l.Kind == invite.Recovery:
		return s.checkCovers(ctx, maker, l.Name)
	case maker.In(people.Admins):
		return nil
	case l.Repository == "" || l.IsAdmin:
		return refuse("ask an administrator of the host", "%s is not an administrator of this host", maker.Name)
	case !maker.In(s.inviters()):
		return refuse("ask one of them, or give access to somebody who has an account",
			"only members of @%s can invite new people to this host", s.inviters())
	}
	return nil
}

// inviters returns the team that may add people. Where a provider decides who may sign in, a link must not be
// a way around it.
func (s *Service) inviters() string {
	if s.hasProvider() {
		return cmp.Or(s.Inviters, people.Admins)
	}
	return cmp.Or(s.Inviters, people.Everyone)
}

// checkCovers returns an error unless maker would gain nothing by signing in as the named person.
func (s *Service) checkCovers(ctx context.Context, maker *people.Person, name string) error {
	hint := name + " can make a link under Account, on a device that is still signed in; otherwise, for a link, " +
		"ask the host's operator to run aergo invite " + name
	p, err := s.registry.ByName(name)
	if err != nil {
		return err
	}
	if !p.Kept || len(p.Accounts) > 0 {
		return refuse(hint, "%s signs in at a provider, or is the host's own identity", name)
	}

	names, err := s.host.Names()
	for _, repository := range names {
		err = errors.Join(err, s.host.Peek(ctx, repository, func(r *repo.Repo) error {
			d, err := r.Inside().CurrentDirectory(ctx)
			if err != nil {
				return err
			}
			now := r.Inside().Now()
			isMember := slices.ContainsFunc(p.Keys(), func(k key.Public) bool { return d.Holder(k, now) != nil || k == d.Owner.Key })
			if isMember && !access.Allows(d, maker.Key, access.Administer, access.AllBranches, now) {
				return refuse(hint, "a link would sign in as %s, who has access to a repository that you do not administer", name)
			}
			return nil
		}))
		if err != nil {
			break
		}
	}
	return err
}

// useAsAdmin calls fn with a repository if p administers it. A nil p is the operator.
func (s *Service) useAsAdmin(ctx context.Context, p *people.Person, name string, fn func(*repo.Repo, *directory.Directory) error) error {
	return s.host.Use(ctx, name, func(r *repo.Repo) error {
		if p != nil {
			if may, err := s.host.MayRead(ctx, p.Identity(), name, r); err != nil || !may {
				return cmp.Or(err, fmt.Errorf("%q: %w", name, repo.ErrNoRepository))
			}
		}
		d, err := r.Inside().CurrentDirectory(ctx)
		if err != nil {
			return err
		}
		if p != nil && !access.Allows(d, p.Key, access.Administer, access.AllBranches, r.Inside().Now()) {
			return refuse("ask one of its administrators", "%s is not an administrator of this repository", p.Name)
		}
		return fn(r, d)
	})
}

// giveAccess gives p the permission of a link, signed by its maker, who is nil for the operator. A person
// who has more keeps it.
func (s *Service) giveAccess(ctx context.Context, maker *people.Person, l people.Link, p *people.Person) error {
	may, _ := directory.ParsePermission(l.May)
	var changes []directory.Change
	err := s.useAsAdmin(ctx, maker, l.Repository, func(r *repo.Repo, d *directory.Directory) (err error) {
		if l.ID != "" { // only a stored link can be outdated
			if err := checkCurrent(ctx, r, l); err != nil {
				return err
			}
		}
		if changes, err = s.follower.Enroll(ctx, r, p, l.IsSamePerson); err != nil {
			return err
		}
		if p.Name != d.Owner.Name && !keepsMore(d, p.Name, may) {
			changes = append(changes, directory.Change{Grant: &directory.Grant{Subject: p.Name, Pattern: admin.EveryBranch, May: may}})
		}
		return nil
	})
	if err != nil || len(changes) == 0 {
		return err
	}

	var signer object.Identity
	if maker != nil {
		signer = maker.Identity()
	}
	_, err = s.host.Govern(ctx, signer, l.Repository, repo.DirectoryChange{Changes: changes, Message: "Let " + p.Name + " in"})
	return plumbing.Ignore(err, repo.ErrNothing)
}

// checkCurrent returns an error if a link was made for another repository of the same name, or if its person
// has lost a right there since. The Directory's history tells, so it does not matter how they were removed.
func checkCurrent(ctx context.Context, r *repo.Repo, l people.Link) error {
	chain, err := admin.RefreshedLedger(ctx, r.Inside())
	if err != nil {
		return err
	}
	if chain.Directory.Genesis != l.Directory {
		return repo.ErrNoRepository
	}

	name, later := admin.FindName(chain.Directory, l.Name), &chain.Directory.View
	block, err := chain.Block(ctx, chain.Directory.ID)
	if err != nil {
		return err
	}
	for block.Height > l.Height && later.Identity(name) != nil {
		if block, err = chain.Block(ctx, block.Parent); err != nil {
			return err
		}
		earlier, err := directory.ReadView(ctx, chain.State(block))
		if err != nil {
			return err
		}
		if access.HasLost(&earlier, later, name) {
			return repo.ErrNotPermitted
		}
		later = &earlier
	}
	return nil
}

// isOutdated reports whether checkCurrent has ended a link.
func (s *Service) isOutdated(ctx context.Context, l people.Link) bool {
	if l.Repository == "" {
		return false
	}
	return errors.Is(s.host.Peek(ctx, l.Repository, func(r *repo.Repo) error { return checkCurrent(ctx, r, l) }), repo.ErrNotPermitted)
}

// SetPages tells the service the address at which other machines reach the gateway, as far as the daemon
// knows it. It is empty without a gateway.
func (s *Service) SetPages(origin string) {
	if origin != "" {
		origin = cmp.Or(strings.TrimRight(s.URL, "/"), origin)
	}
	s.pages.Store(&origin)
	if err := s.registry.SetOrigin(origin); err != nil {
		s.host.Log().Error("people", "error", err.Error())
	}
}

// pagesOrigin returns the scheme and host for a link. seen is the one that its maker uses, if any.
func (s *Service) pagesOrigin(seen string) (string, error) {
	origin := strings.TrimRight(s.URL, "/")
	if known := s.pages.Load(); known != nil {
		origin = *known
	}
	l, isValid := invite.ParseLink(seen + invite.Path + "#-")
	if isValid && s.URL == "" && (origin == "" || !l.IsLocal() || invite.Link{Origin: origin}.IsLocal()) {
		origin = l.Origin
	}
	if origin == "" {
		return "", people.NoPagesError()
	}
	return origin, nil
}

// IsNew reports whether the host has no people, and only a link can let the first one in.
func (s *Service) IsNew() bool { return s.registry.IsEmpty() && !s.hasProvider() }

func refuse(hint, format string, args ...any) error {
	return problem.WithHint(hint, problem.Mark(fmt.Errorf(format, args...), repo.ErrNotPermitted))
}
