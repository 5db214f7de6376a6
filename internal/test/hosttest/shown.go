package hosttest

import (
	"cmp"
	"context"
	"errors"
	"net/http"

	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/server/gateway"
)

// gatewayHost adapts a Host to the interfaces that the gateway needs.
type gatewayHost struct{ h *Host }

func (s gatewayHost) Names(context.Context) ([]string, error) { return s.h.Names() }

func (s gatewayHost) Open(_ context.Context, who object.Identity, name string) (gateway.Repository, func(), error) {
	if r := s.h.Repository(name); r != nil {
		return r.For(who.Key), func() {}, nil
	}
	return nil, nil, repo.ErrNoRepository
}

func (s gatewayHost) Authenticate(_ context.Context, token string) (object.Identity, error) {
	p, err := s.h.People.ByToken(token)
	if p == nil {
		return object.Identity{}, cmp.Or(err, gateway.ErrBadToken)
	}
	return p.Identity(), nil
}

func (s gatewayHost) session(r *http.Request) (object.Identity, error) {
	p, err := s.h.people.Session(r)
	if p == nil {
		return object.Identity{}, err
	}
	return p.Identity(), nil
}

// Allow checks access against the registry of people, and then against the repository's Directory.
func (s gatewayHost) Allow(ctx context.Context, who object.Identity, name string, verb gateway.Action, branch ref.Name) error {
	err := s.h.Use(ctx, name, func(r *repo.Repo) error {
		if err := s.h.people.Follower().Admit(ctx, name, r, who.Key, verb != gateway.Read); err != nil {
			return err
		}
		if verb == gateway.Read {
			return r.MayRead(ctx, who.Key)
		}
		return r.MayPush(ctx, who.Key, string(branch))
	})
	if errors.Is(err, repo.ErrNotPermitted) || errors.Is(err, repo.ErrNoRepository) {
		return gateway.ErrDenied
	}
	return err
}
