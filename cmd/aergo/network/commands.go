// Package network has the commands for what several parties run together: daemon, directory, network, and
// proofs and checkpoints for those who trust none of them.
//
// It refuses to change tables.
package network

import "aergo/cmd/aergo/cli"

// Commands are the commands of this package, for one process.
type Commands struct{ *cli.App }

// Of returns the commands that work with what a process has.
func Of(a *cli.App) Commands { return Commands{a} }
