package edit

import (
	"context"
	"errors"
	"fmt"

	"aergo/branch"
	"aergo/merge"
	"aergo/ops/plumbing"
	"aergo/repo/ref"
	"aergo/repo/state"
	"aergo/repo/store"
	"aergo/table"
	"aergo/table/migration"
)

// TableDefect is a defect that a merge by an earlier release has left in the schema of a table.
type TableDefect struct {
	Table string
	table.SchemaDefect
}

// FindTableDefects returns the defects of all schemas in tree.
func FindTableDefects(ctx context.Context, tree state.Tree) ([]TableDefect, error) {
	var defects []TableDefect
	err := migration.EachSchema(ctx, tree, func(name string, _, row []byte) error {
		for _, d := range table.FindSchemaDefects(row) {
			defects = append(defects, TableDefect{name, d})
		}
		return nil
	})
	return defects, err
}

// RepairTables commits a repair of the schemas on a branch, as part of c. It returns the defects with their
// repaired values.
func RepairTables(ctx context.Context, c *plumbing.Change, name ref.Name) ([]TableDefect, error) {
	b, err := c.Repo.Refs.Branch(ctx, name)
	if err != nil {
		return nil, err
	}
	l, w, head, err := c.BeginOn(ctx, b.Head)
	if err != nil {
		return nil, err
	}
	defects, err := FindTableDefects(ctx, l.State(head))
	if err != nil || len(defects) == 0 {
		return nil, err
	}
	if err := plumbing.CheckUnprotected(l.Directory, b); err != nil {
		return nil, err
	}

	edits := SchemaEdits{}
	for i := range defects {
		d := &defects[i]
		if d.Repaired == nil {
			d.Repaired, err = lastValidValue(ctx, l, head, d)
			if err != nil {
				return nil, fmt.Errorf("table %s: %w", d.Table, err)
			}
		}
		edits[merge.SchemaField{Table: d.Table, Field: d.Field}] = d.Repaired
	}

	sealer, author, err := Signers(ctx, c.Repo, l, "")
	if err != nil {
		return nil, err
	}
	block, err := CommitSchemaEdits(ctx, l, w, edits, branch.CommitRequest{
		Branch: b.ID, Head: head, Author: author, Sealer: sealer, Message: "Repair schemas that a merge damaged", Now: c.Repo.Now(),
	})
	if err != nil {
		return nil, err
	}
	return defects, Advance(ctx, c, b, block.ID)
}

// lastValidValue searches the ancestors of at for the last valid value of a damaged schema field, and returns
// nil if the field was absent then. If a shallow clone lacks the history, it also returns nil, so that the
// repair drops the field. For the table's key, which must not be guessed, it fails instead.
func lastValidValue(ctx context.Context, l *branch.Ledger, at branch.Block, d *TableDefect) ([]byte, error) {
	for !at.Parent.IsZero() {
		var row []byte
		parent, err := l.Block(ctx, at.Parent)
		if err == nil {
			_, row, err = ReadSchemaRow(ctx, l.State(parent), d.Table)
		}
		if d.Field != table.KeyField && (plumbing.IsLacking(err) || errors.Is(err, store.ErrNotFound)) {
			return nil, nil
		}
		if err != nil {
			return nil, err
		}

		enc, has := table.Lookup(row, d.Field)
		if !has || table.IsValidSchemaField(d.Field, enc) {
			return enc, nil
		}
		at = parent
	}
	return nil, nil
}
