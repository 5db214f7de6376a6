// Package tables has the commands that read and change rows, tables and the files that show them: get, put,
// import, export, schema, diff, blame, add.
//
// It refuses to make blocks: what it changes is pending.
package tables

import "aergo/cmd/aergo/cli"

// Commands are the commands of this package, for one process.
type Commands struct{ *cli.App }

// Of returns the commands that work with what a process has.
func Of(a *cli.App) Commands { return Commands{a} }
