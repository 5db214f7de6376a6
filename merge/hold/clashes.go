package hold

import (
	"maps"
	"slices"
	"sync"

	"aergo/merge/lineage"
	"aergo/repo/object"
	"aergo/table/cellmerge"
	"aergo/table/operation"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

// The rules for cells compare values, and values can agree by chance: two transfers of 40 from one account
// both write 60. So atomic transactions clash by the cells that they set, whatever the values.

// clash is a pair of transactions of which only one can be in effect.
type clash struct {
	cell
	incoming, ours *change
	words          string // why the loser waits, if its cell does not show that
}

// holdClashes holds the loser of each clash. Shifts come first, since the cells of their rows mean nothing.
func (r *round) holdClashes() {
	shared, doubtful, derived := r.findSharedRows(), r.findDoubtfulRows(), r.findDerivedRows()
	rows := maps.Clone(shared)
	maps.Copy(rows, doubtful)
	maps.Copy(rows, derived)
	if len(rows) == 0 {
		return
	}
	ours := lineage.GroupByKey(r.applied(r.unseen(rows)), rows)
	if len(ours) == 0 {
		return
	}
	incoming := slices.DeleteFunc(r.incoming(rows), func(c *change) bool { return !r.isApplied(c) && !r.mayYetApply(c) })
	theirs := lineage.GroupByKey(incoming, rows)

	f := newClashFinder(r, r.prefersSource())
	search := func(rows map[string]bool, compare func(row string, theirs, ours rowWork)) {
		for _, row := range slices.Sorted(maps.Keys(rows)) {
			if theirs[row] != nil && ours[row] != nil {
				compare(row, theirs[row], ours[row])
			}
		}
		f.holdLosers(incoming)
	}
	search(doubtful, f.findShifts)
	if !r.hasChanged {
		search(shared, f.compareRow)
	}
	if !r.hasChanged {
		search(derived, f.findEqualResults)
	}
}

// holdLosers empties the list of clashes.
func (f *clashFinder) holdLosers(incoming []*change) {
	isSet := sync.OnceValue(func() map[cell]bool { return cellsSetBy(incoming) })
	for _, c := range f.found {
		loser, fate := c.incoming, object.FateWaits
		switch ourMoves, theirMoves := f.listMoves(c.ours), f.listMoves(c.incoming); {
		case ourMoves != nil && theirMoves == nil && f.sides.Mode != object.ModeOurs: // the edit waits
		case theirMoves != nil && ourMoves == nil && !f.oursLose && f.mayHold(c.ours):
			loser, fate = c.ours, object.FateDisplaced
		case f.oursLose && f.mayHold(c.ours):
			loser, fate = c.ours, object.FateDisplaced
			_, isHeld := f.list.entries[loser.Tx]
			if !isHeld && c.words == "" && (!loser.IsAtomic || !isPart(loser) && isReplaced(loser, isSet())) {
				fate = object.FateDiscarded // nothing of it is left to decide
			}
		case f.sides.Mode == object.ModeOurs:
			fate = object.FateDiscarded
		}
		e := c.conflict(fate)
		if c.words != "" {
			e.Reason, e.Words = object.ReasonHeld, shorten(c.words)
		}
		f.hold(loser, e)
		for _, arrival := range f.listMoves(loser) {
			f.hold(arrival.Change, e)
		}
	}
	f.found = nil
}

// holdRivalRequests holds the later of two replayed transactions that clash with each other.
func (r *round) holdRivalRequests() {
	if !r.sides.IsReplay {
		return
	}
	f, rows, earlier := newClashFinder(r, false), r.findSharedRows(), map[string]rowWork{}
	for _, line := range r.splitLines(r.applied(r.incoming(nil))) {
		work := lineage.GroupByKey(line, rows)
		f.found = nil
		for _, row := range slices.Sorted(maps.Keys(work)) {
			if earlier[row] != nil {
				f.compareRow(row, work[row], earlier[row])
			}
			earlier[row] = append(earlier[row], work[row]...)
		}
		for _, c := range f.found {
			r.hold(c.incoming, cell{}.explain("it conflicts with another chosen change"))
		}
	}
}

// A row is plain only if the target has the values that the incoming authors saw. A clash there is a value
// that was set back, and both sides' transactions can run in turn. Finding it takes all of the target's
// transactions, so the search is limited to minSearched, plus one for every rowsPerSearched rows.
const minSearched, rowsPerSearched = 64, 32

// findSharedRows returns the rows on which the sides may clash.
func (r *round) findSharedRows() map[string]bool {
	rows := map[string]bool{}
	for row := range r.ContestedRows() {
		if !isSchema(row) && (r.sides.IsReplay || r.mayClash(row)) {
			rows[row] = true
		}
	}
	if r.sides.IsReplay {
		return rows
	}
	if n := r.CountOverwrites(); n > 0 && !r.TargetHasMore(minSearched+n/rowsPerSearched) {
		maps.Copy(rows, r.OverwrittenRows())
	}
	return rows
}

// mayClash is a quick test on the operations that the merge has read anyway.
func (r *round) mayClash(row string) bool {
	theirs, ours := r.past.Only(r.Source(), r.Target(), row), r.past.Only(r.Target(), r.Source(), row)
	if len(theirs) == 0 || len(ours) == 0 {
		return false
	}
	if !slices.ContainsFunc(theirs, isOfAtomic) {
		return mayReuseKey(theirs, ours) || mayReuseKey(ours, theirs) || mayDeleteMoved(theirs, ours) ||
			slices.ContainsFunc(theirs, setsNumber) && slices.ContainsFunc(ours, setsNumberAtomically) ||
			slices.ContainsFunc(theirs, makesRow) && slices.ContainsFunc(ours, makesRow) && r.mergesByCell(row)
	}
	resetsRow := func(op *cellmerge.CellOp) bool {
		return removesRow(op) || op.Makes || op.Replaces
	}
	isSet := map[string]bool{}
	for _, op := range theirs {
		if isAtomicWrite(op) && op.Field != cellmerge.Existence {
			isSet[op.Field] = true
		}
	}
	return r.OpenCells(row) != nil || slices.ContainsFunc(theirs, resetsRow) || slices.ContainsFunc(ours, func(op *cellmerge.CellOp) bool {
		return resetsRow(op) || op.Kind == cellmerge.Write && isSet[op.Field]
	})
}

func setsNumber(op *cellmerge.CellOp) bool {
	return op.Kind == cellmerge.Write && value.IsNumber(op.Value)
}

func isOfAtomic(op *cellmerge.CellOp) bool { return op.IsGrouped || !op.Whole.IsZero() }

func isAtomicWrite(op *cellmerge.CellOp) bool { return op.Kind == cellmerge.Write && isOfAtomic(op) }

func setsNumberAtomically(op *cellmerge.CellOp) bool { return setsNumber(op) && isOfAtomic(op) }

func cellsSetBy(changes []*change) map[cell]bool {
	cells := map[cell]bool{}
	for _, c := range changes {
		for _, op := range c.Ops {
			if lineage.SetsWholeRow(&op) {
				cells[cell{row: string(op.Key)}] = true
			}
			for i := 0; i < len(op.Fields) && !op.Code.IsDelta(); i++ {
				cells[cell{string(op.Key), op.Fields[i].Name}] = true
			}
		}
	}
	return cells
}

// isReplaced reports whether c does nothing but set some of the given cells.
func isReplaced(c *change, cells map[cell]bool) bool {
	return !slices.ContainsFunc(c.Ops, func(op operation.Op) bool {
		remains := func(f operation.Arg) bool { return !cells[cell{string(op.Key), f.Name}] }
		return op.Code.IsDelta() || !cells[cell{row: string(op.Key)}] && (op.Code == operation.Del || slices.ContainsFunc(op.Fields, remains))
	})
}

type clashFinder struct {
	*round
	oursLose bool
	found    []clash
	prints   map[*change]object.Hash // cache of fingerprint

	isTransferRead map[savedColumn]bool
	isShiftFound   map[*lineage.Shift]bool
}

func newClashFinder(r *round, oursLose bool) *clashFinder {
	return &clashFinder{
		round: r, oursLose: oursLose, prints: map[*change]object.Hash{},
		isTransferRead: map[savedColumn]bool{}, isShiftFound: map[*lineage.Shift]bool{},
	}
}

func (f *clashFinder) compareRow(row string, theirWork, ourWork rowWork) {
	if f.Corrected[row] || f.KeepsBothRows && theirWork[0].AddsRow() && ourWork[0].AddsRow() {
		return
	}
	theirs, ours := f.lives.Trace(theirWork, f.Source()), f.lives.Trace(ourWork, f.Target())
	theirs, ours = theirs.WithoutDetours(ours), ours.WithoutDetours(theirs)
	if len(theirs) == 0 || len(ours) == 0 {
		return
	}
	f.findReusedKey(row, theirs, ours)
	f.findMovedRow(row, theirs, ours)
	f.findDoubleMoves(theirs, ours)
	theirSets, ourSets := f.findSetters(theirs), f.findSetters(ours)
	for _, field := range slices.Sorted(maps.Keys(theirSets)) {
		incoming, rivals := atomic(theirSets[field]), ourSets[field]
		if f.oursLose { // a single value is overwritten by a choice
			rivals = atomic(rivals)
		}
		switch {
		case len(incoming) == 0 && len(atomic(rivals)) > 0:
			incoming = f.findTransfers(theirSets[field], field)
		case len(incoming) > 0 && len(rivals) == 0:
			rivals = f.findTransfers(ourSets[field], field)
		}
		if len(incoming) == 0 || len(rivals) == 0 || f.IsJoined(row, field) {
			continue
		}
		if f.areSame(incoming, atomic(rivals)) && !f.runsAgain(cell{row, field}) {
			continue
		}
		f.pair(cell{row, field}, incoming, rivals)
	}

	// A deletion sets every cell of its row.
	allTheirs, allOurs := atomic(theirs.Changes()), atomic(ours.Changes())
	if f.areSame(allTheirs, allOurs) {
		return
	}
	f.pair(cell{row: row}, atomic(theirs.Removals().Changes()), allOurs)
	f.pair(cell{row: row}, allTheirs, atomic(ours.Removals().Changes()))
}

// runsAgain reports whether changes that both sides have made would count twice in a cell: the target has set
// its value back, so the row is plain. A merge in the other direction would count them once.
func (f *clashFinder) runsAgain(at cell) bool {
	valueAt := func(b cellmerge.Block) []byte { return f.past.Row(b, at.row).Cell(at.field).Shown() }
	return f.MergedRow(at.row) == nil && !value.Equal(valueAt(f.Target()), valueAt(f.Source()))
}

// pair adds a clash for each transaction of the losing side that has an unseen rival.
func (f *clashFinder) pair(at cell, incoming, ours []*change) {
	findRival := func(c *change, others []*change) int {
		return slices.IndexFunc(others, func(x *change) bool { return f.areConcurrent(c.Tx, x.Tx) })
	}
	if f.oursLose {
		for _, c := range ours {
			if i := findRival(c, incoming); i >= 0 {
				f.found = append(f.found, clash{cell: at, incoming: incoming[i], ours: c})
			}
		}
		return
	}
	for _, c := range incoming {
		if i := findRival(c, ours); i >= 0 {
			f.found = append(f.found, clash{cell: at, incoming: c, ours: ours[i]})
		}
	}
}

func atomic(changes []*change) []*change {
	return slices.DeleteFunc(slices.Clone(changes), func(c *change) bool { return !c.IsAtomic })
}

// findSetters returns, by field, the transactions that set a row's cells. Writing a whole row sets only the
// fields that change, and lists are left to be merged by element.
func (f *clashFinder) findSetters(line lineage.Line) map[string][]*change {
	setters := map[string][]*change{}
	var old []byte // the row before it was reloaded
	for _, s := range line {
		row := string(s.Op.Key)
		switch {
		case s.ByMerge:
			continue
		case s.Op.Code.IsDelta():
			for _, arg := range s.Op.Fields {
				if s.IsAtomic && f.isTornCell(cell{row, arg.Name}) {
					setters[arg.Name] = append(setters[arg.Name], s.Change)
				}
			}
			continue
		case s.Event == lineage.Reloads, s.Op.Code == operation.Replace:
			old = f.past.Row(f.past.Before(s.Tx), row).Fields
		case s.Op.Code == operation.Del, s.AddsRow() && old == nil:
			setters[cellmerge.Existence] = append(setters[cellmerge.Existence], s.Change)
		}
		for _, arg := range s.Op.Fields {
			was, _ := rowcodec.Lookup(old, arg.Name)
			isKept := value.Equal(was, arg.Value) && old != nil || s.Op.SawRow && operation.SeenMatches(arg.Seen, arg.Value)
			if !isKept && value.KindOf(arg.Value) != value.KindList {
				setters[arg.Name] = append(setters[arg.Name], s.Change)
			}
		}
		if s.Op.Code != operation.Del {
			old = nil
		}
	}
	return setters
}

// isTornCell reports whether the merge opens a cell between atomic transactions. Whichever value is chosen
// there, one of them is halved. It happens if one adds, and the other sets a value that a call has written.
func (f *clashFinder) isTornCell(at cell) bool {
	open := f.OpenCells(at.row)[at.field]
	if open == nil || f.past.Open(f.Target(), at.row)[at.field] != nil || f.past.Open(f.Source(), at.row)[at.field] != nil {
		return false
	}
	return !slices.ContainsFunc(open, func(a cellmerge.Alternative) bool {
		if a.By == (cellmerge.Tx{}) {
			return true
		}
		c := f.Read(a.By)
		return c == nil || !c.IsAtomic
	})
}

// areSame reports whether two sides have made the same changes, which then count once.
func (f *clashFinder) areSame(a, b []*change) bool {
	printOf := func(c *change) object.Hash {
		if isPart(c) {
			return f.outlineOf(c).print
		}
		if _, ok := f.prints[c]; !ok {
			f.prints[c] = fingerprint(c)
		}
		return f.prints[c]
	}
	return slices.EqualFunc(a, b, func(x, y *change) bool { return printOf(x) == printOf(y) })
}

// fingerprint is equal for transactions that replace the same values with the same values, and neither add
// nor derive anything.
func fingerprint(c *change) object.Hash {
	var b []byte
	isUnique := isDerived(c)
	for _, op := range c.Ops {
		if op.Code.IsDelta() || isUnique {
			return object.Sum(object.AppendUint(c.Batch[:], c.Index))
		}
		b = object.AppendArray(object.AppendBytes(object.AppendBytes(b, op.Key), op.RowSeen), len(op.Fields))
		for _, f := range op.Fields {
			b = object.AppendBytes(object.AppendBytes(object.AppendText(b, f.Name), f.Seen), f.Value)
		}
	}
	return object.Sum(b)
}
