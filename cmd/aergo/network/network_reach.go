package network

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/net/peer"
	"aergo/repo/durable"
	"aergo/repo/local"
)

// reachFlags say how the other nodes of a network reach this machine's daemon.
type reachFlags struct {
	addresses, relays []string
	mdns              bool
}

func (r *reachFlags) add(c *cobra.Command) {
	c.Flags().StringSliceVar(&r.addresses, "address", nil,
		"the `HOST:PORT` at which others reach your daemon, or aergo://PEER@HOST:PORT/NAME (repeatable)")
	c.Flags().StringSliceVar(&r.relays, "relay", nil, "others reach your daemon through the relay at `ADDRESS` (repeatable)")
	c.Flags().BoolVar(&r.mdns, "mdns", false, "others find your daemon on the LAN")
}

func (r reachFlags) isEmpty() bool { return len(r.addresses)+len(r.relays) == 0 && !r.mdns }

// parse returns the addresses that the options give. Only an address that was typed in full has the daemon's
// peer ID and a repository.
func (r reachFlags) parse() (all []peer.Address, err error) {
	for _, text := range r.addresses {
		isFull := strings.HasPrefix(text, peer.Scheme)
		at, err := peer.ParseAddress(peer.Scheme + strings.TrimPrefix(text, peer.Scheme))
		switch ip, _ := netip.ParseAddrPort(at.HostPort); {
		case isFull && err != nil:
			return nil, err
		case isFull && (at.Peer == "" || at.HostPort == "" || at.Repository == ""):
			return nil, cli.Usagef("aergo daemon --root DIR --show-peer prints PEER; or give HOST:PORT alone",
				"%s: the address must have all parts of aergo://PEER@HOST:PORT/NAME", text)
		case err != nil, at.HostPort == "", strings.HasSuffix(at.HostPort, ":0"), ip.Addr().IsUnspecified():
			return nil, cli.Usagef("name this machine as the others reach it, such as ben.example:7846",
				"%q is not a HOST:PORT that others can reach", text)
		}
		all = append(all, at)
	}

	for _, text := range r.relays {
		relay, err := peer.ParseHost(text)
		if err != nil {
			return nil, cli.Usagef("copy the address that the relay's daemon prints when it starts", "--relay: %v", err)
		}
		all = append(all, peer.Address{Relay: relay.Peer, HostPort: relay.HostPort})
	}
	if r.mdns {
		all = append(all, peer.Address{})
	}
	return all, nil
}

// nodeAddresses returns the addresses at which other nodes find a repository on the daemon that serves the
// folder root. It completes the addresses given in r. An address without a peer ID gets the daemon's peer ID,
// whose key is created if needed. An address without a repository gets name, which may be empty.
func (a Commands) nodeAddresses(r reachFlags, root, name string) ([]string, error) {
	all, err := r.parse()
	if err != nil {
		return nil, err
	}

	var out []string
	for _, at := range all {
		if at.Peer == "" {
			err := durable.MakeOwnFolder(root)
			if err == nil {
				at.Peer, err = a.daemonPeer(root)
			}
			if err != nil {
				return nil, err
			}
		}
		if at.Relay == at.Peer {
			return nil, cli.Usagef("give the address of another daemon, or --address HOST:PORT", "--relay: that is your own daemon")
		}
		at.Repository = cmp.Or(at.Repository, name)
		out = append(out, at.String())
	}
	return out, nil
}

// daemonCommand returns the command line that starts a daemon for root, reachable at the given addresses.
func daemonCommand(root string, addresses []string) string {
	var listen, indirect []string
	public := ""
	for _, text := range addresses {
		at, err := peer.ParseAddress(text)
		switch {
		case err != nil:
		case at.HostPort == "":
			indirect, public = append(indirect, " --mdns"), " --public"
		case at.Relay != "":
			indirect, public = append(indirect, " --relay "+peer.Scheme+at.Place()), " --public"
		default:
			hostPort, isPublic := listenAddress(at.HostPort)
			if isPublic {
				public = " --public"
			}
			if option := " --listen " + hostPort; !slices.Contains(listen, option) {
				listen = append(listen, option)
			}
		}
	}

	if len(listen) == 0 && len(indirect) > 0 {
		listen = []string{" --listen 0.0.0.0:7846"}
	}
	return "aergo daemon --root " + root + strings.Join(listen, "") + public + strings.Join(indirect, "")
}

// listenAddress returns where a daemon listens so that others reach it at a host and port. The host may be a
// router in front of the machine, so the daemon listens on all addresses that it has.
func listenAddress(hostPort string) (at string, isPublic bool) {
	ip, _ := netip.ParseAddrPort(hostPort)
	port := hostPort[strings.LastIndex(hostPort, ":"):]
	switch {
	case ip.Addr().IsLoopback():
		return hostPort, false
	case strings.HasPrefix(hostPort, "localhost:"):
		return "127.0.0.1" + port, false
	case ip.Addr().Is6():
		return "[::]" + port, true
	}
	return "0.0.0.0" + port, true
}

// joinCommand returns the command that joins a network by a node's address.
func joinCommand(address string) string {
	if at, err := peer.ParseAddress(address); err == nil && at.HostPort == "" {
		return local.MDNSVariable + "=1 aergo network join " + address
	}
	return "aergo network join " + address
}

// describePlace returns a phrase for a daemon's location, such as "on the LAN" or "at HOST:PORT".
func describePlace(at peer.Address) string {
	switch {
	case at.HostPort == "":
		return "on the LAN"
	case at.Relay != "":
		return "behind the relay at " + at.HostPort
	}
	return "at " + at.HostPort
}
