package cellmerge

import (
	"bytes"
	"maps"
	"slices"

	"aergo/table/value"
)

// side is one side of a cell whose values are compared.
type side struct {
	number int    // 0 for ours, 1 for theirs
	acts   []*Act // on the cell, that it has alone
	// cell has the names of who wrote its values, as far as the other side may not have seen them.
	cell Cell
	// misfit is the last of its additions that does not fit a value of the other side.
	misfit *Act
	// isExplained says that its values follow from what both have had and from its acts.
	isExplained bool
}

// common is what both sides have had in a cell.
type common struct {
	cell Cell // nil if they have had nothing
	// block has seen all that both have seen of the cell, and no more. There may be none, after merges in
	// both directions: then cell has the values of all newest blocks that lead to both.
	block    Block
	isSingle bool
}

// compare merges the cell by the values of both sides: rules 1, 2, 5, 6 and 9. It returns nil if calls of
// contracts, which run again, may have had a hand in the source's value.
func (c *cellMerge) compare() Cell {
	acts := [2][]*Act{c.on(c.own[0]), c.on(c.own[1])}
	if o, t := c.at(c.Ours).cell(c.field), c.at(c.Theirs).cell(c.field); len(acts[0])+len(acts[1]) == 0 && len(o)+len(t) == 2 && o.alike(t) {
		return o
	}

	base := c.common()
	ours, theirs := c.side(0, acts[0], base), c.side(1, acts[1], base)
	if (!theirs.isExplained || c.field == Existence) && c.lastCall(c.Theirs, c.Ours) != (Tx{}) {
		return nil
	}
	o, t := c.added(ours, theirs, base), c.added(theirs, ours, base)
	if base.isSingle && !base.cell.IsOpen() && !o.alike(t) {
		if c.isUnchanged(ours, base) {
			return c.seconded(t, o, c.Theirs)
		}
		if c.isUnchanged(theirs, base) {
			return c.seconded(o, t, c.Ours)
		}
	}

	c.nameChanged(ours, o, base)
	c.nameChanged(theirs, t, base)
	kept := slices.Concat(c.staying(ours, theirs, o, t), c.staying(theirs, ours, t, o))
	if len(kept) == 0 { // each has what the other has replaced: where a doubt is left, the cell is open
		kept = slices.Concat(c.named(ours, o), c.named(theirs, t))
	}
	if kept.IsOpen() && !o.IsOpen() && !t.IsOpen() && c.field != Existence {
		if v, ok := c.join(base, ours, theirs, o.Shown(), t.Shown()); ok {
			return Cell{{Value: v}}
		}
	}
	return kept
}

// seconded returns the cell of one side with those of the other side who have written the same values
// unknown to it. All of them stand for these.
func (c *cellMerge) seconded(cell, other Cell, of Block) Cell {
	for _, a := range other {
		if cell.Has(a.Value) && !c.Has(of, a.By) {
			cell = append(cell, a)
		}
	}
	return cell
}

// common finds what both sides have had in the cell.
func (c *cellMerge) common() common {
	var out common
	for _, b := range c.Bases(c.Ours, c.Theirs) {
		since := only(c.on(c.between(c.Ours, b)), func(a *Act) bool { return c.Has(c.Theirs, a.Tx) })
		cell := c.at(b).cell(c.field).plus(since)
		isAhead := len(c.on(c.between(b, c.Ours)))+len(c.on(c.between(b, c.Theirs))) > 0
		if !isAhead && c.isOrigin(b) && !slices.ContainsFunc(since, func(a *Act) bool { return !a.adds() || c.Lacks(b, a.Tx) }) {
			return common{cell: cell, block: b, isSingle: true}
		}
		_, written := c.standing(since)
		out.cell = slices.Concat(out.cell, cell, c.at(b).cell(c.field), written)
	}
	if out.cell == nil { // they have begun apart, each with nothing
		return common{cell: Cell{{}}, isSingle: true}
	}
	return out
}

// isOrigin says whether the sides' values in the cell can be told from what a block has there. They cannot if
// it has deleted a row that a side has kept.
func (c *cellMerge) isOrigin(b Block) bool {
	if c.field == Existence || c.at(b).Fields != nil {
		return true
	}
	return !slices.ContainsFunc(c.sides[:], func(side Block) bool {
		acts := c.between(side, b).all
		return len(acts) > 0 && !c.makesAnew(acts[0])
	})
}

// side returns one side of the cell.
func (c *cellMerge) side(number int, acts []*Act, base common) *side {
	s := &side{number: number, acts: acts, cell: c.at(c.sides[number]).cell(c.field)}
	written := c.written(c.sides[number], acts)
	isExplained := func(a Alternative) bool { return written.Has(a.Value) || base.cell.plus(acts).Has(a.Value) }
	s.isExplained = !slices.ContainsFunc(s.cell, func(a Alternative) bool { return !isExplained(a) })
	if len(s.cell) == 1 && !(len(written) > 0 && s.onlyAdds(base)) {
		s.cell = signed(s.cell.Shown(), written, base.cell.plus(acts).Has(s.cell.Shown()))
	}
	return s
}

// written returns what the writes among some acts of a block are worth there, as far as nobody has replaced
// them.
func (c *cellMerge) written(b Block, acts []*Act) Cell {
	writes, written := c.standing(acts)
	if writes == nil || written.Has(c.at(b).cell(c.field).Shown()) {
		return written
	}
	for _, w := range writes { // their authors may have missed additions that are not among the acts
		acts = inOrder(acts, only(c.between(b, c.Before(w.Tx)).of(c.field), (*Act).adds))
	}
	_, written = c.standing(acts)
	return written
}

// signed returns a value with the names of those among some writers who stand for it: who wrote that, or
// else all of them, for a merge has joined what they wrote. A value that isOld needs no name.
func signed(v []byte, written Cell, isOld bool) Cell {
	var out Cell
	for _, w := range written {
		if value.Equal(w.Value, v) || !written.Has(v) && !isOld {
			out = append(out, Alternative{v, w.By})
		}
	}
	if out == nil {
		return Cell{{Value: v}}
	}
	return out
}

// onlyAdds says whether the side has only added to what both had, and perhaps stored a long list anew.
func (s *side) onlyAdds(base common) bool {
	v := base.cell.Shown()
	for _, a := range s.acts {
		if a.isAnew(v) {
			v = a.Value
		} else if v, _ = plus(v, []*Act{a}); !a.adds() {
			return false
		}
	}
	return len(base.cell) == 1 && !s.cell.IsOpen() && value.Equal(v, s.cell.Shown())
}

// added returns the cell of a side with what the other one has added. An element that the other one has put
// into a set and taken out again, or the other way round, is no change of the set.
func (c *cellMerge) added(to, from *side, base common) Cell {
	additions := only(from.acts, func(a *Act) bool {
		if !base.isSingle || a.Kind != Append && a.Kind != Remove {
			return a.adds()
		}
		had, knew := value.Holds(base.cell.Shown(), a.Value)
		has, known := value.Holds(from.cell.Shown(), a.Value)
		return !knew || !known || had != has
	})
	out := slices.Clone(to.cell)
	for i := range out {
		var misfit *Act
		if out[i].Value, misfit = plus(out[i].Value, additions); misfit != nil {
			from.misfit = misfit
		}
	}
	return out
}

// isUnchanged says whether a side has what both last had, with its additions. To choose that is a change.
func (c *cellMerge) isUnchanged(s *side, base common) bool {
	if s.misfit != nil || c.isEdited(s, base) || !s.cell.alike(base.cell.plus(s.acts)) && !s.onlyAdds(base) {
		return false
	}
	return !slices.ContainsFunc(s.acts, c.isChoice)
}

// isEdited says whether the cell is Existence, and a side has changed the row that both last had. Two
// additions that cancel each other are payments all the same.
func (c *cellMerge) isEdited(s *side, base common) bool {
	if c.field != Existence || !base.isSingle || base.block == (Block{}) {
		return false
	}
	was, is := c.at(base.block), c.at(c.sides[s.number])
	if was.Fields == nil || is.Fields == nil {
		return false
	}
	return !bytes.Equal(was.Fields, is.Fields) || !maps.EqualFunc(was.Open, is.Open, Cell.alike) ||
		slices.ContainsFunc(c.own[s.number].all, func(a *Act) bool { return a.Kind == Add })
}

// nameChanged names the value of a side that no write accounts for and that is news all the same: a call has
// made it, or additions that the other side's value has no room for.
func (c *cellMerge) nameChanged(s *side, cell Cell, base common) {
	if len(cell) > 1 || cell[0].By != (Tx{}) {
		return
	}
	here, there := c.sides[s.number], c.sides[1-s.number]
	switch isOld := base.cell.plus(s.acts).Has(s.cell.Shown()) || s.onlyAdds(base); {
	case s.misfit != nil:
		cell[0].By = s.misfit.Tx
	case isOld && !c.isEdited(s, base):
	case c.lastCall(here, there) != (Tx{}) && (c.field == Existence || !c.isShared(here, there, s.cell.Shown())):
		cell[0].By = c.lastCall(here, there)
	case base.isSingle && base.block != (Block{}) && c.at(base.block).Fields != nil:
		cell[0].By = c.named(s, cell)[0].By
	}
}

// named returns a cell in which each value has a name, if need be that of the last transaction on the row.
func (c *cellMerge) named(s *side, cell Cell) Cell {
	here := c.sides[s.number]
	var last Tx
	for _, b := range append([]Block{c.sides[1-s.number]}, c.Bases(c.Ours, c.Theirs)...) {
		if acts := c.between(here, b).all; len(acts) > 0 {
			last = acts[len(acts)-1].Tx
		} else {
			last = c.lastCall(here, b)
		}
		if last != (Tx{}) {
			break
		}
	}
	cell = slices.Clone(cell)
	for i := range cell {
		if cell[i].By == (Tx{}) {
			cell[i].By = last
		}
	}
	return cell
}

// staying returns the values of a side that stay: those that the other side has not seen, or has, too. mine
// and theirs are the cells of the two with each other's additions.
func (c *cellMerge) staying(s, other *side, mine, theirs Cell) Cell {
	var out Cell
	for _, a := range mine {
		if a.By != (Tx{}) && !c.Has(c.sides[other.number], a.By) {
			if theirs.Has(a.Value) || !c.givesWay(a, s.acts, other.acts) {
				out = append(out, a)
			}
			continue
		}
		isSame := func(b Alternative) bool { return a.By == b.By && value.Equal(a.Value, b.Value) }
		if slices.ContainsFunc(theirs, isSame) || a.By != (Tx{}) && theirs.Has(a.Value) && !c.replaces(other.acts, a.By) {
			out = append(out, a)
		}
	}
	return out
}

// givesWay says whether a value is a choice among some acts, and one among others is a new value by somebody
// who knew the value that was chosen.
func (c *cellMerge) givesWay(a Alternative, acts, others []*Act) bool {
	at := slices.IndexFunc(acts, func(w *Act) bool { return w.Tx == a.By && w.Kind == Write })
	if c.field == Existence || at < 0 || !c.isChoice(acts[at]) {
		return false
	}
	choice := acts[at]
	return slices.ContainsFunc(others, func(w *Act) bool {
		if w.Kind != Write || c.isChoice(w) || c.sawAct(choice, w) {
			return false
		}
		isUnknown := func(x *Act) bool {
			return x.Kind == Write && !c.sawAct(w, x) && !c.isChoice(x) && c.isChosenBy(choice, x)
		}
		return !slices.ContainsFunc(c.on(c.between(choice.Place.Block, c.Before(w.Tx))), isUnknown)
	})
}

// isChosenBy says whether a choice was for the value of a write.
func (r *rowMerge) isChosenBy(choice, write *Act) bool {
	if !r.sawAct(choice, write) {
		return false
	}
	since := r.between(choice.Place.Block, r.Before(write.Tx)).of(write.Field)
	v, _ := plus(write.Value, only(since, func(a *Act) bool { return a.adds() && r.sawAct(choice, a) && !r.sawAct(write, a) }))
	return value.Equal(v, choice.Value)
}

// join makes one value of two that both sides have changed: lists by element, anything else as Join says.
func (c *cellMerge) join(base common, ours, theirs *side, o, t []byte) ([]byte, bool) {
	from := base.cell.Shown()
	if !base.isSingle {
		base.block, from = c.joinedBases()
	}
	isExact := func(a *Act) bool { return a.Exact }
	if !base.cell.IsOpen() || !base.isSingle {
		both, _ := plus(from, inOrder(ours.acts, theirs.acts))
		if v, ok := joinLists(both, o, t); ok && !slices.ContainsFunc(theirs.acts, isExact) {
			if c.OnListJoin != nil {
				c.OnListJoin(ListJoin{
					Row: c.key, Field: c.field, Base: both, Ours: o, Theirs: t, Joined: v,
					OurRow: c.at(c.Ours).Fields, TheirRow: c.at(c.Theirs).Fields,
				})
			}
			return v, true
		}
	}
	if c.Join == nil {
		return nil, false
	}
	clash := Clash{Row: c.key, Field: c.field, Ours: c.at(c.Ours).Fields, Theirs: c.at(c.Theirs).Fields}
	if base.block != (Block{}) {
		clash.Base = c.at(base.block).Fields
	}
	for _, w := range theirs.acts {
		if w.Kind == Write && w.Tx == theirs.cell[len(theirs.cell)-1].By {
			clash.Writer = w
		}
	}
	return c.Join(clash)
}

// joinLists merges two lists that have come from one, with the same result in either direction.
func joinLists(base, a, b []byte) ([]byte, bool) {
	if bytes.Compare(a, b) > 0 {
		a, b = b, a
	}
	return value.MergeLists(base, a, b)
}

// joinedBases returns the newest block that leads to both sides, and the list that two such blocks come to;
// nil if they come to none.
func (c *cellMerge) joinedBases() (newest Block, list []byte) {
	bases := c.Bases(c.Ours, c.Theirs)
	if len(bases) != 2 {
		return bases[0], nil
	}
	a, b := c.at(bases[0]).cell(c.field), c.at(bases[1]).cell(c.field)
	if value.KindOf(a.Shown()) != value.KindList || a.IsOpen() || b.IsOpen() {
		return bases[0], nil
	}
	if older := c.Bases(bases[0], bases[1]); len(older) == 1 {
		list, _ = joinLists(c.at(older[0]).cell(c.field).Shown(), a.Shown(), b.Shown())
	}
	return bases[0], list
}
