// Package history implements the commands for blocks, branches, tags and pending transactions: status, log,
// show, commit, undo, branch, tag and checkout.
//
// The commands that edit rows are in package tables, and those that merge are in package merges.
package history

import "aergo/cmd/aergo/cli"

// Commands are the commands of this package, for one process.
type Commands struct{ *cli.App }

// New returns the commands of this package for an app.
func New(a *cli.App) Commands { return Commands{a} }
