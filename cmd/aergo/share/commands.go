// Package share implements the commands that copy and share a repository, manage remotes and submit
// transactions: clone, create, share, invite, remote and submit.
//
// Fetch, pull and push are in package merges.
package share

import "aergo/cmd/aergo/cli"

// Commands are the commands of this package, for one process.
type Commands struct{ *cli.App }

// New returns the commands of this package for an app.
func New(a *cli.App) Commands { return Commands{a} }
