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
		Use: "adopt", Short: "Copy the access rights of the repository that this one was cloned from",
		Long: `Copy the identities and grants of a repository of yours that this one was cloned from, as they
were at the last fetch. Use this when a clone replaces a lost repository.`,
		Args: cli.ExpectArgs(0, 0),
		RunE: func(c *cobra.Command, _ []string) error {
			return a.withDirectory(c.Context(), func(r directoryAPI) error {
				d, err := r.Directory(c.Context())
				if err != nil {
					return err
				}
				if len(d.Former) == 0 {
					return cli.WithHint("aergo directory add NAME --key KEY --grant write lets somebody in",
						fmt.Errorf("%w: somebody is known here already, or the repository that this one was cloned from had another owner's key, or let nobody in", repo.ErrNothing))
				}
				return a.changeDirectoryOf(c.Context(), r, repo.DirectoryChange{Changes: d.Former, Message: "As before the clone"},
					"Let in "+formerNames(d.Former))
			})
		},
	}
}

// formerNames are the identities in changes, or who else is granted something.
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

// printFormer names those who may do nothing here, and could in the repository that was cloned.
func (a Commands) printFormer(changes []directory.Change) {
	if len(changes) == 0 {
		return
	}
	a.UI.Printf("\nThe repository that this one was cloned from has let in %s; aergo directory adopt lets them in here\n",
		ui.Clean(formerNames(changes)))
}
