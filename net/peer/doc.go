// Package peer is this machine's host in a libp2p network. A Host has its own key, and opens and accepts
// streams over TCP and QUIC. A Topic gossips opaque messages among a given set of peers.
//
// A peer is identified by its key, which an address may state. Otherwise the first key that answers at the
// address is pinned in a file, and any other key is rejected from then on.
//
// By default a Host listens only on the loopback interface, and uses no relay, hole punching or mDNS. It
// limits the connections, streams and memory of each peer. A connection proves only which key is at the
// other end: the handler of each stream must check the peer's permissions.
package peer
