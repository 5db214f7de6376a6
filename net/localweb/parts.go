package localweb

import (
	"aergo/net/gateway"
	"aergo/net/gateway/networkpage"
	"aergo/repo"
)

// parts are the pages that other packages bring, one on each line.
func (s *Server) parts() []gateway.Part {
	return []gateway.Part{
		networkpage.Part(network),
	}
}

// network asks through the door of commands, which reaches the daemon of a node.
func network(v gateway.Visit) (n repo.NetworkInfo, err error) {
	err = v.Edit(func(r repo.Door) error {
		n, err = r.Network(v.Context())
		return err
	})
	return n, err
}
