// Package maintenancecmd has the commands that check, tidy, mend and copy a repository: verify, fsck, gc, doctor,
// backup and bundle.
//
// It refuses to change what a ledger says.
package maintenancecmd

import "aergo/cmd/aergo/cli"

// Commands are the commands of this package, for one process.
type Commands struct{ *cli.App }

// Of returns the commands that work with what a process has.
func Of(a *cli.App) Commands { return Commands{a} }
