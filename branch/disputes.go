package branch

import (
	"aergo/branch/conflictsv1"
	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/table/execution"
)

type (
	// Dispute is a cell in open dispute.
	Dispute = conflictsv1.Dispute
	// LeftOut is a transaction that a dispute is about.
	LeftOut = conflictsv1.LeftOut
)

// note enters in the book of edition 1 what became of item i.
func (s *stage) note(book *conflictsv1.Book, span *Span, i int) {
	it, d := &s.items[i], &s.decisions[i]
	id := TxID{Batch: span.Batch.ID, Index: it.index}
	switch {
	case d.verdict == object.VerdictDropped:
		book.Drop(id.Batch, id.Index)
	case span.ruling(it.index) != nil:
		for _, c := range span.Reconciled.Disputes[id] {
			book.Add(c, LeftOut{Head: span.Reconciled.Source.ID, Batch: id.Batch, Index: id.Index})
		}
	case d.exclusion != nil && len(d.exclusion.Key) > 0:
		if d.exclusion.Reason == object.ReasonOurs || d.exclusion.Reason == object.ReasonSuperseded {
			return
		}
		left := LeftOut{Batch: id.Batch, Index: id.Index}
		if span.Reconciled != nil {
			left.Head = span.Reconciled.Source.ID
		}
		for _, c := range s.cellsOf(i, d.exclusion) {
			book.Add(c, left)
		}
	case !span.Merged && !span.Batch.ByMerge() && (book.Count() > 0 || span.Replayed):
		for _, at := range s.reaches[s.starts[i]:s.starts[i+1]] {
			if k := s.slot(at.slot).key; len(k) > 0 && key.Kind(k[0]) == key.KindSystem {
				continue // what lies beside rows follows from them, and is in no dispute
			}
			book.Touch(s.slot(at.slot).key, at.part, at.field, at.mode)
			if span.Replayed {
				book.Replay(s.slot(at.slot).key, at.part, at.field, at.mode, LeftOut{Batch: id.Batch, Index: id.Index})
			}
		}
	}
}

// cellsOf returns what is left to decide once item i is excluded: of a new rule the rule, and not the row
// that breaks it.
func (s *stage) cellsOf(i int, x *object.Exclusion) []conflictsv1.Cell {
	at := conflictsv1.Cell{Key: string(x.Key), Field: x.Field}
	if x.Reason != object.ReasonRule {
		return []conflictsv1.Cell{at}
	}
	var rules []conflictsv1.Cell
	for _, r := range s.reaches[s.starts[i]:s.starts[i+1]] {
		switch k := string(s.slot(r.slot).key); {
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
