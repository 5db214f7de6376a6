package merging

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/merge"
	"aergo/merge/cellwise"
	"aergo/merge/lineage"
	"aergo/ops/edit"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/operation"
)

// The rules merge by key and by cell. That is not what the authors meant if a row has gone to another key
// (movedrows.go), if their files merge otherwise (files.go), or if a migration has missed rows (repeat.go).
// The merge's signer then corrects the rows, in the merge's own block.
//
// The invariant is that a correction leaves every transaction on its rows in effect: it takes back nothing
// and discards nothing, and only moves or joins values. If one of them would wait, the merge is made once
// more, with these rows exempt from clashes. If it still waits, the ledger's conflicts stay.

// A correction makes the merged rows of some keys what their authors meant.
type correction struct {
	name    string // the same in each attempt
	message string
	lines   map[string][2]lineage.Line // the target's and the source's work that it accounts for, by key
	others  []object.Selection         // further transactions that it accounts for
	// seen has, by key, a block with the row that the edits were made on, if the merge base may show a rival.
	seen map[string]branch.Block
	// choices has, by key, the target's choice among the rivals that the source still lists. The rules let an
	// atomic edit pass only if its own side has given up the row too, so the source makes that choice first.
	choices map[string]execution.Effect
	// find returns the transactions to write on a merged state.
	find func(context.Context, state.Tree) ([][]execution.Effect, error)
	// check, if not nil, judges the state in which these transactions have been written.
	check func(ctx context.Context, corrected state.Tree, txs [][]execution.Effect) error

	// findRoom, if not nil, returns each side's transactions that take the place of makeRoom's own.
	findRoom  func(context.Context) ([2][][]execution.Effect, error)
	tables    map[string]bool // of the migrations that it runs
	needsRoom bool            // even if no transaction waits
	drops     []tableField    // those that migrations drop after running on both sides' values
}

// errUncorrectable means that a correction cannot be made after all. The merge then tries again.
var errUncorrectable = errors.New("the merged rows cannot be corrected")

// A correction that has failed once may only join values, and after maxFailures it writes nothing.
const maxFailures = 2

// mayLift reports whether the named correction may take the place of a conflict.
func (m *job) mayLift(name string) bool {
	return m.failures[name] == 0 && !m.takesOneBlock() && len(m.plan.Bases) == 1
}

// mayWrite reports whether the named correction may write anything.
func (m *job) mayWrite(name string) bool { return m.failures[name] < maxFailures && !m.takesOneBlock() }

// correctRows writes the corrections of a merge.
func (m *job) correctRows(ctx context.Context, d *merge.Draft, all []correction) error {
	for _, c := range all {
		err := c.write(ctx, d)
		if errors.Is(err, errUncorrectable) {
			m.failures[c.name]++
		}
		if err != nil {
			return err
		}
	}
	return d.Sides.Err()
}

func (c *correction) write(ctx context.Context, d *merge.Draft) error {
	if c.isBlocked(d.Sides) {
		return errUncorrectable
	}
	txs, err := c.find(ctx, d.State())
	if err != nil {
		return err
	}
	if len(txs) == 0 {
		return nil
	}
	refused, err := d.Write(ctx, txs, c.message)
	switch {
	case err != nil:
		return err
	case refused != nil:
		return errUncorrectable
	case c.check == nil:
		return nil
	}
	return c.check(ctx, d.State(), txs)
}

func (m *job) findCorrections(ctx context.Context, d *merge.Draft) ([]correction, error) {
	if len(m.plan.Bases) == 0 {
		return nil, nil
	}
	tracer := lineage.NewTracer(ctx, d.Sides)
	ofMigrations, err := m.repeatMigrations(ctx, d.Sides, tracer)
	if err != nil {
		return nil, err
	}
	if m.plan.FastForward { // a migration may still meet changes that wait on the source
		return ofMigrations, d.Sides.Err()
	}
	ofFiles, err := m.compareFiles(ctx, d, tracer)
	if err != nil {
		return nil, err
	}
	return slices.Concat(m.followMovedRows(d.Sides, tracer), ofFiles, ofMigrations), d.Sides.Err()
}

func (c *correction) isBlocked(sides *cellwise.Outcome) bool {
	for _, lines := range c.lines {
		if slices.ContainsFunc(slices.Concat(lines[:]...), func(s lineage.Step) bool { return sides.Status(s.Tx).IsAbsent }) {
			return true
		}
	}
	for _, run := range c.others {
		for i := range run.Count {
			if sides.Status(branch.TxID{Batch: run.Batch, Index: run.First + i}).IsAbsent {
				return true
			}
		}
	}
	return false
}

// listShared returns the lines of the keys on which both sides have worked, and that corrections account for.
func listShared(all ...correction) map[string][2]lineage.Line {
	shared := map[string][2]lineage.Line{}
	for _, c := range all {
		for key, lines := range c.lines {
			if lines[0] != nil && lines[1] != nil {
				shared[key] = lines
			}
		}
	}
	return shared
}

// unblockCorrections is the step for a merge whose corrections are blocked.
func (r *round) unblockCorrections(ctx context.Context) (outcome, error) {
	if r.made.blocked == nil {
		return goOn, nil
	}
	return r.mergeWithCorrections(ctx, r.made.blocked)
}

// mergeWithCorrections starts a detour that has room for corrections.
func (r *round) mergeWithCorrections(ctx context.Context, all []correction) (outcome, error) {
	m := r.detour()
	m.corrections, m.roomMillis = all, m.repo.Now()
	heads, err := m.makeRoom(ctx)
	if errors.Is(err, edit.ErrRefused) { // a rule needs the rows as they are
		for _, c := range all {
			m.failures[c.name] = max(m.failures[c.name], 1)
		}
		return failed, errUncorrectable
	}
	if err != nil {
		return failed, err
	}
	m.plan, err = merge.NewPlan(ctx, m.ledger.Chain, heads[0], heads[1])
	return startOver, err
}

// makeRoom returns the target and the source. The target's rows are set back to the merge base wherever an
// atomic transaction meets another change. The rules never open a cell of such a transaction, and a change
// that is set back is none.
func (m *job) makeRoom(ctx context.Context) (heads [2]branch.Block, err error) {
	k := keySetter{job: *m, ctx: ctx, writtenMillis: m.roomMillis}
	heads = [...]branch.Block{m.plan.Target, m.plan.Source}
	var rooms [2][][]execution.Effect // the corrections share no table, so one block a side will do
	for _, c := range m.corrections {
		if c.findRoom == nil {
			continue
		}
		room, err := c.findRoom(ctx)
		if err != nil {
			return heads, err
		}
		rooms[0], rooms[1] = append(rooms[0], room[0]...), append(rooms[1], room[1]...)
	}
	for side, on := range [...]object.Hash{m.target.ID, m.plan.Source.Branch} {
		if heads[side], err = k.writeEffects(on, heads[side], rooms[side], "Make room for a migration"); err != nil {
			return heads, err
		}
	}

	l, target := m.ledger, heads[0]
	isAtomic := func(s lineage.Step) bool { return s.IsAtomic }
	isBound := func(s lineage.Step) bool { return s.IsAtomic && !s.Body.IsSaved() }
	var ops []table.Spec
	var repeated [][]execution.Effect
	seen, choices := map[string]branch.Block{}, map[string]execution.Effect{}
	for _, c := range m.corrections {
		maps.Copy(seen, c.seen)
		maps.Copy(choices, c.choices)
	}
	lines := listShared(slices.DeleteFunc(slices.Clone(m.corrections), correction.isRepetition)...)
	for _, row := range slices.Sorted(maps.Keys(lines)) {
		ours, theirs := lines[row][0], lines[row][1]
		if !slices.ContainsFunc(theirs, isAtomic) && !slices.ContainsFunc(ours, isBound) {
			continue
		}
		if choice, isListed := choices[row]; isListed {
			repeated = append(repeated, []execution.Effect{choice})
			continue
		}
		start, isKnown := seen[row]
		if !isKnown {
			start = m.plan.Bases[0]
		}
		op, err := copyRow(ctx, l.State(start), l.State(target), ours[0].Op)
		if err != nil {
			return heads, err
		}
		if op != nil {
			ops = append(ops, *op)
		}
	}
	const message = "Make room for rows that have moved"
	if heads[1], err = k.writeEffects(m.plan.Source.Branch, heads[1], repeated, message); err != nil {
		return heads, err
	}
	heads[0], err = k.write(m.target.ID, target, ops, message)
	return heads, err
}

// writeEffects is like write, for transactions that have the given effects.
func (k *keySetter) writeEffects(onBranch object.Hash, head branch.Block, txs [][]execution.Effect, message string) (branch.Block, error) {
	if len(txs) == 0 {
		return head, nil
	}
	p := branch.NewPendingBatch(head)
	for _, effects := range txs {
		if err := k.ledger.Runtime.ForceEffects(effects, p.Open); err != nil {
			return head, err
		}
		if err := p.CloseChunk(k.writer, false); err != nil {
			return head, err
		}
	}
	_, err := k.ledger.PendingState(k.ctx, p, head)
	if refused, ok := errors.AsType[*branch.ExcludedError](err); ok {
		return head, fmt.Errorf("%w: %s", edit.ErrRefused, refused.Rows())
	}
	if err != nil {
		return head, err
	}
	return k.seal(onBranch, head, p, message)
}

// copyRow returns the operation that gives one state the row which another has under the key of op. It
// returns nil if they agree.
func copyRow(ctx context.Context, from, to state.Tree, op *operation.Op) (*table.Spec, error) {
	rows, err := readRows(ctx, string(op.Key), from, to)
	if err != nil {
		return nil, err
	}
	wanted, old := rows[0], rows[1]
	if bytes.Equal(old, wanted) {
		return nil, nil
	}
	code := table.Replace
	if wanted == nil {
		code = table.Del
	}
	return new((&keyChange{table: op.Table}).newSpec(code, op.Tuple, table.FieldList(wanted))), nil
}

// replaceRow returns the effect that gives a key a row, or none.
func replaceRow(key string, row []byte) execution.Effect {
	if row == nil {
		return execution.Effect{Key: []byte(key), Kind: execution.EffectDelete}
	}
	return execution.Effect{Key: []byte(key), Kind: execution.EffectPut, Row: row}
}

// readRows returns the row that each tree has under key, or nil.
func readRows(ctx context.Context, key string, trees ...state.Tree) (rows [][]byte, err error) {
	rows = make([][]byte, len(trees))
	for i := 0; i < len(trees) && err == nil; i++ {
		rows[i], _, err = trees[i].Get(ctx, []byte(key))
	}
	return rows, err
}
