package resolve

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/branch/runset"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/ops/edit"
	"aergo/ops/exchange"
	"aergo/ops/explain"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// ErrNoSuchChange means that a repair sets a field that the transaction does not set.
var ErrNoSuchChange = problem.New("repo.no-such-change", "the change does not set this field")

// RepairRequest asks to replay an excluded transaction with different values.
type RepairRequest struct {
	Transaction string // a transaction that is excluded on the checked out branch
	Set         []RowChange
	Message     string // message of the new batch, without the reference to the original
	// WithDependents also applies the transactions that wait only for the rows which this one adds.
	WithDependents bool `json:",omitempty"`
}

// RowChange holds new values for fields of one row. For an incr, append or remove, the new value is the
// amount or item to add or remove.
type RowChange struct {
	Table  string
	Key    []rowkey.Component
	Fields []value.Field
}

// RepairResult describes the commit of a repair.
type RepairResult struct {
	edit.CommitResult
	Original exchange.TxID
	Author   object.Identity // author of the original
	// Partial is true if the original transaction had been applied except for the cells that were repaired.
	// The repair then did not drop the original transaction.
	Partial bool
	// Dependents lists the transactions that later blocks have applied; see RepairRequest.WithDependents.
	Dependents []exchange.TxID `json:",omitempty"`
	// TakenBack and Suspended list the transactions of the branch that had to give way. The first are
	// discarded, and the second wait for a decision.
	TakenBack, Suspended []exchange.Claim `json:",omitempty"`
}

// Repair commits a new transaction to the checked out branch that repeats the operations of an excluded
// transaction, with some fields changed. The repository's default identity signs it, not the author of the
// original. The same block drops the original, and the message of the new batch refers to it.
//
// The operations are adapted to the current rows: an insert of an existing row sets its fields, a row that
// this branch has deleted is restored as the other side has it, and a delete or remove on a missing row is
// left out. If the original was applied except for some cells, the new transaction writes only these cells.
func (v Service) Repair(ctx context.Context, req RepairRequest) (RepairResult, error) {
	var out RepairResult
	err := v.update(ctx, "excluded replay", req.Message, func(d *decisionBuilder) error {
		original, signed, err := explain.FindTransaction(ctx, v.repo, req.Transaction)
		if err != nil {
			return err
		}
		before, from := d.head, originalTx{signed, original.Transaction.Index}
		p, isPartial, err := d.buildReplacement(ctx, from, req.Set)
		if err != nil {
			return err
		}

		drop := &from
		if isPartial {
			drop = nil
		}
		batch, err := d.commit(ctx, p, d.repairMessage(ctx, req.Message, from), drop)
		if err != nil {
			return err
		}
		out = RepairResult{
			CommitResult: edit.CommittedAs(d.branch.Name, d.head, batch), Original: from.id(), Author: signed.Author, Partial: isPartial,
		}
		d.message = cmp.Or(d.message, "Apply waiting changes")
		if !isPartial {
			if out.Dependents, err = d.signDependents(ctx, before, from.id(), req.Set); err != nil {
				return err
			}
		}
		if req.WithDependents {
			referring, err := d.applyReferring(ctx, before, append([]exchange.TxID{from.id()}, out.Dependents...))
			if err != nil {
				return err
			}
			out.Dependents = append(out.Dependents, referring...)
		}
		var report exchange.MergeResult
		err = d.reportDisplaced(ctx, before, &report)
		out.TakenBack, out.Suspended = report.TakenBack, report.Suspended
		return err
	})
	return out, err
}

// buildReplacement returns a batch that replaces the transaction from, corrected by the changes in set. It
// also reports whether the batch replaces only some of that transaction's cells.
func (d *decisionBuilder) buildReplacement(ctx context.Context, from originalTx, set []RowChange) (*branch.PendingBatch, bool, error) {
	l, tx, items := d.ledger, from.id(), []object.Selection{selectOne(from.id())}
	switch found, err := explain.FindListings(ctx, l, d.head, items); {
	case err != nil:
		return nil, false, err
	case len(found.Decided) > 0:
		p, err := d.rewrite(ctx, tx, set)
		return p, true, err
	case len(found.Open) > 0:
		p, err := d.repairListed(ctx, found.Listing(tx), tx, set)
		if err == nil && p.Count() == 0 {
			err = noChangeError()
		}
		return p, true, err
	}

	runs, err := l.Verdicts(d.head).Runs(ctx, from.batch.Mark.Height, tx.Batch)
	if err != nil {
		return nil, false, err
	}
	var cells []*explain.OpenRecord
	if verdict, ok := runset.VerdictOf(runs, tx.Index); !ok || verdict != object.VerdictExcluded {
		parts, _, err := d.splitParts(ctx, items)
		if err == nil && len(parts) == 0 {
			err = hint.With(fmt.Errorf("%s: %w: it is in no conflict on this branch", d.nameOf(ctx, tx), plumbing.ErrNothing),
				"aergo conflicts lists the unresolved conflicts")
		}
		if err != nil {
			return nil, false, err
		}
		cells = parts[0].cells
	}
	p, err := d.authorRepair(ctx, from, cells, set)
	return p, len(cells) > 0, err
}

// repairMessage returns the message of the new batch, with a reference to the original.
func (d *decisionBuilder) repairMessage(ctx context.Context, message string, from originalTx) string {
	message = strings.TrimRight(message, "\n")
	if message == "" {
		message = fmt.Sprintf("Repair %s of %s", d.nameOf(ctx, from.id()), from.batch.Author.Name)
	}
	return fmt.Sprintf("%s\n\nIn place of %s.%d of %s", message, from.batch.ID, from.index, from.batch.Author.Name)
}

// authorRepair returns a pending batch with one transaction: the operations of from, adapted to the current
// rows, with the values in set. If cells is not empty, it writes only these cells.
func (d *decisionBuilder) authorRepair(
	ctx context.Context, from originalTx, cells []*explain.OpenRecord, set []RowChange,
) (*branch.PendingBatch, error) {
	if err := d.makeRoom(ctx, from.id(), set); err != nil {
		return nil, err
	}
	specs, err := d.repairSpecs(ctx, from, cells, set)
	if err != nil {
		return nil, err
	}
	p := branch.NewPendingBatch(d.head)
	if err := d.addTransactions(ctx, p, [][]table.Spec{specs}); err != nil {
		return nil, err
	}
	if p.Count() == 0 {
		return nil, noChangeError()
	}
	return p, nil
}

// repairSpecs returns the operations of the transaction that authorRepair makes.
func (d *decisionBuilder) repairSpecs(
	ctx context.Context, from originalTx, cells []*explain.OpenRecord, set []RowChange,
) ([]table.Spec, error) {
	w, err := d.newTxReader().read(ctx, from.id())
	if err != nil {
		return nil, err
	}
	if w.signed.Group() != "" { // its other parts would be left behind
		return nil, hint.With(fmt.Errorf("%w: it has too many rows to be signed again", edit.ErrRefused), hintDiscard)
	}
	if w, err = d.followMoves(ctx, w); err != nil {
		return nil, err
	}
	ops, described := w.ops, w.described
	if len(described) == 1 && described[0].Call != nil {
		return nil, hint.With(fmt.Errorf("%w: it calls a contract, and sets no fields itself", edit.ErrRefused),
			"run aergo resolve CHANGE with --take-other to make the call, or with --keep-local to discard it")
	}
	if len(ops) == 0 {
		return nil, hint.With(fmt.Errorf("%w: its operations cannot be read", edit.ErrRefused), hintDiscard)
	}

	if len(cells) > 0 {
		described = explain.LimitTo(described, cells)
	}
	if ops, described, err = d.withRestoredRows(ctx, from, ops, described); err != nil {
		return nil, err
	}
	explain.NameFields(d.schemas(ctx), described)
	if described, err = withChanges(described, set); err != nil {
		return nil, err
	}
	for i := 0; i < len(described) && len(cells) == 0; i++ { // its row may have moved
		if described[i].Key, err = rowkey.Decode(ops[i].Tuple); err != nil {
			return nil, err
		}
	}
	specs, err := adaptSpecs(described, func(i int) (bool, error) {
		_, ok, err := d.readRow(ctx, ops[i].Key)
		return ok, err
	})
	if err != nil {
		return nil, err
	}
	if len(specs) == 0 {
		return nil, hint.With(fmt.Errorf("change: %w: everything that it deletes is already deleted", plumbing.ErrNothing),
			hintDiscard)
	}
	return specs, nil
}

const hintDiscard = "discard it with aergo resolve CHANGE --keep-local"

func noChangeError() error {
	return hint.With(fmt.Errorf("change: %w: the rows already have these values", plumbing.ErrNothing),
		hintDiscard)
}

// adaptSpecs adapts operations to the current rows. exists reports whether the row of operation i exists
// before the transaction.
func adaptSpecs(ops []exchange.Operation, exists func(i int) (bool, error)) (specs []table.Spec, err error) {
	present := map[string]bool{}
	for i := range ops {
		o := &ops[i]
		row := exchange.RowLabel(o.Table, o.Key)
		is, known := present[row]
		if !known {
			if is, err = exists(i); err != nil {
				return nil, err
			}
		}
		s := table.Spec{Code: o.Code, Table: o.Table, Key: o.Key, Flags: o.Flags}
		for _, f := range o.Fields {
			s.SetField(f.Name, f.Enc)
		}
		switch {
		case o.Code == table.Insert && is:
			s.Code = table.Put
		case !is && (o.Code == table.Del || o.Code == table.Remove && o.Flags&table.Create == 0):
			continue
		}
		present[row] = o.Code != table.Del
		specs = append(specs, s)
	}
	return specs, nil
}

// withChanges returns a copy of ops with the values in set. A new value replaces the value in the last
// operation that names the row and field. If no operation names the field, it is added to the last operation
// that sets fields of the row.
func withChanges(ops []exchange.Operation, set []RowChange) ([]exchange.Operation, error) {
	out := slices.Clone(ops)
	for i := range out {
		out[i].Fields = slices.Clone(out[i].Fields)
	}
	for _, change := range set {
		for _, f := range change.Fields {
			if !setField(out, exchange.RowLabel(change.Table, change.Key), f) {
				return nil, fmt.Errorf("field %s of table %s: %w", f.Name, change.Table, ErrNoSuchChange)
			}
		}
	}
	return out, nil
}

// setField changes ops so that they write the value of f to the given row. It returns false if no operation
// sets fields of that row.
func setField(ops []exchange.Operation, row string, f value.Field) bool {
	at := -1
	for i := len(ops) - 1; i >= 0; i-- {
		o := &ops[i]
		if exchange.RowLabel(o.Table, o.Key) != row {
			continue
		}
		for j := range o.Fields {
			if o.Fields[j].Name == f.Name {
				o.Fields[j].Enc = f.Enc
				return true
			}
		}
		if at < 0 && (o.Code == table.Put || o.Code == table.Insert || o.Code == table.Replace) {
			at = i
		}
	}
	if at >= 0 {
		ops[at].Fields = append(ops[at].Fields, f)
	}
	return at >= 0
}
