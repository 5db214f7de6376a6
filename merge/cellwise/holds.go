package cellwise

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/branch/conflicts"
	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/execution"
	"aergo/table/operation"
)

// This file is the one rule of edition 4. The order lists transactions, and the merge leaves them out from
// the start, just as it leaves out those that were given up. Their rows are contested, so cellmerge rebuilds
// them from the other transactions, and the trial checks the result against the tables' rules. A hold thus
// cannot put a value into a row that no author has written.

// heldTx is a transaction that the order holds.
type heldTx struct {
	*object.HoldCause
	ops         []operation.Op
	isTakenBack bool // it is in effect on the target
}

// UndoError means that a rule, or a call that has used its values, keeps a held transaction from being taken
// back.
type UndoError struct{ Tx cellmerge.Tx }

func (e *UndoError) Error() string {
	return fmt.Sprintf("%v: transaction %s.%d cannot be taken back", branch.FaultOrderHold, e.Tx.Batch.Short(), e.Tx.Index)
}

func (e *UndoError) Unwrap() error { return branch.FaultOrderHold }

// readHolds checks the order's holds, and adds their rows to p.contested.
func (p *planner) readHolds() {
	if len(p.Holds) == 0 {
		return
	}
	incoming := p.indexIncoming()
	p.held = map[cellmerge.Tx]*heldTx{}
	isNamed := map[cellmerge.Tx]bool{}
	for i := range p.Holds {
		h := &p.Holds[i]
		if h.Row != "" && !isTableKey(h.Row) {
			p.fail(fmt.Errorf("%w: its row is in no table", branch.FaultOrderHold))
		}
		for _, s := range h.Items {
			for n := uint64(0); n < s.Count && p.err == nil; n++ {
				tx := cellmerge.Tx{Batch: s.Batch, Index: s.First + n}
				if isNamed[tx] {
					p.refuseHold(tx, "is held twice")
				}
				isNamed[tx] = true
				p.readHold(tx, incoming[tx], &h.HoldCause)
			}
		}
	}
}

func (p *planner) indexIncoming() map[cellmerge.Tx]*incomingTx {
	byTx := make(map[cellmerge.Tx]*incomingTx, len(p.txs))
	for i := range p.txs {
		byTx[p.txs[i].Tx] = &p.txs[i]
	}
	return byTx
}

func isTableKey(row string) bool {
	kind, _, tuple, err := key.Split([]byte(row))
	if err != nil || kind != key.KindRow {
		return err == nil && kind == key.KindSchema
	}
	_, err = key.Decode(tuple)
	return err == nil
}

// readHold reads one held transaction. in is nil unless the transaction is incoming.
func (p *planner) readHold(tx cellmerge.Tx, in *incomingTx, cause *object.HoldCause) {
	h := &heldTx{HoldCause: cause, isTakenBack: in == nil}
	switch {
	case in == nil && !p.isInEffect(p.ours, tx):
		p.refuseHold(tx, "is neither incoming nor applied")
	case in == nil && cause.Fate == object.FateStays:
		p.kept[tx] = true
		return
	case in == nil:
		h.ops, _ = p.operations(tx)
		if h.ops == nil {
			p.refuseHold(tx, "is a call that has run")
		}
		p.takenBack = append(p.takenBack, tx)
	case cause.Fate == object.FateStays || !p.mayHold(in):
		p.refuseHold(tx, "cannot be held")
	default:
		h.ops = p.decode(in.tx, in.dict)
	}
	p.held[tx] = h
	p.contest(h.ops)
}

// mayHold reports whether a person's transaction would take effect by this merge.
func (p *planner) mayHold(in *incomingTx) bool {
	return !in.isOmitted && !in.span.Batch.IsSystem() && !p.Has(p.ours.ID, in.Tx)
}

// isInEffect is like Has, but is false for a transaction that an earlier edition has left out for good.
func (h *history) isInEffect(b *blockView, tx cellmerge.Tx) bool {
	verdict, isDecided := h.verdict(b, tx)
	if !isDecided || verdict == object.VerdictDropped || h.status(b, tx).IsAbsent {
		return false
	}
	_, wasApplied := h.origin(tx)
	return wasApplied
}

func (p *planner) refuseHold(tx cellmerge.Tx, why string) {
	p.fail(fmt.Errorf("%w: transaction %s.%d %s", branch.FaultOrderHold, tx.Batch.Short(), tx.Index, why))
}

// leaveOutHeld excludes the held transactions from a new p.merge.
func (p *planner) leaveOutHeld() {
	if p.held == nil {
		return
	}
	p.merge.IsHeld = func(tx cellmerge.Tx) bool { return p.held[tx] != nil }
	for tx := range p.held {
		p.merge.Left[tx] = true
	}
	p.sharedHeld = map[string][]*cellmerge.CellOp{}
	for _, tx := range p.takenBack {
		if p.kept[tx] {
			p.fail(&UndoError{tx})
		}
		for _, t := range p.loadBatchOps(tx.Batch).within(object.Run{First: tx.Index, Count: 1}) {
			p.undone[tx] = slices.Collect(maps.Keys(t.byRow))
			for row, ops := range t.byRow {
				if p.Has(p.theirs.ID, tx) {
					p.sharedHeld[row] = append(p.sharedHeld[row], ops...)
				}
			}
		}
	}
}

// authorOfRest returns the key whose rights apply to the changes that belong to no transaction. The zero key
// has all rights. But with holds any writer can have anything given up, so the undoing of a schema or a
// contract gets a key that nobody has.
func (p *planner) authorOfRest() [object.PublicSize]byte {
	contracts := string(key.TablePrefix(table.ContractTable))
	isGuarded := func(row string) bool { return isSchemaKey(row) || strings.HasPrefix(row, contracts) }
	for _, rows := range p.undone {
		if p.rules.Holds && slices.ContainsFunc(rows, isGuarded) {
			return object.Sum([]byte("nobody"))
		}
	}
	return [object.PublicSize]byte{}
}

// Only implements cellmerge.History. cellmerge can leave out only what one side lacks. So a held transaction
// that both sides have, as they do in a replay, counts as lacking on the source.
func (p *planner) Only(in, notIn cellmerge.Block, row string) []*cellmerge.CellOp {
	ops := slices.Clip(p.opsOnlyIn(in, notIn, row))
	if notIn != p.theirs.ID {
		return ops
	}
	for _, op := range p.sharedHeld[row] {
		if p.Has(in, op.Tx) {
			ops = append(ops, op)
		}
	}
	return ops
}

// heldStatus completes the status of a held transaction.
func (p *planner) heldStatus(tx cellmerge.Tx, h *heldTx, s conflicts.Status) conflicts.Status {
	switch {
	case s.Said == cellmerge.GivenUp:
	case h.Fate == object.FateDiscarded:
		s.Decision = s.Next(cellmerge.GivenUp)
	case h.Fate == object.FateDisplaced:
		s.Decision = s.Next(cellmerge.Displaced)
	}
	if !p.status(p.ours, tx).Waits() { // otherwise it stays where it is listed
		s.Row, s.Field, s.EndsByEdit = h.row(), h.Field, false
	}
	return s
}

func (h *heldTx) row() string {
	if h.Row == "" && len(h.ops) > 0 {
		return string(h.ops[0].Key)
	}
	return h.Row
}

// addHeld adds a held transaction to the block, unless a merge leaves its verdict as it is.
func (p *planner) addHeld(tx cellmerge.Tx, h *heldTx) {
	was, isDecided := p.verdict(p.ours, tx)
	s := branch.Span{Batch: p.batch(tx.Batch), First: tx.Index, Count: 1, Merged: true, Again: isDecided}
	verdict := object.VerdictExcluded
	if p.isGivenUp(tx) {
		verdict = object.VerdictDropped
		s.Decided, s.Verdict = true, verdict
	}
	if isDecided && was == verdict && !h.isTakenBack && !p.IsReplay {
		return
	}
	if !s.Decided {
		p.found.Rulings[tx] = &execution.Ruling{Exclusion: p.heldExclusion(tx, h)}
	}
	p.addSpan(s)
}

func (p *planner) heldExclusion(tx cellmerge.Tx, h *heldTx) *object.Exclusion {
	row := h.row()
	at := slices.IndexFunc(h.ops, func(op operation.Op) bool { return string(op.Key) == row })
	if at >= 0 && h.Reason.Conflict() {
		return p.cellExclusion(&incomingTx{Tx: tx, ops: h.ops}, row, h.Field)
	}
	return &object.Exclusion{Reason: h.Reason, Op: uint64(max(at, 0)), Key: []byte(row), Field: h.Field, Found: []byte(h.Words)}
}
