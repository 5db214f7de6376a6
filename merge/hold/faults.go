package hold

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/table/cellmerge"
)

// Fault is something wrong that a check has found in the result of a merge. The check names what it knows,
// and the policy holds the first of these that is still in effect:
//
//  1. the named transactions;
//  2. the transactions on the named rows that only one side has, the source's first;
//  3. likewise, those on the tables of these rows;
//  4. everything incoming.
//
// So a fault that is reported again costs more each time, until the target is left as it was.
type Fault struct {
	Txs    []cellmerge.Tx
	Rows   []string      // state keys of rows or schemas
	Field  string        // the stored name of the field to list the conflict under, if any
	Reason object.Reason // object.ReasonRule, or zero for object.ReasonHeld
	Words  string        // see object.HoldCause
}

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
// maxTableReports everything. A fault that outlasts MaxReports is not the merge's doing.
const (
	maxExactReports = 8
	maxTableReports = 12
	MaxReports      = 16
)

// holdFaults acts on the next report for which there is something to hold.
func (r *round) holdFaults() {
	for r.reportsDone < len(r.Reports) && !r.hasChanged {
		r.reportsDone++
		r.mend(r.Reports[r.reportsDone-1])
	}
}

// holdFlaws treats each flaw as a fault of its row. A replay is refused instead.
func (r *round) holdFlaws(flaws []cellmerge.Flaw) {
	if r.sides.IsReplay || flaws == nil {
		return
	}
	slices.SortFunc(flaws, func(a, b cellmerge.Flaw) int { return cmp.Compare(a.Row, b.Row) })
	faults := make([]Fault, len(flaws))
	for i, flaw := range flaws {
		faults[i] = Fault{Rows: []string{flaw.Row}, Words: "it cannot be merged with an earlier conflict in its row"}
	}
	r.mend(faults)
}

// suspects indexes transactions by what a Fault may name.
type suspects struct {
	all            []*change
	byTx           map[cellmerge.Tx][]*change
	byRow, byTable map[string][]*change
}

func newSuspects(changes []*change, isSuspect func(*change) bool) *suspects {
	s := &suspects{byTx: map[cellmerge.Tx][]*change{}, byRow: map[string][]*change{}, byTable: map[string][]*change{}}
	for _, c := range changes {
		if !isSuspect(c) {
			continue
		}
		s.all, s.byTx[c.Tx] = append(s.all, c), []*change{c}
		for _, op := range c.Ops {
			s.byRow[string(op.Key)] = append(s.byRow[string(op.Key)], c)
			s.byTable[op.Table] = append(s.byTable[op.Table], c)
		}
	}
	return s
}

// named returns the first suspects that f names, and their row.
func (s *suspects) named(f *Fault) (found []*change, row string) {
	for _, tx := range f.Txs {
		found = append(found, s.byTx[tx]...)
	}
	if found != nil {
		return found, cmp.Or(f.Rows...)
	}
	for _, row := range f.Rows {
		if s.byRow[row] != nil {
			return s.byRow[row], row
		}
	}
	return nil, ""
}

func (s *suspects) inTables(f *Fault) ([]*change, string) {
	for _, row := range f.Rows {
		if _, name, _, err := key.Split([]byte(row)); err == nil && s.byTable[name] != nil {
			return s.byTable[name], row
		}
	}
	return nil, ""
}

// calls returns the suspects whose rows are unknown.
func (s *suspects) calls(f *Fault) ([]*change, string) {
	return slices.DeleteFunc(slices.Clone(s.all), func(c *change) bool { return c.Ops != nil }), cmp.Or(f.Rows...)
}

func (s *suspects) everything(f *Fault) ([]*change, string) { return s.all, cmp.Or(f.Rows...) }

// mend holds transactions for each fault of one report.
func (r *round) mend(faults []Fault) {
	unseen := r.unseen(nil)
	theirs := newSuspects(r.incoming(nil), func(c *change) bool { return r.isApplied(c) && r.mayHold(c) })
	undone := newSuspects(unseen, func(c *change) bool { return !r.isApplied(c) && r.list.entries[c.Tx].Reason == object.ReasonNone })
	ours := newSuspects(unseen, func(c *change) bool { return !r.KeepsTarget && r.isApplied(c) && r.mayHold(c) })
	searches := []func(*Fault) ([]*change, string){theirs.everything, undone.everything}
	if r.reportsDone <= maxTableReports {
		searches = slices.Insert(searches, 0, theirs.inTables, undone.inTables, theirs.calls, ours.named)
	}
	if r.reportsDone <= maxExactReports {
		searches = slices.Insert(searches, 0, theirs.named, undone.named)
	}

	var kept []cellmerge.Tx
	for i := range faults {
		f := &faults[i]
		var found []*change
		cause := object.HoldCause{Reason: cmp.Or(f.Reason, object.ReasonHeld), Field: f.Field}
		cause.Words = strings.ToValidUTF8(f.Words[:min(len(f.Words), object.MaxReasonBytes)], "")
		for n := 0; n < len(searches) && len(found) == 0; n++ {
			found, cause.Row = searches[n](f)
		}
		for _, c := range found {
			if r.isApplied(c) {
				r.hold(c, entry{HoldCause: cause})
			} else {
				kept = append(kept, c.Tx)
			}
		}
	}
	if kept != nil {
		r.keep(kept...)
		r.hasChanged = true
	}
}
