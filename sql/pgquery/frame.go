package pgquery

import "slices"

// frame holds the current row of a table, or the current results of aggregates or window functions.
type frame struct {
	row   []value
	width int
	read  []int // the positions that expressions read
	table Table // if the rows are those of a stored table

	isRound bool // it stands for the last round of a recursive query that is being compiled

	own, nulls []value // rows that belong to the frame
	// tracksPresence says that an expression asks whether the row is the NULLs of an outer join.
	tracksPresence bool
}

func newFrame(width int) *frame { return &frame{width: width} }

// addSlot widens the frame by a value, and returns its position.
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

// useOwnRow gives the frame a row that its caller may change.
func (f *frame) useOwnRow() []value {
	if f.own == nil {
		f.own = make([]value, f.width)
	}
	f.row = f.own
	return f.own
}

// setNull gives the frame the row that an outer join shows if none matches.
func (f *frame) setNull() {
	if f.nulls == nil {
		f.nulls = make([]value, f.width)
	}
	f.row = f.nulls
}

// presence returns a function that reports whether the frame has a real row.
func (f *frame) presence() func() bool {
	f.tracksPresence = true
	return func() bool { return !f.isNull() }
}

func (f *frame) isNull() bool { return len(f.nulls) > 0 && len(f.row) > 0 && &f.row[0] == &f.nulls[0] }

// frames is a set of frames.
type frames []*frame

// save returns the values that expressions read from the frames, and charges them to an account.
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

// restore sets the frames to what save has returned.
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

// union does not change either set.
func (all frames) union(more frames) frames {
	if len(all) == 0 {
		return more
	}
	for _, f := range more {
		if !slices.Contains(all, f) {
			all = append(slices.Clip(all), f)
		}
	}
	return all
}

func (all frames) without(some frames) frames {
	if !all.intersects(some) {
		return all
	}
	return slices.DeleteFunc(slices.Clone(all), func(f *frame) bool { return slices.Contains(some, f) })
}

func (all frames) intersects(other frames) bool {
	return slices.ContainsFunc(all, func(f *frame) bool { return slices.Contains(other, f) })
}

// use notes that the query which is being compiled reads some frames.
func (c *compiler) use(some frames) { c.used = frames(c.used).union(some) }

// record calls compile, which returns the frames that its part of the statement sets. record returns the
// other frames that this part reads: those of enclosing queries. A part that reads none has the same rows
// each time.
func (c *compiler) record(compile func() (own frames)) frames {
	outer := c.used
	c.used = nil
	own := compile()
	free := frames(c.used).without(own)
	c.used = frames(outer).union(free)
	return free
}
