package merging

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"slices"

	"aergo/merge"
	"aergo/merge/hold"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/editions"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/hiddenkey"
	"aergo/table/twins"
	"aergo/table/value"
)

// dropTwins deletes one copy of each row that both sides have added to a file without a key; see package
// twins. If the merge cannot do that, the incoming copy waits.
func (m *job) dropTwins(ctx context.Context, merged state.Tree, write func([]execution.Effect) (*merge.Exclusion, error)) error {
	if len(m.plan.Bases) == 0 || !editions.Of(m.ledger.Edition).Holds {
		return nil
	}
	pairs, err := m.findTwins(ctx, merged)
	if err != nil && !plumbing.IsLacking(err) {
		return err
	}
	if len(pairs) == 0 {
		return nil
	}
	const words = "both sides have added this row"
	var effects []execution.Effect
	var faults []hold.Fault
	for _, p := range pairs {
		effects = append(effects, execution.Effect{Key: []byte(p.Spare), Kind: execution.EffectDelete})
		if p.Spare == "" || m.takesOneBlock() {
			faults = append(faults, hold.Fault{Rows: []string{p.Theirs}, Words: words})
		}
	}
	if faults == nil {
		refused, err := write(effects)
		if err != nil {
			return err
		}
		if refused == nil {
			return nil
		}
		for _, p := range pairs {
			faults = append(faults, hold.Fault{Rows: []string{p.Theirs}, Words: words})
		}
	}
	return hold.Blame(fmt.Errorf("merge: %w: both sides have added the same rows", edit.ErrConflict), faults...)
}

func (m *job) findTwins(ctx context.Context, merged state.Tree) (all []twins.Pair, _ error) {
	l := edit.WithWriter(m.ledger, m.writer)
	base, ours, theirs := l.State(m.plan.Bases[0]), l.State(m.plan.Target), l.State(m.plan.Source)
	tables, err := findKeylessFiles(ctx, base)
	if err != nil {
		return nil, err
	}
	for _, id := range tables {
		prefix := key.TablePrefix(id)
		span := state.Span{From: prefix, To: key.PrefixEnd(prefix)}
		var added [2][]twins.Row
		for i, other := range []state.Tree{theirs, ours} {
			if added[i], err = findOwnRows(ctx, merged, other, span); err != nil {
				return nil, err
			}
		}
		finder := twins.NewFinder(added[0], added[1])
		if finder == nil {
			continue
		}
		for row, err := range base.Rows(ctx, span.From, span.To) {
			if err != nil {
				return nil, err
			}
			finder.AddOld(row.Key, row.Value)
		}
		all = append(all, finder.Pairs()...)
	}
	return all, nil
}

// findKeylessFiles returns the tables that have a working file and generated keys.
func findKeylessFiles(ctx context.Context, in state.Tree) ([]string, error) {
	prefix, tables := key.TablePrefix(query.TrackedFilesTable), map[string]bool{}
	for row, err := range in.Rows(ctx, prefix, key.PrefixEnd(prefix)) {
		if err != nil {
			return nil, err
		}
		enc, ok := table.Lookup(row.Value, query.TrackedTableField)
		if !ok {
			continue
		}
		id, _ := value.AsText(enc)
		schema, _, err := in.Get(ctx, []byte(schemaRow(string(id))))
		if err != nil {
			return nil, err
		}
		if hiddenkey.Is(table.ReadStoredSchema(schema).Key()) {
			tables[string(id)] = true
		}
	}
	return slices.Sorted(maps.Keys(tables)), nil
}

// findOwnRows returns the merged rows that the other side lacks.
func findOwnRows(ctx context.Context, merged, other state.Tree, span state.Span) (rows []twins.Row, _ error) {
	err := state.DiffWithin(ctx, other, merged, span, func(k, was, is []byte) error {
		if was == nil {
			rows = append(rows, twins.Row{Key: string(k), Fields: bytes.Clone(is)})
		}
		return nil
	})
	return rows, err
}
