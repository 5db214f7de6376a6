package history

import (
	"context"
	"errors"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/tables"
	"aergo/cmd/aergo/ui"
	"aergo/repo"
)

// Commit returns the command aergo commit.
func (a Commands) Commit() *cobra.Command {
	var req repo.CommitRequest
	var date string
	var all, amend, force bool
	c := &cobra.Command{
		Use:   "commit [-m MESSAGE]",
		Short: "Sign what is pending and seal it in a block",
		Long: `Sign everything that is pending on the branch as one batch, with one signature, and seal
a block with it. Without -m your editor asks for the message.

--amend replaces the last commit by one that also has what is pending, with its message unless
you give another. It refuses a published commit: one that was pushed, cloned or followed by a
linked ledger, or that carries a message.

After commit -a an undo takes back the commit, and what came from files stays pending.`,
		Example: `  aergo commit -m "Import the accounts of March"
  aergo commit --amend`,
		Args: cli.ExpectArgs(0, 0),
		RunE: func(c *cobra.Command, _ []string) error {
			if !c.Flags().Changed("message") && !amend {
				if !a.AsksMessage() {
					return cli.Usagef(`aergo commit -m "what and why"`, "commit: no message")
				}
				var err error
				if req.Message, err = a.AskMessage(c.Context()); err != nil {
					return err
				}
			}
			if c.Flags().Changed("message") && strings.TrimSpace(req.Message) == "" && a.AsksMessage() {
				return cli.Usagef(`aergo commit -m "what and why"`, "commit: the message is empty, so nothing was committed")
			}
			var err error
			if req.Date, err = a.ParseTime(date); err != nil {
				return err
			}
			return a.commit(c.Context(), all, func(ctx context.Context, r repo.API) (repo.CommitResult, error) {
				if amend {
					return r.Amend(ctx, req, force)
				}
				return r.Commit(ctx, req)
			})
		},
	}
	f := c.Flags()
	f.StringVarP(&req.Message, "message", "m", "", "`MESSAGE` that says what and why")
	f.BoolVarP(&all, "all", "a", false, "take in what you have edited in working files first (see aergo add)")
	f.BoolVar(&amend, "amend", false, "replace the last commit by one that also has what is pending")
	f.BoolVar(&force, "force", false, "with --amend, replace a published commit")
	f.BoolVar(&req.AllowEmpty, "allow-empty", false, "seal a block even if nothing is pending; it has no message then")
	f.StringVar(&req.As, "as", "", "author the batch as `NAME`, an identity whose key you have")
	f.StringVar(&date, "date", "", "`TIME` that the author states, as for aergo log --since (default: now)")
	return c
}

func (a Commands) commit(ctx context.Context, all bool, seal func(context.Context, repo.API) (repo.CommitResult, error)) error {
	return a.WithRepository(ctx, func(r repo.API) error {
		if all {
			if err := tables.New(a.App).StageAll(ctx, r); err != nil {
				return err
			}
		}
		done, err := seal(ctx, r)
		if errors.Is(err, repo.ErrNothing) && !all {
			files, _, fault := tables.New(a.App).EditedFiles(ctx, r)
			if fault == nil && len(files) > 0 && files[0].NotOwned == "" && !files[0].TableDropped {
				return cli.WithHint(`aergo commit -a -m "what and why" takes in what you have edited in `+ui.Clean(files[0].Path), err)
			}
		}
		if err != nil {
			return err
		}
		if a.UI.JSON {
			return a.UI.PrintJSON(cli.CommittedShape(done))
		}
		left := ""
		if n := len(done.Excluded); n > 0 {
			left = ", " + cli.Number(n) + " excluded: aergo conflicts"
		}
		a.UI.Printf("Committed %s to %s as block %s, height %s%s\n",
			cli.Transactions(done.Transactions), done.Branch, done.Block.Short(), cli.Number(done.Height), left)
		cli.PrintExclusions(a.UI, done.Excluded, cli.ExclusionRowsMax)
		return nil
	})
}
