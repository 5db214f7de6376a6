package edit

import (
	"context"

	"aergo/branch"
	"aergo/branch/conflicts"
	"aergo/ops/plumbing"
	"aergo/repo/ref"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/table"
)

// ComputeColumns makes the Normalizer add computed defaults and generated columns. SQL statements compute
// their own. For the arguments, see [plumbing.Constraints].
func (s *Normalizer) ComputeColumns(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, tree state.Tree, name ref.Name) {
	if r.Opts.Constraints == nil {
		return
	}
	filler := r.Opts.Constraints.NewFiller(ctx, r, l, tree, name)
	var open *conflicts.Set // opened for the first new row
	s.fill = func(spec *table.Spec, schema *table.Schema, row []byte) error {
		if !filler.Computes(schema) {
			return nil
		}
		if row != nil || spec.Code != table.Put {
			return filler.Fill(spec, schema, row)
		}

		k, err := rowkey.Row(spec.Table, spec.Key...)
		if err == nil && open == nil {
			open, err = conflicts.Open(ctx, tree)
		}
		if err != nil {
			return err
		}
		if deleted := open.Row(string(k)); deleted.IsHidden() { // see restoreHiddenRows
			row = deleted.Fields
		}
		if err := open.Err(); err != nil {
			return err
		}
		return filler.Fill(spec, schema, row)
	}
}
