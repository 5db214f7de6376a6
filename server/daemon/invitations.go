package daemon

import (
	"context"
	"net"
	"net/netip"
	"strconv"

	"aergo/internal/ownaddress"
	"aergo/net/invite"
	"aergo/net/peer"
)

// serveInvitations answers a peer's request about invitations.
func (d *Daemon) serveInvitations(ctx context.Context, from peer.ID, stream peer.Stream) {
	defer d.hosting.recoverPanic()
	k, err := from.Key()
	if err != nil || !d.ready.Load() {
		_ = stream.Reset()
		return
	}

	var verb invite.Verb
	err = invite.Serve(ctx, stream, func(ctx context.Context, req invite.Request) (invite.Answer, error) {
		verb = req.Verb
		return d.people.AnswerPeer(ctx, k, req)
	})
	d.log.Log(ctx, outcomeLevel(ctx, err), "invitation",
		"peer", string(from), "verb", string(verb[:min(len(verb), 20)]), "error", errorText(err))
}

// pagesOrigin returns the scheme and host at which other machines probably reach the gateway, or "" if there
// is none.
func (d *Daemon) pagesOrigin() string {
	if d.gateway == nil {
		return ""
	}
	settings := d.opts.Settings
	at := netip.MustParseAddrPort(d.gateway.listener.Addr().String())
	port := strconv.Itoa(int(at.Port()))
	switch {
	case len(settings.GatewayNames) > 0 && len(settings.Proxies) > 0:
		return "https://" + settings.GatewayNames[0]
	case len(settings.GatewayNames) > 0:
		return d.gateway.scheme + net.JoinHostPort(settings.GatewayNames[0], port)
	case !at.Addr().IsUnspecified():
		return d.gateway.url()
	}
	if ip, ok := ownaddress.Find(); ok {
		return d.gateway.scheme + net.JoinHostPort(ip.String(), port)
	}
	return d.gateway.scheme + net.JoinHostPort("localhost", port)
}

// NeedsAdministrator reports whether the daemon serves pages to which nobody can sign in yet.
func (d *Daemon) NeedsAdministrator() bool { return d.gateway != nil && d.people.IsNew() }
