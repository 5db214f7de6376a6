// Package gossip carries messages between the nodes of one network: broadcasts, messages to one member, and
// requests with an answer. PROTOCOL.md specifies the wire format.
//
// The caller supplies the list of members. The package maintains a connection to each member, and exchanges
// messages only with members, even if other services share the host. Limits bound the memory and time that a
// member can consume.
//
// Messages may be lost, delayed, duplicated or reordered. The package does not interpret or authenticate
// them, so a message that needs a signature must contain one. It stores nothing on disk.
package gossip
