package rewrite

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/branch/runset"
	"aergo/contract/vm"
	"aergo/internal/hint"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/object"
	"aergo/repo/ref"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/derived"
	"aergo/table/execution"
	"aergo/table/saved"
	"aergo/table/value"
)

// RestoreRequest selects the pending transactions to drop: all of them, or only the transactions on one table
// or one row.
type RestoreRequest struct {
	Table string // empty for all
	Key   string // in text form; empty for the whole table
	// OnlyDrafts keeps the table's transactions that Postgres clients have committed.
	OnlyDrafts bool `json:",omitempty"`
}

// RestoreResult counts the pending transactions that Restore has dropped and kept.
type RestoreResult struct {
	Branch  ref.Name
	Dropped uint64 // number of dropped transactions
	Pending uint64 // number of transactions that are still pending
}

// Restore drops pending transactions of the checked out branch, so that the selected rows return to their
// state at the last commit. It fails with ErrShared if a transaction also changes other rows, and with
// branch.ErrStale if the remaining transactions depend on a dropped transaction.
func (v Service) Restore(ctx context.Context, req RestoreRequest) (RestoreResult, error) {
	var out RestoreResult
	r := v.repo
	matches, err := rowFilter(ctx, r, req)
	if err != nil {
		return out, err
	}
	known := uint64(math.MaxUint64) // the clients' transactions at the first attempt
	err = r.Update(ctx, "restore", func(c *plumbing.Change) error {
		c.Repeatable = true
		on, err := edit.ReadCurrent(ctx, c)
		if err != nil {
			return err
		}
		p := on.Pending
		if p == nil {
			return fmt.Errorf("restore: %w: there are no uncommitted changes", plumbing.ErrNothing)
		}
		left := &branch.PendingBatch{Base: on.Head.ID, Open: object.NewChunkBuilder()}
		if req.Table != "" {
			if left, err = dropMatching(ctx, c, p, on.Head, req, matches); err != nil {
				if errors.Is(err, ErrShared) && p.CountAcknowledged() > 0 {
					return hint.With(err, "Postgres clients have committed changes here; write the old values again, which aergo diff shows")
				}
				return err
			}
		}
		out = RestoreResult{Branch: on.Branch.Name, Pending: plumbing.CountPending(ctx, c.Ledger.Chain, left)}
		out.Dropped = max(plumbing.CountPending(ctx, c.Ledger.Chain, p), out.Pending+min(p.Count()-left.Count(), 1)) - out.Pending
		if p.Count() == left.Count() && req.OnlyDrafts && p.CountAcknowledged() > 0 {
			return hint.With(fmt.Errorf("restore: %w: you have no uncommitted changes to %s", plumbing.ErrNothing, req),
				"the changes that Postgres clients have committed stay; aergo diff shows them")
		}
		if p.Count() == left.Count() {
			return fmt.Errorf("restore: %w: there are no uncommitted changes to %s", plumbing.ErrNothing, req)
		}
		known = min(known, p.CountAcknowledged())
		c.DiscardsAcknowledged = req.OnlyDrafts || p.CountAcknowledged() == known // nobody has asked to discard later ones
		return setPending(ctx, c, on, left, on.Head)
	})
	return out, err
}

func (req RestoreRequest) String() string {
	if req.Key == "" {
		return req.Table
	}
	return req.Table + "/" + req.Key
}

// rowFilter returns a function that reports whether an operation is on the rows of a request.
func rowFilter(ctx context.Context, r *plumbing.Repository, req RestoreRequest) (func(*table.Op) bool, error) {
	s, err := query.StateAt(ctx, r, "")
	if errors.Is(err, branch.ErrStale) {
		s, err = query.StateAt(ctx, r, "HEAD")
	}
	if err != nil {
		return nil, err
	}
	req.Table, err = s.TableID(ctx, req.Table)
	if err != nil {
		return nil, err
	}
	if req.Key == "" {
		return tableFilter(req.Table), nil
	}
	k, _, err := query.ParseKeyAt(ctx, s, req.Table, req.Key)
	if err != nil {
		return nil, err
	}
	return func(op *table.Op) bool { return op.Table == req.Table && string(op.Key) == string(k) }, nil
}

// tableFilter returns a function that reports whether an operation is on a table, or on the hidden rows that
// belong to it alone.
func tableFilter(id string) func(*table.Op) bool {
	layout, results, versions := layoutPrefix(id), derived.Prefix(id), saved.TableOf(id)
	return func(op *table.Op) bool {
		return op.Table == id || op.Table == versions || bytes.HasPrefix(op.Key, layout) || bytes.HasPrefix(op.Key, results)
	}
}

// layoutPrefix returns the start of the keys of the rows that hold the layout of a table's working files.
func layoutPrefix(id string) []byte {
	return rowkey.RowFromEncoded(query.LayoutTable, rowkey.Append(nil, rowkey.Text(id)))
}

// dropMatching returns p without the transactions whose operations satisfy matches.
func dropMatching(
	ctx context.Context, c *plumbing.Change, p *branch.PendingBatch, head branch.Block, req RestoreRequest, matches func(*table.Op) bool,
) (*branch.PendingBatch, error) {
	tree, err := c.Ledger.PendingState(ctx, p, head)
	if errors.Is(err, branch.ErrStale) { // the transactions to be dropped may be the stale ones
		tree, err = c.Ledger.State(head), nil
	}
	if err != nil {
		return nil, err
	}
	view := branch.NewOverlay(ctx, c.Ledger.Runtime, tree)
	var decoder table.ChunkDecoder
	dropsVersion := false // the last saved version goes, and with it the deletions of those that it replaced
	return edit.FilterPending(ctx, c.Ledger, c.Writer, p, func(n uint64, tx *object.Transaction, in *object.Chunk) (bool, error) {
		if req.OnlyDrafts && runset.Has(p.Acknowledged, n) {
			return true, nil
		}
		if tx.Kind == object.TransactionCall {
			goes, err := dropsCall(c.Ledger, view, req, tx, in.Names)
			return !goes, err
		}
		ops, err := decoder.Decode(tx, in)
		if err != nil {
			return false, err
		}
		hit := 0
		for i := range ops {
			if matches(&ops[i]) {
				hit++
			}
		}
		if hit < len(ops) && slices.ContainsFunc(ops, func(op table.Op) bool { return op.Table == query.LayoutTable }) {
			return true, nil // keep a file's first layout together with the row that tracks the file
		}
		if len(ops) > 0 && saved.IsTable(ops[0].Table) {
			if ops[0].Code != table.Del {
				dropsVersion = req.Key == "" && savesTable(&ops[0], req.Table)
			}
			return hit == 0 && (ops[0].Table != saved.Table || !dropsVersion), nil
		}
		if hit > 0 && hit < len(ops) {
			return false, hint.With(
				fmt.Errorf("restore: %w: one uncommitted change concerns both %s and other rows", ErrShared, ops[0].Table),
				"run aergo restore without arguments to discard all uncommitted changes")
		}
		return hit == 0, nil
	})
}

// savesTable reports whether op stores a version of a file that shows a table, perhaps beside others.
func savesTable(op *table.Op, name string) bool {
	return slices.ContainsFunc(op.Fields, func(a table.Arg) bool {
		return a.Name == saved.TablesField && value.Contains(a.Value, value.AppendText(nil, name))
	})
}

// dropsCall reports whether req drops a pending call, which it does if the function writes the requested
// table. A call can only be dropped as a whole, so it fails with ErrShared if the function may write other
// tables too, or if req names a single row.
func dropsCall(l *branch.Ledger, view execution.Reader, req RestoreRequest, tx *object.Transaction, names []string) (bool, error) {
	runtime, ok := l.Runtime.(*vm.Runtime)
	if !ok {
		return false, nil // other runtimes have no calls
	}
	c, err := vm.ReadCall(tx, runtime.Prepare(names))
	if err != nil {
		return false, err
	}
	reach, err := runtime.Reach(view, c)
	if err != nil || !reach.IsOpen && !slices.Contains(reach.Writes, req.Table) {
		return false, err
	}

	tables := reach.Writes
	if reach.IsOpen {
		tables = append(tables, "the contracts passed to it")
	}
	if req.Key != "" || len(tables) > 1 || reach.IsOpen {
		return false, hint.With(
			fmt.Errorf("restore: %w: an uncommitted call of %s.%s can only be discarded as a whole, and it changes rows of %s",
				ErrShared, c.Contract, c.Function, strings.Join(tables, ", ")),
			"run aergo restore without arguments to discard all uncommitted changes")
	}
	return true, nil
}
