package network

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/consensus/directory"
	"aergo/repo"
)

func newDirectoryAdopt(a Commands) *cobra.Command {
	return &cobra.Command{
		Use: "adopt", Short: "Copy the permissions of this clone's origin",
		Long: `Copy the identities and grants of the repository that you cloned this one from,
as they were at the last fetch. You must own both. Use this when a clone
replaces a lost repository.`,
		Args: cli.ExpectArgs(0, 0),
		RunE: func(c *cobra.Command, _ []string) error {
			return a.withDirectoryInfo(c.Context(), func(r directoryAPI, d repo.DirectoryInfo) error {
				if len(d.Former) == 0 {
					return cli.WithHint("to give someone access, run aergo directory add NAME --key KEY --grant write",
						fmt.Errorf("%w: this repository already has users, or the origin had another owner or no users to copy",
							repo.ErrNothing))
				}
				return a.changeDirectoryOf(c.Context(), r, repo.DirectoryChange{Changes: d.Former, Message: "As before the clone"},
					"Gave access to "+formerNames(d.Former))
			})
		},
	}
}

// formerNames lists the names of the identities that the given Directory changes add. If the changes add no
// identity, it lists the subjects to which they grant permissions.
func formerNames(changes []directory.Change) string {
	var names []string
	for _, ch := range changes {
		if ch.Add != nil {
			names = append(names, ch.Add.Name)
		}
	}
	if len(names) == 0 {
		for _, ch := range changes {
			names = append(names, ch.Grant.Subject)
		}
	}
	return strings.Join(names, ", ")
}

// printFormer names the identities that had access in the clone's origin but have none here, and says how to
// adopt them.
func (a Commands) printFormer(changes []directory.Change) {
	if len(changes) == 0 {
		return
	}
	a.UI.Printf("\nThe origin gave access to %s; to do the same here, run aergo directory adopt\n",
		ui.Clean(formerNames(changes)))
}
