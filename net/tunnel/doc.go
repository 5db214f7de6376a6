// Package tunnel carries streams of bytes in ordinary HTTP requests, so that they pass through any proxy,
// including one that buffers bodies, limits their size, speaks HTTP/1.0 or terminates TLS. A Client opens a
// stream for a named protocol, and a Server passes it to that protocol's handler along with the client's key.
// PROTOCOL.md specifies the messages.
//
// The package does not interpret streams or check permissions. It uses no protocol upgrades and no bodies of
// unknown length, follows no redirects, and accepts only certificates signed by a known authority.
package tunnel
