// Package tunnel carries streams of bytes in ordinary HTTP requests, so that they pass every proxy: one that
// buffers bodies, bounds their size, speaks HTTP/1.0, or ends TLS. A Client opens streams by the name of a
// protocol, and a Server hands each to that protocol's handler, with the client's key.
// PROTOCOL.md specifies their messages.
//
// The package does not know what streams carry, and gives no rights. It asks for no upgrade and for no body
// of unknown length, follows no redirect, and accepts no certificate that no known authority has signed.
package tunnel
