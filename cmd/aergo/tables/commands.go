// Package tables implements the commands that read and edit rows, schemas and working files: get, put,
// import, export, schema, diff, blame and add.
//
// Edits become pending transactions; these commands do not commit them.
package tables

import "aergo/cmd/aergo/cli"

// Commands are the commands of this package, for one process.
type Commands struct{ *cli.App }

// New returns the commands of this package for an app.
func New(a *cli.App) Commands { return Commands{a} }
