package proposals

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/ops/proposal"
	"aergo/repo"
	"aergo/repo/ref"
	"aergo/repo/shape"
)

// Propose returns the command aergo propose.
func (a Commands) Propose() *cobra.Command {
	w, req := remoteFlags{offline: true}, proposal.Request{Kind: proposal.Open}
	c := &cobra.Command{
		Use:   "propose [BRANCH]",
		Short: "Ask for your commits to be reviewed and merged",
		Long: `Ask for your commits to be reviewed and merged into the main branch. In a clone,
this opens a proposal on origin. If you have pushed the branch, that is
proposed; otherwise it goes to your own branch there, such as ben+master. On a
host, the propose permission is enough.

To add new commits, push the branch or run this again. Unrelated commits from
another clone open another proposal.

In the repository itself, it proposes the current branch, or an existing BRANCH.`,
		Example: "  aergo propose\n  aergo propose -m 'Prices for 2027' --into release",
		Args:    cli.ExpectArgs(0, 1),
		RunE: func(c *cobra.Command, args []string) error {
			req.From = ref.Name(cli.Arg(args, 0))
			req.IsJob = a.Env.Getenv("AERGO_KEY") != "" || a.Env.Getenv("AERGO_TOKENS") != ""
			title, text, _ := strings.Cut(strings.TrimSpace(req.Text), "\n")
			req.Title, req.Text = strings.TrimSpace(title), strings.TrimSpace(text)
			return a.review(c.Context(), w, req)
		},
	}

	w.add(c)
	c.Flags().StringVarP(&req.Text, "message", "m", "",
		"use `TEXT` as the title and, after its first line, the description (default: the first commit's message)")
	c.Flags().StringVar((*string)(&req.Into), "into", "", "propose to merge into `BRANCH`")
	c.Flags().StringVar(&req.As, "as", "", "sign as the identity `NAME`")
	return c
}

// actCommand returns the subcommand for one kind of action on a proposal, such as comment or approve.
func (a Commands) actCommand(kind proposal.Kind, short string) *cobra.Command {
	w, req := remoteFlags{}, proposal.Request{Kind: kind}
	c := &cobra.Command{
		Use: string(kind) + " NUMBER", Short: short, Args: cli.ExpectArgs(1, 1),
		RunE: func(c *cobra.Command, args []string) (err error) {
			if req.Number, err = parseNumber(args[0]); err != nil {
				return err
			}
			req.Cell = proposal.Cell{Table: cli.Arg(args, 1), Row: cli.Arg(args, 2), Field: cli.Arg(args, 3)}
			// A verdict applies to the head that its signer has reviewed. Unless they name it, the command
			// must not fetch a newer head first.
			w.offline = isVerdict(kind) && req.Head == ""
			return a.review(c.Context(), w, req)
		},
	}

	w.add(c)
	c.Flags().StringVarP(&req.Text, "message", "m", "", "add the comment `TEXT`")
	c.Flags().StringVar(&req.As, "as", "", "sign as the identity `NAME`")
	if isVerdict(kind) || kind == proposal.Merge {
		c.Flags().StringVar(&req.Head, "head", "", "fail unless the proposal's head is `BLOCK`, the commit that show prints")
	}
	if kind == proposal.Comment {
		c.Use, c.Args = c.Use+" [TABLE [KEY [FIELD]]]", cli.ExpectArgs(1, 4)
	}
	if kind == proposal.Comment || kind == proposal.RequestChanges {
		_ = c.MarkFlagRequired("message") // cannot fail: the flag is defined above
	}
	return c
}

func (a Commands) status() *cobra.Command {
	var w remoteFlags
	var req proposal.Request
	c := &cobra.Command{
		Use: "status NUMBER NAME STATE", Short: "Report a job's result for a proposal: pass, fail or pending", Args: cli.ExpectArgs(3, 3),
		Example: "  aergo proposals status 3 tests pass --link https://ci.example.org/runs/12",
		RunE: func(c *cobra.Command, args []string) (err error) {
			if req.Number, err = parseNumber(args[0]); err != nil {
				return err
			}
			req.Title, req.Kind = args[1], proposal.Kind(args[2])
			if !req.Kind.IsStatus() {
				return cli.Usagef("use pass, fail or pending", "%q is not the state of a status", args[2])
			}
			w.offline = req.Head == "" // as for an approval
			return a.review(c.Context(), w, req)
		},
	}

	w.add(c)
	c.Flags().StringVar(&req.Text, "link", "", "link to the job's results at `URL`")
	c.Flags().StringVar(&req.Head, "head", "", "fail unless the proposal's head is `BLOCK`, the commit that was checked")
	c.Flags().StringVar(&req.As, "as", "", "sign as the identity `NAME`")
	return c
}

func (a Commands) review(ctx context.Context, w remoteFlags, req proposal.Request) error {
	return a.withProposals(ctx, w, func(r repo.API, remote string) error {
		req.Remote = remote
		if req.Kind == proposal.Open && req.From == "" {
			a.notePending(ctx, r)
		}

		p, err := act(ctx, r, req)
		if errors.Is(err, proposal.ErrNotFound) && remote != "" && w.offline { // this clone has no older head to keep
			if _, err := r.Fetch(ctx, remote, ""); err != nil {
				return err
			}
			p, err = act(ctx, r, req)
		}
		if err != nil {
			return err
		}
		if req.Kind == proposal.Open && req.Title != "" && req.Title != p.Title {
			a.UI.Note("proposal %d is open already, and keeps its title; to add to it, run aergo proposals comment %d -m TEXT", p.Number, p.Number)
		}
		outcome := describeOutcome(ctx, r, req, &p)
		if req.Kind == proposal.Merge && remote != "" {
			outcome += followMerge(ctx, r, place{w, remote}, p.Into)
		}
		if err := a.UI.Result(shape.OfProposal(p), "%s\n", ui.Clean(outcome)); err != nil {
			return err
		}
		if req.Kind == proposal.Merge && !a.UI.JSON {
			a.printSettled(ctx, r, remote, p.Number)
		}
		return nil
	})
}

func isVerdict(kind proposal.Kind) bool {
	return kind == proposal.Approve || kind == proposal.RequestChanges
}

// act carries out req. An approval or status without a head is for the only one that the proposal has had.
func act(ctx context.Context, r repo.API, req proposal.Request) (_ proposal.Proposal, err error) {
	if (req.Kind == proposal.Approve || req.Kind.IsStatus()) && req.Head == "" {
		if req.Head, err = onlyHead(ctx, r, req); err != nil {
			return proposal.Proposal{}, err
		}
	}
	return r.Review(ctx, req)
}

// printSettled says what the rules of columns have settled in the merge of a proposal.
func (a Commands) printSettled(ctx context.Context, r repo.API, remote string, number uint64) {
	d, _ := r.Proposal(ctx, remote, number) // the merge has succeeded in any case
	for _, s := range d.Settled {
		a.UI.PrintWrapped("", ui.Plain, s.String())
	}
}

// onlyHead returns the commit that a proposal asks to merge. It fails if the proposal is open and that commit
// has changed since the proposal was opened. In that case it is unknown which commit the user reviewed: any
// fetch, even the fetch before the user's own comment, may have brought a newer commit.
func onlyHead(ctx context.Context, r repo.API, req proposal.Request) (string, error) {
	d, err := r.Proposal(ctx, req.Remote, req.Number)
	if err != nil {
		return "", err
	}

	if d.State == proposal.IsOpen && d.Head != d.Events[0].Head {
		hint := fmt.Sprintf("aergo proposals show %d shows its current state, and the command that approves it", d.Number)
		return "", cli.WithHint(hint,
			fmt.Errorf("proposal %d: %w: it has changed since it was opened, so --head must name the commit that you reviewed", d.Number, proposal.ErrRefused))
	}
	return d.Head.String(), nil
}

// notePending warns that uncommitted changes, if there are any, are not part of the proposal.
func (a Commands) notePending(ctx context.Context, r repo.API) {
	if at, err := r.Position(ctx); err == nil && at.HasPending { // Status would read all branches
		a.UI.Note("your uncommitted changes are not part of the proposal; run aergo commit first")
	}
}

// describeOutcome returns the message that reports the result of req.
func describeOutcome(ctx context.Context, r repo.API, req proposal.Request, p *proposal.Proposal) string {
	switch req.Kind {
	case proposal.Open:
		return fmt.Sprintf("Proposal %d, %q, is at %s on %s, for %s: %s", p.Number, p.Title, p.Commit().Short(), p.From, p.Into, p.Standing())
	case proposal.Approve:
		return fmt.Sprintf("Approved proposal %d at %s: %s", p.Number, p.Commit().Short(), p.Standing())
	case proposal.RequestChanges:
		return fmt.Sprintf("Requested changes to proposal %d at %s", p.Number, p.Commit().Short())
	case proposal.Pass, proposal.Fail, proposal.Pending:
		return fmt.Sprintf("Reported %s for %s on proposal %d at %s: %s", req.Kind, req.Title, p.Number, p.Commit().Short(), p.Standing())
	case proposal.Close:
		return fmt.Sprintf("Closed proposal %d, from branch %s", p.Number, p.From)
	case proposal.Reopen:
		return fmt.Sprintf("Reopened proposal %d: %s", p.Number, p.Standing())
	case proposal.Merge:
		return fmt.Sprintf("Merged proposal %d into %s as %s", p.Number, p.Into, cli.CommitName(ctx, r, p.Block))
	}
	return fmt.Sprintf("Commented on proposal %d", p.Number)
}
