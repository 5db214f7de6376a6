package merging

import (
	"bytes"
	"cmp"
	"context"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/branch/conflicts"
	"aergo/branch/runset"
	"aergo/contract/resolver"
	"aergo/merge"
	"aergo/ops/edit"
	"aergo/ops/exchange"
	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/execution"
	"aergo/table/roweffect"
	"aergo/table/value"
)

// A column may say how its conflicts end (see resolver.ColumnRule). The edition knows nothing of that: it
// opens the cell, and the merge's signer writes the rule's answer in the same block, as a person would
// choose.
//
// But the edition never opens a cell of an incoming atomic transaction. It lets the transaction wait:
//
//	ours:   put 1 title=Lamp, updated_at=10:05
//	theirs: put 1 state=done, updated_at=10:02; put 2 state=done, updated_at=10:02
//
// It does judge a transaction without the parts that its side has overwritten. So the signer first restates
// such values on top of the source, each in a transaction of its own, and merges that block.
//
// The invariant is that a restatement changes no row, and is in effect only with the transaction whose value
// it repeats. If that one waits for another conflict, package hold discards the restatement. The merge is
// then made once more with the same holds and without it, so that no trace of it is left.

// ruledCell is a cell in a column that has a rule.
type ruledCell struct {
	row, field string
	rule       resolver.ColumnRule
}

// restating describes the restatements of a merge.
type restating struct {
	isDone bool
	batch  object.Hash
	holds  []object.Hold // of the try that discarded some
}

// findRuledCells returns, in order, the cells with a rule in the rows that both sides may have changed.
func (m *job) findRuledCells(ctx context.Context, d *merge.Draft) (cells []ruledCell, _ error) {
	if m.takesOneBlock() || m.Imported != (object.Imported{}) {
		return nil, nil
	}
	byTable, rulesOf := map[string][]ruledCell{}, map[string][]ruledCell{}
	rows := slices.Collect(d.Sides.ContestedRows())
	for _, x := range d.Excluded() { // the simplest conflicts are not contested
		rows = append(rows, string(x.Key))
	}
	for _, row := range rows {
		name, isRow := tableOfRow(row)
		if !isRow {
			continue
		}
		rules, isKnown := byTable[name]
		if !isKnown {
			var err error
			if rules, err = readColumnRules(ctx, d, name); err != nil {
				return nil, err
			}
			byTable[name] = rules
		}
		if rules != nil {
			rulesOf[row] = rules
		}
	}
	for _, x := range d.Excluded() {
		if x.Reason == object.ReasonResolver { // the branch's resolver decides first
			delete(rulesOf, string(x.Key))
		}
	}

	for _, row := range slices.Sorted(maps.Keys(rulesOf)) {
		for _, c := range rulesOf[row] {
			cells = append(cells, ruledCell{row, c.field, c.rule})
		}
	}
	return cells, nil
}

func tableOfRow(row string) (name string, isRow bool) {
	kind, name, _, err := key.Split([]byte(row))
	return name, err == nil && kind == key.KindRow
}

// readColumnRules returns the columns of a merged table that have a rule, as cells without a row. A rule that
// is in conflict itself does not count, since each side shows its own.
func readColumnRules(ctx context.Context, d *merge.Draft, name string) (rules []ruledCell, _ error) {
	schema, err := readSchema(ctx, d.State(), name)
	if err != nil {
		return nil, err
	}
	if schema == nil || len(schema.Notes) == 0 {
		return nil, nil
	}
	open, err := conflicts.Cells(ctx, d.State(), schemaRow(name))
	for _, c := range schema.Columns {
		rule := resolver.RuleOf(schema, c.Field())
		if rule != "" && !c.Counter && open[table.NoteField(table.ConflictRuleNote(c.Field()))] == nil {
			rules = append(rules, ruledCell{field: c.Field(), rule: rule})
		}
	}
	slices.SortFunc(rules, func(a, b ruledCell) int { return cmp.Compare(a.field, b.field) })
	return rules, err
}

// listRestatements returns an operation for each of cells that an incoming atomic transaction would wait for.
func (m *job) listRestatements(d *merge.Draft, cells []ruledCell) ([]table.Spec, error) {
	if m.restating.isDone || !m.decidesAlone {
		return nil, nil
	}
	var specs []table.Spec
	for _, c := range cells {
		theirs, isNeeded := findAtomicValue(d, c)
		if !isNeeded {
			continue
		}
		name, components, err := key.Parse([]byte(c.row))
		if err != nil {
			return nil, err
		}
		spec := table.Spec{Code: table.Put, Table: name, Key: components}
		spec.SetField(c.field, theirs)
		specs = append(specs, spec)
	}
	return specs, d.Sides.Err()
}

// findAtomicValue returns the source's value of a cell, and whether an atomic transaction has written it
// while the target has written one that the rule can weigh against it.
func findAtomicValue(d *merge.Draft, c ruledCell) (theirs []byte, ok bool) {
	past, target, source := d.Sides.History(), d.Sides.Target(), d.Sides.Source()
	if d.Sides.MergedRow(c.row) == nil {
		return nil, false
	}
	ourRow, theirRow := past.Row(target, c.row), past.Row(source, c.row)
	if ourRow.Shown() == nil || theirRow.Shown() == nil || theirRow.Open[c.field] != nil || theirRow.Open[cellmerge.Existence] != nil {
		return nil, false
	}

	// The writer need not be the last: an older value may have been chosen meanwhile, in a merge that gave
	// way.
	theirs = theirRow.Cell(c.field).Shown()
	isWritten := func(op *cellmerge.CellOp) bool { return op.Field == c.field && op.Kind == cellmerge.Write }
	writers := slices.DeleteFunc(slices.Clone(past.Only(source, target, c.row)), func(op *cellmerge.CellOp) bool {
		return !isWritten(op) || op.Whole.IsZero() || !value.Equal(op.Value, theirs)
	})
	mustWait := func(op *cellmerge.CellOp) bool { return op.Exact || past.Lacks(target, op.Tx) }
	if len(writers) == 0 || slices.ContainsFunc(writers, mustWait) || !slices.ContainsFunc(past.Only(target, source, c.row), isWritten) {
		return nil, false
	}
	_, ok = c.rule.Settle(nil, resolver.Write{Value: ourRow.Cell(c.field).Shown()}, resolver.Write{Value: theirs})
	return theirs, ok
}

// restateValues is the step for a merge that needs restatements.
func (r *round) restateValues(ctx context.Context) (outcome, error) {
	if r.made.restatements == nil {
		return goOn, nil
	}
	return r.mergeRestated(ctx, r.made.restatements)
}

// mergeRestated starts a detour whose source has restatements. If the first one discards some, its sequel
// starts a second one without these.
func (r *round) mergeRestated(ctx context.Context, specs []table.Spec) (outcome, error) {
	plan, blank, isFirst := r.plan, *r.out, !r.restating.isDone
	m := r.detour()
	m.restating.isDone, m.out.Overruled = true, slices.Clone(blank.Overruled)
	batch, written, err := m.restate(ctx, specs)
	if err != nil {
		return failed, err
	}
	if len(written) == 0 {
		return startOver, nil
	}

	r.then(func(ctx context.Context) (outcome, error) {
		head, err := m.ledger.Block(ctx, m.out.Block)
		if err != nil {
			return failed, err
		}
		runs, err := m.ledger.Verdicts(head).Runs(ctx, batch.Mark.Height, batch.ID)
		if err != nil {
			return failed, err
		}
		dropped := runset.Only(runs, object.VerdictDropped)
		if len(dropped) == 0 || !isFirst {
			m.omitRestated(batch, runset.Count(dropped))
			return finished, nil
		}

		var kept []table.Spec
		for i := range written {
			if !runset.Has(dropped, uint64(i)) {
				kept = append(kept, written[i])
			}
		}
		if m.restating.holds, err = m.readHolds(ctx, head, batch); err != nil {
			return failed, err
		}
		m.plan, *m.out = plan, blank
		return r.mergeRestated(ctx, kept)
	})
	return startOver, nil
}

// restate makes a block on top of the source, and plans to merge that. It returns the block's batch, and the
// operations that no rule has refused. If there are none, it leaves the plan as it is.
func (m *job) restate(ctx context.Context, specs []table.Spec) (batch branch.Batch, written []table.Spec, _ error) {
	l, source := m.ledger, m.plan.Source
	signer, err := m.sealer(ctx, l)
	if err != nil {
		return batch, nil, err
	}
	w := edit.NewStoredWriter(ctx, l, m.writer, source, signer.Identity)
	for i := range specs {
		refusal, err := w.Try(specs[i:i+1], nil)
		if err != nil {
			return batch, nil, err
		}
		if refusal == nil {
			written = append(written, specs[i])
		}
	}
	if written == nil {
		return batch, nil, nil
	}

	now := m.repo.Now()
	signed := branch.CommitRequest{Head: source, Author: signer, Message: "Let the rules of columns decide", Authored: now, IsByMerge: true}
	// The block belongs to the target's branch, since the source's may be protected.
	if source, batch, err = m.sealBatch(ctx, m.target.ID, w.Batch, signed, now); err != nil {
		return batch, nil, err
	}
	m.restating.batch = batch.ID
	m.plan, err = merge.NewPlan(ctx, l.Chain, m.plan.Target, source)
	return batch, written, err
}

// readHolds returns the holds of a merge block, without those of a batch of restatements. It returns none if
// the merge has taken several blocks, since they may then name what only those have written.
func (m *job) readHolds(ctx context.Context, b branch.Block, restated branch.Batch) (holds []object.Hold, _ error) {
	if b.Parent != m.plan.Target.ID || b.Absorbed != m.plan.Source.ID {
		return nil, nil
	}
	body, err := m.ledger.Body(ctx, b)
	if err != nil {
		return nil, err
	}
	order, err := m.ledger.Order(ctx, body.Orders[0])
	if err != nil {
		return nil, err
	}
	for _, h := range order.Holds {
		h.Items = slices.DeleteFunc(slices.Clone(h.Items), func(s object.Selection) bool { return s.Batch == restated.ID })
		holds = append(holds, h)
	}
	return holds, nil
}

// omitRestated takes the restatements out of the report, since nobody has made these changes.
func (m *job) omitRestated(batch branch.Batch, dropped uint64) {
	m.out.Dropped -= min(m.out.Dropped, dropped)
	m.out.Applied -= min(m.out.Applied, batch.Count-dropped)
	m.out.Noop = min(m.out.Noop, m.out.Applied)
	m.out.Incoming = slices.DeleteFunc(m.out.Incoming, func(run exchange.IncomingRun) bool { return run.First.Batch == batch.ID })
}

// settleCells writes the answers of the rules for those of cells that the merge has opened.
func (m *job) settleCells(ctx context.Context, d *merge.Draft, cells []ruledCell) error {
	if len(cells) == 0 {
		return nil
	}
	records, err := conflicts.Open(ctx, d.State())
	if err != nil {
		return err
	}
	var effects []execution.Effect
	for _, c := range cells {
		v, ok, err := m.settleCell(ctx, d, records.Row(c.row).Open, c)
		if err != nil {
			return err
		}
		if !ok || m.failures[c.row] > 0 {
			continue
		}
		if len(effects) == 0 || string(effects[len(effects)-1].Key) != c.row {
			effects = append(effects, execution.Effect{Key: []byte(c.row), Ensure: true})
		}
		roweffect.AddField(&effects[len(effects)-1], c.field, v)
	}
	if err := cmp.Or(records.Err(), d.Sides.Err()); err != nil {
		return err
	}
	return m.writeSettled(ctx, d, effects, "Settle conflicts by the rules of their columns")
}

// writeSettled writes effects that end conflicts, one for each row. If a rule of the table refuses one, the
// merge is made again, and leaves that row's conflict.
func (m *job) writeSettled(ctx context.Context, d *merge.Draft, effects []execution.Effect, message string) error {
	if effects == nil {
		return nil
	}

	before := len(d.Excluded())
	refused, err := d.Write(ctx, merge.OneByOne(effects), message)
	if err != nil {
		return err
	}
	if refused == nil {
		return nil
	}
	for _, x := range d.Excluded()[before:] {
		m.failures[string(effects[x.Index].Key)]++
	}
	return errUncorrectable
}

// settleCell returns the answer of a cell's rule, and false if there is no conflict that it can end.
// stillOpen has the open cells of the merged row.
func (m *job) settleCell(ctx context.Context, d *merge.Draft, stillOpen map[string]cellmerge.Cell, c ruledCell) ([]byte, bool, error) {
	open := stillOpen[c.field]
	if m.choosesSide() { // the side is chosen only for the conflicts that no rule ends
		open = d.Sides.OpenCells(c.row)[c.field]
	}
	if open == nil || stillOpen[cellmerge.Existence] != nil {
		return nil, false, nil
	}
	if m.choosesSide() {
		if _, exists, err := d.State().Get(ctx, []byte(c.row)); !exists {
			return nil, false, err
		}
	}

	var base []byte
	if c.rule == resolver.Union && len(m.plan.Bases) > 0 {
		base = d.Sides.History().Row(m.plan.Bases[0].ID, c.row).Cell(c.field).Shown()
	}
	writes := make([]resolver.Write, len(open))
	for i, a := range open {
		writes[i].Value = a.Value
		if c.rule == resolver.Newest {
			writes[i].TimeMillis = d.Sides.TimeOfValue(c.row, c.field, a)
		}
	}
	v, ok := c.rule.Settle(base, writes...)
	return bytes.Clone(v), ok, nil
}
