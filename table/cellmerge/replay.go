package cellmerge

import (
	"cmp"
	"slices"
)

// replay makes the cell of the acts themselves: rules 2 and 6, to the letter. It begins with a block whose
// value has nothing in it that the merge goes without, and does there what that block lacks.
func (c *cellMerge) replay() Cell {
	start, isKnown := c.start()
	cell := Cell{{}}
	if isKnown {
		cell = c.at(start).cell(c.field)
	}
	news := c.lacking(start)
	if len(news) == 0 {
		return c.keepNames(start, cell)
	}

	had := c.unseen(start, news)
	if len(cell) == 1 {
		isOld := slices.ContainsFunc(news, func(w *Act) bool { return !w.adds() && c.hadSeen(w, had).Has(cell.Shown()) })
		cell = signed(cell.Shown(), c.written(start, had), isOld)
	}

	if c.field == Existence {
		return c.replayRow(start, cell, had, news)
	}

	var out Cell
	all := inOrder(had, news)
	for _, a := range cell {
		if a.By == (Tx{}) && isKnown {
			a.By = c.caller(start, a, news, had)
		}
		if !c.replaces(news, a.By) {
			out = append(out, worth(a, c.missedByValue(start, a, news))...)
		}
	}
	for i, w := range all {
		if w.Kind == Write && !c.Has(start, w.Tx) && !c.isReplaced(all, i) {
			out = append(out, worth(Alternative{w.Value, w.Tx}, c.missedBy(w, all))...)
		}
	}
	if out == nil { // the row was made anew, and the field only added to since
		return worth(Alternative{}, c.unreplaced(all))
	}
	if kept := slices.DeleteFunc(slices.Clone(out), func(a Alternative) bool { return out.IsOpen() && c.givesWay(a, all, all) }); len(kept) > 0 {
		return kept
	}
	return out
}

// missedByValue is missedBy for a value that a block has.
func (c *cellMerge) missedByValue(b Block, a Alternative, acts []*Act) []*Act {
	if a.By == (Tx{}) {
		return acts
	}
	acts = only(acts, func(d *Act) bool { return d.adds() && !c.Saw(a.By, d.Tx) })
	if !slices.ContainsFunc(acts, func(d *Act) bool { return c.Lacks(c.Before(a.By), d.Tx) }) {
		return acts
	}
	for _, w := range c.on(c.between(b, c.Before(a.By))) {
		if w.Tx == a.By && w.Kind == Write {
			return c.missedBy(w, acts)
		}
	}
	return acts
}

// replayRow is the end of replay for whether the row is there. An edit does not replace those before it,
// since the author of a deletion may have seen it while they waited.
func (c *cellMerge) replayRow(start Block, cell Cell, had, news []*Act) (out Cell) {
	all := inOrder(had, news)
	against := [2][]*Act{only(all, (*Act).deletes), only(all, func(a *Act) bool { return !a.deletes() })}
	stands := func(a Alternative) bool {
		if a.Value == nil {
			return !c.replaces(against[1], a.By)
		}
		return !c.replaces(against[0], a.By)
	}
	for _, a := range cell {
		if a.By == (Tx{}) {
			a.By = c.caller(start, a, news, had)
		}
		if a.By != (Tx{}) && stands(a) {
			out = append(out, a)
		}
	}
	var kept []*Act
	for i, w := range all {
		isUndone := i+1 < len(all) && all[i+1].Tx == w.Tx // by its own transaction
		if (!c.Has(start, w.Tx) || cell.Has(w.Value)) && !isUndone && stands(Alternative{w.Value, w.Tx}) {
			kept = append(kept, w)
		}
	}
	_, newest := c.standing(kept)
	return append(out, newest...)
}

// worth returns a value with some additions. One that does not fit stands beside it, so that it is not lost.
func worth(a Alternative, acts []*Act) Cell {
	v, misfit := plus(a.Value, acts)
	if misfit != nil {
		return Cell{{v, a.By}, {misfit.Value, misfit.Tx}}
	}
	return Cell{{v, a.By}}
}

// unreplaced returns the additions in a list of one cell that no write has replaced.
func (m *Merge) unreplaced(acts []*Act) (out []*Act) {
	for i, a := range acts {
		if a.adds() && !m.isReplaced(acts, i) {
			out = append(out, a)
		}
	}
	return out
}

// keepNames returns the cell of a side that lacks nothing, with who wrote its value if the other side has not
// seen that.
func (c *cellMerge) keepNames(start Block, cell Cell) Cell {
	side := slices.Index(c.sides[:], start)
	if side < 0 || len(cell) > 1 {
		return cell
	}
	return signed(cell.Shown(), c.written(start, c.on(c.own[side])), true)
}

// unseen returns the acts that a block has and some of the new ones have not seen, in order. Where one of
// them was waiting then, those that may have replaced it are among them, too.
func (c *cellMerge) unseen(start Block, news []*Act) []*Act {
	var lists [][]*Act
	done := map[Block]bool{}
	since := func(tx Tx) (Block, []*Act) {
		before := c.Before(tx)
		if done[before] {
			return before, nil
		}
		done[before] = true
		lists = append(lists, c.withClears(c.between(start, before)))
		return before, lists[len(lists)-1]
	}
	for _, e := range news {
		before, acts := since(e.Tx)
		for _, a := range acts {
			if c.Lacks(before, a.Tx) {
				since(a.Tx)
			}
		}
	}
	return inOrder(lists...)
}

// caller returns the call that may have made a value without a name, if the writers among some acts have not
// seen it. had are the acts that those have not seen either.
func (c *cellMerge) caller(start Block, a Alternative, news, had []*Act) Tx {
	var call Tx
	for _, w := range news {
		if w.adds() {
			continue
		}
		before := c.Before(w.Tx)
		if call = c.lastCall(start, before); call == (Tx{}) {
			return call
		}
		isSame := c.field != Existence || !w.deletes() || slices.Equal(c.at(before).Fields, c.at(start).Fields)
		if isSame && c.hadSeen(w, had).Has(a.Value) || c.field != Existence && c.isShared(start, before, a.Value) {
			return Tx{}
		}
	}
	return call
}

// isShared says whether the value that a block has in a field follows by its acts from the last row that it
// has had together with another block, so that no call has made it.
func (c *cellMerge) isShared(in, other Block, v []byte) bool {
	lacksRow := func(b Block) bool { return c.at(b).Fields == nil }
	bases := slices.DeleteFunc(slices.Clone(c.Bases(in, other)), lacksRow)
	for _, a := range c.between(in, other).of(Existence) {
		if len(bases) == 0 {
			bases = slices.DeleteFunc(slices.Clone(c.Bases(c.Before(a.Tx), other)), lacksRow)
		}
	}
	return slices.ContainsFunc(bases, func(b Block) bool {
		if waiting := c.between(b, in).of(c.field); len(waiting) > 0 {
			b = c.Before(waiting[0].Tx)
		}
		since := c.on(c.between(in, b))
		_, written := c.standing(since)
		return written.Has(v) || len(written) == 0 && c.at(b).cell(c.field).plus(since).Has(v)
	})
}

// hadSeen returns the cell as the author of an act had it, with those of some additions that they had not
// seen.
func (c *cellMerge) hadSeen(w *Act, acts []*Act) Cell {
	return c.at(c.Before(w.Tx)).cell(c.field).plus(only(acts, func(d *Act) bool { return d.adds() && !c.sawAct(w, d) }))
}

// lacking returns the acts on the cell that the merge has and a block has not, in order.
func (c *cellMerge) lacking(b Block) []*Act {
	done := listOf(c.Done[c.key])
	all := inOrder(c.withClears(c.between(c.Ours, b)), c.withClears(c.between(c.Theirs, b)), c.withClears(done))
	return only(all, func(a *Act) bool { return !c.Left[a.Tx] && !c.Has(b, a.Tx) })
}

// withClears returns the acts of a list on the cell, and those that take its value away without naming it.
func (c *cellMerge) withClears(l *actList) []*Act {
	if c.field == Existence {
		return c.on(l)
	}
	var cleared []*Act
	rows, named := l.of(Existence), c.on(l)
	for i, a := range rows {
		if a.deletes() || !a.resets() || a.Chooses || c.unhides(a) {
			continue
		}
		var last *Act // on the row, in the same block
		if i > 0 && rows[i-1].Place.Block == a.Place.Block {
			last = rows[i-1]
		}
		isNamed := slices.ContainsFunc(slices.Concat(named, l.of(c.field)), func(w *Act) bool { return w.Tx == a.Tx && w.Kind == Write })
		if !isNamed && (a.Replaces || last != nil && last.deletes() || last == nil && c.at(c.Before(a.Tx)).Shown() == nil) {
			cleared = append(cleared, &Act{Tx: a.Tx, Field: c.field, Kind: clears, Place: a.Place})
		}
	}
	if cleared == nil {
		return named
	}
	return inOrder(named, cleared)
}

// start returns a block from which the cell can be made, and whether its value counts: a side, or one
// from before a side has deleted the row, if one of these will do.
func (c *cellMerge) start() (b Block, isKnown bool) {
	knows := func(b Block) bool { return c.field == Existence || c.at(b).Fields != nil }
	isCalled := c.lastCall(c.Theirs, c.Ours) != Tx{}
	candidates := []Block{c.Ours, c.Theirs}
	if isCalled {
		candidates = append(candidates[:1], c.Bases(c.Ours, c.Theirs)...)
	}
	for side := range c.own {
		for _, a := range c.own[side].of(Existence) {
			if a.deletes() && !knows(c.sides[side]) && (side == 0 || !isCalled) {
				candidates = append(candidates, c.Before(a.Tx))
			}
		}
	}
	usable := slices.DeleteFunc(candidates, func(b Block) bool { return !knows(b) || c.surplus(b) != nil })
	if slices.Contains(usable, c.Ours) { // what its calls have done is in no act
		usable = slices.DeleteFunc(usable, func(b Block) bool { return c.lastCall(c.Ours, b) != Tx{} })
	}
	if len(usable) > 0 { // the less is done again, the more stays as earlier merges have found it
		return slices.MinFunc(usable, func(a, b Block) int {
			return cmp.Or(len(c.lacking(a))-len(c.lacking(b)), slices.Compare(a[:], b[:]))
		}), true
	}
	if isCalled && c.surplus(c.Ours) == nil {
		for _, b := range c.uncalled() {
			for c.Lacks(c.Ours, c.lastCall(b, c.Ours)) { // that call waits
				b = c.Before(c.lastCall(b, c.Ours))
			}
			if b = c.beforeSurplus(b); knows(b) && c.lastCall(b, c.Ours) == (Tx{}) {
				return b, true
			}
		}
		return c.Ours, false // the row is new, and what calls have given it they give again
	}

	// Somebody had the row before all that is in the way.
	for _, b = range c.elders(c.own) {
		if b = c.beforeSurplus(b); knows(b) {
			break
		}
	}
	if b == (Block{}) {
		b = c.Ours
	}
	return b, true
}

// uncalled returns blocks that may have had the row before the target has lost it, and before the source's
// calls; the most recent first.
func (c *cellMerge) uncalled() (blocks []Block) {
	elders := append(c.elders(c.own), c.Theirs)
	var revivers []Block // what has brought the row back may wait by now, and be among no side's acts
	for _, a := range c.between(elders[0], c.Ours).of(Existence) {
		revivers = append(revivers, c.Before(a.Tx))
	}
	for _, elder := range slices.Backward(append(revivers, elders...)) {
		for _, a := range c.Open(elder, c.key)[Existence] {
			if a.Value == nil && a.By != (Tx{}) {
				blocks = append(blocks, c.Before(a.By))
			}
		}
		blocks = append(append(blocks, elder), c.Bases(elder, c.Ours)...)
	}
	return blocks
}

// elders returns the blocks on which the sides' own acts on the row were done, the oldest first, and then
// those on which the target has deleted it unknown to their authors.
func (r *rowMerge) elders(own [2]*actList) (blocks []Block) {
	acts := inOrder(own[0].of(Existence), own[1].of(Existence))
	for _, a := range acts {
		blocks = append(blocks, r.Before(a.Tx))
	}
	if len(acts) > 0 {
		for _, d := range only(r.between(r.Ours, blocks[0]).of(Existence), (*Act).deletes) {
			blocks = append(blocks, r.Before(d.Tx))
		}
	}
	return slices.Compact(blocks)
}

// beforeSurplus returns a block, or the one before all of its surplus.
func (c *cellMerge) beforeSurplus(b Block) Block {
	for a := c.surplus(b); a != nil; a = c.surplus(b) {
		b = c.Before(a.Tx)
	}
	return b
}

// surplus returns the oldest act that a block has, that the merge goes without, and that may have changed
// the cell; nil if there is none.
func (c *cellMerge) surplus(b Block) *Act {
	for _, a := range inOrder(c.between(b, c.Ours).all, c.between(b, c.Theirs).all) {
		if a.Field != c.field && !a.resets() {
			continue
		}
		if c.Left[a.Tx] || !c.Has(c.Ours, a.Tx) && !c.Has(c.Theirs, a.Tx) && !c.Insisted[a.Tx] {
			return a
		}
	}
	return nil
}
