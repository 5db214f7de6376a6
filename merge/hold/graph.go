package hold

import (
	"cmp"
	"slices"

	"aergo/merge/lineage"
	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/table/cellmerge"
	"aergo/table/operation"
	"aergo/table/value"
)

// B depends on A if B's author had A, and B
//   - overwrites or deletes something that A changed,
//   - touches a row that A created or deleted,
//   - continues a shift of guessed keys that A has begun,
//   - follows A as a migration, or waits with a computed UPDATE that A begins, or
//   - reverts A.
//
// Additions to one value do not depend on each other.

// group is a transaction that is left out, its leader, and those that depend on it.
type group struct {
	members []*member
	net     lineage.Net
	// closer is the member with which the group cancels out, if it does.
	closer *member
}

type member struct {
	*change
	group   *group
	link    link              // how it depends on an earlier member
	culprit *change           // the tied change for whose sake it is left out, or nil
	refusal *object.Exclusion // set if it is only foreseen to be left out
}

// members lists members in order. open is the same, but is rid of closed groups as searches meet them.
type members struct{ all, open []*member }

// with adds m to a list, which may be nil.
func (l *members) with(m *member) *members {
	l = cmp.Or(l, &members{})
	l.all, l.open = append(l.all, m), append(l.open, m)
	return l
}

func (l *members) candidates(skipsClosed bool) []*member {
	if !skipsClosed {
		return l.all
	}
	for len(l.open) > 0 && l.open[len(l.open)-1].group.closer != nil {
		l.open = l.open[:len(l.open)-1]
	}
	return l.open
}

// link is the way in which one transaction depends on another.
type link struct {
	on   *member // nil if there is no dependency
	kind linkKind
	row  string
}

type linkKind int

const (
	overwritesValue  linkKind = iota
	overwritesNumber          // or a whole row
	editsNewRow
	followsMigration
	reverts
)

// graph sorts transactions that are left out into groups. It takes them in the order of cellwise.InOrder, so
// one pass finds all dependents.
type graph struct {
	*round
	groups     []*group
	closers    []*member                       // those that no later closer has seen
	isAskedFor bool                            // a person wants the transactions applied
	isHopeful  bool                            // those that mayYetApply count as applied
	foresee    func(*change) *object.Exclusion // see newForecast; may be nil

	writers    map[cell]*members         // for cellmerge.Existence, all that changed the row
	creators   map[string]*members       // by row
	resetters  map[string]*members       // by row, those that deleted or replaced it
	families   map[cellmerge.Tx]*members // a transaction and its reverts
	shifters   map[*lineage.Shift]*members
	definers   map[string]*members // by table, the migrations that change its schema
	migrations *members            // all that change a schema or record a version
	scripts    map[cellmerge.Tx]*script
	updates    map[cell]*member // the computed UPDATE that waits under each cell
}

func newGraph(r *round) *graph {
	return &graph{
		round: r, writers: map[cell]*members{}, creators: map[string]*members{}, resetters: map[string]*members{},
		families: map[cellmerge.Tx]*members{}, shifters: map[*lineage.Shift]*members{}, definers: map[string]*members{},
		updates: map[cell]*member{},
	}
}

// originalOf returns the transaction that c reverts or restores, or c itself.
func originalOf(c *change) cellmerge.Tx {
	if mark, ok := c.Body.Revert(); ok {
		return cellmerge.Tx{Batch: mark.Original.Batch, Index: mark.Original.Index}
	}
	if batch, index, ok := c.Body.RevertedCall(); ok {
		return cellmerge.Tx{Batch: batch, Index: index}
	}
	return c.Tx
}

// add adds c to the group that it depends on, or makes it the leader of a new one.
func (g *graph) add(c *change, l link) *member {
	m := &member{change: c, link: l}
	if l.on != nil && l.on.group.closer == nil {
		m.group = l.on.group
	} else {
		m.group = &group{}
		g.groups = append(g.groups, m.group)
	}
	m.group.members = append(m.group.members, m)
	m.group.net.Add(c)

	g.noteUpdate(m)
	g.families[originalOf(c)] = g.families[originalOf(c)].with(m)
	for i := range c.Ops {
		op, row := &c.Ops[i], string(c.Ops[i].Key)
		o := step{Change: c, Op: op}
		part, event := g.lives.FindShift(o), g.lives.EventOf(o)
		if part != nil {
			g.shifters[part] = g.shifters[part].with(m)
		}
		if part != nil || event == lineage.Creates || event == lineage.Restores {
			g.creators[row] = g.creators[row].with(m)
		} else if op.Code.IsWholeRow() {
			g.resetters[row] = g.resetters[row].with(m)
		}
		g.writers[cell{row: row}] = g.writers[cell{row: row}].with(m)
		for _, f := range op.Fields {
			g.writers[cell{row, f.Name}] = g.writers[cell{row, f.Name}].with(m)
		}
	}
	return m
}

// tryClose makes m, the newest member, the closer of its group if that cancels out now.
func (g *graph) tryClose(m *member) {
	l := m.link
	if n := len(m.group.members); n > 1 && m.group.net.IsZero() || n <= 2 && l.kind == reverts && l.on == l.on.group.members[0] {
		m.group.closer = m
		g.closers = append(slices.DeleteFunc(g.closers, func(x *member) bool { return g.sawNoEffect(m.change, x.group) }), m)
	}
}

// sawNoEffect reports whether the author of c had all of a group that cancels out. Having its closer is not
// enough, since that may have been picked by itself.
func (g *graph) sawNoEffect(c *change, of *group) bool {
	return of.closer != nil && g.past.Saw(c.Tx, of.closer.Tx) && g.past.Saw(c.Tx, of.members[0].Tx)
}

// isCounted reports whether the merge rules keep c right without m, a revert of the same addition. They count
// such reverts and restorations, and give up or revive some, so that the addition is in effect once or not at
// all. That count knows the sides' decisions, but no hold, which could only upset it.
func (g *graph) isCounted(c *change, m *member) bool {
	_, isMarked := c.Body.Revert()
	_, isRevert := m.Body.Revert()
	_, isHeld := g.list.entries[m.Tx]
	if !isMarked || !isRevert || isHeld || g.sides.IsReplay || m.link.on != nil || m.refusal != nil {
		return false
	}
	isWrite := func(op operation.Op) bool { return !op.Code.IsDelta() }
	return !g.Status(m.Tx).Waits() && !slices.ContainsFunc(c.Ops, isWrite)
}

// findLink returns the strongest way in which c depends on a member.
func (g *graph) findLink(c *change) (best link) {
	if g.groups == nil {
		return best
	}
	sawClosers := !slices.ContainsFunc(g.closers, func(m *member) bool { return !g.sawNoEffect(c, m.group) })
	try := func(kind linkKind, row string, list *members) {
		if list == nil || best.on != nil && best.kind >= kind {
			return
		}
		for _, m := range slices.Backward(list.candidates(sawClosers)) {
			if g.past.Saw(c.Tx, m.Tx) && !g.sawNoEffect(c, m.group) && !(kind == reverts && g.isCounted(c, m)) {
				best = link{m, kind, row}
				return
			}
		}
	}
	try(reverts, "", g.families[originalOf(c)])
	if g.migrations != nil && c.RecordsVersion() {
		try(followsMigration, "", g.migrations)
	}
	for i := range c.Ops {
		op, row := &c.Ops[i], string(c.Ops[i].Key)
		try(followsMigration, row, g.definers[op.Table])
		try(editsNewRow, row, g.shifters[g.lives.KnownShift(step{Change: c, Op: op})])
		switch {
		case lineage.SetsWholeRow(op):
			try(overwritesNumber, row, g.writers[cell{row: row}])
		case op.Flags&operation.Create == 0: // a counter needs nobody to create it
			try(editsNewRow, row, g.creators[row])
			try(overwritesValue, row, g.resetters[row])
		}
		for _, f := range op.Fields {
			if kind := overwritesValue; !op.Code.IsDelta() {
				if value.IsNumber(f.Value) {
					kind = overwritesNumber
				}
				try(kind, row, g.writers[cell{row, f.Name}])
			}
		}
		if schema, err := key.Schema(op.Table); err == nil && g.creators[string(schema)] != nil && g.isNew(string(schema)) {
			try(overwritesValue, row, g.creators[string(schema)])
		}
	}
	return best
}

// isNew reports whether a row is missing on a side.
func (g *graph) isNew(row string) bool {
	return g.past.Row(g.Target(), row).Fields == nil || g.past.Row(g.Source(), row).Fields == nil
}
