package daemon

import (
	"context"
	"errors"
	"syscall"

	"aergo/net/invite"
	"aergo/net/peer"
	"aergo/net/transfer"
	"aergo/net/tunnel"
	"aergo/repo/key"
	"aergo/server/gateway"
)

// newTunnel returns the server that carries peer streams, normally opened over libp2p, inside requests to the
// gateway.
func (d *Daemon) newTunnel() *tunnel.Server {
	asPeer := func(serve func(context.Context, peer.ID, peer.Stream)) tunnel.Handler {
		return func(ctx context.Context, from key.Public, stream *tunnel.Stream) {
			if id, err := peer.IDOf(from); err == nil {
				serve(ctx, id, stream)
			}
		}
	}
	return tunnel.NewServer(tunnel.ServerOptions{
		Handlers: map[string]tunnel.Handler{transfer.Protocol: asPeer(d.serveStream), invite.Protocol: asPeer(d.serveInvitations)},
		Token:    d.keyOfToken,
		// Allow twice as many streams as the daemon allows concurrent transfer sessions (conversations). The
		// extra streams are for clients that are being told that the daemon is busy, or are fetching their
		// last answers.
		MaxStreams: 2 * d.opts.Settings.Conversations,
	})
}

// keyOfToken returns the key whose rights apply to the bearer of a token. For one of the host's people that
// is the token's own key, with which the bearer can also sign.
func (d *Daemon) keyOfToken(ctx context.Context, token string) (key.Public, error) {
	who, err := d.authenticate(ctx, token)
	if errors.Is(err, gateway.ErrBadToken) {
		d.log.Warn("denied", "reason", "rejected a connection with an unknown token")
		return key.Public{}, tunnel.ErrToken
	}
	if err != nil {
		d.log.Error("token", "error", err)
		return key.Public{}, err
	}

	p, err := d.people.Registry().ByToken(token)
	if p == nil { // a token from aergo daemon token may name a key that only its owner is to sign with
		return key.Public(who.Key), err
	}
	own, err := d.people.Registry().EnrollToken(ctx, p, token)
	if errors.Is(err, syscall.ENOSPC) { // the bearer can still read
		return p.Key, nil
	}
	return own, err
}
