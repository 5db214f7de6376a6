package edit

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/merge"
	"aergo/repo/object"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/repo/store"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/roweffect"
	"aergo/table/value"
)

// schemaEdits are new values for fields of schema rows. A nil value removes the field.
type schemaEdits map[merge.SchemaField][]byte

// mergeSchemaConflicts implements makeBlocks for a merge that was refused because the schemas conflict. It
// succeeds if the changes are compatible or the user has chosen a side.
//
// The edition's merge rules are frozen, so it works around them with up to three ordinary blocks: a commit
// that lets the merge run, the merge, and a commit that sets the final schema fields. The receiver is a copy,
// because its plan and ledger are replaced.
func (m mergeJob) mergeSchemaConflicts(ctx context.Context, refused *merge.SchemaConflictError) error {
	before, after, err := m.planSchemaEdits(refused)
	if err != nil {
		return err
	}
	m.resolvedFields = maps.Collect(maps.All(m.resolvedFields))
	for _, c := range refused.Conflicts {
		m.resolvedFields[c.SchemaField] = true
	}

	l := WithWriter(m.ledger, m.writer)
	signer, err := m.repo.Sealer(ctx, l)
	if err != nil {
		return err
	}
	commit := branch.CommitRequest{Branch: m.target.ID, Head: m.plan.Target, Author: signer, Sealer: signer, Now: m.repo.Now()}
	commit.Message = "Prepare schemas for a merge"
	head, err := commitSchemaEdits(ctx, l, m.writer, before, commit)
	if err != nil {
		return fmt.Errorf("%w: %w", refused, err)
	}

	m.ledger = l
	m.plan, err = merge.NewPlan(ctx, l.Chain, l.Edition, head, m.plan.Source)
	if err != nil {
		return err
	}
	if m.choosesSide() {
		m.plan.Reopen()
	}
	if err := m.makeBlocks(ctx); err != nil || m.out.UpToDate {
		return err
	}

	commit.Head, err = l.Block(ctx, m.out.Block)
	if err != nil {
		return err
	}
	if err := m.checkSourceApplied(ctx, l.State(commit.Head), refused, after); err != nil {
		return err
	}
	commit.Message = "Set the merged schemas"
	commit.Now = m.repo.Now()
	head, err = commitSchemaEdits(ctx, l, m.writer, after, commit)
	if err != nil {
		return fmt.Errorf("%w: %w", refused, err)
	}
	m.out.Block, m.out.Height = head.ID, head.Height
	return nil
}

// planSchemaEdits returns the schema edits to commit before the merge, and the edits to commit after it. Its
// error lists the conflicts that the user must resolve.
func (m *mergeJob) planSchemaEdits(refused *merge.SchemaConflictError) (before, after schemaEdits, err error) {
	if m.takesOneBlock() {
		return nil, nil, refused
	}

	before, after = schemaEdits{}, schemaEdits{}
	var undecided []merge.SchemaConflict
	for _, c := range refused.Conflicts {
		fields := c.Merged
		if fields == nil && !m.IsPushed { // the remote's key would sign the pusher's choice
			fields = map[object.Mode][]value.Field{object.ModeOurs: c.Ours, object.ModeTheirs: c.Theirs}[m.Mode]
		}
		if fields == nil || m.resolvedFields[c.SchemaField] { // a second attempt would fail too
			undecided = append(undecided, c)
			continue
		}
		if c.Before != nil {
			before[c.SchemaField] = c.Before
		}
		for _, f := range fields {
			after[merge.SchemaField{Table: c.Table, Field: f.Name}] = f.Enc
		}
	}
	if len(undecided) > 0 {
		return nil, nil, &merge.SchemaConflictError{Conflicts: undecided}
	}
	return before, after, nil
}

// checkSourceApplied checks the schema edits that are to follow the merge, which are in the argument after.
// It fails if such an edit assumes a change from the source that the merge did not apply. With --ours it does
// not fail, but makes that edit write the target's value.
func (m *mergeJob) checkSourceApplied(ctx context.Context, merged state.Tree, refused *merge.SchemaConflictError, after schemaEdits) error {
	for _, c := range refused.Conflicts {
		_, row, err := readSchemaRow(ctx, merged, c.Table)
		if err != nil {
			return err
		}

		has, _ := table.Lookup(row, c.Field)
		switch {
		case c.Expected == nil || value.Same(has, c.Expected):
		case m.Mode == object.ModeOurs:
			after[c.SchemaField] = c.Ours[0].Enc
		default:
			c.Problem += ", and the source's change does not apply here"
			c.Advice = "merge or pull with --keep-local to keep this branch's definition; that also resolves all other conflicts"
			return &merge.SchemaConflictError{Conflicts: []merge.SchemaConflict{c}}
		}
	}
	return nil
}

// commitSchemaEdits makes a block on top of c.Head with one transaction for each table that the edits change.
// It returns c.Head if they change nothing. It does not parse the schemas, so it works on damaged schemas.
func commitSchemaEdits(
	ctx context.Context, l *branch.Ledger, w store.Writer, edits schemaEdits, c branch.CommitRequest,
) (branch.Block, error) {
	byTable := map[string]map[string][]byte{}
	for f, enc := range edits {
		if byTable[f.Table] == nil {
			byTable[f.Table] = map[string][]byte{}
		}
		byTable[f.Table][f.Field] = enc
	}

	// Use preconditions instead of forcing the writes. Merging a forced write parses the target's schema, so
	// forced writes that repair a schema could not be merged into a branch whose schema is still damaged.
	p := branch.NewPendingBatch(c.Head)
	author := table.NewAuthor(p.Open).Follow(l.Edition)
	view := branch.NewOverlay(ctx, l.Runtime, l.State(c.Head))
	for _, name := range slices.Sorted(maps.Keys(byTable)) {
		effect, err := schemaEffect(ctx, l.State(c.Head), name, byTable[name])
		if err != nil {
			return c.Head, err
		}
		if len(effect.Fields) == 0 {
			continue
		}
		payload, err := author.AppendUntried(nil, view, []table.Spec{defineSpec(name, effect)})
		if err != nil {
			return c.Head, err
		}
		p.Open.Add(&object.Transaction{Payload: payload})
	}
	if p.Count() == 0 {
		return c.Head, nil
	}

	c.Authored = c.Now
	block, _, err := l.Commit(ctx, w, p, c)
	return block, err
}

// defineSpec returns the Define operation that changes the schema row of the named table as effect describes.
func defineSpec(name string, effect execution.Effect) table.Spec {
	spec := table.Spec{Code: table.Define, Table: name}
	for _, f := range effect.Fields {
		if f.Kind == execution.FieldUnset {
			spec.Unset = append(spec.Unset, f.Name)
		} else {
			spec.Fields = append(spec.Fields, value.Field{Name: f.Name, Enc: f.Value})
		}
	}
	return spec
}

// schemaEffect returns the row change that sets the given fields of a table's schema row. A value that
// contradicts the rest of the row is adjusted: a column that has become the key cannot be dropped, whichever
// side of the merge is chosen.
func schemaEffect(ctx context.Context, tree state.Tree, name string, fields map[string][]byte) (execution.Effect, error) {
	k, row, err := readSchemaRow(ctx, tree, name)
	if err != nil {
		return execution.Effect{}, err
	}
	difference := func() execution.Effect {
		effect := execution.Effect{Key: k}
		for _, field := range slices.Sorted(maps.Keys(fields)) {
			has, _ := table.Lookup(row, field)
			if !value.Same(has, fields[field]) {
				roweffect.AddField(&effect, field, fields[field])
			}
		}
		return effect
	}

	effect := difference()
	edited, _, err := table.Apply(nil, row, true, &effect)
	if err != nil {
		return effect, err
	}
	for _, d := range table.FindSchemaDefects(edited) {
		if fields[d.Field] != nil && d.Repaired != nil {
			fields[d.Field] = d.Repaired
		}
	}
	return difference(), nil
}

// readSchemaRow returns the state key of a table's schema and its row, which is nil if there is no schema.
func readSchemaRow(ctx context.Context, tree state.Tree, name string) (k, row []byte, err error) {
	k, err = rowkey.Schema(name)
	if err != nil {
		return nil, nil, err
	}
	row, _, err = tree.Get(ctx, k)
	return k, row, err
}
