package edit

import (
	"context"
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

// SchemaEdits are new values for fields of schema rows. A nil value removes the field.
type SchemaEdits map[merge.SchemaField][]byte

// CommitSchemaEdits makes a block on top of c.Head with one transaction for each table that the edits change.
// It returns c.Head if they change nothing. It does not parse the schemas, so it works on damaged schemas.
func CommitSchemaEdits(
	ctx context.Context, l *branch.Ledger, w store.Writer, edits SchemaEdits, c branch.CommitRequest,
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
		spec := table.Spec{Code: table.Define, Table: name}
		for _, f := range effect.Fields {
			spec.SetField(f.Name, f.Value)
		}
		payload, err := author.AppendUntried(nil, view, []table.Spec{spec})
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

// schemaEffect returns the row change that sets the given fields of a table's schema row. A value that
// contradicts the rest of the row is adjusted: a column that has become the key cannot be dropped, whichever
// side of the merge is chosen.
func schemaEffect(ctx context.Context, tree state.Tree, name string, fields map[string][]byte) (execution.Effect, error) {
	k, row, err := ReadSchemaRow(ctx, tree, name)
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

// ReadSchemaRow returns the state key of a table's schema and its row, which is nil if there is no schema.
func ReadSchemaRow(ctx context.Context, tree state.Tree, name string) (k, row []byte, err error) {
	k, err = rowkey.Schema(name)
	if err != nil {
		return nil, nil, err
	}
	row, _, err = tree.Get(ctx, k)
	return k, row, err
}
