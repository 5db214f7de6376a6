package peoplecmd

import (
	"context"
	"time"

	"aergo/cmd/aergo/cli"
	"aergo/net/invite"
	"aergo/server/people"
)

// MakeLink makes a link in the name of the operator of the host at root.
func MakeLink(ctx context.Context, a *cli.App, root string, l people.Link, lifetime time.Duration) (invite.Answer, error) {
	registry, by, err := Open(a, root)
	if err != nil {
		return invite.Answer{}, err
	}
	origin := registry.Origin()
	if origin == "" {
		return invite.Answer{}, people.NoPagesError()
	}

	// The daemon's identity will own every repository. Its key must exist before a person can take its name.
	user, err := a.SilentUser()
	if err != nil {
		return invite.Answer{}, err
	}
	if _, err := user.Key(ctx); err != nil {
		return invite.Answer{}, err
	}

	l.By = by
	l, secret, err := registry.AddLink(ctx, l, lifetime)
	return invite.Answer{Invitation: l.Invitation, Link: invite.Link{Origin: origin, Secret: secret}.String()}, err
}
