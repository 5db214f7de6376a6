package resolve

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/branch/conflicts"
	"aergo/internal/hint"
	"aergo/merge/cellwise"
	"aergo/merge/hold"
	"aergo/ops/edit"
	"aergo/ops/exchange"
	"aergo/ops/explain"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/value"
)

// A transaction that is signed again gets new preconditions, so nothing else protects what it overwrites. A
// transfer that saves a=50 and b=150 would erase what another transfer has since added to b.

// givenValues reports whether the user has given a value for a field, by its name, of an operation's row.
type givenValues func(op exchange.Operation, field string) bool

// findGiven returns the givenValues for the values in set. It takes operations with their stored names.
func (d *decisionBuilder) findGiven(ctx context.Context, set []RowChange) givenValues {
	names := d.schemas(ctx)
	return func(op exchange.Operation, field string) bool {
		return slices.ContainsFunc(set, func(c RowChange) bool {
			isNamed := func(f value.Field) bool { return f.Name == names.NameOf(op.Table, field) }
			isInTable := c.Table == op.Table || c.Table == names.TableName(op.Table)
			return isInTable && slices.Equal(c.Key, op.Key) && slices.ContainsFunc(c.Fields, isNamed)
		})
	}
}

// makeRoom prepares for signing tx again with the values in set. A single operation is a choice, which may
// displace the writer. A transaction of several is refused if it would overwrite a part of another one, or
// lacks one that it builds on.
func (d *decisionBuilder) makeRoom(ctx context.Context, tx exchange.TxID, set []RowChange) error {
	reader := d.newTxReader()
	w, err := reader.read(ctx, tx)
	if err != nil {
		return err
	}
	if w, err = d.followMoves(ctx, w); err != nil {
		return err
	}
	stale, err := d.findStaleCells(ctx, w, d.findGiven(ctx, set))
	if err != nil {
		return err
	}
	if len(stale) == 0 {
		return nil
	}
	described, err := d.describe(ctx, stale)
	if err != nil {
		return err
	}
	isOrphan, err := d.buildsOnAbsent(ctx, tx)
	if err != nil {
		return err
	}

	var claims []cellwise.Claim
	for i, cell := range described {
		by := cmp.Or(cell.Ours.By, &exchange.Writer{}).Transaction
		if isOrphan && (len(w.ops) > 1 || cell.Field == "") {
			return d.refuseStale(ctx, tx, &cell)
		}
		if by == tx || by == (exchange.TxID{}) {
			continue
		}
		writer, err := reader.read(ctx, by)
		if err != nil {
			return err
		}
		if len(w.ops) > 1 && len(writer.ops) != 1 {
			return d.refuseStale(ctx, tx, &cell)
		}
		claims = append(claims, cellwise.Claim{Tx: cellmerge.Tx(by), Row: stale[i].Row, Field: stale[i].Field})
	}
	_, err = d.displace(ctx, claims, nil)
	return err
}

// findStaleCells returns the cells of rows that are not as the author of w saw them, apart from the given
// ones.
func (d *decisionBuilder) findStaleCells(ctx context.Context, w waitingTx, isGiven givenValues) (stale []*explain.OpenRecord, _ error) {
	isRewritten := !slices.ContainsFunc(w.described, func(op exchange.Operation) bool { // the user has given every value
		return slices.ContainsFunc(op.Fields, func(f value.Field) bool { return !isGiven(op, f.Name) })
	})
	for _, i := range w.firstOfEachRow() {
		op := &w.ops[i]
		row, _, err := d.readRow(ctx, op.Key)
		if err != nil {
			return nil, err
		}
		if isRewritten && (op.Code == table.Del) == (row == nil) { // it neither deletes nor restores a row
			continue
		}
		for _, at := range explain.Disagreements(op, row, len(w.ops) == 1) {
			if op.Code != table.Define && !isGiven(w.described[i], at.Field) {
				stale = append(stale, &explain.OpenRecord{Row: string(op.Key), Field: at.Field})
			}
		}
	}
	return stale, nil
}

// buildsOnAbsent reports whether tx depends on a transaction that waits or is given up.
func (d *decisionBuilder) buildsOnAbsent(ctx context.Context, tx exchange.TxID) (bool, error) {
	var absent []cellmerge.Tx
	isOther := func(other cellmerge.Tx) bool { return other != cellmerge.Tx(tx) }
	err := conflicts.EachStatus(ctx, d.ledger.State(d.head), func(other cellmerge.Tx, s conflicts.Status) {
		if s.IsAbsent && isOther(other) {
			absent = append(absent, other)
		}
	})
	if err != nil || absent == nil {
		return false, err
	}
	finder, err := hold.ReadAbsent(ctx, d.ledger, d.head, absent)
	if err != nil {
		return false, err
	}
	found, err := finder.Dependents([]cellmerge.Tx{cellmerge.Tx(tx)}, isOther)
	return len(found) > 0, err
}

func (d *decisionBuilder) refuseStale(ctx context.Context, tx exchange.TxID, cell *exchange.OpenCell) error {
	name, row := d.nameOf(ctx, tx), rowName(cell.Table, cell.Key)
	advice := adviseRepeating(name)
	if cell.Field != "" {
		advice = fmt.Sprintf("give a value for each such cell, as in aergo resolve %s %s:%s=VALUE; or %s", name, row, cell.Field, advice)
	}
	return hint.With(fmt.Errorf("%s: %w: it would overwrite %s, which is no longer as its author saw it",
		name, edit.ErrRefused, strings.TrimSpace(row+" "+cell.Field)), advice)
}

// signAgain replaces a waiting transaction by a new one with the same operations.
func (s *rowResolver) signAgain(ctx context.Context, tx exchange.TxID) error {
	if s.trial != nil { // new transactions need the user's key
		return s.makeRoom(ctx, tx, nil)
	}
	before := s.head
	batch, err := s.ledger.Batch(ctx, tx.Batch)
	if err != nil {
		return err
	}
	from := originalTx{batch, tx.Index}
	p, err := s.authorRepair(ctx, from, nil, nil)
	if err != nil {
		return err
	}
	if _, err := s.commit(ctx, p, s.repairMessage(ctx, s.message, from), &from); err != nil {
		return err
	}
	followers, err := s.signDependents(ctx, before, tx, nil)
	for _, tx := range followers {
		s.noteFollower(tx)
	}
	return err
}

// signDependents replaces the transactions that waited with leader at the block before, now that leader has
// been replaced with the values in set. It returns them. Those that do not fit the new rows keep waiting.
func (d *decisionBuilder) signDependents(
	ctx context.Context, before branch.Block, leader exchange.TxID, set []RowChange,
) (done []exchange.TxID, _ error) {
	dependents, err := d.groupsAt(ctx, before).Dependents(leader)
	if err != nil {
		return nil, err
	}
	if err := d.checkNoDataStep(ctx, append([]exchange.TxID{leader}, dependents...)); err != nil {
		return nil, err
	}
	if len(dependents) == 0 {
		return nil, nil
	}
	hasMoved, err := d.findMovedEdits(ctx, dependents)
	if err != nil {
		return nil, err
	}
	_, signer, err := d.signers(ctx)
	if err != nil {
		return nil, err
	}

	reader, names := d.newTxReader(), d.schemas(ctx)
	s := sequel{overlay: d.view(ctx), runtime: d.ledger.Runtime, isGiven: d.findGiven(ctx, set), isBlocked: map[string]bool{}}
	s.overlay.WithAuthor(signer.Identity.Key, d.ledger.Directory)
	var transactions [][]table.Spec
	for _, tx := range dependents {
		w, err := reader.read(ctx, tx)
		if err != nil {
			return nil, err
		}
		fits := false
		if !hasMoved[tx] { // its old key would give it another row
			if fits, err = s.try(w); err != nil {
				return nil, err
			}
		}
		if !fits {
			for _, op := range w.ops {
				s.isBlocked[string(op.Key)] = true
			}
			continue
		}
		explain.NameFields(names, w.described)
		specs, err := adaptSpecs(w.described, func(i int) (bool, error) { return w.ops[i].Code != table.Insert, nil })
		if err != nil {
			return nil, err
		}
		transactions, done = append(transactions, specs), append(done, tx)
	}
	if len(done) == 0 {
		return nil, nil
	}

	if err := d.commitTransactions(ctx, transactions, "Repeat the changes that waited with "+d.nameOf(ctx, leader)); err != nil {
		return nil, err
	}
	return done, d.drop(ctx, selectAll(done))
}

// sequel runs the dependents of a replaced transaction as they were signed, to find those that still fit.
type sequel struct {
	overlay   *branch.Overlay
	runtime   branch.Runtime
	isGiven   givenValues
	isBlocked map[string]bool // the rows of those that do not
}

// try runs w, and reports whether it fits. An addition to an amended cell does not: it may return the six
// pens of an order that now has two. Nor does a revert, for the same reason.
func (s *sequel) try(w waitingTx) (fits bool, err error) {
	for i, op := range w.ops {
		isAmended := func(f table.Arg) bool { return s.isGiven(w.described[i], f.Name) }
		if s.isBlocked[string(op.Key)] || len(w.ops) > 1 && op.Code.IsDelta() && slices.ContainsFunc(op.Fields, isAmended) {
			return false, nil
		}
	}
	if _, isRevert := w.signed.Revert(); isRevert || w.signed.RevertsCall() || w.ops == nil {
		return false, nil
	}
	_, excluded, err := s.overlay.Try(w.signed, s.runtime.Prepare(w.chunk.Names))
	return excluded == nil, err
}
