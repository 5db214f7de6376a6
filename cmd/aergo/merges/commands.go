// Package merges has the commands that bring work together, and that show what a merge left out: merge,
// fetch, pull, push, sync, cherry-pick, revert, excluded, resolve and why.
//
// It refuses to decide anything itself: what applies is the door's answer.
package merges

import "aergo/cmd/aergo/cli"

// Commands are the commands of this package, for one process.
type Commands struct{ *cli.App }

// Of returns the commands that work with what a process has.
func Of(a *cli.App) Commands { return Commands{a} }
