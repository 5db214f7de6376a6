package edit

import (
	"bytes"
	"errors"
	"slices"

	"aergo/internal/lists"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/roweffect"
)

// ErrOverlap means that others have changed what a draft writes.
var ErrOverlap = errors.New("others have changed the same rows")

// Defines reports whether the draft changes columns or calls a contract.
func (d *Draft) Defines() bool { return len(d.definedTables()) > 0 }

// definedTables returns the tables whose schemas the draft changes, and "" if it calls a contract.
func (d *Draft) definedTables() (names []string) {
	for _, t := range d.levels {
		for _, step := range t.schemas {
			names = append(names, step.Table)
		}
		names = append(names, t.rows.defined...)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// CheckDisjoint returns ErrOverlap unless the loaded Base now agrees with the draft's own on the rows that
// the draft writes or rewrites, on the schemas of their tables, and on all that its schema changes rest on.
func (d *Draft) CheckDisjoint(now Base) error {
	if err := d.checkDefinitions(now); err != nil {
		return err
	}
	if err := d.checkKeys(now); err != nil {
		return err
	}
	for _, t := range d.levels {
		for _, part := range t.rows.parts {
			writes, err := part.read()
			if err != nil {
				return err
			}
			if err := d.compareRows(now, writes, roweffect.Equal); err != nil {
				return err
			}
		}
	}
	return d.compareRows(now, d.writes(), roweffect.Equal)
}

// compareRows returns ErrOverlap unless each row of some writes is alike in now and in the draft's base.
func (d *Draft) compareRows(now Base, writes [][]table.Spec, isAlike func(was, is []byte) bool) error {
	keys, workers := rowKeys(writes), d.repo.Workers.Workers()
	was, is, err := state.GetBoth(d.ctx, d.base.tree(), now.state.tree(), keys, workers)
	if err == nil && (d.rewriteCount > maxRewrites || !slices.EqualFunc(was, is, isAlike)) {
		return ErrOverlap
	}
	return err
}

// checkDefinitions is the part of CheckDisjoint for schema changes. They rest on all rows of their tables,
// on the other schemas, and on aergo's own tables, which hold views and types. A call may rest on any row.
func (d *Draft) checkDefinitions(now Base) error {
	names := d.definedTables()
	if len(names) == 0 {
		return nil
	}
	if names[0] == "" {
		return ErrOverlap
	}

	ownTables := bytes.TrimSuffix(rowkey.TablePrefix("aergo."), []byte{0})
	prefixes := [][]byte{{byte(rowkey.KindSchema)}, ownTables}
	schemas := now.State().Schemas(d.ctx)
	for _, name := range names {
		id, err := schemas.TableID(name)
		if err != nil {
			return err
		}
		prefixes = append(prefixes, rowkey.TablePrefix(id))
	}
	refuse := func(_, _, _ []byte) error { return ErrOverlap }
	for _, p := range prefixes {
		if err := state.DiffWithin(d.ctx, d.base.tree(), now.state.tree(), state.Span{From: p, To: rowkey.PrefixEnd(p)}, refuse); err != nil {
			return err
		}
	}
	return nil
}

// fewWrites is the number of writes up to which Rebase repeats them without looking for a cheaper way.
const fewWrites = 32

// Rebase moves the draft, with its savepoints, to another loaded Base. If CheckDisjoint fails, or a rule
// refuses a write there, it returns ErrOverlap and changes nothing.
//
// It costs as much as the smaller of the two changes, so that a long transaction can follow many short ones.
// For that it needs isWritten to accept the state key of each row that the draft writes without changing it.
func (d *Draft) Rebase(on Base, isWritten func(key []byte) bool) error {
	writes := lists.Sum(d.levels, func(t *level) int { return t.rows.count + len(t.rewrites) })
	if writes > fewWrites && d.rewriteCount <= maxRewrites {
		if err := d.copyChanges(on, writes, isWritten); !errors.Is(err, ErrOverlap) {
			return err
		}
	}
	if err := d.CheckDisjoint(on); err != nil {
		return err
	}
	err := d.repeatWrites(on)
	if errors.Is(err, ErrRefused) {
		return ErrOverlap
	}
	return err
}

// copyChanges applies the differences between the draft's base and on to the state of each level. It returns
// ErrOverlap if there are more than limit, or one is in a schema or in a row that the draft has touched.
func (d *Draft) copyChanges(on Base, limit int, isWritten func(key []byte) bool) error {
	if err := d.checkDefinitions(on); err != nil {
		return err
	}
	var edits []state.Edit
	var keys, olds [][]byte
	err := state.Diff(d.ctx, d.base.tree(), on.state.tree(), func(key, old, now []byte) error {
		if len(edits) == limit || rowkey.Kind(key[0]) == rowkey.KindSchema || isWritten(key) {
			return ErrOverlap
		}
		key = bytes.Clone(key)
		keys, olds = append(keys, key), append(olds, bytes.Clone(old))
		edits = append(edits, state.Edit{Key: key, Value: bytes.Clone(now), Delete: now == nil})
		return nil
	})
	if err != nil {
		return err
	}

	states := make([]memoryState, len(d.levels))
	for i, t := range d.levels {
		if err := d.updateState(t); err != nil {
			return err
		}
		own, err := t.state.tree().GetAll(d.ctx, keys, 1)
		if err != nil {
			return err
		}
		if !slices.EqualFunc(own, olds, roweffect.Equal) {
			return ErrOverlap
		}
		if states[i], err = t.state.apply(d.ctx, edits); err != nil {
			return err
		}
	}
	d.base, d.head = on.state, on.Head
	for i, t := range d.levels {
		t.restart(on.Head, states[i])
	}
	return nil
}

// repeatWrites replaces the draft by one that has made the same writes on another base.
func (d *Draft) repeatWrites(on Base) error {
	next, err := NewSpillingDraft(d.ctx, d.repo, on, d.spilling())
	if err != nil {
		return err
	}
	if d.defersReferences {
		next.DeferReferences()
	}
	for _, t := range d.levels[1:] {
		next.begin()
		for _, step := range t.schemas {
			if _, err := next.applySchemaStep(step); err != nil {
				return err
			}
		}
		if err := t.rows.each(next.Write); err != nil {
			return err
		}
		next.top().rewrites = t.rewrites
	}
	*d.Script, d.base, d.scratch = *next.Script, next.base, next.scratch
	return nil
}
