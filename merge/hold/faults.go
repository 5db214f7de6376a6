package hold

import (
	"bytes"
	"cmp"
	"errors"
	"maps"
	"reflect"
	"slices"
	"sync"

	"aergo/internal/lists"
	"aergo/merge/lineage"
	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/operation"
)

// Fault is something wrong that a check has found in the result of a merge. The check names what it knows.
// The policy holds the named transactions, or else the source's last change to the named cells. Each time
// that the same fault is reported again, it holds the first of these that is still in effect:
//
//  1. the source's changes to those cells, and then to their rows;
//  2. the source's changes to the tables of these rows, and then its calls;
//  3. the target's changes to the rows;
//  4. everything incoming.
//
// The source's undoing of a transaction counts as one of its changes. So a fault costs more each time, until
// the target is left as it was.
type Fault struct {
	Txs    []cellmerge.Tx
	Rows   []string      // state keys of rows or schemas, the likeliest first; holding one row's changes is enough
	Fields []string      // the stored names of the fields that matter, or nil for all
	Field  string        // the field of the first row to list the conflict under, if any
	Reason object.Reason // object.ReasonRule, or zero for object.ReasonHeld
	Words  string        // see object.HoldCause
	Scope  Scope
}

// Scope says where the cause of a Fault is.
type Scope int

// The scopes.
const (
	AnySide    Scope = iota
	TargetSide       // in the target's changes to the named cells
	WholeTable       // in all of the source's changes to the table of the first row
	OneUpdate        // in Txs, a computed UPDATE, whose first transaction leads the others
)

// faultID is equal for the reports of one fault.
type faultID struct {
	tx         cellmerge.Tx
	row, words string
}

func (f *Fault) id() faultID { return faultID{cmp.Or(f.Txs...), cmp.Or(f.Rows...), f.Words} }

type faultError struct {
	error
	faults []Fault
}

func (e *faultError) Unwrap() error { return e.error }

// Blame marks err, the refusal of a merge, as one that holding transactions can avoid.
func Blame(err error, faults ...Fault) error { return &faultError{err, faults} }

// FaultsOf returns the faults that Blame has added to err.
func FaultsOf(err error) []Fault {
	if e, ok := errors.AsType[*faultError](err); ok {
		return e.faults
	}
	return nil
}

// Each report costs another merge. So after maxExactReports the policy holds whole tables, and after
// maxTableReports everything. After MaxReports the caller sets [Policy.LastResort].
const (
	maxExactReports = 8
	maxTableReports = 12
	MaxReports      = 16
)

// holdFaults acts on the next report for which there is something to hold.
func (r *round) holdFaults() {
	for r.reportsDone < len(r.Reports) && !r.hasChanged {
		isOld := lists.Set(slices.Concat(r.Reports[:r.reportsDone]...), func(f Fault) faultID { return f.id() })
		r.reportsDone++
		r.mend(r.Reports[r.reportsDone-1], func(f *Fault) bool { return isOld[f.id()] })
	}
}

// holdEverything implements [Policy.LastResort].
func (r *round) holdEverything() {
	if r.LastResort == "" {
		return
	}
	var kept []cellmerge.Tx
	for _, c := range r.unseen(nil) {
		if !r.isApplied(c) && !r.stays[c.Tx] {
			kept = append(kept, c.Tx)
		}
	}
	if kept != nil {
		r.keep(kept...)
		r.hasChanged = true
		return
	}
	for _, c := range r.incoming(nil) {
		r.hold(c, cell{}.explain(r.LastResort))
	}
}

// isHarmless reports whether a flaw is in a row that stays as the target has it, and on which no transaction
// comes or goes. No hold could do better, so the last resort always succeeds there.
func (r *round) isHarmless(flaw cellmerge.Flaw) bool {
	merged := r.MergedRow(flaw.Row)
	isAbsent := func(op *cellmerge.CellOp) bool { return r.Status(op.Tx).IsAbsent }
	isApplied := func(op *cellmerge.CellOp) bool { return !isAbsent(op) }
	return !r.sides.IsReplay && bytes.Equal(merged.Fields, merged.Ours.Fields) &&
		maps.EqualFunc(merged.Open, merged.Ours.Open, func(a, b cellmerge.Cell) bool { return reflect.DeepEqual(a, b) }) &&
		!slices.ContainsFunc(r.past.Only(r.Source(), r.Target(), flaw.Row), isApplied) &&
		!slices.ContainsFunc(r.past.Only(r.Target(), r.Source(), flaw.Row), isAbsent)
}

// holdFlaws treats each flaw as a fault of its row. A replay is refused instead.
func (r *round) holdFlaws(flaws []cellmerge.Flaw) {
	if r.sides.IsReplay || flaws == nil {
		return
	}
	slices.SortFunc(flaws, func(a, b cellmerge.Flaw) int { return cmp.Compare(a.Row, b.Row) })
	faults := lists.Map(flaws, func(flaw cellmerge.Flaw) Fault {
		return Fault{Rows: []string{flaw.Row}, Words: "it cannot be merged with an earlier conflict in its row"}
	})
	r.mend(faults, func(*Fault) bool { return true })
}

// suspects indexes transactions by what a Fault may name.
type suspects struct {
	all, calls []*change
	byTx       map[cellmerge.Tx][]*change
	byRow      map[string]rowWork
	byTable    map[string][]*change
}

func newSuspects(changes []*change, isSuspect func(*change) bool) *suspects {
	s := &suspects{byTx: map[cellmerge.Tx][]*change{}, byRow: map[string]rowWork{}, byTable: map[string][]*change{}}
	for _, c := range changes {
		if !isSuspect(c) {
			continue
		}
		s.all, s.byTx[c.Tx] = append(s.all, c), []*change{c}
		if c.Ops == nil {
			s.calls = append(s.calls, c)
		}
		for i, op := range c.Ops {
			s.byRow[string(op.Key)] = append(s.byRow[string(op.Key)], step{Change: c, Op: &c.Ops[i]})
			s.byTable[op.Table] = append(s.byTable[op.Table], c)
		}
	}
	return s
}

// A search returns the suspects to hold for a fault, and the row to list them under.
type search func(*Fault) ([]*change, string)

// inCells returns the named transactions, or else those that change the named fields of one row.
func (s *suspects) inCells(f *Fault) (found []*change, _ string) {
	for _, tx := range f.Txs {
		found = append(found, s.byTx[tx]...)
	}
	if found != nil {
		return found, cmp.Or(f.Rows...)
	}
	isNamed := func(name string) bool { return slices.Contains(f.Fields, name) }
	for _, row := range f.Rows {
		for _, step := range s.byRow[row] {
			if op := step.Op; f.Fields == nil || lineage.SetsWholeRow(op) || slices.ContainsFunc(op.Names(), isNamed) {
				found = append(found, step.Change)
			}
		}
		if found != nil {
			return found, row
		}
	}
	return nil, ""
}

// likeliest returns the named transactions, or else the last that changes the named cells.
func (s *suspects) likeliest(f *Fault) ([]*change, string) {
	if f.Txs != nil {
		found, _ := s.inCells(&Fault{Txs: f.Txs})
		return found, cmp.Or(f.Rows...)
	}
	found, row := s.inCells(f)
	return found[max(len(found)-1, 0):], row
}

func (s *suspects) inRows(f *Fault) ([]*change, string) { return s.inCells(&Fault{Rows: f.Rows}) }

// companionsOf returns the transactions that delete or move a table's rows, if c drops it or changes its key.
func (s *suspects) companionsOf(c *change) (found []*change) {
	for _, op := range c.Ops {
		if op.Code != operation.Define || op.ValueOf(table.DroppedField) == nil && op.ValueOf(table.KeyField) == nil {
			continue
		}
		for _, other := range s.byTable[op.Table] {
			if other.Batch == c.Batch {
				found = append(found, other)
			}
		}
	}
	return found
}

func (s *suspects) inTables(f *Fault) ([]*change, string) {
	for _, row := range f.Rows {
		if _, name, _, err := key.Split([]byte(row)); err == nil && s.byTable[name] != nil {
			return s.byTable[name], row
		}
	}
	return nil, ""
}

// opaque returns the suspects whose rows are unknown.
func (s *suspects) opaque(f *Fault) ([]*change, string) { return s.calls, cmp.Or(f.Rows...) }

func (s *suspects) everything(f *Fault) ([]*change, string) { return s.all, cmp.Or(f.Rows...) }

// searchTarget returns a maker of searches among the target's transactions. It reads them only when a search
// runs, since a shallow clone may lack them.
func (r *round) searchTarget(isSuspect func(*change) bool) func(func(*suspects, *Fault) ([]*change, string)) search {
	read := sync.OnceValue(func() *suspects { return newSuspects(r.unseen(nil), isSuspect) })
	return func(method func(*suspects, *Fault) ([]*change, string)) search {
		return func(f *Fault) ([]*change, string) { return method(read(), f) }
	}
}

// mend holds transactions for each fault of one report.
func (r *round) mend(faults []Fault, isRepeated func(*Fault) bool) {
	theirs := newSuspects(r.incoming(nil), func(c *change) bool { return r.isApplied(c) && r.mayHold(c) })
	undone := r.searchTarget(func(c *change) bool { return !r.isApplied(c) && r.list.entries[c.Tx].Reason == object.ReasonNone })
	ours := r.searchTarget(func(c *change) bool { return !r.KeepsTarget && r.isApplied(c) && r.mayHold(c) })
	wide := []search{theirs.everything, undone((*suspects).everything)}
	if r.reportsDone <= maxTableReports {
		wide = slices.Insert(wide, 0, theirs.inTables, undone((*suspects).inTables), theirs.opaque, ours((*suspects).inRows))
	}

	var kept []cellmerge.Tx
	isDone := map[*change]bool{}
	for i := range faults {
		f, searches := &faults[i], []search{theirs.likeliest, undone((*suspects).inCells)}
		switch {
		case f.Scope == WholeTable:
			r.holdTable(f)
			continue
		case f.Scope == TargetSide:
			searches = []search{ours((*suspects).inCells)}
		case r.reportsDone > maxExactReports:
			searches = wide
		case isRepeated(f):
			searches = append([]search{theirs.inCells, undone((*suspects).inCells), theirs.inRows, undone((*suspects).inRows)}, wide...)
		}

		found, cause := f.find(searches)
		for _, c := range found {
			if isDone[c] {
				continue
			}
			isDone[c] = true
			if !r.isApplied(c) {
				kept = append(kept, c.Tx)
				continue
			}
			e := entry{HoldCause: cause}
			if f.Scope == OneUpdate && c != found[0] && beginsUpdate(found[0]) {
				e = entry{object.HoldCause{Reason: object.ReasonDependent, Row: cause.Row, Field: cause.Field}, found[0].Tx}
			}
			for _, each := range append(theirs.companionsOf(c), c) {
				r.hold(each, e)
			}
		}
	}
	if kept != nil {
		r.keep(kept...)
		r.hasChanged = true
	}
}

// holdTable holds all incoming changes to a table as one conflict, even those that wait for other reasons.
func (r *round) holdTable(f *Fault) {
	all := newSuspects(r.incoming(nil), func(c *change) bool { return r.mayHold(c) && r.Status(c.Tx).Said != cellmerge.GivenUp })
	found, cause := f.find([]search{all.inTables})
	for _, c := range found {
		r.list.set(c.Tx, entry{HoldCause: cause})
		r.list.entries[c.Tx], r.hasChanged = entry{HoldCause: cause}, true
	}
}

// find returns the result of the first search that has one.
func (f *Fault) find(searches []search) (found []*change, cause object.HoldCause) {
	for n := 0; n < len(searches) && len(found) == 0; n++ {
		found, cause.Row = searches[n](f)
	}
	if cause.Row == cmp.Or(f.Rows...) {
		cause.Field = f.Field
	}
	cause.Reason = cmp.Or(f.Reason, object.ReasonHeld)
	cause.Words = shorten(f.Words)
	return found, cause
}

// Explain returns an entry for [Policy.Known], by which a transaction waits under a row with the given words.
func Explain(tx cellmerge.Tx, row, words string) object.Hold {
	return object.Hold{
		HoldCause: cell{row: row}.explain(words).HoldCause, Items: []object.Selection{{Batch: tx.Batch, First: tx.Index, Count: 1}},
	}
}
