package localweb

import "aergo/net/gateway"

// parts are the pages that other packages bring, one on each line.
func (s *Server) parts() []gateway.Part {
	return []gateway.Part{}
}
