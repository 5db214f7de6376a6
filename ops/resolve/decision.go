package resolve

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/branch/runset"
	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/merge/hold"
	"aergo/ops/access"
	"aergo/ops/edit"
	"aergo/ops/exchange"
	"aergo/ops/explain"
	"aergo/ops/merging"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/value"
)

// decisionBuilder builds a decision: the blocks that one operation adds to the checked out branch. Each step
// reads the newest of these blocks and builds on it.
type decisionBuilder struct {
	change   *plumbing.Change
	ledger   *branch.Ledger // the change's ledger, which also reads the blocks not yet committed
	branch   ref.Branch     // the branch before the decision
	head     branch.Block   // the newest block so far
	message  string
	isDryRun bool // set by a step to run all checks but discard the result

	keepsBothRows bool          // see hold.Policy
	hasDisplaced  bool          // a replay may have taken back a transaction of the branch
	typed         []value.Field // the values that the user has given, by their columns' names
	followed      []string      // says where the rows of the transactions that were signed again have moved
	trial         *trial        // nil unless the blocks are made in memory, without keys
	// refused, unless it is nil, makes writeSpecs go on after a refusal, and note it here by state key.
	refused map[string]error
	// impliedRules has the rules that a choice only brings back with their table, by table and field. If one
	// no longer holds, it stays in conflict.
	impliedRules map[[2]string]bool
	// groups keeps the results of groupsAt, by block. The trials of a listing share it.
	groups map[object.Hash]*explain.Groups
}

// errDryRun rolls back the writes of a dry run.
var errDryRun = errors.New("dry run")

// update calls fn under the repository's lock, and moves the checked out branch to the last block that fn has
// made. If it fails, nothing has changed.
func (v Service) update(ctx context.Context, operation, message string, fn func(*decisionBuilder) error) error {
	if err := edit.CheckMessage(message); err != nil {
		return err
	}

	err := v.repo.Update(ctx, operation, func(c *plumbing.Change) error {
		c.Repeatable = true
		if err := edit.CheckIdentity(ctx, v.repo); err != nil {
			return err
		}
		b, head, err := edit.OnCommittedBranch(ctx, c)
		if err != nil {
			return err
		}

		l := edit.WithWriter(c.Ledger, c.Writer)
		d := &decisionBuilder{
			change: &plumbing.Change{Repo: c.Repo, Ledger: l, Writer: c.Writer}, ledger: l, branch: b, head: head, message: message,
			groups: map[object.Hash]*explain.Groups{},
		}
		err = fn(d)
		for _, g := range d.groups {
			err = cmp.Or(g.Err(), err)
		}
		if err != nil || d.head.ID == head.ID {
			return err
		}

		if err := d.checkResult(ctx, c, head); err != nil {
			return err
		}
		if err := edit.Advance(ctx, c, b, d.head.ID); err != nil || !d.isDryRun {
			return err
		}
		return errDryRun
	})
	return plumbing.Ignore(err, errDryRun)
}

// checkResult checks the blocks that d has made since before, and corrects their generated columns.
func (d *decisionBuilder) checkResult(ctx context.Context, c *plumbing.Change, before branch.Block) (err error) {
	if d.trial == nil {
		if err := d.checkKeepsOriginsCalls(ctx, before); err != nil {
			return err
		}
	}
	review := merging.Review{Repo: c.Repo, Ledger: d.ledger, Before: before, After: d.head}
	if err := review.Check(ctx, merging.Decision); err != nil {
		return err
	}
	d.head, err = edit.EnforceOnHead(ctx, c, d.branch, d.head, d.sealer)
	return err
}

// now returns the time for the next block.
func (d *decisionBuilder) now() uint64 {
	if d.trial != nil {
		return d.head.TimeMillis + 1
	}
	return d.change.Repo.Now()
}

// sealer implements edit.Sealer.
func (d *decisionBuilder) sealer(ctx context.Context, l *branch.Ledger) (branch.Signer, error) {
	if d.trial != nil {
		return d.trial.sealer, nil
	}
	return d.change.Repo.Sealer(ctx, l)
}

// view returns a fresh overlay on the newest block.
func (d *decisionBuilder) view(ctx context.Context) *branch.Overlay {
	return branch.NewOverlay(ctx, d.ledger.Runtime, d.ledger.State(d.head))
}

// schemas returns the schemas of the newest block.
func (d *decisionBuilder) schemas(ctx context.Context) *query.Schemas {
	return query.NewSchemas(ctx, d.view(ctx))
}

// nameOf returns the name of a transaction for a message.
func (d *decisionBuilder) nameOf(ctx context.Context, tx exchange.TxID) string {
	return query.ChangeName(ctx, d.change.Repo, tx)
}

// readRow reads a row of the newest block by its state key.
func (d *decisionBuilder) readRow(ctx context.Context, key []byte) (row []byte, exists bool, err error) {
	return d.ledger.State(d.head).Get(ctx, key)
}

// signers returns the identity that seals blocks, and the identity that signs new batches.
func (d *decisionBuilder) signers(ctx context.Context) (sealer, author branch.Signer, err error) {
	if d.trial != nil {
		return d.trial.sealer, d.trial.author, nil
	}
	return edit.Signers(ctx, d.change.Repo, d.ledger, "")
}

// addTransactions adds transactions to p as if the user had entered them, except that counters are set
// instead of incremented.
func (d *decisionBuilder) addTransactions(ctx context.Context, p *branch.PendingBatch, transactions [][]table.Spec) error {
	on := edit.Base{Ledger: d.ledger, Head: d.head, Pending: p}
	err := edit.AddTransactions(ctx, d.change, on, edit.MarkLiteral(transactions), new(edit.PendingSummary))
	if at, ok := errors.AsType[*edit.ApplyError](err); ok {
		return at.Err
	}
	return err
}

// originalTx is a signed transaction that a decision is about.
type originalTx struct {
	batch branch.Batch
	index uint64
}

func (o originalTx) id() exchange.TxID { return exchange.TxID{Batch: o.batch.ID, Index: o.index} }

// dropSpan returns the entry for a new block that drops the transaction. The entry refers to the block's
// first [object.Order], which must authorize the drop.
func (o originalTx) dropSpan() branch.Span {
	return branch.Span{Batch: o.batch, Order: 1, First: o.index, Count: 1, Decided: true, Verdict: object.VerdictDropped}
}

// selectOne returns an [object.Selection] that names only the transaction tx.
func selectOne(tx exchange.TxID) object.Selection {
	return object.Selection{Batch: tx.Batch, First: tx.Index, Count: 1}
}

// selectAll returns the selections that name txs, in their order.
func selectAll(txs []exchange.TxID) (items []object.Selection) {
	for _, tx := range txs {
		items = runset.Extend(items, selectOne(tx))
	}
	return items
}

// commitTransactions commits transactions as one batch, unless they change nothing.
func (d *decisionBuilder) commitTransactions(ctx context.Context, transactions [][]table.Spec, message string) error {
	p := branch.NewPendingBatch(d.head)
	if err := d.addTransactions(ctx, p, transactions); err != nil {
		return err
	}
	if p.Count() == 0 {
		return nil
	}
	_, err := d.commit(ctx, p, message, nil)
	return err
}

// commitAny commits p with the decision's message, unless p is empty.
func (d *decisionBuilder) commitAny(ctx context.Context, p *branch.PendingBatch) error {
	if p.Count() == 0 {
		return nil
	}
	_, err := d.commit(ctx, p, d.message, nil)
	return err
}

// commit signs p as a batch, and makes the next block from it. If drop is not nil, the same block drops that
// transaction. If the author has no write permission, the signer of the block authorizes the batch with an
// [object.Order].
func (d *decisionBuilder) commit(ctx context.Context, p *branch.PendingBatch, message string, drop *originalTx) (branch.Batch, error) {
	if drop == nil {
		return d.commitInPlaceOf(ctx, p, message, nil)
	}
	if err := d.checkNotRepeated(ctx, *drop); err != nil {
		return branch.Batch{}, err
	}
	return d.commitInPlaceOf(ctx, p, message, []originalTx{*drop})
}

// checkNotRepeated fails if one of some waiting transactions has been applied in another form.
func (d *decisionBuilder) checkNotRepeated(ctx context.Context, originals ...originalTx) error {
	ids := lists.Map(originals, func(o originalTx) cellmerge.Tx { return cellmerge.Tx(o.id()) })
	isRepeated, err := d.findRepeated(ctx, ids)
	if at := slices.IndexFunc(ids, func(tx cellmerge.Tx) bool { return isRepeated[tx] }); err == nil && at >= 0 {
		return d.repeatedError(ctx, originals[at].id())
	}
	return err
}

// findRepeated is [hold.FindRepeated]. It finds none if the clone lacks the history to tell.
func (d *decisionBuilder) findRepeated(ctx context.Context, waiting []cellmerge.Tx) (map[cellmerge.Tx]bool, error) {
	isRepeated, err := hold.FindRepeated(ctx, d.ledger, d.head, waiting)
	return isRepeated, plumbing.IgnoreLacking(err)
}

func (d *decisionBuilder) repeatedError(ctx context.Context, tx exchange.TxID) error {
	name := d.nameOf(ctx, tx)
	return hint.With(fmt.Errorf("%w: change %s has been applied already, in another form, and would count twice", edit.ErrRefused, name),
		"aergo resolve "+name+" --keep-local discards it")
}

// commitInPlaceOf is like commit, but drops any number of transactions.
func (d *decisionBuilder) commitInPlaceOf(
	ctx context.Context, p *branch.PendingBatch, message string, drop []originalTx,
) (branch.Batch, error) {
	if err := edit.CheckMessage(message); err != nil {
		return branch.Batch{}, err
	}
	sealer, author, err := d.signers(ctx)
	if err != nil {
		return branch.Batch{}, err
	}

	next := branch.After(d.head, d.now())
	signed := branch.CommitRequest{Head: d.head, Author: author, Message: message, Authored: next.Now}
	batch, err := d.ledger.SignPending(d.change.Writer, p, signed, object.Hash{})
	if err != nil {
		return batch, err
	}

	var orders []object.Order
	var spans []branch.Span
	var items []object.Selection
	for _, o := range drop {
		items, spans = runset.Extend(items, selectOne(o.id())), branch.AppendSpan(spans, o.dropSpan())
	}
	if items != nil {
		subject, _, _ := strings.Cut(message, "\n")
		orders = append(orders, object.Order{Kind: object.OrderDrop, Items: items, Message: subject})
	}
	entry := branch.Span{Batch: batch, Count: batch.Count}
	if !access.Allows(d.ledger.Directory, author.Identity.Key, access.Write, access.AllBranches, next.TimeMillis()) {
		orders = append(orders, object.Order{Kind: object.OrderPick, Items: []object.Selection{{Batch: batch.ID, Count: batch.Count}}})
		entry.Order = uint64(len(orders))
	}
	return batch, d.seal(ctx, next, orders, append(spans, entry), sealer)
}

// seal makes the next of the blocks that d adds to the branch. It executes the transactions in spans. It
// fills in the branch and the time in the orders that authorize these transactions, and signs the orders. The
// block becomes d.head.
func (d *decisionBuilder) seal(
	ctx context.Context, next branch.NextBlock, orders []object.Order, spans []branch.Span, sealer branch.Signer,
) (err error) {
	l, w := d.ledger, d.change.Writer
	draft := branch.Draft{Branch: d.branch.ID, Run: l.NewExecutor(w, next)}
	if err := draft.Run.Propose(ctx, spans); err != nil {
		return err
	}

	for i := range orders {
		o := &orders[i]
		o.Lineage, o.Branch, o.TimeMillis, o.Mark = l.Directory.Lineage, d.branch.ID, next.Now, next.Parent.Mark()
		id, err := branch.PutOrder(w, o, sealer)
		if err != nil {
			return err
		}
		draft.Orders = append(draft.Orders, id)
	}

	d.head, err = l.Seal(ctx, w, draft, sealer)
	return err
}

// describe describes cells of the newest block.
func (d *decisionBuilder) describe(ctx context.Context, cells []*explain.OpenRecord) ([]exchange.OpenCell, error) {
	return explain.Describe(ctx, d.ledger, d.change.Repo.Opts.Forms, d.head, cells)
}

// describeDecided returns the cells that were decided since a block (see [explain.DecidedCells]), and adds to
// report the transactions that were taken back. Their values are left out of the cells.
func (d *decisionBuilder) describeDecided(
	ctx context.Context, since branch.Block, isDone func(exchange.TxID) bool, report *exchange.MergeResult,
) ([]exchange.OpenCell, error) {
	if err := d.reportDisplaced(ctx, since, report); err != nil {
		return nil, err
	}
	cells, err := explain.DecidedCells(ctx, d.ledger, d.change.Repo.Opts.Forms, since, d.head, isDone)
	if err != nil {
		return nil, err
	}
	isReported := explain.TransactionsOf(slices.Concat(report.TakenBack, report.Suspended))
	for i := range cells {
		cells[i].Others = slices.DeleteFunc(cells[i].Others, func(c exchange.Claim) bool { return c.By != nil && isReported[c.By.Transaction] })
	}
	return cells, nil
}
