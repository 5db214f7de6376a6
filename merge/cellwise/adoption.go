package cellwise

import (
	"bytes"
	"errors"
	"hash/maphash"
	"maps"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/branch/ancestry"
	"aergo/branch/conflictsv1"
	"aergo/consensus/directory"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/migration"
	"aergo/table/operation"
)

// Adoption is a fast path that copies the source's rows when the two sides have changed separate ranges
// (spans) of keys. If the source has changed only a span in which the target still equals the merge base, its
// transactions find the same rows on the target as they found on the source. So no row needs a cell-by-cell
// merge, and the result is known: the target's state, with that span taken from the source.
//
// The span covers the rows that the transactions name, not just the rows whose values differ, since a value
// that was set and set back counts too. If there is anything that plain.go would examine more closely, the
// merge takes the general path instead. The invariant is that both paths give the same Reconciliation, apart
// from its Adoption; the tests compare them.

// errNotAdoptable means that the merge cannot take the fast path of copying the source's rows (an adoption).
// It ends the check for that path.
var errNotAdoptable = errors.New("the sides do not work apart")

// maxNamedRows is the largest number of rows that are looked up individually in the target's history, to
// check whether a merge can simply copy the source's rows. With more rows, the check reads the headers of all
// blocks that increment, delete or resolve a conflict (see object.ExtensionOpaque).
const maxNamedRows = 1024

// adopter checks whether the incoming transactions of a merge would have the same effects on the target as
// they had on the source; see [branch.Adoption].
type adopter struct {
	*planner
	base *blockView
	branch.Adoption

	first, last []byte   // the least and the greatest key so far
	hashes      []uint64 // hashes of all keys, to find duplicates
	rows        []string // all keys, unless there are more than maxNamedRows
	seed        maphash.Seed
	isUnordered bool
	doubtful    []doubtfulTx
}

// doubtfulTx is a transaction that may have run, on the source branch, on other values than its author saw.
// Its verdict there does not rule this out.
type doubtfulTx struct {
	row  touchedRow
	tx   *object.Transaction
	dict any
}

// adopt reports whether the merge can copy the changed rows from the source instead of running the source's
// transactions again (see [branch.Adoption]). If so, it completes the merge's result in p.found.
func (p *planner) adopt(spans []branch.Span) bool {
	if !p.mayAdopt(spans) {
		return false
	}
	a := adopter{planner: p, base: p.view(p.common[0].ID), seed: maphash.MakeSeed()}
	if err := a.examine(spans); errors.Is(err, errNotAdoptable) || p.fail(err) {
		return false
	}

	a.Base, a.Adoption.Source, a.Span = a.base.state.Root(), p.theirs.state.Root(), a.span()
	p.found.Adoption = &a.Adoption
	for i := range spans {
		p.addSpan(branch.Span{Batch: spans[i].Batch, First: spans[i].First, Count: spans[i].Count, Merged: true})
	}
	return true
}

// mayAdopt reports whether the source is a linear chain of applied transactions on top of the merge base, and
// neither side has a conflict, or a change that comparing values would miss.
func (p *planner) mayAdopt(spans []branch.Span) bool {
	if p.hasNoShortPath || len(spans) == 0 || p.Mode != object.ModeExclude || len(p.Holds) > 0 || !p.hasCleanSides() {
		return false
	}
	sawBase := p.descendantsOfBase()
	if slices.ContainsFunc(spans, func(s branch.Span) bool {
		return s.Verdict != object.VerdictApplied || !sawBase[s.Batch.Mark.Block] || p.Directory.KeyState(s.Batch.Author.Key) == directory.Revoked
	}) {
		return false
	}
	earlier, err := conflictsv1.Removal(p.ctx, p.ours.state)
	return !p.fail(err) && len(earlier) == 0
}

// hasCleanSides reports whether the source is a line of commits on the only merge base, and nothing is in
// conflict or erased.
func (p *planner) hasCleanSides() bool {
	if len(p.common) != 1 || p.err != nil || len(p.ledger.Erased.Now().Replaced()) > 0 {
		return false
	}
	return p.ours.isClean() && p.theirs.isClean() && p.view(p.common[0].ID).isClean() &&
		!slices.ContainsFunc(slices.Collect(maps.Keys(p.sourceOnly)), func(id object.Hash) bool { return !p.isCommit(p.header(id)) })
}

// isCommit reports whether b is no merge, and has the edition of this one.
func (p *planner) isCommit(b branch.Block) bool {
	edition, err := branch.EditionOf(b)
	return err == nil && edition == p.ledger.Edition && b.Absorbed.IsZero()
}

// plainTable says which transactions on a table are plain.
type plainTable struct {
	declarer execution.PlainDeclarer // nil if none is
	areAll   bool
}

// isPlain reports whether both sides have the same schema of the table, and the outcome of tx, a single
// operation there, depends on that schema and its own row alone.
func (t plainTable) isPlain(tx *object.Transaction, dict any) bool {
	return t.areAll || t.declarer != nil && t.declarer.IsPlainEdit(tx, dict)
}

func (p *planner) readPlainTable(name string) plainTable {
	t, isKnown := p.plainTables[name]
	if !isKnown {
		if bytes.Equal(p.schemaRow(p.ours, name), p.schemaRow(p.theirs, name)) {
			t.declarer, _ = branch.NewDeclarer(p.ctx, p.ledger.Runtime, p.ours.state, p.Directory).(execution.PlainDeclarer)
		}
		k, _ := key.Schema(name) // the decoder has checked the name
		t.areAll = t.declarer != nil && t.declarer.PlainPremise(k) != 0
		p.plainTables[name] = t
	}
	return t
}

// examine returns errNotAdoptable unless the merge can take the results of the transactions in spans from the
// source's state, without running them again.
func (a *adopter) examine(spans []branch.Span) error {
	if err := a.checkUnchanged(a.ours, migration.SchemaSpan()); err != nil {
		return err
	}
	chunks := &branch.ChunkReader{Chain: a.ledger.Chain}
	for i := range spans {
		s := &spans[i]
		if err := chunks.Transactions(a.ctx, s.Batch, s.First, s.Count, branch.WithNames(a.ledger.Runtime, a.addTx)); err != nil {
			return err
		}
	}
	if a.isUnordered {
		slices.Sort(a.hashes)
		if len(slices.Compact(a.hashes)) < len(a.hashes) {
			return errNotAdoptable
		}
	}

	span := a.span()
	checks := [...]func() error{
		func() error { return a.checkUnchanged(a.ours, span) },
		func() error { return a.checkUnchanged(a.theirs, state.Span{To: span.From}) },
		func() error { return a.checkUnchanged(a.theirs, state.Span{From: span.To}) },
		a.checkNotOpaque,
		a.checkDoubtful,
	}
	for _, check := range checks {
		if err := check(); err != nil {
			return err
		}
	}
	return nil
}

// span returns the smallest range of state keys that covers the rows seen so far.
func (a *adopter) span() state.Span {
	return state.Span{From: a.first, To: append(slices.Clip(a.last), 0)}
}

// checkUnchanged returns errNotAdoptable if the state of one side of the merge differs from the merge base
// within the key range span.
func (a *adopter) checkUnchanged(side *blockView, span state.Span) error {
	return state.DiffWithin(a.ctx, a.base.state, side.state, span, func(_, _, _ []byte) error { return errNotAdoptable })
}

func (a *adopter) addTx(_ uint64, tx *object.Transaction, dict any) error {
	isPlain := false
	if tx.Kind == object.TransactionOperations && tx.IsOrdinary() {
		a.ledger.Runtime.Operations(tx, dict, func(ops []operation.Op) {
			isPlain = len(ops) == 1 && setsOrAdds(&ops[0]) && a.readPlainTable(ops[0].Table).isPlain(tx, dict)
			if isPlain {
				a.addEdit(ops, tx, dict)
			}
		})
	}
	if !isPlain {
		return errNotAdoptable
	}
	// If the target has changed a row within the key range of the source's rows, that usually shows early. So
	// check for such a change whenever the number of rows seen so far has doubled.
	if n := len(a.hashes); n >= 64 && n&(n-1) == 0 {
		if err := a.checkUnchanged(a.ours, a.span()); err != nil {
			return err
		}
	}
	if len(a.doubtful) >= windowOperations {
		return a.checkDoubtful()
	}
	return nil
}

// setsOrAdds reports whether op does nothing but set or increment fields.
func setsOrAdds(op *operation.Op) bool {
	return op.Flags == 0 && (op.Code == operation.Put || op.Code == operation.Insert || op.Code == operation.Incr)
}

// addEdit records a transaction that consists of one operation.
func (a *adopter) addEdit(ops []operation.Op, tx *object.Transaction, dict any) {
	op := &ops[0]
	if bytes.Compare(op.Key, a.last) > 0 {
		a.last = append(a.last[:0], op.Key...)
	} else {
		a.isUnordered = true
	}
	if a.first == nil || a.isUnordered && bytes.Compare(op.Key, a.first) < 0 {
		a.first = bytes.Clone(op.Key)
	}
	a.hashes = append(a.hashes, maphash.Bytes(a.seed, op.Key))
	if len(a.hashes) <= maxNamedRows {
		a.rows = append(a.rows, string(op.Key))
	} else {
		a.rows = nil
	}
	a.HasDeltas = a.HasDeltas || op.Code.IsDelta()
	a.Receipts.Add(1, object.Receipt{Verdict: object.VerdictApplied, Cost: table.Cost(ops)})

	// A put counts as applied even if some of its fields already have their new values, but not if all of its
	// fields do.
	if op.Code != operation.Put || !op.SawRow || len(op.Fields) != 1 {
		a.doubtful = append(a.doubtful, doubtfulTx{row: touchedRow{key: string(op.Key), opsLeft: 1}, tx: tx, dict: dict})
	}
}

// checkNotOpaque returns errNotAdoptable if the target may have changed one of a.rows in a way that comparing
// values would miss: by increments, deletions or conflict resolutions that cancel out.
func (a *adopter) checkNotOpaque() error {
	opaque, err := ancestry.Opaque(a.ctx, a.ledger.Node, a.Target.Node(), a.Sides.Source.Node(), a.rows...)
	if err == nil && len(opaque) > 0 {
		return errNotAdoptable
	}
	return err
}

// checkDoubtful returns errNotAdoptable unless each transaction in a.doubtful finds on the target the values
// that its author saw. It empties that list.
func (a *adopter) checkDoubtful() error {
	defer func() { a.doubtful = nil }()
	slices.SortFunc(a.doubtful, func(x, y doubtfulTx) int { return strings.Compare(x.row.key, y.row.key) })
	rows := make([]*touchedRow, len(a.doubtful))
	for i := range rows {
		rows[i] = &a.doubtful[i].row
		if i > 0 && rows[i].key == rows[i-1].key {
			return errNotAdoptable
		}
	}
	for i, now := range a.rowsAt(a.ours.state, rows) {
		d, isPlain := &a.doubtful[i], false
		d.row.current = now
		a.ledger.Runtime.Operations(d.tx, d.dict, func(ops []operation.Op) { isPlain = d.row.applyIfPlain(&ops[0]) })
		if !isPlain {
			return errNotAdoptable
		}
	}
	return a.err
}
