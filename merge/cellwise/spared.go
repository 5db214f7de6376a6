package cellwise

import (
	"math"
	"slices"
	"strings"

	"aergo/repo/object"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/operation"
)

// One conflict makes a whole statement wait, and all its rows then stay as they are on the target. Merging
// each of them by cell would only confirm that. So if the sides have done nothing to these rows but set
// fields, cellmerge gets only the rows up to the first conflict. The others are spared:
//
//	ours:   t1: put bob price=2
//	theirs: t2: put ada price=3, put bob price=3, put cy price=3
//
// Row bob makes t2 wait, and ada and cy are spared. That is a guess, unless t2 is held. If t2 does not wait
// after all, the merge is planned again without sparing. A group waits only by a hold, so its producer gets a
// partial outcome, in which it finds the group's first conflict.

// smallStatement is the number of operations up to which sparing does not pay for reading the target.
const smallStatement = 64

// A statement identifies a transaction or, by its batch and its name, a group.
type statement struct {
	cellmerge.Tx
	group string
}

// spareRows fills p.spared. It passes over transactions of at most small operations that are in no group.
func (p *planner) spareRows(small int) {
	var large []*incomingTx
	isContested := func(row *touchedRow) bool { return p.contested[row.key] }
	for i := range p.txs {
		in := &p.txs[i]
		isPart := len(in.rows) == 1 && in.tx.Group() != "" && (p.mayInterrupt || p.held[in.Tx] != nil)
		if (isPart || len(in.rows) > max(small, 1)) && slices.ContainsFunc(in.rows, isContested) {
			large = append(large, in)
		}
	}
	if len(large) == 0 || !p.rules.Holds || p.Mode == object.ModeTheirs || !p.mergesOnlyCells() || len(p.takenBack) > 0 ||
		!p.readLines(math.MaxUint64) {
		return
	}

	slices.SortFunc(large, func(a, b *incomingTx) int { return strings.Compare(a.rows[0].key, b.rows[0].key) })
	p.spared = map[string]bool{}
	hasConflict := map[statement]bool{}
	for _, in := range large {
		if !p.onlySetsFields(in) {
			continue
		}
		s, h := statement{Tx: in.Tx}, p.held[in.Tx]
		if len(in.rows) == 1 {
			s.Index, s.group = 0, in.tx.Group()
		}
		for _, row := range in.rows {
			isCited := h != nil && h.Reason.Conflict() && h.row() == row.key // see heldExclusion
			if isCited || !hasConflict[s] && (row.ours != nil || isContested(row)) {
				hasConflict[s] = hasConflict[s] || isContested(row)
				continue
			}
			delete(p.contested, row.key)
			row.isSpared, p.spared[row.key], in.needsNoTrial = true, true, true
			in.mustWait = h == nil && s.group == ""
			p.isPartial = p.isPartial || h == nil && s.group != ""
		}
	}
}

// onlySetsFields reports whether in is alone on its rows, and both sides have only set their fields.
func (p *planner) onlySetsFields(in *incomingTx) (ok bool) {
	isShared := func(row *touchedRow) bool {
		return row.opCount > 1 || row.needsBase || row.ours != nil && !row.ours.arePuts
	}
	if !in.isApplied() || !in.tx.IsOrdinary() || slices.ContainsFunc(in.rows, isShared) {
		return false
	}
	p.withOperations(in.tx, in.dict, func(ops []operation.Op) {
		ok = !slices.ContainsFunc(ops, func(op operation.Op) bool {
			isRuled := func(f operation.Arg) bool { return p.hasColumnRule(op.Table, f.Name) }
			return !isPlainPut(&op) || op.Table == table.ContractTable || slices.ContainsFunc(op.Fields, isRuled)
		})
		if len(ops) == 1 && p.held[in.Tx] == nil { // the trial goes on without this part
			ok = ok && p.readPlainTable(ops[0].Table).isPlain(in.tx, in.dict)
		}
	})
	return ok
}

// hasSparedWrongly reports whether no conflict stops a transaction whose rows were spared on a guess.
func (p *planner) hasSparedWrongly() bool {
	return p.spared != nil && slices.ContainsFunc(p.txs, func(in incomingTx) bool { return in.mustWait && p.waiting[in.Tx] == nil })
}

// SparedRows returns the rows of waiting transactions that stay as they are without being contested. The
// caller must not change the map.
func (o *Outcome) SparedRows() map[string]bool { return o.p.spared }
