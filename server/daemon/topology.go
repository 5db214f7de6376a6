package daemon

import (
	"context"
	"fmt"
	"strings"

	"aergo/internal/hint"
	"aergo/net/peer"
	"aergo/repo"
	"aergo/server/daemon/service"
	"aergo/server/daemon/setting"
	"aergo/server/relayer"
)

// topology holds the parsed settings for how this daemon and other daemons reach each other.
type topology struct {
	relays     []peer.Address
	relayFor   []peer.ID
	neighbours []peer.Address
	nodes      []peer.Address
}

func (s *Settings) topologySettings() []setting.Setting {
	return []setting.Setting{
		{Name: "relay", Help: "be reachable through the relay at `ADDRESS`, aergo://PEER@HOST:PORT; may be repeated", Into: &s.Relays},
		{Name: "relay_for", Help: "act as a relay for the daemon with the ID `PEER`; may be repeated", Into: &s.RelayFor},
		{Name: "hole_punching", Help: "replace relayed connections to a network's nodes with direct ones, if possible", Into: &s.HolePunching},
		{Name: "mdns", Help: "announce this daemon on the LAN, and look there for other daemons", Into: &s.MDNS},
		{Name: "node", Help: "also look for a node of a network at `ADDRESS`, aergo://PEER@HOST:PORT; may be repeated", Into: &s.Nodes},
		{
			Name: "neighbours", Into: &s.Neighbours,
			Help: "let links, mirrors and merges contact only the daemon at `ADDRESS`; may be repeated (default: any)",
		},
	}
}

// topology parses the settings that name relays and neighbouring daemons. The error wraps ErrBadSetting.
func (s Settings) topology() (t topology, err error) {
	if !s.Public && (len(s.Relays) > 0 || s.HolePunching || s.MDNS) {
		return t, fmt.Errorf("%w: relay, hole_punching and mdns let other machines connect, so they need public", ErrBadSetting)
	}

	for _, typed := range s.Relays {
		at, err := peer.ParseHost(typed)
		if err != nil {
			return t, setting.Invalidf("relay", "%v", err)
		}
		t.relays = append(t.relays, at)
	}
	for _, typed := range s.RelayFor {
		id, err := peer.ParseID(typed)
		if err != nil {
			return t, setting.Invalidf("relay_for", "%v; aergo daemon --show-peer prints one", err)
		}
		t.relayFor = append(t.relayFor, id)
	}
	for _, typed := range s.Neighbours {
		at, err := peer.ParseAddress(typed)
		if err != nil || at.Peer == "" || at.Repository != "" {
			return t, setting.Invalidf("neighbours", "%q is not a daemon's address with its key, as in aergo://PEER@HOST:PORT", typed)
		}
		t.neighbours = append(t.neighbours, at)
	}
	for _, typed := range s.Nodes {
		at, err := peer.ParseAddress(typed)
		if err != nil || at.Peer == "" || at.HostPort == "" {
			return t, setting.Invalidf("node", "%q is not a daemon's address with its key, as in aergo://PEER@HOST:PORT", typed)
		}
		t.nodes = append(t.nodes, at)
	}
	return t, nil
}

// placesOf returns the places at which the operator says that a node is, whatever the Directory says.
func (t topology) placesOf(id peer.ID) (places []string) {
	for _, at := range t.nodes {
		if at.Peer == id {
			places = append(places, at.Place())
		}
	}
	return places
}

// dialFunc is the type of repo.Options.Dial.
type dialFunc = func(ctx context.Context, address string) (repo.Remote, error)

// confine returns a dial function that reaches only the configured neighbours, if there are any. It dials a
// neighbour at the operator's address, not at the requested one, because requested addresses are written by
// repository administrators.
func (t topology) confine(dial dialFunc) dialFunc {
	if len(t.neighbours) == 0 || dial == nil {
		return dial
	}
	return func(ctx context.Context, address string) (repo.Remote, error) {
		to, err := peer.ParseAddress(address)
		for _, n := range t.neighbours {
			if err == nil && (to.Peer == n.Peer || to.Peer == "" && to.HostPort == n.Place()) {
				n.Repository = to.Repository
				return dial(ctx, n.String())
			}
		}

		called := "an address without aergo://" // the address may contain a password
		if err == nil {
			called = to.String()
		}
		return nil, hint.With(fmt.Errorf("%s: %w: it is not among the daemon's neighbours", called, repo.ErrNotPermitted),
			"add that daemon to the setting neighbours; for a link with --via, run aergo link set NAME --address route:")
	}
}

func (d *Daemon) forwarder() *relayer.Service {
	return service.Find[*relayer.Service](d.opts.Settings.Services)
}

// forwardedRoute splits a name such as shop/eu/de into the repository shop and the links eu and de, which
// lead from shop to another ledger. The route is nil if the whole name is that of a repository, or if the
// daemon does not forward requests over the first link.
func (d *Daemon) forwardedRoute(name string) (repository string, route []string) {
	by := d.forwarder()
	if by == nil || len(by.Forward) == 0 {
		return "", nil
	}

	parts := strings.Split(name, "/")
	for n := len(parts); n > 0; n-- {
		repository = strings.Join(parts[:n], "/")
		if _, err := d.repositories.folder(repository); err != nil {
			continue
		}
		if n < len(parts) && by.Forwards(repository, parts[n]) {
			return repository, parts[n:]
		}
		break
	}
	return "", nil
}
