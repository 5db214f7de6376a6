// Package share has the commands that copy a repository, share it, name others and hand transactions in:
// clone, share, remote, submit.
//
// It refuses to merge; package merges does.
package share

import "aergo/cmd/aergo/cli"

// Commands are the commands of this package, for one process.
type Commands struct{ *cli.App }

// Of returns the commands that work with what a process has.
func Of(a *cli.App) Commands { return Commands{a} }
