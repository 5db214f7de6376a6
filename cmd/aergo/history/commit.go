package history

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/merges"
	"aergo/cmd/aergo/tables"
	"aergo/cmd/aergo/ui"
	"aergo/repo"
	"aergo/repo/object"
)

const aboutCommit = `Sign all uncommitted changes and record them as a commit on the current branch.
With -a, your edits to working files are included. Without -m, an editor asks
for the message. If you name files or tables, only their changes and edits are
committed, and the rest stays uncommitted.

If nothing has changed, commit exits with 1. In scripts, --skip-empty makes it
exit with 0 instead.

--amend replaces the last commit with one that also has your uncommitted
changes, and keeps its message unless you give another. It refuses a published
commit: one that was pushed, cloned or followed by a linked ledger, or that
sends a message to another ledger.

Undoing commit -a removes the commit, and leaves the edits from files
uncommitted.`

// commitOptions are the options of aergo commit.
type commitOptions struct {
	repo.TableCommitRequest
	date, messageFile                         string
	all, skipEmpty, showsPrice, keepsReplaced bool
}

// Commit returns the command aergo commit.
func (a Commands) Commit() *cobra.Command {
	var o commitOptions
	c := &cobra.Command{
		Use:   "commit [TABLE|FILE...] [-m MESSAGE]",
		Short: "Sign and record your changes",
		Long:  aboutCommit,
		Example: `  aergo commit -m "Import the accounts of March"
  aergo commit prices.csv -m "Raise the prices"
  aergo commit --amend`,
		Annotations: cli.RefreshesFiles.Annotations(),
		RunE: func(c *cobra.Command, args []string) (err error) {
			if err := cli.CheckOffer(o.Offer); err != nil {
				return err
			}
			if len(args) > 0 && (o.all || o.showsPrice || o.AllowEmpty) {
				return cli.Usagef("usage: "+c.UseLine(), "commit: -a, --allow-empty and --price take no file or table")
			}
			if o.showsPrice {
				return a.WithRepository(c.Context(), func(r repo.API) error {
					return a.PrintPrice(c.Context(), r, repo.PriceRequest{Commit: o.CommitRequest})
				})
			}
			if o.Message, err = a.commitMessage(c, o); err != nil {
				return err
			}
			if o.Date, err = a.ParseTime(o.date); err != nil {
				return err
			}
			o.Squashes = !o.keepsReplaced
			return a.WithRepository(c.Context(), func(r repo.API) error { return a.commit(c.Context(), r, args, o) })
		},
	}
	f := c.Flags()
	f.StringVarP(&o.Message, "message", "m", "", "use `MESSAGE` as the commit message")
	f.BoolVarP(&o.all, "all", "a", false, "include your edits to working files (see aergo add)")
	f.BoolVar(&o.Amends, "amend", false, "replace the last commit, adding your uncommitted changes")
	f.BoolVar(&o.Force, "force", false, "with --amend, replace a published commit")
	f.BoolVar(&o.AllowEmpty, "allow-empty", false, "commit even without changes; the commit then has no message")
	f.BoolVar(&o.skipEmpty, "skip-empty", false, "exit with 0 and make no commit if nothing has changed")
	f.BoolVar(&o.keepsReplaced, "keep-replaced", false, "also record the values that you replaced before this commit")
	f.StringVar(&o.As, "as", "", "sign as `NAME`, an identity whose key you have")
	f.StringVar(&o.date, "date", "", "use `TIME` as the author date (default: now)")
	f.StringVarP(&o.messageFile, "file", "F", "", "")
	c.MarkFlagsMutuallyExclusive("message", "file")
	cli.AddOfferFlags(c, &o.Offer, &o.showsPrice)
	c.MarkFlagsMutuallyExclusive("price", "all")
	c.MarkFlagsMutuallyExclusive("price", "amend")
	c.MarkFlagsMutuallyExclusive("skip-empty", "allow-empty")
	c.MarkFlagsMutuallyExclusive("skip-empty", "amend")
	return c
}

// commitMessage returns the message from the options, or asks for it.
func (a Commands) commitMessage(c *cobra.Command, o commitOptions) (string, error) {
	const hint = "run aergo commit -m MESSAGE"
	switch isGiven := c.Flags().Changed("message"); {
	case c.Flags().Changed("file"):
		data, err := a.ReadInput(o.messageFile, object.MaxMessageBytes)
		return strings.TrimSuffix(string(data), "\n"), err
	case isGiven && strings.TrimSpace(o.Message) == "" && a.CanAskMessage():
		return "", cli.Usagef(hint, "commit: the message is empty, so nothing was committed")
	case isGiven || o.Amends:
		return o.Message, nil
	case !a.CanAskMessage():
		return "", cli.Usagef(hint, "commit: the message is missing")
	}
	return a.AskMessage(c.Context())
}

func (a Commands) commit(ctx context.Context, r repo.API, args []string, o commitOptions) error {
	done, err := tables.New(a.App).Commit(ctx, r, o.TableCommitRequest, args, o.all)
	if errors.Is(err, repo.ErrNothing) {
		return a.nothingToCommit(ctx, r, o.all || len(args) > 0, o.skipEmpty, err)
	}
	if err != nil {
		return err
	}

	if a.UI.JSON {
		return cmp.Or(a.UI.PrintJSON(cli.CommittedShape(done.CommitResult)), done.Question)
	}
	left := ""
	if n := len(done.Excluded); n > 0 {
		left = ", " + cli.Number(n) + " in conflict; run aergo conflicts"
		merges.New(a.App).WarnIfMuted(uint64(n))
	}
	a.UI.Printf("Committed to %s as %s, commit #%s: %s%s\n",
		done.Branch, done.Block.Short(), cli.Number(done.Height), tables.DescribeCommit(ctx, r, done.CommitResult), left)
	cli.PrintExclusions(a.UI, cli.NewChangeNames(ctx, r), done.Excluded, cli.ExclusionRowsMax)
	return done.Question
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
	if !skipEmpty && len(report.InGit) > 0 {
		return cli.WithHint(tables.InGitAdvice, err)
	}
	if !skipEmpty {
		return err
	}
	if !a.UI.JSON {
		a.UI.Printf("Nothing to commit\n")
	}
	return nil
}
