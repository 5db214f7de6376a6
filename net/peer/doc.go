// Package peer is this machine's host in a libp2p network: it has a key of its own, and opens and accepts
// streams over TCP and QUIC.
//
// A peer is known by its key. An address may state the key. If it does not, the first key that answers is
// pinned in a file, and any other one is refused from then on.
//
// A Topic spreads messages among a given set of peers by gossip, without interpreting them.
//
// The package listens only on the loopback unless told otherwise. It uses no discovery, relays or hole
// punching, limits the connections, streams and memory of each peer, and does not know what streams carry. A
// connection proves only which key is at the other end: the handler of each stream decides what that peer may
// do.
package peer
