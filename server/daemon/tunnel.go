package daemon

import (
	"context"
	"errors"

	"aergo/net/peer"
	"aergo/net/transfer"
	"aergo/net/tunnel"
	"aergo/repo/key"
	"aergo/server/gateway"
)

// newTunnel returns what carries, in requests to the gateway, the streams that peers open over libp2p.
func (d *Daemon) newTunnel() *tunnel.Server {
	converse := func(ctx context.Context, from key.Public, stream *tunnel.Stream) {
		if id, err := peer.IDOf(from); err == nil {
			d.serveStream(ctx, id, stream)
		}
	}
	return tunnel.NewServer(tunnel.ServerOptions{
		Handlers: map[string]tunnel.Handler{transfer.Protocol: converse},
		Token:    d.keyOfToken,
		// Those beyond the conversations are told that the daemon is busy, or fetch their last answers.
		MaxStreams: 2 * d.opts.Settings.Conversations,
	})
}

// keyOfToken returns the key by which the bearer of a token is judged.
func (d *Daemon) keyOfToken(ctx context.Context, token string) (key.Public, error) {
	who, err := gatewayRepos{d}.Authenticate(ctx, token)
	if errors.Is(err, gateway.ErrBadToken) {
		d.log.Warn("denied", "reason", "rejected a connection with an unknown token")
		return key.Public{}, tunnel.ErrToken
	}
	if err != nil {
		d.log.Error("token", "error", err)
	}
	return key.Public(who.Key), err
}
