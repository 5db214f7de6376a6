package pgquery

import "slices"

// frame holds the current row of a table, or the current results of aggregates or window functions.
type frame struct {
	row   []value
	width int
	read  []int // the positions in row that expressions read
	table Table // set if the rows come from a stored table

	isWorkingTable bool // the frame represents the previous round of a recursive query being compiled

	own, nulls []value // buffers for useOwnRow and setNull
	// tracksPresence is set if an expression tests whether the row is the NULL padding of an outer join.
	tracksPresence bool
}

func newFrame(width int) *frame { return &frame{width: width} }

// addSlot makes room for one more value in the frame's row, and returns the position of that value.
func (f *frame) addSlot() int {
	f.width++
	f.read = append(f.read, f.width-1)
	return f.width - 1
}

func (f *frame) markRead(at int) {
	if !slices.Contains(f.read, at) {
		f.read = append(f.read, at)
	}
}

// useOwnRow makes f's private buffer the current row of f, and returns that buffer. The caller may modify the
// buffer.
func (f *frame) useOwnRow() []value {
	if f.own == nil {
		f.own = make([]value, f.width)
	}
	f.row = f.own
	return f.own
}

// setNull sets the frame to the all-NULL row that an outer join produces when no row matches.
func (f *frame) setNull() {
	if f.nulls == nil {
		f.nulls = make([]value, f.width)
	}
	f.row = f.nulls
}

// isNull reports whether f has the NULLs of an outer join rather than a real row.
func (f *frame) isNull() bool { return len(f.nulls) > 0 && len(f.row) > 0 && &f.row[0] == &f.nulls[0] }

// frames is a set of [frame] values. Each holds the current row of a table, or the current results of
// aggregates or window functions.
type frames []*frame

// save copies the current row of each [frame] in all, restricted to the values that expressions read. It
// counts the copy's memory in a.
func (all frames) save(a *account) []value {
	n := 0
	for _, f := range all {
		n += len(f.read)
		if f.tracksPresence {
			n++
		}
	}
	saved := a.newRow(n)
	for _, f := range all {
		for _, at := range f.read {
			saved = append(saved, f.row[at])
		}
		if f.tracksPresence {
			saved = append(saved, f.isNull())
		}
	}
	a.charge(rowBytes(saved))
	return saved
}

// restore sets the current row of each [frame] to the values that the method save returned.
func (all frames) restore(saved []value) {
	for _, f := range all {
		row := f.useOwnRow()
		for i, at := range f.read {
			row[at] = saved[i]
		}
		saved = saved[len(f.read):]
		if f.tracksPresence {
			if isTrue(saved[0]) {
				f.setNull()
			}
			saved = saved[1:]
		}
	}
}

func (all frames) setNull() {
	for _, f := range all {
		f.setNull()
	}
}

// union returns every [frame] that is in either set. It modifies neither set.
func (all frames) union(other frames) frames {
	if len(all) == 0 {
		return other
	}
	for _, f := range other {
		if !slices.Contains(all, f) {
			all = append(slices.Clip(all), f)
		}
	}
	return all
}

func (all frames) without(other frames) frames {
	if !all.intersects(other) {
		return all
	}
	return slices.DeleteFunc(slices.Clone(all), func(f *frame) bool { return slices.Contains(other, f) })
}

func (all frames) intersects(other frames) bool {
	return slices.ContainsFunc(all, func(f *frame) bool { return slices.Contains(other, f) })
}

// use records that the query being compiled reads the given frames. A [frame] holds the current row of a
// table, or the current results of aggregates or window functions.
func (c *compiler) use(some frames) { c.used = c.used.union(some) }

// trackFrames finds out which tables of enclosing queries a part of a statement reads. Each table is
// represented by a [frame], which holds its current row. The function compile must compile the part and
// return the frames that the part itself sets. trackFrames returns the frames that the part reads but does
// not set. If there are none, the part is not correlated.
func (c *compiler) trackFrames(compile func() (own frames)) frames {
	outer := c.used
	c.used = nil
	own := compile()
	free := c.used.without(own)
	c.used = outer.union(free)
	return free
}
