package merge

import (
	"context"
	"errors"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/merge/cellwise"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/table/migration"
	"aergo/table/operation"
)

// Only a merge runs the data step of a migration again. So pending transactions must not move past one on
// their tables, and one among them must not move to other rows. Likewise only a merge asks about the new rows
// that a computed UPDATE has missed.

var (
	errMissedStep   = errors.New("a migration has computed these rows from others")
	errMissedUpdate = errors.New("an UPDATE has computed values of this table, and would miss its new rows")
)

// pendingWork is what pending transactions do to tables.
type pendingWork struct {
	written map[string]object.Exclusion // a write of each table
	read    []string                    // the tables of their data steps, by name
	first   object.Exclusion            // a write of such a step
	added   map[string]object.Exclusion // a new row of each table
	updated map[string]object.Exclusion // a write of a computed UPDATE of each table
}

// findMissedStep returns such a transaction of was, which was made on seen, or nil.
func findMissedStep(ctx context.Context, l *branch.Ledger, was branch.Batch, seen branch.Block, m branch.PendingMove) (*PickFault, error) {
	work, err := readPendingWork(ctx, l, was)
	if err != nil {
		return nil, err
	}
	fault, err := findMissedUpdate(ctx, l, work, seen, m)
	if err != nil {
		return nil, err
	}
	if fault != nil {
		return fault, nil
	}

	schemas, err := migration.ReadSchemas(ctx, m.After)
	if err != nil {
		return nil, err
	}
	if len(schemas) == 0 {
		return nil, nil
	}
	differs, err := anyRowsDiffer(ctx, schemas.Find(work.read), l.State(seen), m.Before)
	if err != nil {
		return nil, err
	}
	if differs {
		return &PickFault{[]object.Exclusion{work.first}, errMissedStep}, nil
	}

	passed, err := listPassedSteps(ctx, l, seen, m.Head)
	if err != nil {
		return nil, err
	}
	for _, id := range slices.Sorted(maps.Keys(schemas.Find(passed))) {
		if write, has := work.written[id]; has {
			return &PickFault{[]object.Exclusion{write}, errMissedStep}, nil
		}
	}
	return nil, nil
}

// findMissedUpdate is findMissedStep for computed UPDATE statements.
func findMissedUpdate(
	ctx context.Context, l *branch.Ledger, work pendingWork, seen branch.Block, m branch.PendingMove,
) (*PickFault, error) {
	for _, id := range slices.Sorted(maps.Keys(work.updated)) {
		isNew := func(_, was, _ []byte) bool { return was == nil }
		hasNewRow, err := state.Differs(ctx, l.State(seen), l.State(m.Head), migration.RowSpan(id), isNew)
		if hasNewRow {
			return &PickFault{[]object.Exclusion{work.updated[id]}, errMissedUpdate}, nil
		}
		if err != nil {
			return nil, err
		}
	}

	grown := map[string]bool{}
	for id := range work.added {
		grown[id] = true
	}
	differs, err := anyRowsDiffer(ctx, grown, l.State(seen), l.State(m.Head))
	if err != nil {
		return nil, err
	}
	if !differs {
		return nil, nil
	}
	past, err := cellwise.TryForward(ctx, l, seen, m.Head)
	if err != nil {
		return nil, err
	}
	isUpdated, err := past.FindUpdatedTables(m.Head.ID, seen.ID)
	if err != nil {
		return nil, err
	}
	for _, id := range slices.Sorted(maps.Keys(work.added)) {
		if isUpdated[id] {
			return &PickFault{[]object.Exclusion{work.added[id]}, errMissedUpdate}, nil
		}
	}
	return nil, nil
}

func readPendingWork(ctx context.Context, l *branch.Ledger, was branch.Batch) (pendingWork, error) {
	work := pendingWork{written: map[string]object.Exclusion{}, added: map[string]object.Exclusion{}, updated: map[string]object.Exclusion{}}
	chunks := branch.ChunkReader{Chain: l.Chain}
	err := chunks.Transactions(ctx, was, 0, was.Count, branch.WithNames(l.Runtime, func(n uint64, tx *object.Transaction, dict any) error {
		l.Runtime.Operations(tx, dict, func(ops []operation.Op) {
			for i, op := range ops {
				write := func() object.Exclusion {
					return object.Exclusion{Index: n, Reason: object.ReasonRowChanged, Key: slices.Clone(op.Key)}
				}
				if _, has := work.written[op.Table]; !has && op.Code != operation.Define {
					work.written[op.Table] = write()
				}
				if _, has := work.added[op.Table]; !has && op.MakesRow() {
					work.added[op.Table] = write()
				}
				if i > 0 {
					continue
				}
				for _, u := range migration.ReadUpdates(tx.Extensions) {
					work.updated[u.Table] = write()
				}
				if r := migration.ReadRecord(tx.Extensions); r.HasDataStep() {
					work.read, work.first = append(work.read, r.Tables...), write()
				}
			}
		})
		return nil
	}))
	return work, err
}

func anyRowsDiffer(ctx context.Context, tables map[string]bool, a, b state.Tree) (bool, error) {
	for id := range tables {
		differs, err := migration.RowsDiffer(ctx, id, a, b)
		if err != nil {
			return false, err
		}
		if differs {
			return true, nil
		}
	}
	return false, nil
}

// listPassedSteps names the tables of the data steps that only one of two blocks has.
func listPassedSteps(ctx context.Context, l *branch.Ledger, a, b branch.Block) (names []string, _ error) {
	may, err := migration.MayLieBetween(ctx, l.State(a), l.State(b))
	if err != nil {
		return nil, err
	}
	if !may {
		return nil, nil
	}
	past, err := cellwise.TryForward(ctx, l, a, b)
	if err != nil {
		return nil, err
	}
	for _, c := range slices.Concat(past.ReadOnlyIn(a.ID, b.ID, nil), past.ReadOnlyIn(b.ID, a.ID, nil)) {
		if r := migration.ReadRecord(c.Body.Extensions); r != nil {
			names = append(names, r.Tables...)
		}
	}
	return names, past.Err()
}
