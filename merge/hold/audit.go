package hold

import (
	"slices"

	"aergo/merge/cellwise"
	"aergo/merge/lineage"
	"aergo/repo/object"
	"aergo/table/cellmerge"
	"aergo/table/execution"
	"aergo/table/operation"
	"aergo/table/rowcodec"
	"aergo/table/roweffect"
	"aergo/table/value"
)

// The other checks reason about what authors have seen. But a call does not say which cells it changes, and
// a cherry-pick brings a transaction without what its author saw. So where the rules rebuild numbers from
// history, the audit does the bookkeeping: a number must change by as much as the incoming transactions
// changed it for their authors, less what is taken back.
//
//	ours:   call pay(c, a, 40)    c: 60
//	theirs: c=51, d=149           c was 100, so it must become 11; forcing the 51 would make money

// account adds up the changes of one number.
type account struct {
	expected      []byte // nil if a change is of an unknown amount
	added, undone []*change
	setters       []*change // the atomic transactions of the target that have set it, and stay
	prints        map[object.Hash]*change
	isFree        bool // no sum says what the number should be

	// The value that the next author probably saw, and the block that has written it.
	latest []byte
	block  cellmerge.Block
}

type auditor struct {
	*round
	rows     map[string]bool // the contested rows, except schemas
	changes  []*change       // on these rows, those that only one side has or that are taken back
	accounts map[cell]*account
	cells    []cell
	work     map[string]rowWork        // what is in effect after the merge
	merged   map[string][]byte         // the rows that have accounts
	isReset  map[string]bool           // by row
	stable   map[object.Hash][]*change // by fingerprint, those that are in effect before and after
}

// auditSums undoes what it takes to make each number add up.
func (r *round) auditSums() {
	if r.IsPartial() {
		return
	}
	isRebuilt := r.IsForced() || r.loses(r.Target()) || !r.onlyJudges && (r.loses(r.Source()) || r.showsDeletedRow())
	if !isRebuilt && !r.setsCalledRows() {
		return
	}
	a := r.newAuditor()
	r.auditWrites(a.work)
	wrong := slices.DeleteFunc(slices.Clone(a.cells), a.addsUp)
	if len(wrong) == 0 {
		a.closeRightCells()
		return
	}
	r.condemn(wrong[0].row, halved)
	if !r.onlyJudges {
		a.correct(wrong)
	}
}

// doubt is like condemn for a fault that may cancel out: it accepts a result whose numbers all add up.
func (r *round) doubt(row, problem string) {
	if !r.onlyJudges || r.wrong != nil || r.isBalanced {
		return
	}
	r.isBalanced = r.newAuditor().provesAll()
	if !r.isBalanced {
		r.condemn(row, problem)
	}
}

// provesAll reports whether the contested rows have only changes of numbers, which add up.
func (a *auditor) provesAll() bool {
	for at, sum := range a.accounts {
		if a.MergedRow(at.row) != nil && (sum == nil || sum.isFree || sum.expected == nil || !a.addsUp(at)) {
			return false
		}
	}
	return len(a.cells) > 0 && len(a.isReset) == 0 && len(a.Carried) == 0
}

// readAudit returns an auditor that has booked nothing yet.
func (r *round) readAudit() *auditor {
	a := &auditor{round: r, accounts: map[cell]*account{}, isReset: map[string]bool{}, stable: map[object.Hash][]*change{}}
	takenBack := slices.DeleteFunc(slices.Clone(r.list.order), func(tx cellmerge.Tx) bool { return !r.past.Has(r.Target(), tx) })
	rows := map[string]bool{}
	for row := range r.ContestedRows() {
		rows[row] = !isSchema(row)
	}
	changes := cellwise.InOrder(slices.Concat(r.unseen(rows), r.incoming(rows), r.readAll(takenBack)))
	for _, c := range atomic(r.applied(changes)) {
		if r.past.Has(r.Target(), c.Tx) {
			a.stable[fingerprint(c)] = append(a.stable[fingerprint(c)], c)
		}
	}
	a.rows, a.changes = rows, changes
	return a
}

// hasStableTwin reports whether the same change as c stays in effect, so that c counts for nothing.
func (a *auditor) hasStableTwin(c *change) bool {
	return a.hasTwin(c, a.stable[fingerprint(c)])
}

// newAuditor books all changes of the contested rows.
func (r *round) newAuditor() *auditor {
	a := r.readAudit()
	for _, c := range a.changes {
		a.enter(c)
	}
	a.work, a.merged = lineage.GroupByKey(r.applied(a.changes), a.rows), a.bookCalls()
	return a
}

// correct holds what comes into the wrong cells. Failing that, it keeps what leaves them. If nothing comes or
// goes, the rules have mistaken an old value for a new one, and the signer chooses the right number.
func (a *auditor) correct(wrong []cell) {
	var kept []cellmerge.Tx
	for _, at := range wrong {
		sum := a.accounts[at]
		cause := object.HoldCause{Reason: object.ReasonHeld, Row: at.row, Field: at.field, Words: "it would undo a part of another change"}
		for _, c := range sum.added {
			a.hold(c, entry{HoldCause: cause})
		}
		for i := 0; i < len(sum.undone) && sum.added == nil; i++ {
			kept = append(kept, sum.undone[i].Tx, a.list.leaderOf(sum.undone[i].Tx))
		}
		if sum.added == nil && sum.undone == nil && sum.expected != nil {
			a.chooseExpected(at)
		}
	}
	a.insistOn(kept)
}

// closeRightCells audits the values that are listed too, since anybody may choose them. If two sides have run
// the same calls at different points, the rules list the source's outdated number beside the right one.
func (a *auditor) closeRightCells() {
	chosen := a.findChosenValues()
	for _, at := range a.cells {
		if !a.isBound(at) || a.accounts[at].expected == nil || !a.MayBeCalled(at.row) {
			continue
		}
		writes := func(op *cellmerge.CellOp) bool {
			return op.Field == at.field && op.Kind == cellmerge.Write && !a.Status(op.Tx).IsAbsent
		}
		isNew := a.OpenCells(at.row)[at.field] != nil && a.MergedRow(at.row).Theirs.Open[at.field] == nil
		if !isNew || slices.ContainsFunc(a.past.Only(a.Source(), a.Target(), at.row), writes) || a.sides.IsReplay {
			continue
		}
		switch v, isChosen := chosen[at]; {
		case value.Equal(v, a.accounts[at].expected):
		case !a.onlyJudges:
			a.chooseExpected(at)
		case isChosen:
			a.condemn(at.row, halved)
		}
	}
}

func (a *auditor) chooseExpected(at cell) {
	choice := execution.Effect{Key: []byte(at.row)}
	roweffect.AddField(&choice, at.field, a.accounts[at].expected)
	a.Carried = append(a.Carried, choice)
}

// showsDeletedRow reports whether the merge shows a contested row that an incoming atomic transaction
// deletes, and that the source does not show.
func (r *round) showsDeletedRow() bool {
	deletes := func(op *cellmerge.CellOp) bool {
		return op.Field == cellmerge.Existence && op.Value == nil && !op.Whole.IsZero()
	}
	for row := range r.ContestedRows() {
		if slices.ContainsFunc(r.past.Only(r.Source(), r.Target(), row), deletes) && r.MergedRow(row).Shown() != nil &&
			r.past.Row(r.Source(), row).Shown() == nil {
			return true
		}
	}
	return false
}

// setsCalledRows reports whether an atomic transaction sets a cell of a contested row that calls change too.
func (r *round) setsCalledRows() bool {
	isSet := func(op *cellmerge.CellOp) bool {
		return op.Kind == cellmerge.Write && !op.Whole.IsZero() && value.IsNumber(op.Value)
	}
	for row := range r.ContestedRows() {
		if r.MayBeCalled(row) && (slices.ContainsFunc(r.past.Only(r.Source(), r.Target(), row), isSet) ||
			slices.ContainsFunc(r.past.Only(r.Target(), r.Source(), row), isSet)) {
			return true
		}
	}
	return false
}

// bookCalls adds what the incoming calls do, and returns the merged rows that have accounts.
func (a *auditor) bookCalls() map[string][]byte {
	rows := make([]string, len(a.cells))
	for i, at := range a.cells {
		rows[i] = at.row
	}
	if len(rows) == 0 {
		return nil
	}
	return a.RunCalls(rows, func(row string, before, after []byte) {
		a.isReset[row] = a.isReset[row] || len(before) == 0 || len(after) == 0
		for name, now := range rowcodec.Fields(after) {
			if sum := a.accounts[cell{row, string(name)}]; sum != nil {
				was, _ := rowcodec.Lookup(before, string(name))
				sum.expected = plus(sum.expected, plus(now, negated(was)))
			}
		}
	})
}

// enter books the operations of a transaction.
func (a *auditor) enter(c *change) {
	was, is := a.past.Has(a.Target(), c.Tx), a.isApplied(c)
	if a.lives.IsChoice(c) {
		return
	}
	id := fingerprint(c)
	hasTwin := was != is && a.hasStableTwin(c)
	for i := range c.Ops {
		op, row := &c.Ops[i], string(c.Ops[i].Key)
		if op.Code != operation.Incr && (op.Code != operation.Put || !op.SawRow) {
			a.isReset[row] = a.isReset[row] || was || is
			continue
		}
		for _, f := range op.Fields {
			sum := a.accountOf(cell{row, f.Name})
			if sum == nil {
				continue
			}
			amount := a.amountOf(c, op, f, sum)
			if op.Code == operation.Put && !c.IsAtomic && (was || is) { // a single value may replace anything
				sum.isFree = true
			}
			if was && is && c.IsAtomic && op.Code == operation.Put {
				sum.setters = append(sum.setters, c)
			}
			if was == is {
				continue
			}
			twin := sum.prints[id]
			movesWithTwin := twin != nil && a.areConcurrent(twin.Tx, c.Tx) && a.isApplied(twin) == is
			if hasTwin || movesWithTwin && op.Code == operation.Put { // equal changes count once
				amount = value.AppendInt(nil, 0)
			} else if movesWithTwin {
				sum.isFree = true
			}
			sum.prints[id] = c
			sum.book(c, amount, is)
		}
	}
}

// accountOf returns the account of a cell, or nil unless it is a number before and after the merge.
func (a *auditor) accountOf(at cell) *account {
	sum, ok := a.accounts[at]
	if ok {
		return sum
	}
	if merged := a.MergedRow(at.row); merged != nil && merged.Ours.Open == nil && value.IsNumber(merged.Cell(at.field).Shown()) {
		if was := merged.Ours.Cell(at.field).Shown(); value.IsNumber(was) {
			sum = &account{expected: was, prints: map[object.Hash]*change{}}
			a.cells = append(a.cells, at)
		}
	}
	a.accounts[at] = sum
	return sum
}

// amountOf returns by how much an operation has changed a number for its author, or nil if that is unknown.
func (a *auditor) amountOf(c *change, op *operation.Op, f operation.Arg, sum *account) []byte {
	if sum.block != c.Position.Block {
		sum.latest, sum.block = a.past.Row(a.past.Before(c.Tx), string(op.Key)).Cell(f.Name).Shown(), c.Position.Block
	}
	seen := sum.latest
	if op.Code == operation.Incr {
		sum.latest = plus(seen, f.Value)
		return f.Value
	}
	sum.latest = f.Value
	if !operation.SeenMatches(f.Seen, seen) && !value.Equal(f.Value, seen) { // a pick may have found its value there
		return nil
	}
	return plus(f.Value, negated(seen))
}

func (sum *account) book(c *change, amount []byte, isAdded bool) {
	if isAdded {
		sum.added = append(sum.added, c)
	} else {
		sum.undone, amount = append(sum.undone, c), negated(amount)
	}
	sum.expected = plus(sum.expected, amount)
}

// isBound reports whether a total may depend on a number.
func (a *auditor) isBound(at cell) bool {
	sum := a.accounts[at]
	return !sum.isFree && !a.isReset[at.row] && len(atomic(slices.Concat(sum.added, sum.undone, sum.setters))) > 0 &&
		!a.IsJoined(at.row, at.field)
}

func (a *auditor) addsUp(at cell) bool {
	sum := a.accounts[at]
	if !a.isBound(at) {
		return true
	}
	if sum.expected == nil { // a call in the same commit is the only reason for doubt
		return !a.IsForced() && sum.undone == nil || !slices.ContainsFunc(slices.Concat(sum.added, sum.undone), func(c *change) bool {
			return a.past.Call(c.Position.Block, a.past.Before(c.Tx), at.row) != cellmerge.Tx{}
		})
	}
	got, _ := rowcodec.Lookup(a.merged[at.row], at.field)
	return value.Equal(sum.expected, got)
}

// plus returns nil unless both values are numbers with a sum.
func plus(a, b []byte) []byte {
	if !value.IsNumber(a) || !value.IsNumber(b) {
		return nil
	}
	sum, err := value.Add(a, b)
	if err != nil {
		return nil
	}
	return sum
}

func negated(v []byte) []byte {
	if !value.IsNumber(v) {
		return nil
	}
	out, err := value.AppendNegated(nil, v)
	if err != nil {
		return nil
	}
	return out
}
