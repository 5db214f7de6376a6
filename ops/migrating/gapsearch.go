package migrating

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/merge/cellwise"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/ops/spill"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/table/cellmerge"
	"aergo/table/migration"
	"aergo/table/operation"
	"aergo/table/value"
)

// gapSearch looks for the Gap of one side and table.
type gapSearch struct {
	Site
	*Work
	result    branch.Block
	runsAgain bool            // see FindGapsToClose
	since     [2]branch.Block // each side's work is what its head has, and this block lacks
	side      int
	table     string

	updates  []*update
	isMember map[cellmerge.Tx]bool      // their transactions
	written  map[[2]string]cellWrite    // the last of their writes to each cell
	rivals   map[cellmerge.Tx][2]string // a cell of a member that the other side has set too
	isShared map[string]bool            // the rows for which the other side has them already
	isOwn    map[string]bool            // the rows in which their side has also changed what they read
	doubt    string                     // why their statements say nothing about the other side's rows
}

type cellWrite struct {
	tx      cellmerge.Tx
	isDelta bool
}

// update is a computed UPDATE with its transactions.
type update struct {
	migration.Update
	txs         []cellmerge.Tx // those in effect
	definitions []cellmerge.Tx // those of its table that follow it
	sizeBytes   int64
	puts        map[[2]string]operation.Arg // by cell
	undone      map[[2]string]bool          // the cells of puts that have got their old values back
}

// noteEdit takes a later operation of the same side. The revert of a put has no mark, and shows only by its
// value.
func (u *update) noteEdit(op *operation.Op) {
	for _, f := range op.Fields {
		cell := [2]string{string(op.Key), f.Name}
		if put, isPut := u.puts[cell]; isPut && operation.SeenMatches(put.Seen, f.Value) {
			u.undone[cell] = true
		} else if isPut && value.Equal(put.Value, f.Value) {
			delete(u.undone, cell)
		}
	}
}

// isVoid reports whether nothing of u is in effect.
func (u *update) isVoid() bool {
	return u.txs == nil || len(u.undone) > 0 && len(u.undone) == len(u.puts)
}

// suspect is a row in which the other side has changed what the updates read.
type suspect struct {
	MissedRow
	contested []string // the fields whose conflict the rules of merges decide
}

func (g *gapSearch) run(ctx context.Context) (gap Gap, _ error) {
	if err := g.readUpdates(ctx); err != nil {
		return gap, err
	}
	suspects := g.findSuspects()
	if len(suspects) == 0 {
		return gap, nil
	}
	schema, errResult := readSchemaOfTable(ctx, g.Ledger.State(g.result), g.table)
	other, errOther := readSchemaOfTable(ctx, g.Ledger.State(g.heads[1-g.side]), g.table)
	own, errOwn := readSchemaOfTable(ctx, g.Ledger.State(g.heads[g.side]), g.table)
	if err := cmp.Or(errResult, errOther, errOwn); err != nil {
		return gap, err
	}
	for _, c := range slices.Concat(migration.NewConversions(schema, other), migration.NewConversions(other, own)) {
		if slices.ContainsFunc(c.Fields(), g.reads) {
			g.doubt = cmp.Or(g.doubt, "only one side has converted column "+c.To.Name)
		}
	}

	file := spill.NewFile(g.Repo.Cipher())
	defer file.Close()
	states, err := g.repeat(ctx, file)
	if err != nil {
		return gap, err
	}
	first := len(g.updates)
	for _, x := range suspects {
		at, err := g.examine(ctx, x, states)
		if err != nil {
			return gap, err
		}
		if at >= 0 {
			first, gap.Rows = min(first, at), append(gap.Rows, x.MissedRow)
		}
	}

	gap.Side = g.side
	for _, u := range g.updates[first:] {
		column, _ := own.Column(cmp.Or(u.Sets...))
		gap.Column, gap.Updates = cmp.Or(gap.Column, column.Name, cmp.Or(u.Sets...)), slices.Concat(gap.Updates, u.txs, u.definitions)
	}
	leader := cmp.Or(gap.Updates...)
	gap.Contested = g.rivals[leader]
	gap.Updates = slices.DeleteFunc(gap.Updates, func(tx cellmerge.Tx) bool { return tx != leader && g.rivals[tx][0] != "" })
	return gap, nil
}

func (g *gapSearch) isApplied(c *cellwise.Change) bool {
	return g.past.History().Has(g.result.ID, c.Tx)
}

// listUnreverted returns the steps of a side, without the additions that it has reverted.
func (g *gapSearch) listUnreverted(side int) []*step {
	counts := map[cellmerge.Tx]int{}
	for _, x := range g.steps[side] {
		if mark, ok := x.first().Body.Revert(); ok && g.isApplied(x.first()) {
			counts[cellmerge.Tx{Batch: mark.Original.Batch, Index: mark.Original.Index}] += mark.Count()
		}
	}
	return slices.DeleteFunc(slices.Clone(g.steps[side]), func(x *step) bool { return counts[x.first().Tx] < 0 })
}

// readUpdates sets the fields that describe the side of the updates.
func (g *gapSearch) readUpdates(ctx context.Context) error {
	g.written, g.isOwn, g.isShared, g.isMember = map[[2]string]cellWrite{}, map[string]bool{}, map[string]bool{}, map[cellmerge.Tx]bool{}
	var edits []*operation.Op
	for _, x := range g.listUnreverted(g.side) {
		if x.tables[g.table] && g.isApplied(x.first()) {
			g.doubt = "a migration has changed the table too"
		}
		if x.tables != nil {
			continue
		}
		for _, c := range x.changes {
			if err := g.addUpdates(ctx, c); err != nil {
				return err
			}
			for i := 0; i < len(c.Ops) && !g.isMember[c.Tx] && x.record == nil && g.isApplied(c); i++ {
				edits = append(edits, &c.Ops[i])
				for _, u := range g.updates {
					u.noteEdit(&c.Ops[i])
				}
			}
		}
		if g.updates != nil && x.hasOp(func(op *operation.Op) bool { return isDefinition(op) && op.Table == g.table }) {
			last := g.updates[len(g.updates)-1]
			last.definitions = append(last.definitions, x.first().Tx)
		}
	}

	g.updates = slices.DeleteFunc(g.updates, (*update).isVoid)
	for _, op := range edits {
		if op.Table == g.table && slices.ContainsFunc(op.Names(), g.reads) {
			g.isOwn[string(op.Key)] = true
		}
	}
	return nil
}

// addUpdates adds those that a transaction begins. The last of them goes on in the next transactions of its
// batch, for as long as these look like its own.
func (g *gapSearch) addUpdates(ctx context.Context, first *cellwise.Change) error {
	var u *update
	for _, recorded := range migration.ReadUpdates(first.Body.Extensions) {
		if recorded.Table == g.table {
			u = &update{Update: recorded, puts: map[[2]string]operation.Arg{}, undone: map[[2]string]bool{}}
			g.updates = append(g.updates, u)
			g.addMember(u, first)
		}
	}
	if u == nil {
		return nil
	}

	batch, err := g.Ledger.Batch(ctx, first.Batch)
	if err != nil {
		return err
	}
	for index := first.Index + 1; index < batch.Count; index++ {
		c := g.past.Read(cellmerge.Tx{Batch: first.Batch, Index: index})
		if c == nil || !c.Body.IsOrdinary() || !u.MayHaveWritten(c.Ops) {
			break
		}
		g.addMember(u, c)
	}
	return g.past.Err()
}

func (g *gapSearch) addMember(u *update, c *cellwise.Change) {
	g.isMember[c.Tx] = true
	if g.past.History().Has(g.since[g.side].ID, c.Tx) {
		for _, op := range c.Ops {
			g.isShared[string(op.Key)] = true
		}
		return
	}
	if !g.isApplied(c) {
		return
	}

	u.txs, u.sizeBytes = append(u.txs, c.Tx), u.sizeBytes+int64(len(c.Body.Payload)+opBytes*len(c.Ops))
	for _, op := range c.Ops {
		for _, f := range op.Fields {
			cell := [2]string{string(op.Key), f.Name}
			g.written[cell] = cellWrite{c.Tx, op.Code.IsDelta()}
			if _, isPut := u.puts[cell]; !isPut && op.Code == operation.Put && op.Table == g.table && u.MayRead(f.Name) {
				u.puts[cell] = f
			}
		}
	}
}

func (g *gapSearch) reads(field string) bool {
	return slices.ContainsFunc(g.updates, func(u *update) bool { return u.MayRead(field) })
}

// findSuspects returns them in the order of their keys.
func (g *gapSearch) findSuspects() (all []*suspect) {
	if len(g.updates) == 0 {
		return nil
	}
	byRow := map[string]*suspect{}
	g.rivals = map[cellmerge.Tx][2]string{}
	steps, movesRows := g.listUnreverted(1-g.side), map[object.Hash]bool{} // by batch
	for _, x := range steps {
		if _, _, isMove := x.first().Body.MovedRow(); isMove {
			movesRows[x.first().Batch] = true
		}
	}
	for _, x := range steps {
		if x.record != nil || !g.isApplied(x.first()) { // a migration is made to fit this side's rows
			continue
		}
		for op := range x.ops {
			if op.Table != g.table || isDefinition(op) || op.Code == operation.Del || g.isShared[string(op.Key)] {
				continue
			}
			row := string(op.Key)
			byRow[row] = cmp.Or(byRow[row], &suspect{Key: row})
			// A choice that keeps two rows contests no cell, since a write follows the row that it meant.
			if s := byRow[row]; op.Code == operation.Replace && movesRows[x.first().Batch] || g.isRead(op, s) {
				s.Changes = append(s.Changes, x.first().Tx)
			}
		}
	}
	for _, row := range slices.Sorted(maps.Keys(byRow)) {
		if byRow[row].Changes != nil {
			all = append(all, byRow[row])
		}
	}
	return all
}

// isRead reports whether the updates read what an operation of the other side writes, and notes the fields
// that it contests.
func (g *gapSearch) isRead(op *operation.Op, s *suspect) bool {
	isRead := op.MakesRow()
	for _, f := range op.Fields {
		cell := [2]string{s.Key, f.Name}
		switch w, isWritten := g.written[cell]; {
		case isWritten && w.isDelta: // the column is a counter
			s.contested = append(s.contested, f.Name)
		case isWritten && !op.Code.IsDelta() && !g.runsAgain:
			s.contested, g.rivals[w.tx] = append(s.contested, f.Name), cell
		default:
			isRead = isRead || g.reads(f.Name)
		}
	}
	return isRead
}

// repeat returns the other side's state, and that after each of the updates. It sets g.doubt instead if they
// cannot run.
func (g *gapSearch) repeat(ctx context.Context, file *spill.File) ([]state.Tree, error) {
	isUnrecorded := func(u *update) bool { return u.Statement == nil }
	if slices.ContainsFunc(g.updates, isUnrecorded) || g.Repo.Opts.Repeater == nil {
		g.doubt = "its statement is not recorded"
	}
	if g.doubt != "" {
		return nil, nil
	}
	scratch, err := spill.NewStore(ctx, g.Ledger.Objects, file, heldStateBytes)
	if err != nil {
		return nil, err
	}
	on := g.heads[1-g.side]
	req := plumbing.RepeatRequest{Ledger: edit.WithWriter(g.Ledger, scratch), Nodes: scratch, Values: scratch}
	if g.runsAgain {
		req.Values = g.Writer
	}

	states := []state.Tree{g.Ledger.State(on)}
	for _, u := range g.updates {
		req.Head, req.Statements, req.FirstBytes = withState(on, states[len(states)-1]), []migration.Statement{*u.Statement}, u.sizeBytes
		done, err := g.Repo.Opts.Repeater.Repeat(ctx, g.Repo, req)
		if err != nil {
			g.doubt = "it fails on the other side's rows: " + err.Error()
			return nil, ctx.Err()
		}
		states = append(states, state.New(scratch, done.Root))
	}
	return states, nil
}

// examine returns the index of the first update that has missed a row, or -1. It completes x.
func (g *gapSearch) examine(ctx context.Context, x *suspect, states []state.Tree) (int, error) {
	var versions []cells
	for _, tree := range append([]state.Tree{g.Ledger.State(g.result)}, states...) {
		row, _, err := tree.Get(ctx, []byte(x.Key))
		if err != nil {
			return 0, err
		}
		versions = append(versions, readCells(row))
	}
	merged, versions := versions[0], versions[1:]
	if merged == nil {
		return -1, nil
	}
	if g.doubt != "" {
		x.Doubt = g.doubt
		return 0, nil
	}

	old, wanted := versions[0], versions[len(versions)-1]
	isChanged := func(now cells) bool { return (now == nil) != (old == nil) || !maps.EqualFunc(now, old, value.Equal) }
	first := slices.IndexFunc(versions[1:], isChanged)
	if first >= 0 && wanted == nil {
		x.Doubt = "it changes keys"
		return first, nil
	}
	fields := slices.Concat(slices.Collect(maps.Keys(old)), slices.Collect(maps.Keys(wanted)))
	slices.Sort(fields)
	fields = slices.DeleteFunc(slices.Compact(fields), func(f string) bool {
		return value.Equal(wanted[f], old[f]) || value.Equal(wanted[f], merged[f]) || slices.Contains(x.contested, f)
	})
	if len(fields) == 0 {
		return -1, nil
	}
	if g.isOwn[x.Key] {
		x.Doubt = "both sides have changed the row in other ways"
	}
	x.Effects = write(x.Key, wanted, fields)
	return first, nil
}
