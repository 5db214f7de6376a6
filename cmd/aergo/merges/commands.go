// Package merges implements the commands that combine work and show the transactions that a merge excluded:
// merge, fetch, pull, push, sync, cherry-pick, revert, conflicts, excluded, resolve and why.
//
// The repository decides which transactions apply; this package only reports the result.
package merges

import "aergo/cmd/aergo/cli"

// Commands are the commands of this package, for one process.
type Commands struct{ *cli.App }

// New returns the commands of this package for an app.
func New(a *cli.App) Commands { return Commands{a} }
