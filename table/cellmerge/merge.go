package cellmerge

import (
	"slices"

	"aergo/repo/object"
	"aergo/table/value"
)

// Block names a state of a branch with all that led to it.
type Block = object.Hash

// History answers what a merge asks about the past. Rows are named by their state keys. Its methods return
// no errors: one that fails answers anything, and the History's owner discards the merge.
//
// A block has a transaction if it has taken it in, whether or not its value is shown. It does not have one
// that waits there, or was given up.
type History interface {
	// Row returns what a block has of a row. Open returns its open cells alone, which costs less.
	Row(at Block, row string) Row
	Open(at Block, row string) map[string]Cell
	// Only returns the acts on a row that one block has and another has not, in any order.
	Only(in, notIn Block, row string) []*Act
	// Call returns the last call of a contract that one block has and another has not, zero if there is
	// none or if no call can change the row. What calls do is in no act.
	Call(in, notIn Block, row string) Tx
	// Has says whether a block has a transaction, Lacks whether it knows of one that it does not have.
	Has(at Block, tx Tx) bool
	Lacks(at Block, tx Tx) bool
	// Before returns the block on which a transaction was first done.
	Before(tx Tx) Block
	// Saw says whether the author of one transaction had another one.
	Saw(by, tx Tx) bool
	// Bases returns the newest blocks that lead to both of two blocks.
	Bases(a, b Block) []Block
}

// Clash is a field in which each side has a value of its own, and nothing was open before.
type Clash struct {
	Row, Field string
	// Base, Ours and Theirs are the encoded rows, nil for none.
	Base, Ours, Theirs []byte
	// Writer has written the source's value; nil if no act that the merge brings has.
	Writer *Act
}

// ListJoin is a field in which both sides have changed a list, with the list that has the changes of both.
type ListJoin struct {
	Row, Field                 string
	Base, Ours, Theirs, Joined []byte // encoded lists
	OurRow, TheirRow           []byte // encoded rows
}

// Merge is one merge of a source, theirs, into a target, ours. It is used by one goroutine.
type Merge struct {
	History
	Ours, Theirs Block
	// Done are acts that wait on the target and are done now, by row, in a merge of the target with itself.
	Done map[string][]*Act
	// Join, which may be nil, is asked before a field is left open. It says false to leave it so.
	Join func(Clash) (joined []byte, ok bool)
	// OnListJoin, which may be nil, observes each join of two lists. It has no effect on the result.
	OnListJoin func(ListJoin)
	// Left are the transactions of either side that the merge goes without. Hold adds to them.
	Left map[Tx]bool
	// Insisted are transactions that somebody does in spite of what is in their way. They never wait, and
	// their values are shown: see Merged.Insisted.
	Insisted map[Tx]bool

	rows map[string]*Merged
}

// Merged is a row as a merge leaves it.
type Merged struct {
	Row
	// Cells has those that were merged, by field, open or not, with who wrote their values as far as the
	// merge had to know.
	Cells map[string]Cell
	// Insisted are the open cells that show what an insisted transaction has written, by field, ascending.
	// Whoever insists has to choose these values.
	Insisted []string
	// Ours and Theirs are the rows of the sides.
	Ours, Theirs Row

	byTx  map[Tx][]*Act // nil until actsOf needs it
	merge *rowMerge
}

// actsOf returns the acts of a transaction on the row, if one side has it alone.
func (r *Merged) actsOf(tx Tx) []*Act {
	own := [2][]*Act{r.merge.own(0).all, r.merge.own(1).all}
	if len(own[0])+len(own[1]) <= fewActs {
		return only(slices.Concat(own[0], own[1]), func(a *Act) bool { return a.Tx == tx })
	}
	if r.byTx == nil {
		r.byTx = map[Tx][]*Act{}
		for _, a := range slices.Concat(own[0], own[1]) {
			r.byTx[a.Tx] = append(r.byTx[a.Tx], a)
		}
	}
	return r.byTx[tx]
}

// Of returns what the value that a side shows in a field has come to, 0 being ours and 1 theirs, and whether
// it is still among the cell's.
func (r *Merged) Of(side int, field string) ([]byte, bool) {
	c := cellMerge{rowMerge: r.merge, field: field, own: [2]*actList{r.merge.own(0), r.merge.own(1)}}
	row := c.at(c.sides[side])
	v := c.becomes(row.cell(field), r.Cells[field], 1-side)
	return v, r.Cells[field].Has(v) && (row.Fields != nil || field == Existence)
}

// Row returns what the merge makes of a row, without the transactions that are left so far.
func (m *Merge) Row(row string) *Merged {
	if m.rows[row] == nil {
		if m.rows == nil {
			m.rows = map[string]*Merged{}
		}
		r := m.newRowMerge(row)
		m.rows[row] = r.run()
		r.rows, r.lists = nil, nil // most rows are not asked about again
	}
	return m.rows[row]
}

// sawAct says whether the author of one act had seen another one, which may be of the same transaction.
func (m *Merge) sawAct(by, act *Act) bool {
	if by.Tx == act.Tx {
		return by.Place.Number > act.Place.Number
	}
	return m.Saw(by.Tx, act.Tx)
}

// isReplaced says whether somebody had seen the act at a place of a list, and wrote the cell. The list is
// of one cell, in order.
func (m *Merge) isReplaced(acts []*Act, at int) bool {
	return slices.ContainsFunc(acts[at+1:], func(w *Act) bool { return !w.adds() && m.sawAct(w, acts[at]) })
}

// replaces says whether one of some acts on a cell writes it, by somebody who had seen a transaction.
func (m *Merge) replaces(acts []*Act, tx Tx) bool {
	return slices.ContainsFunc(acts, func(w *Act) bool { return !w.adds() && w.Tx != tx && (tx == Tx{} || m.Saw(w.Tx, tx)) })
}

// standing returns the writes in a list of one cell that nobody has replaced, each with the additions that
// its author had not seen.
func (r *rowMerge) standing(acts []*Act) (writes []*Act, worth Cell) {
	for i, w := range acts {
		if w.Kind == Write && !r.isReplaced(acts, i) {
			v, _ := plus(w.Value, r.missedBy(w, acts))
			writes, worth = append(writes, w), append(worth, Alternative{v, w.Tx})
		}
	}
	return writes, worth
}

// missedBy returns the additions among some acts that count on top of a write: those that its author had not
// seen, nor, if it is a choice, the author of the value that was chosen. These differ where an addition
// waits.
func (r *rowMerge) missedBy(w *Act, acts []*Act) []*Act {
	return only(acts, func(d *Act) bool {
		if !d.adds() || r.sawAct(w, d) {
			return false
		}
		before := r.Before(w.Tx)
		hasSeen := func(a Alternative) bool { return value.Equal(a.Value, w.Value) && r.Saw(a.By, d.Tx) }
		return !r.Lacks(before, d.Tx) || !slices.ContainsFunc(r.Open(before, r.key)[w.Field], hasSeen)
	})
}

// rowMerge is the merge of one row.
type rowMerge struct {
	*Merge
	key   string
	sides [2]Block // ours and theirs
	owned [2]*actList
	void  map[Tx]bool // that have come to nothing on this row, and are in no list
	// What has been asked of the History. These are few, and a look at each costs less than a map.
	rows  []*indexedRow
	lists []*actList
}

// actList is the acts on a row that one block has and another has not, in order.
type actList struct {
	in, notIn Block
	all       []*Act
	byField   map[string][]*Act // nil for few
}

// fewActs is the most acts for which a scan is cheaper than an index.
const fewActs = 32

// of returns the acts on one field.
func (l *actList) of(field string) []*Act {
	if l.byField == nil {
		return only(l.all, func(a *Act) bool { return a.Field == field })
	}
	return l.byField[field]
}

func (m *Merge) newRowMerge(key string) *rowMerge {
	return &rowMerge{Merge: m, key: key, sides: [2]Block{m.Ours, m.Theirs}}
}

// lastCall returns the last call that may have changed the row, of those that one block has and another has
// not.
func (r *rowMerge) lastCall(in, notIn Block) Tx { return r.Call(in, notIn, r.key) }

func (r *rowMerge) at(b Block) *indexedRow {
	for _, row := range r.rows {
		if row.block == b {
			return row
		}
	}
	r.rows = append(r.rows, index(b, r.History.Row(b, r.key)))
	return r.rows[len(r.rows)-1]
}

func (r *rowMerge) between(in, notIn Block) *actList {
	for _, l := range r.lists {
		if l.in == in && l.notIn == notIn {
			return l
		}
	}
	acts := r.Only(in, notIn, r.key)
	if r.void != nil {
		acts = only(acts, func(a *Act) bool { return !r.void[a.Tx] })
	}
	l := listOf(acts)
	l.in, l.notIn, r.lists = in, notIn, append(r.lists, l)
	return l
}

func listOf(acts ...[]*Act) *actList {
	l := &actList{all: inOrder(acts...)}
	if len(l.all) > fewActs {
		l.byField = map[string][]*Act{}
		for _, a := range l.all {
			l.byField[a.Field] = append(l.byField[a.Field], a)
		}
	}
	return l
}

// own returns the acts that a side has alone.
func (r *rowMerge) own(side int) *actList {
	switch {
	case r.owned[side] != nil:
	case side == 1 && r.Ours == r.Theirs:
		r.owned[side] = listOf(r.Done[r.key])
	default:
		r.owned[side] = r.between(r.sides[side], r.sides[1-side])
	}
	return r.owned[side]
}

// run merges whether the row is there and, unless all agree that it is not, its fields.
func (r *rowMerge) run() *Merged {
	out := &Merged{Cells: map[string]Cell{}, Ours: r.at(r.Ours).Row, Theirs: r.at(r.Theirs).Row, merge: r}
	r.findVoid()
	own := [2]*actList{r.own(0), r.own(1)}

	if len(own[0].all)+len(own[1].all)+len(out.Ours.Open)+len(out.Theirs.Open) == 0 && slices.Equal(out.Ours.Fields, out.Theirs.Fields) {
		out.Row = out.Ours
		return out
	}

	tangled, all := r.tangled(own)
	merge := func(field string) Cell {
		c := cellMerge{rowMerge: r, field: field, own: own}
		cell := c.run(all || tangled[field])
		if v, is := c.insisted(cell); is {
			cell, out.Insisted = cell.showing(v), append(out.Insisted, field)
		}
		if out.Cells[field] = cell; cell.IsOpen() {
			if out.Open == nil {
				out.Open = map[string]Cell{}
			}
			out.Open[field] = cell
		}
		return cell
	}
	if !merge(Existence).Has(There()) {
		return out
	}

	var fields []value.Field
	for _, name := range r.fields(own) {
		if v := merge(name).Shown(); v != nil {
			fields = append(fields, value.Field{Name: name, Enc: v})
		}
	}
	out.Fields = object.AppendArray(nil, 2*len(fields))
	for _, f := range fields {
		out.Fields = append(object.AppendText(out.Fields, f.Name), f.Enc...)
	}
	return out
}

// findVoid looks for a side that has made the row and deleted it again, unknown to the other one. That is no
// change, by rule 1: the row which the other one has made under the same key gets nothing of it.
func (r *rowMerge) findVoid() {
	for side, here := range r.sides {
		acts, there := r.own(side).all, r.sides[1-side]
		if len(acts) == 0 || r.at(here).Fields != nil || r.at(there).Fields == nil || !r.makesAnew(acts[0]) {
			continue
		}
		if others := r.own(1 - side).all; len(others) > 0 && !r.makesAnew(others[0]) || r.at(there).Open[Existence] != nil {
			continue // it has kept an older row
		}
		bases := r.Bases(r.Ours, r.Theirs)
		isTangled := func(a *Act) bool { return r.isTangled(a, side) }
		if len(bases) != 1 || r.at(bases[0]).Fields != nil || slices.ContainsFunc(acts, isTangled) {
			continue
		}
		if len(r.between(here, bases[0]).all) == len(acts) && len(r.between(bases[0], here).all) == 0 {
			r.void, r.owned, r.lists = map[Tx]bool{}, [2]*actList{}, nil
			for _, a := range acts {
				r.void[a.Tx] = true
			}
		}
	}
}

// isTangled says whether an act that a side has alone keeps the sides' values from being compared: the merge
// goes without it, or the other side has gone on without it.
func (r *rowMerge) isTangled(a *Act, side int) bool {
	return r.Left[a.Tx] || r.Lacks(r.sides[1-side], a.Tx)
}

// tangled returns the fields with such acts, and whether that holds for all.
func (r *rowMerge) tangled(own [2]*actList) (fields map[string]bool, all bool) {
	fields = map[string]bool{}
	for side := range own {
		for _, a := range own[side].all {
			if r.isTangled(a, side) {
				fields[a.Field], all = true, all || a.resets()
			}
		}
	}
	return fields, all
}

// fields returns the names of all fields that the row may have, ascending.
func (r *rowMerge) fields(own [2]*actList) []string {
	var names []string
	add := func(b Block) {
		for _, f := range r.at(b).values {
			names = append(names, f.Name)
		}
		for name := range r.at(b).Open {
			names = append(names, name)
		}
	}
	if r.at(r.Ours).Fields == nil && r.at(r.Theirs).Fields == nil {
		for _, b := range r.elders(own) {
			add(b)
		}
	}
	for side := range own {
		add(r.sides[side])
		for _, a := range own[side].all {
			if names = append(names, a.Field); a.deletes() || a.resets() && r.Left[a.Tx] {
				add(r.Before(a.Tx))
			}
		}
	}
	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool { return name == Existence })
}
