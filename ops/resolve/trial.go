package resolve

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/merge"
	"aergo/merge/hold"
	"aergo/ops/edit"
	"aergo/ops/exchange"
	"aergo/ops/explain"
	"aergo/ops/plumbing"
	"aergo/ops/renumber"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/table/keytext"
)

// trial stands in for the keys in a decision that is only tried out. Its signatures are not valid.
type trial struct{ sealer, author branch.Signer }

// A trial may read every conflict of the branch. So a listing makes at most maxTrials, and fewer if they
// would read more than maxTrialReads conflicts together.
const maxTrials, maxTrialReads = 60, 20_000

// maxTriedDependents is the size of the largest group that a listing tries to apply.
const maxTriedDependents = 500

// Adviser finds out which choices to offer for the conflicts of one block.
type Adviser struct {
	at         decisionBuilder // each trial starts from a copy
	trialsLeft uint64
	runsAgain  map[[2]string]bool // see adviseOnUpdate
	txs        *txReader
}

// NewAdviser returns the Adviser for a revision. It takes no lock and needs no key.
func NewAdviser(ctx context.Context, r *plumbing.Repository, rev string) (*Adviser, error) {
	l, head, err := r.LedgerAt(ctx, rev)
	if err != nil {
		return nil, err
	}
	open, err := explain.CountUndecided(ctx, l.Chain, head)
	if err != nil {
		return nil, err
	}
	b, err := r.CurrentBranch(ctx)
	if err != nil && !errors.Is(err, plumbing.ErrDetached) {
		return nil, err
	}
	if b.Head != head.ID {
		b = ref.Branch{Head: head.ID}
	}
	at := decisionBuilder{change: &plumbing.Change{Repo: r}, ledger: plumbing.AsUpgraded(l), branch: b, head: head}
	at.groups = map[object.Hash]*explain.Groups{head.ID: explain.GroupsAt(ctx, l, head)} // the trials share them with the listing
	return &Adviser{
		at: at, trialsLeft: min(maxTrials, maxTrialReads/max(open, 1)),
		runsAgain: map[[2]string]bool{}, txs: &txReader{explain.NewOperationReader(l)},
	}, nil
}

// OpenCells is like [explain.OpenCells], but also implements req.TriesChoices.
func OpenCells(ctx context.Context, r *plumbing.Repository, req explain.OpenCellsRequest, fn func(exchange.OpenCell) error) error {
	if !req.TriesChoices {
		return explain.OpenCells(ctx, r, req, fn)
	}
	adviser, err := NewAdviser(ctx, r, req.At)
	if err != nil {
		return err
	}
	return adviser.at.groupsAt(ctx, adviser.at.head).EachCell(ctx, r, req, func(c exchange.OpenCell) error {
		if err := adviser.Advise(ctx, &c); err != nil {
			return err
		}
		return fn(c)
	})
}

// Advise tries the choices of a cell. It sets the fields that say which of them would fail, what they would
// take back, and which side is the user's own.
func (a *Adviser) Advise(ctx context.Context, cell *exchange.OpenCell) error {
	isKeepingTried := false
	for i := range cell.Others {
		c := &cell.Others[i]
		if err := a.adviseOnUpdate(ctx, cell, c); err != nil {
			return err
		}
		if a.trialsLeft == 0 || c.By == nil || c.DependentCount > maxTriedDependents {
			continue
		}
		a.trialsLeft--
		// Any other failure may be due to the trial, or to a partial clone, and must not hide the choice.
		if err := a.try(ctx, cell, c, false); isRefusal(err) {
			c.Refusal = err.Error()
		}
		if c.Waits && cell.IsBetweenRows() && isRefusal(a.try(ctx, cell, c, true)) {
			cell.RefusesBoth = true
		}
		c.RefusesRest = cell.MaySplit(c) && isRefusal(a.tryRest(ctx, cell, c))

		if c.Waits {
			_ = a.countDependents(ctx, c) // DependentCount is then the best guess
		} else if !isKeepingTried {
			isKeepingTried, _ = true, a.tryKeeping(ctx, cell, c.By.Author) // it only adds to the size
		}
	}
	return cmp.Or(ctx.Err(), a.at.markOwn(ctx, cell))
}

// countDependents sets c.AllDependents.
func (a *Adviser) countDependents(ctx context.Context, c *exchange.Claim) error {
	all, err := a.at.groupsAt(ctx, a.at.head).Dependents(c.By.Transaction)
	c.AllDependents = uint64(len(all))
	return err
}

// requestFor returns the request about a cell that names a claim.
func requestFor(cell *exchange.OpenCell, c *exchange.Claim) Request {
	req := Request{Table: cell.Table, Key: keytext.Format(cell.Key), Schema: len(cell.Key) == 0, Field: cell.Field, RowOnly: true}
	if c != nil {
		req.Of = fmt.Sprintf("%s.%d", c.By.Transaction.Batch, c.By.Transaction.Index)
	}
	return req
}

// tryRest splits the transaction of a claim in memory, and sets c.Rest.
func (a *Adviser) tryRest(ctx context.Context, cell *exchange.OpenCell, c *exchange.Claim) error {
	d, err := a.newTrial(ctx, c.By.Author)
	if err != nil {
		return err
	}
	s := d.newRowResolver(requestFor(cell, c))
	if err := runSteps(ctx, s.findRow, s.applyRest); err != nil {
		return err
	}
	c.Rest = s.rest
	return d.checkResult(ctx, d.change, a.at.head)
}

// tryKeeping sets cell.KeepingTakesBack.
func (a *Adviser) tryKeeping(ctx context.Context, cell *exchange.OpenCell, author object.Identity) error {
	d, err := a.newTrial(ctx, author)
	if err != nil {
		return err
	}
	s := d.newRowResolver(requestFor(cell, nil))
	s.Side = object.ModeOurs
	if err := runSteps(ctx, s.findRow, s.choose); err != nil {
		return err
	}
	if _, err := d.displaceLosers(ctx, s.choices); err != nil {
		return err
	}
	cell.KeepingTakesBack, err = d.measureDisplaced(ctx, a.at.head)
	return err
}

// measureDisplaced returns the size of the transactions that d has taken back since a block.
func (d *decisionBuilder) measureDisplaced(ctx context.Context, since branch.Block) (exchange.Size, error) {
	var report exchange.MergeResult
	err := d.reportDisplaced(ctx, since, &report)
	return exchange.SizeOf(slices.Concat(report.TakenBack, report.Suspended)...), err
}

func runSteps(ctx context.Context, steps ...func(context.Context) error) error {
	for _, step := range steps {
		if err := step(ctx); err != nil {
			return err
		}
	}
	return nil
}

func isRefusal(err error) bool {
	kinds := []error{edit.ErrRefused, edit.ErrConflict, merge.ErrSchemaConflict, renumber.ErrOtherRow}
	return hold.FaultsOf(err) != nil || slices.ContainsFunc(kinds, func(kind error) bool { return errors.Is(err, kind) })
}

// try chooses a claim in memory, and sets c.TakesBack.
func (a *Adviser) try(ctx context.Context, cell *exchange.OpenCell, c *exchange.Claim, keepsBoth bool) error {
	d, err := a.newTrial(ctx, c.By.Author)
	if err != nil {
		return err
	}
	tx := c.By.Transaction
	isRenewable, err := d.isRenewable(ctx, c)
	if err != nil {
		return err
	}
	if isRenewable {
		return nil
	}

	s := d.newRowResolver(requestFor(cell, c))
	steps := []func(context.Context) error{s.findRow, s.choose, s.makeBlocks}
	if c.Waits {
		s.toApply[tx], s.keepsBothRows = true, keepsBoth
		if err := s.applyWaiting(ctx, tx); err != nil {
			return err
		}
		if d.followed != nil && !keepsBoth {
			c.HasMoved = true
			c.Cause = fmt.Sprintf("%s's change is for a row that has got another key: %s. Taking it overwrites that row's later values.",
				c.By.Author.Name, strings.Join(d.followed, ", "))
		}
		steps = []func(context.Context) error{s.keepApplied}
	}
	if keepsBoth { // the rest depends on the new key
		return nil
	}
	if err := runSteps(ctx, steps...); err != nil {
		return err
	}
	if c.TakesBack, err = d.measureDisplaced(ctx, a.at.head); err != nil {
		return err
	}
	c.IsTried = true
	return d.checkResult(ctx, d.change, a.at.head)
}

func (a *Adviser) newTrial(ctx context.Context, author object.Identity) (*decisionBuilder, error) {
	d := a.at
	l, w, err := edit.NewScratch(ctx, d.ledger)
	if err != nil {
		return nil, err
	}
	d.ledger = edit.WithWriter(l, w)
	d.change = &plumbing.Change{Repo: d.change.Repo, Ledger: d.ledger, Writer: w}
	d.branch.ID = cmp.Or(d.branch.ID, d.head.Branch)

	private := key.FromSeed([key.SeedSize]byte{1})
	d.trial = &trial{branch.Signer{Identity: l.Directory.Owner, Private: private}, branch.Signer{Identity: author, Private: private}}
	return &d, nil
}

// isRenewable reports whether c is a call whose function has changed. Its author can sign it again.
func (d *decisionBuilder) isRenewable(ctx context.Context, c *exchange.Claim) (bool, error) {
	if len(c.Operations) == 0 || c.Operations[0].Call == nil {
		return false, nil
	}
	calls, err := excludedCalls(ctx, d.ledger, d.head)
	if err != nil {
		return false, err
	}
	for _, call := range calls[c.By.Transaction.Batch] {
		if call.id() == c.By.Transaction {
			f, err := functionAt(ctx, d.ledger, d.head, call.Call)
			return f != nil && f.Digest != call.Digest, err
		}
	}
	return false, nil
}
