package network

import (
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/consensus/directory"
	"aergo/repo"
)

func newDirectoryLimit(a Commands) *cobra.Command {
	var message string
	call, block := directory.Limit{Name: directory.CallSteps}, directory.Limit{Name: directory.BlockSteps}
	c := &cobra.Command{
		Use: "limit", Short: "Limit the computation of contract calls",
		Long: `Limit the steps of one contract call, and of all calls in one block. Every
machine counts steps alike, and rejects a block that has too many. 0 resets a
limit: a clone then uses its origin's limit, and any other repository uses the
default.

aergo directory shows the limits, and aergo show shows the steps of a block.`,
		Example: "  aergo directory limit --call-steps 50000 --block-steps 5000000\n  aergo directory limit --call-steps 0",
		Args:    cli.ExpectArgs(0, 0),
		RunE: func(c *cobra.Command, _ []string) error {
			req := repo.DirectoryChange{Message: message}
			var done []string
			if c.Flags().Changed("call-steps") {
				req.Changes, done = append(req.Changes, directory.Change{Limit: &call}), append(done, formatLimit(call.Steps, "a call"))
			}
			if c.Flags().Changed("block-steps") {
				req.Changes, done = append(req.Changes, directory.Change{Limit: &block}), append(done, formatLimit(block.Steps, "a block"))
			}
			if len(done) == 0 {
				return cli.Usagef("give --call-steps or --block-steps; aergo directory shows the limits", "%s: no limit was given", c.CommandPath())
			}
			return a.changeDirectory(c.Context(), req, "Set "+strings.Join(done, " and "))
		},
	}
	f := c.Flags()
	f.Uint64Var(&call.Steps, "call-steps", 0, "allow at most `STEPS` for one call")
	f.Uint64Var(&block.Steps, "block-steps", 0, "allow at most `STEPS` for all calls of one block")
	f.StringVarP(&message, "message", "m", "", "describe the change with `MESSAGE`")
	return c
}

// formatLimit describes a new limit on execution steps. The last argument names the thing that is limited,
// such as "a call". Zero steps means the default limit.
func formatLimit(steps uint64, of string) string {
	if steps == 0 {
		return "the default limit for " + of
	}
	return cli.Number(steps) + " steps for " + of
}

// printLimits says how many steps calls may take; l is nil in a repository that has no limits.
func (a Commands) printLimits(l *directory.Limits) {
	if l == nil {
		return
	}
	call := "as many as its language allows"
	if l.CallSteps != 0 {
		call = cli.Number(l.CallSteps)
	}
	a.UI.Printf("\nThe contract calls of one commit may take %s steps in total, and a single call may take %s\n",
		cli.Number(l.BlockSteps), call)
}
