package branch

import (
	"aergo/branch/conflictsv1"
	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/table/execution"
)

type (
	// Dispute is a cell with an open conflict.
	Dispute = conflictsv1.Dispute
	// DisputedTx is a transaction that was excluded because of a Dispute.
	DisputedTx = conflictsv1.ExcludedTx
)

// recordDisputes updates the conflicts of edition 1 with the outcome of transaction i.
func (s *stage) recordDisputes(disputes *conflictsv1.Set, span *Span, i int) {
	it, d := &s.txs[i], &s.results[i]
	id := TxID{Batch: span.Batch.ID, Index: it.index}
	switch {
	case d.verdict == object.VerdictDropped:
		disputes.Drop(id.Batch, id.Index)
	case it.ruling != nil:
		for _, c := range span.Reconciled.Disputes[id] {
			disputes.Add(c, DisputedTx{Head: span.Reconciled.Source.ID, Batch: id.Batch, Index: id.Index})
		}
	case d.exclusion != nil && len(d.exclusion.Key) > 0:
		if d.exclusion.Reason == object.ReasonOurs || d.exclusion.Reason == object.ReasonSuperseded {
			return
		}
		left := DisputedTx{Batch: id.Batch, Index: id.Index}
		if span.Reconciled != nil {
			left.Head = span.Reconciled.Source.ID
		}
		for _, c := range s.conflictCells(i, d.exclusion) {
			disputes.Add(c, left)
		}
	case !span.Merged && !span.Batch.ByMerge() && (disputes.Count() > 0 || span.Replayed):
		for _, at := range s.accesses[s.starts[i]:s.starts[i+1]] {
			k := s.slot(at.slot).key
			if len(k) > 0 && key.Kind(k[0]) == key.KindSystem {
				continue // system rows are derived from table rows, and have no conflicts
			}
			disputes.Touch(s.slot(at.slot).key, at.part, at.field, at.mode)
			if span.Replayed {
				disputes.Replay(s.slot(at.slot).key, at.part, at.field, at.mode, DisputedTx{Batch: id.Batch, Index: id.Index})
			}
		}
	}
}

// conflictCells returns the cells that need a decision once transaction i is excluded with x. If the
// transaction adds a rule that an existing row breaks, the result is the rule's cell in the schema, not the
// row.
func (s *stage) conflictCells(i int, x *object.Exclusion) []conflictsv1.Cell {
	at := conflictsv1.Cell{Key: string(x.Key), Field: x.Field}
	if x.Reason != object.ReasonRule {
		return []conflictsv1.Cell{at}
	}
	var rules []conflictsv1.Cell
	for _, r := range s.accesses[s.starts[i]:s.starts[i+1]] {
		k := string(s.slot(r.slot).key)
		switch {
		case r.mode == execution.Read:
		case k == at.Key:
			return []conflictsv1.Cell{at}
		case r.part == execution.PartField && k != "" && key.Kind(k[0]) == key.KindSchema:
			rules = append(rules, conflictsv1.Cell{Key: k, Field: r.field})
		}
	}
	if len(rules) == 0 {
		return []conflictsv1.Cell{at}
	}
	return rules
}
