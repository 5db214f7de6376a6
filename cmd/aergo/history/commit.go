package history

import (
	"context"
	"errors"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/merges"
	"aergo/cmd/aergo/tables"
	"aergo/cmd/aergo/ui"
	"aergo/repo"
)

const aboutCommit = `Sign all uncommitted changes and record them as a commit on the current branch.
With -a, your edits to working files are included. Without -m, an editor asks
for the message.

If nothing has changed, commit exits with 1. In scripts, --skip-empty makes it
exit with 0 instead.

--amend replaces the last commit with one that also has your uncommitted
changes, and keeps its message unless you give another. It refuses a published
commit: one that was pushed, cloned or followed by a linked ledger, or that
sends a message to another ledger.

Undoing commit -a removes the commit, and leaves the edits from files
uncommitted.`

// Commit returns the command aergo commit.
func (a Commands) Commit() *cobra.Command {
	var req repo.CommitRequest
	var date string
	var all, amend, force, skipEmpty, showsPrice bool
	var keepsReplaced bool
	c := &cobra.Command{
		Use:   "commit [-m MESSAGE]",
		Short: "Sign and record your changes",
		Long:  aboutCommit,
		Example: `  aergo commit -m "Import the accounts of March"
  aergo commit --amend`,
		Args: cli.ExpectArgs(0, 0),
		RunE: func(c *cobra.Command, _ []string) error {
			if err := cli.CheckOffer(req.Offer); err != nil {
				return err
			}
			if showsPrice {
				return a.WithRepository(c.Context(), func(r repo.API) error { return a.PrintPrice(c.Context(), r, repo.PriceRequest{Commit: req}) })
			}
			if !c.Flags().Changed("message") && !amend {
				if !a.CanAskMessage() {
					return cli.Usagef(`run aergo commit -m MESSAGE`, "commit: the message is missing")
				}
				var err error
				if req.Message, err = a.AskMessage(c.Context()); err != nil {
					return err
				}
			}
			if c.Flags().Changed("message") && strings.TrimSpace(req.Message) == "" && a.CanAskMessage() {
				return cli.Usagef(`run aergo commit -m MESSAGE`, "commit: the message is empty, so nothing was committed")
			}
			req.Squashes = !keepsReplaced
			var err error
			if req.Date, err = a.ParseTime(date); err != nil {
				return err
			}
			return a.commit(c.Context(), all, skipEmpty, func(ctx context.Context, r repo.API) (repo.CommitResult, error) {
				if err := tables.New(a.App).RenewSaved(ctx, r, amend); err != nil {
					return repo.CommitResult{}, err
				}
				if amend {
					return r.Amend(ctx, req, force)
				}
				return r.Commit(ctx, req)
			})
		},
	}
	f := c.Flags()
	f.StringVarP(&req.Message, "message", "m", "", "use `MESSAGE` as the commit message")
	f.BoolVarP(&all, "all", "a", false, "include your edits to working files (see aergo add)")
	f.BoolVar(&amend, "amend", false, "replace the last commit, adding your uncommitted changes")
	f.BoolVar(&force, "force", false, "with --amend, replace a published commit")
	f.BoolVar(&req.AllowEmpty, "allow-empty", false, "commit even without changes; the commit then has no message")
	f.BoolVar(&skipEmpty, "skip-empty", false, "exit with 0 and make no commit if nothing has changed")
	f.BoolVar(&keepsReplaced, "keep-replaced", false, "also record the values that you replaced before this commit")
	f.StringVar(&req.As, "as", "", "sign as `NAME`, an identity whose key you have")
	f.StringVar(&date, "date", "", "use `TIME` as the author date (default: now)")
	cli.AddOfferFlags(c, &req.Offer, &showsPrice)
	c.MarkFlagsMutuallyExclusive("price", "all")
	c.MarkFlagsMutuallyExclusive("price", "amend")
	c.MarkFlagsMutuallyExclusive("skip-empty", "allow-empty")
	c.MarkFlagsMutuallyExclusive("skip-empty", "amend")
	return c
}

func (a Commands) commit(ctx context.Context, all, skipEmpty bool, seal func(context.Context, repo.API) (repo.CommitResult, error)) error {
	return a.WithRepository(ctx, func(r repo.API) error {
		if all {
			if err := tables.New(a.App).StageAll(ctx, r); err != nil {
				return err
			}
		}
		done, err := seal(ctx, r)
		if errors.Is(err, repo.ErrNothing) {
			return a.nothingToCommit(ctx, r, all, skipEmpty, err)
		}
		if err != nil {
			return err
		}
		if a.UI.JSON {
			return a.UI.PrintJSON(cli.CommittedShape(done))
		}
		left := ""
		if n := len(done.Excluded); n > 0 {
			left = ", " + cli.Number(n) + " in conflict; run aergo conflicts"
			merges.New(a.App).WarnIfMuted(uint64(n))
		}
		a.UI.Printf("Committed %s to %s as %s, commit #%s%s\n",
			cli.Changes(done.Transactions), done.Branch, done.Block.Short(), cli.Number(done.Height), left)
		cli.PrintExclusions(a.UI, done.Excluded, cli.ExclusionRowsMax)
		return nil
	})
}

// nothingToCommit returns the result of a commit that found no changes and failed with err. If working files
// have edits but -a was not given, it fails even with --skip-empty, since a script would otherwise never
// commit these edits.
func (a Commands) nothingToCommit(ctx context.Context, r repo.API, all, skipEmpty bool, err error) error {
	report, fault := tables.New(a.App).ReportFiles(ctx, r)
	if files := report.Edited; !all && fault == nil && len(files) > 0 && files[0].NotOwned == "" && !files[0].TableDropped {
		return cli.WithHint("to commit your edits to "+ui.Clean(files[0].Path)+", run aergo commit -a -m MESSAGE", err)
	}
	if !skipEmpty && len(report.InTheWay) > 0 {
		return cli.WithHint(tables.InTheWayAdvice(report.InTheWay[0].Path), err)
	}
	if !skipEmpty {
		return err
	}
	if !a.UI.JSON {
		a.UI.Printf("Nothing to commit\n")
	}
	return nil
}
