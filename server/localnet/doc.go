// Package localnet runs several daemons on this machine that are one network, for people to try it.
//
// Each node has a folder with its keys, settings and log, from which aergo daemon can also start it
// alone, and a port that only this machine reaches. The package refuses any other address.
package localnet
