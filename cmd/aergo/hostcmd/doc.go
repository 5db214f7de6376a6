// Package hostcmd implements the commands of a host's operator: aergo agent, worker and hooks, and the
// subcommands audit, search, backup and restore of aergo daemon.
//
// Those that read a host's folders do so whether or not its daemon is running, and check no permissions:
// anyone who can read these folders can read everything.
package hostcmd
