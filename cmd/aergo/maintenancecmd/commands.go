// Package maintenancecmd implements the commands that check, clean up, repair and copy a repository: verify,
// fsck, gc, doctor, backup, bundle, store, upgrade and erase.
package maintenancecmd

import "aergo/cmd/aergo/cli"

// Commands are the commands of this package, for one process.
type Commands struct{ *cli.App }

// New returns the commands of this package for an app.
func New(a *cli.App) Commands { return Commands{a} }
