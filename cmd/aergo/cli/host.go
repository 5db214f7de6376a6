package cli

import (
	"context"
	"net/url"

	"aergo/net/invite"
	"aergo/net/tunnel"
	"aergo/repo/local"
)

// AskHost sends a request about invitations to the host of the repository at address.
func (a *App) AskHost(ctx context.Context, address string, req invite.Request) (invite.Answer, error) {
	user, err := a.SilentUser()
	if err != nil {
		return invite.Answer{}, err
	}
	stream, name, err := local.OpenStream(ctx, address, invite.Protocol, user)
	if err != nil {
		return invite.Answer{}, err
	}
	defer stream.Close()

	if req.Name != "" || req.Verb == invite.List {
		req.Repository = name
	}
	if u, err := url.Parse(address); err == nil && tunnel.IsAddress(address) {
		req.Origin = u.Scheme + "://" + u.Host
	}
	return invite.Ask(ctx, stream, req)
}
