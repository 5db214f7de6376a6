package signin

import (
	"context"
	"errors"
	"time"

	"aergo/net/invite"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/server/people"
)

const (
	// admitTimeout limits how long an acceptance holds the registry's lock, which a revocation needs too.
	admitTimeout = 10 * time.Second
	// maxListed limits the repositories in an answer.
	maxListed = 20
)

// show describes the link that has a secret, and leaves it open.
func (s *Service) show(ctx context.Context, secret string, k key.Public) (invite.Answer, error) {
	l, err := s.registry.FindLink(secret, k)
	if err != nil {
		return invite.Answer{}, err
	}
	var p *people.Person
	if l.Kind != invite.Newcomer { // a newcomer's name may have become another person's
		if p, err = s.registry.ByName(l.Name); err != nil {
			return invite.Answer{}, err
		}
	}
	return s.describe(ctx, l, p)
}

// describe returns the answer about a link for p, who is nil if they have no account yet.
func (s *Service) describe(ctx context.Context, l people.Link, p *people.Person) (invite.Answer, error) {
	out := invite.Answer{Invitation: l.Invitation}
	if l.Repository != "" {
		out.Repositories = []string{l.Repository}
	}
	if l.Repository != "" || p == nil {
		return out, nil
	}

	out.Invitation.Name = p.Name
	names, err := s.host.Names()
	for _, name := range names {
		_ = s.host.Peek(ctx, name, func(r *repo.Repo) error { // one that cannot be opened is left out
			if may, _ := s.host.MayRead(ctx, p.Identity(), name, r); may {
				out.Repositories = append(out.Repositories, name)
			}
			return nil
		})
		if len(out.Repositories) == maxListed {
			break
		}
	}
	return out, err
}

// accept uses a link up, and returns the person whom it lets in.
func (s *Service) accept(ctx context.Context, a people.Acceptance) (invite.Answer, *people.Person, error) {
	a.Admit = func(l people.Link, p *people.Person) error {
		ctx, cancel := context.WithTimeout(ctx, admitTimeout)
		defer cancel()
		err := s.admit(ctx, l, p)
		if errors.Is(err, repo.ErrNotPermitted) || errors.Is(err, repo.ErrNoRepository) {
			return people.LinkError("no longer works: its repository is gone, you were removed from it, or "+l.By+" may no longer invite you",
				"ask an administrator for a new one")
		}
		return err
	}
	l, p, err := s.registry.Accept(ctx, a)
	if err != nil {
		s.host.Log().Warn("link refused", "reason", err.Error())
		return invite.Answer{}, nil, err
	}

	s.host.Log().Info("link accepted", "identity", p.Name, "id", l.ID, "by", l.By)
	if l.Name == "" {
		s.handOver(ctx, p)
	}
	if a.Key.IsZero() { // a browser lists the repositories itself
		return invite.Answer{Invitation: l.Invitation}, p, nil
	}
	out, err := s.describe(ctx, l, p)
	return out, p, err
}

// admit checks the rights of a link's maker again, and gives p the link's permission.
func (s *Service) admit(ctx context.Context, l people.Link, p *people.Person) (err error) {
	var maker *people.Person
	if !l.IsByOperator() {
		if maker, err = s.registry.ByName(l.By); err != nil {
			return err
		}
		if err := s.checkMaker(ctx, maker, l); err != nil {
			return err
		}
	}
	if l.Repository == "" {
		return nil
	}
	return s.giveAccess(ctx, maker, l, p)
}

// handOver makes the first administrator of a host an administrator of the repositories that it has already.
func (s *Service) handOver(ctx context.Context, p *people.Person) {
	names, err := s.host.Names()
	for _, name := range names {
		err = errors.Join(err, s.appoint(ctx, name, p))
	}
	if err != nil {
		s.host.Log().Warn("the first administrator has not got every repository", "reason", err.Error())
	}
}
