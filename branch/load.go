package branch

import (
	"bytes"
	"context"

	"aergo/dtt"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/table/execution"
)

// A Load is a run of pending transactions whose author has already worked out their effects, as for the rows
// of a COPY. Like an [Adoption], it spares the producer from running them, but not the validators.
//
// The transactions all apply, and insert, change or delete rows of one table. No two touch the same row, no
// rule relates these rows to others, and no conflict is open on them.
type Load struct {
	First, Count uint64 // among the pending transactions
	SchemaKey    []byte
	DependsOn    execution.Dependency // the parts of the schema from which their accesses are declared
	Edits        []state.Edit         // in key order
	Receipts     object.Receipts
	IsOpaque     bool // one deletes a row, or adds to a value
}

// End returns the index of the first transaction after l.
func (l *Load) End() uint64 { return l.First + l.Count }

// proposePending runs the rest of the pending batch, except for the loads in it, which must ascend.
func (x *Executor) proposePending(ctx context.Context, batch Batch, loads []Load) error {
	var edits []state.Edit
	for i := range loads {
		l := &loads[i]
		if err := x.proposeUpTo(ctx, batch, l.First); err != nil {
			return err
		}
		if err := x.recordLoad(ctx, l); err != nil {
			return err
		}

		// Adjacent loads share an update, since each may rewrite all nodes of its table.
		edits = MergeEdits(edits, l.Edits)
		if i+1 < len(loads) && loads[i+1].First == l.End() && len(edits) < x.stageTransactions {
			continue
		}
		if err := x.applyEdits(ctx, edits); err != nil {
			return err
		}
		edits = nil
	}
	return x.proposeUpTo(ctx, batch, batch.Count)
}

// proposeUpTo runs the pending transactions before end that have not run yet.
func (x *Executor) proposeUpTo(ctx context.Context, batch Batch, end uint64) error {
	first := uint64(x.count)
	if first == end {
		return nil
	}
	return x.Propose(ctx, []Span{{Batch: batch, First: first, Count: end - first}})
}

// recordLoad appends the verdicts, the receipts and the transaction tree of l.
func (x *Executor) recordLoad(ctx context.Context, l *Load) error {
	read := execution.Access{Key: l.SchemaKey, Part: execution.PartRow, Mode: execution.Read, Premise: l.DependsOn}
	if err := x.checkUnseenDependencies(ctx, []execution.Access{read}); err != nil {
		return err
	}

	e := x.entryFor(object.Hash{}, 0)
	e.Runs = append(e.Runs, object.Run{First: l.First, Count: l.Count, Verdict: object.VerdictApplied})
	for _, run := range l.Receipts.Runs {
		x.receipts.Add(run.Count, run.Receipt)
	}
	x.isOpaque = x.isOpaque || l.IsOpaque
	return x.planUnexecuted(int(l.Count), x.dependencies[string(l.SchemaKey)]&l.DependsOn != 0)
}

// planUnexecuted adds count transactions on distinct rows to the transaction tree. isAlone says that each
// must run alone all the same; see trackDependencies.
func (x *Executor) planUnexecuted(count int, isAlone bool) error {
	for count > 0 {
		n := min(count, x.stageTransactions-x.count%x.stageTransactions)
		x.count, count = x.count+n, count-n
		if isAlone {
			x.stageTrees = append(x.stageTrees, dtt.Serial(n))
			continue
		}

		var builder dtt.ListBuilder // transactions on distinct rows have empty access lists
		for range n {
			builder.Begin()
		}
		lists, err := builder.Lists()
		if err != nil {
			return err
		}
		x.stageTrees = append(x.stageTrees, x.planner.Build(lists, nil, x.options))
	}
	return nil
}

// MergeEdits merges two lists in key order. If both have a key, the later one counts. The result may be one
// of the arguments.
func MergeEdits(earlier, later []state.Edit) []state.Edit {
	if len(earlier) == 0 {
		return later
	}
	if len(later) == 0 {
		return earlier
	}
	all := make([]state.Edit, 0, len(earlier)+len(later))
	for len(earlier) > 0 && len(later) > 0 {
		switch order := bytes.Compare(earlier[0].Key, later[0].Key); {
		case order < 0:
			all, earlier = append(all, earlier[0]), earlier[1:]
		case order > 0:
			all, later = append(all, later[0]), later[1:]
		default:
			earlier = earlier[1:]
		}
	}
	return append(append(all, earlier...), later...)
}
