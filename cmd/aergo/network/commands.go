// Package network implements the commands for repositories that several parties run together: daemon,
// directory and network. It also has the commands for proofs and checkpoints, which let outsiders verify data
// without trusting a single node.
package network

import "aergo/cmd/aergo/cli"

// Commands are the commands of this package, for one process.
type Commands struct{ *cli.App }

// New returns the commands of this package for an app.
func New(a *cli.App) Commands { return Commands{a} }
