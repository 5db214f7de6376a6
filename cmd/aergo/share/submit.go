package share

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/shape"
)

// submitFlags are the options of submit.
type submitFlags struct {
	repo.SubmitRequest
	branch string
	until  string   // --wait: receipt, block or final
	above  []string // thresholds, as TABLE.COLUMN=AMOUNT
	status string   // --status: the batch whose outcome to show
	strict bool
	each   bool
	price  bool
}

// The values of submit --wait.
const (
	untilReceipt = "receipt"
	untilBlock   = "block"
	untilFinal   = "final"
)

// add registers the options with c.
func (f *submitFlags) add(c *cobra.Command) {
	flags := c.Flags()
	flags.StringVar(&f.Remote, "to", "", "submit to a branch of `REMOTE`, a remote's name or its address")
	flags.StringVar(&f.branch, "branch", "", "submit to `BRANCH` (default: the current branch's name)")
	flags.StringVarP(&f.Message, "message", "m", "", "describe the batch with `MESSAGE`")
	flags.StringVar(&f.until, "wait", "", "wait for `STATE`: receipt, block or final (default: final)")
	flags.StringArrayVar(&f.above, "final-above", nil, "wait until changes above `LIMIT`, as TABLE.COLUMN=AMOUNT, are final")
	flags.DurationVar(&f.Patience, "retry", 30*time.Second, "retry for `TIME` while the network is busy; 0 disables retries")
	flags.BoolVar(&f.strict, "strict", false, "exit with 1 if any transaction is excluded")
	flags.StringVar(&f.status, "status", "", "show the outcome of `BATCH`")
	flags.BoolVar(&f.each, "each", false, "submit each line as it arrives, and answer it separately")
	cli.AddOfferFlags(c, &f.Offer, &f.price)
	c.MarkFlagsMutuallyExclusive("each", "status")
	c.MarkFlagsMutuallyExclusive("final-above", "status")
	c.MarkFlagsMutuallyExclusive("price", "each")
	c.MarkFlagsMutuallyExclusive("price", "status")
}

// complete checks the options, and fills in the request from them.
func (f *submitFlags) complete() (err error) {
	if f.status != "" {
		f.until = cmp.Or(f.until, untilReceipt)
	}
	switch cmp.Or(f.until, untilFinal) {
	case untilReceipt:
		f.Wait = repo.UntilNow
	case untilBlock:
		f.Wait = repo.UntilBlock
	case untilFinal:
		f.Wait = repo.UntilFinal
	default:
		return cli.Usagef("use --wait=receipt, --wait=block or --wait=final",
			"submit: --wait takes receipt, block or final, not %q", f.until)
	}
	for _, text := range f.above {
		threshold, err := parseThreshold(text)
		if err != nil {
			return err
		}
		f.FinalAbove = append(f.FinalAbove, threshold)
	}
	if f.Patience < 0 {
		return cli.Usagef("use a duration such as --retry 1m, or --retry 0 not to retry", "--retry must not be negative")
	}
	if err := cli.CheckOffer(f.Offer); err != nil {
		return err
	}
	f.Hold = f.price
	if f.branch != "" {
		f.Branch, err = ref.ParseName(f.branch)
	}
	return err
}

// parseThreshold reads TABLE.COLUMN=AMOUNT. The table's name may contain dots.
func parseThreshold(text string) (repo.Threshold, error) {
	column, amount, hasAmount := strings.Cut(text, "=")
	dot := strings.LastIndexByte(column, '.')
	if !hasAmount || dot <= 0 {
		return repo.Threshold{}, cli.Usagef("name a column and an amount, as in --final-above accounts.balance=1000",
			"submit: --final-above takes TABLE.COLUMN=AMOUNT, not %q", text)
	}
	return repo.Threshold{Table: column[:dot], Column: column[dot+1:], Amount: amount}, nil
}

const aboutSubmit = `Sign transactions, one on each line as for aergo apply, and send them as one
batch to a branch of a remote. Without --to, send them to a branch of this
repository. They are based on the branch as last fetched. Nothing else in this
repository changes.

The branch's owner runs them after all earlier submissions, and signs a receipt
that states each outcome. submit then waits until a final block holds them, and
exits with 1 if that block differs from the receipt.

--wait=receipt returns within milliseconds, and --status shows the outcome
later. --wait=block returns with a block, which a network can still lose. With
either, --final-above waits for finality if the changes add more than an amount
to a column, or take more from it, directly or through contracts. That option
may be repeated.

A network accepts work only as fast as it becomes final. While it is busy,
submit waits and retries. Once the --retry time is over, it exits with 7.

With --each, every line is submitted as soon as it is read, and is answered
separately. Lines that arrive within a few milliseconds are signed together, in
order. A line that cannot be applied is refused by itself, and the final exit
code is 1. With --to, submit waits until each batch is final and fetches before
it signs the next.`

// Submit returns aergo submit.
func (a Commands) Submit() *cobra.Command {
	var f submitFlags
	c := &cobra.Command{
		Use:   "submit FILE.jsonl|- | submit --status BATCH",
		Short: "Send changes to a branch and get a signed receipt",
		Long:  aboutSubmit,
		Example: `  aergo submit changes.jsonl --to origin -m "Counted"
  generate | aergo submit - --to origin --branch stock --wait=receipt
  aergo submit payments.jsonl --wait=block --final-above accounts.balance=1000
  tail -f readings.jsonl | aergo submit - --each --json
  aergo submit --status 3f2a9c1e... --to origin`,
		Args: func(c *cobra.Command, args []string) error {
			if f.status != "" {
				return cli.ExpectArgs(0, 0)(c, args)
			}
			return cli.ExpectArgs(1, 1)(c, args)
		},
		RunE: func(c *cobra.Command, args []string) error {
			if err := f.complete(); err != nil {
				return err
			}
			if f.status != "" {
				return a.followSubmission(c.Context(), f)
			}
			return a.WithRepository(c.Context(), func(r repo.API) error { return a.submit(c.Context(), r, args[0], f) })
		},
	}
	f.add(c)
	_ = c.RegisterFlagCompletionFunc("to", a.Complete(RemoteNames))
	_ = c.RegisterFlagCompletionFunc("branch", a.Complete(cli.BranchNames))
	return c
}

func (a Commands) submit(ctx context.Context, r repo.API, file string, f submitFlags) error {
	in, err := a.Input(file)
	if err != nil {
		return err
	}
	defer in.Close()

	if f.each {
		return a.submitEach(ctx, r, in, f)
	}
	return a.submitAll(ctx, r, in, file, f)
}

// submitAll submits all lines of a file as one batch.
func (a Commands) submitAll(ctx context.Context, r repo.API, in io.Reader, file string, f submitFlags) error {
	done := a.UI.Waiting("waiting for an answer")
	out, err := r.SubmitLines(ctx, in, f.SubmitRequest)
	done()
	if errors.Is(err, context.Canceled) && !out.Batch.IsZero() {
		return cli.WithHint("the batch was accepted; to see its outcome, run "+f.followCommand(out.Batch), err)
	}
	if err != nil {
		return withFetchHint(f, cli.InFile(file, err))
	}
	if f.price {
		return a.PrintPrice(ctx, r, repo.PriceRequest{Signed: out.Signed})
	}

	if a.UI.JSON {
		return cmp.Or(a.UI.PrintJSON(shape.OfSubmittedLines(out)), f.exitError(out.SubmitResult))
	}
	cli.NoteWidened(a.UI, out.Grown)
	cli.NoteExceptions(a.UI, out.Exceptions)
	if out.Unchanged > 0 {
		a.UI.Note("skipped %s that would change nothing", cli.Transactions(out.Unchanged))
	}
	a.printSubmitted(out.SubmitResult)
	a.UI.Printf("%s", cli.CounterLines(out.Counters))
	return f.exitError(out.SubmitResult)
}

// followCommand returns the command line that shows the outcome of a batch.
func (f *submitFlags) followCommand(batch object.Hash) string {
	command := "aergo submit --status " + batch.String()
	if f.Remote != "" {
		command += " --to " + f.Remote
	}
	if f.branch != "" {
		command += " --branch " + f.branch
	}
	return command
}

// withFetchHint adds the hint to run aergo fetch if err says that the remote's branch is unknown locally.
func withFetchHint(f submitFlags, err error) error {
	if f.Remote != "" && errors.Is(err, ref.ErrNotFound) {
		return cli.WithHint("aergo fetch "+f.Remote, err)
	}
	return err
}

func (a Commands) followSubmission(ctx context.Context, f submitFlags) error {
	batch, err := object.ParseHash(f.status)
	if err != nil {
		return err
	}
	return a.WithRepository(ctx, func(r repo.API) error {
		out, err := r.Followed(ctx, f.Remote, f.Branch, batch, f.Wait)
		if err != nil {
			return err
		}
		if a.UI.JSON {
			return cmp.Or(a.UI.PrintJSON(shape.OfSubmitResult(out)), f.exitError(out))
		}
		a.printSubmitted(out)
		return f.exitError(out)
	})
}

// exitError returns ErrNo if the submission's final outcome differs from the outcome that its receipt
// promised or, with --strict, if a transaction was excluded.
func (f *submitFlags) exitError(out repo.SubmitResult) error {
	if out.Changed || f.strict && len(out.Exclusions()) > 0 {
		return cli.ErrNo
	}
	return nil
}

func (a Commands) printSubmitted(s repo.SubmitResult) {
	excluded := s.Exclusions()
	counts := cli.Transactions(shape.OfSubmitResult(s).Applied)
	if len(excluded) > 0 {
		counts += ", " + cli.Number(len(excluded)) + " excluded"
	}
	var line string
	switch s.State {
	case repo.SubmissionAccepted:
		line = fmt.Sprintf("Accepted on %s: %s; batch %s waits for its block", s.Branch, counts, s.Batch)
	case repo.SubmissionSealed, repo.SubmissionFinal:
		has := "has"
		if s.State == repo.SubmissionFinal {
			has = "is final and has"
		}
		line = fmt.Sprintf("Block %s of %s, at height %d, %s batch %s: %s", s.Block.Short(), s.Branch, s.Height, has, s.Batch, counts)
	case repo.SubmissionRefused:
		line = fmt.Sprintf("Branch %s refused batch %s: %s", s.Branch, s.Batch, ui.Clean(s.Refusal))
	default:
		line = fmt.Sprintf("The block of %s with batch %s was undone", s.Branch, s.Batch)
	}
	a.UI.Printf("%s\n", line)
	if r := s.Receipt; r != nil {
		a.UI.Detail("receipt %s by %s, on block %s behind %s",
			r.ID.Short(), ui.Clean(cli.FormatIdentity(r.Producer)), r.Base.Block.Short(), cli.Count(r.Position, "batch", "batches"))
		switch applied := cli.Transactions(shape.OfSubmitResult(s).Receipt.Applied); {
		case s.Changed && r.IsTimed():
			a.UI.Note("at the time of its receipt the outcome was different: %s applied", applied)
		case s.Changed:
			a.UI.Note("its receipt promised a different outcome: %s applied", applied)
		}
	}
	cli.PrintExclusions(a.UI, cli.ChangeNames{}, excluded, cli.ExclusionRowsMax)
}
