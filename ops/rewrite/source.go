package rewrite

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/table"
)

// RestoreFrom adds the pending transactions that give tables the rows that they have at the revision source,
// and their working files the order and spelling. If key is not empty, it restores only the row with that
// key. It fails with edit.ErrColumns if a table has other columns there.
func (v Service) RestoreFrom(ctx context.Context, source string, tables []string, key string) (out edit.PendingSummary, err error) {
	r := v.repo
	var then query.Snapshot // read once, since source may name another commit at another attempt
	err = r.Update(ctx, "restore", func(c *plumbing.Change) (err error) {
		c.Repeatable = true
		if then.Ledger == nil {
			if then, err = query.StateAt(ctx, r, plumbing.RevisionOrHead(source)); err != nil {
				return err
			}
		}
		return edit.UpdatePending(ctx, r, c, &out, func(l *branch.Ledger, p *branch.PendingBatch, head branch.Block) (err error) {
			job := restoreJob{repo: r, source: source, then: then, now: query.Snapshot{Ledger: l}}
			if job.now.Tree, err = l.PendingState(ctx, p, head); err != nil {
				return err
			}
			for _, name := range tables {
				if err := job.addTable(ctx, name, key); err != nil {
					return err
				}
			}
			// Deletions come first, since they may free unique values.
			return edit.AddTransactions(ctx, c, edit.Base{Ledger: l, Head: head, Pending: p}, append(job.deletions, job.puts...), &out)
		})
	})
	return out, err
}

// restoreJob collects the transactions that lead from the state now to the state then.
type restoreJob struct {
	repo            *plumbing.Repository
	source          string
	now, then       query.Snapshot
	deletions, puts [][]table.Spec
}

func (j *restoreJob) addTable(ctx context.Context, name, key string) error {
	id, err := j.now.TableID(ctx, name)
	if err != nil {
		return err
	}
	if err := j.checkColumns(ctx, name, id); err != nil {
		return err
	}
	if key != "" {
		k, _, err := query.ParseKeyAt(ctx, j.now, id, key)
		if err != nil {
			return err
		}
		return j.addRows(ctx, name, state.Span{From: k, To: append(slices.Clip(k), 0)})
	}

	rows, layout := rowkey.TablePrefix(id), layoutPrefix(id)
	if err := j.addRows(ctx, name, state.Span{From: rows, To: rowkey.PrefixEnd(rows)}); err != nil {
		return err
	}
	return j.addRows(ctx, query.LayoutTable, state.Span{From: layout, To: rowkey.PrefixEnd(layout)})
}

// checkColumns fails unless the table exists in both states, with the same key and columns.
func (j *restoreJob) checkColumns(ctx context.Context, name, id string) error {
	var columns [2][]string
	for i, s := range []query.Snapshot{j.now, j.then} {
		schema, err := s.Schemas(ctx).Of(id)
		if err != nil {
			return err
		}
		if schema != nil {
			for _, c := range schema.Columns {
				columns[i] = append(columns[i], fmt.Sprintf("%q %q %d", c.Name, c.Field(), slices.Index(schema.Key, c.Name)))
			}
		}
		slices.Sort(columns[i])
	}
	if !slices.Equal(columns[0], columns[1]) {
		return hint.With(fmt.Errorf("restore: %w: table %s does not have the same columns at %s", edit.ErrColumns, name, j.source),
			"take back the commit that changed them with aergo revert COMMIT")
	}
	return nil
}

func (j *restoreJob) addRows(ctx context.Context, name string, rows state.Span) error {
	add := query.ExpandDifferences(ctx, query.NewReader(j.repo), func(d query.Difference) error {
		spec := table.Spec{Code: table.Put, Table: name, Key: d.Key, Whole: d.Kind == query.Added}
		if d.Kind == query.Removed {
			spec.Code = table.Del
			j.deletions = append(j.deletions, []table.Spec{spec})
			return nil
		}
		for _, f := range d.Fields {
			spec.SetField(f.Name, f.New)
		}
		j.puts = append(j.puts, []table.Spec{spec})
		return nil
	})

	schemas := j.now.Schemas(ctx)
	return state.DiffWithin(ctx, j.now.Tree, j.then.Tree, rows, func(k, old, new []byte) error {
		d, err := query.DifferenceOf(schemas, bytes.Clone(k), bytes.Clone(old), bytes.Clone(new))
		if err != nil || d.Kind == "" {
			return err
		}
		return add(d)
	})
}
