package network

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/internal/lists"
	"aergo/repo"
	"aergo/repo/ref"
)

func newDirectoryConfirm(a Commands) *cobra.Command {
	return &cobra.Command{
		Use: "confirm TAG...", Short: "Vouch for erasures that no administrator has signed",
		Long: `Vouch for erasures that aergo verify calls unconfirmed: those that writers or
former administrators signed with aergo 0.4 or earlier. Run it in the origin.
Clones then rely on your signature for the commits that the erasures cover.`,
		Example: "  aergo directory confirm erased-3f2a9c1e",
		Args:    cli.ExpectArgs(1, -1),
		RunE: a.InRepository(func(ctx context.Context, r repo.API, args []string) error {
			req := repo.DirectoryChange{Confirms: lists.Map(args, func(name string) ref.Name { return ref.Name(name) })}
			return a.changeDirectoryOf(ctx, r, req, "Confirmed "+strings.Join(args, ", "))
		}),
	}
}
