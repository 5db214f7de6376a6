// Package localnet runs a network of several daemons on this machine, for trying aergo out.
//
// Each node has a folder with its keys, settings and log, from which aergo daemon can also start it alone.
// Nodes listen on loopback addresses only.
package localnet
