package merging

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/branch/ancestry"
	"aergo/internal/hint"
	"aergo/merge"
	"aergo/ops/edit"
	"aergo/ops/exchange"
	"aergo/ops/migrating"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/migration"
)

// Two clones may each import one commit of git. To the rules these copies are separate work, which is
// harmless only while they agree:
//
//	git:    c1 sets a price from 3 to 7, and c2 sets it back
//	target: c1
//	source: c1, c2
//
// The source has changed nothing, so the target's 7 would stay. Therefore the merge first takes back the copy
// that is behind, wherever the other import has another row. It does so on top of the imported block, which
// has git's data alone. So what people have done since is merged by the usual rules.

// A reimport is a block whose git commit the other side has imported too.
type reimport struct {
	spare branch.Block
	kept  branch.Block // the newest imported block that follows from the other side's copy
}

// importedBlock is a block that repeats a commit of git.
type importedBlock struct {
	branch.Block
	commit string
}

// imports are the imported blocks that only one side has, parents first.
type imports []importedBlock

// findReimport returns a copy that must be taken back, and the writes that do so. There are none if the sides
// agree.
func (m *job) findReimport(ctx context.Context) (branch.Block, []execution.Effect, error) {
	isImported := func(s branch.Span) bool { return object.ImportedIn(s.Batch.Extensions).Commit != "" }
	if m.Imported != (object.Imported{}) || !slices.ContainsFunc(m.plan.Spans, isImported) {
		return branch.Block{}, nil, nil
	}
	ours, err := m.listImports(ctx, m.plan.Target, m.plan.Source)
	if err != nil {
		return branch.Block{}, nil, err
	}
	if len(ours) == 0 {
		return branch.Block{}, nil, nil
	}
	theirs, err := m.listImports(ctx, m.plan.Source, m.plan.Target)
	if err != nil {
		return branch.Block{}, nil, err
	}

	for _, r := range pairImports([...]imports{ours, theirs}) {
		if slices.Contains(m.takenBack, r.spare.ID) {
			continue
		}
		effects, err := m.findTakeBack(ctx, r)
		if err != nil {
			return branch.Block{}, nil, err
		}
		if len(effects) > 0 {
			return r.spare, effects, nil
		}
	}
	return branch.Block{}, nil, nil
}

func (m *job) listImports(ctx context.Context, side, other branch.Block) (all imports, _ error) {
	l := m.ledger
	_, own, err := ancestry.Common(ctx, l.Node, ancestry.Head{Block: other.Node()}, ancestry.Head{Block: side.Node()})
	if err != nil {
		return nil, err
	}
	for id := range own {
		b, err := l.Block(ctx, id)
		if err != nil {
			return nil, err
		}
		body, err := l.Body(ctx, b)
		if err != nil {
			return nil, err
		}
		imported, err := plumbing.ImportedBy(ctx, l.Chain, b, body)
		if err != nil {
			return nil, err
		}
		if imported.Commit != "" {
			all = append(all, importedBlock{b, imported.Commit})
		}
	}
	return all.sortParentsFirst(), nil
}

func (all imports) sortParentsFirst() (sorted imports) {
	slices.SortFunc(all, func(a, b importedBlock) int {
		return cmp.Or(cmp.Compare(a.Height, b.Height), bytes.Compare(a.ID[:], b.ID[:]))
	})
	left := map[object.Hash]importedBlock{}
	for _, b := range all {
		left[b.ID] = b
	}
	var add func(id object.Hash)
	add = func(id object.Hash) {
		if b, ok := left[id]; ok {
			delete(left, id)
			add(b.Parent)
			add(b.Absorbed)
			sorted = append(sorted, b)
		}
	}
	for _, b := range all {
		add(b.ID)
	}
	return sorted
}

// pairImports returns the copies of the newest commits that both sides have imported. The spare ones are of
// the side that has gone no further. Otherwise their IDs decide, so that both directions of a merge agree.
func pairImports(sides [2]imports) (pairs []reimport) {
	commitOf, has := map[object.Hash]string{}, [2]map[string]bool{{}, {}}
	for i, side := range sides {
		for _, b := range side {
			commitOf[b.ID], has[i][b.commit] = b.commit, true
		}
	}
	newest, isParent := map[string]bool{}, map[object.Hash]bool{}
	shared := slices.DeleteFunc(slices.Concat(sides[:]...), func(b importedBlock) bool { return !has[0][b.commit] || !has[1][b.commit] })
	for _, b := range shared {
		newest[b.commit], isParent[b.Parent], isParent[b.Absorbed] = true, true, true
	}
	for _, b := range shared {
		for _, parent := range [...]object.Hash{b.Parent, b.Absorbed} {
			if commitOf[parent] != b.commit { // a merge of git may take two blocks
				delete(newest, commitOf[parent])
			}
		}
	}

	for _, commit := range slices.Sorted(maps.Keys(newest)) {
		tips := [...]importedBlock{sides[0].findTip(commit), sides[1].findTip(commit)}
		behind := 0
		isFurther := [...]bool{tips[0].commit != commit, tips[1].commit != commit}
		if isFurther[0] && !isFurther[1] || isFurther[0] == isFurther[1] && bytes.Compare(tips[0].ID[:], tips[1].ID[:]) < 0 {
			behind = 1
		}
		for _, b := range sides[behind] {
			if b.commit == commit && !isParent[b.ID] {
				pairs = append(pairs, reimport{spare: b.Block, kept: tips[1-behind].Block})
			}
		}
	}
	return pairs
}

// findTip returns the last block that follows from a commit, or else the commit's own.
func (all imports) findTip(commit string) (tip importedBlock) {
	follows := map[object.Hash]bool{}
	for _, b := range all {
		follows[b.ID] = b.commit == commit || follows[b.Parent] || follows[b.Absorbed]
		if follows[b.ID] && (b.commit != commit || tip.commit == commit || tip.commit == "") {
			tip = b
		}
	}
	return tip
}

// findTakeBack returns the writes that undo a spare copy, in the rows where the kept import differs. It
// passes over tables that only one has, or whose key has changed.
func (m *job) findTakeBack(ctx context.Context, r reimport) ([]execution.Effect, error) {
	l := m.ledger
	bases, err := merge.Base(ctx, l.Chain, r.spare, r.kept)
	if err != nil {
		return nil, err
	}
	if len(bases) == 0 {
		return nil, nil
	}
	spare, kept, base := l.State(r.spare), l.State(r.kept), l.State(bases[0])
	tables, err := findSharedTables(ctx, spare, kept, base)
	if err != nil {
		return nil, err
	}
	all, err := migrating.FindEffects(ctx, tables, spare, base)
	if err != nil {
		return nil, err
	}

	var effects []execution.Effect
	for _, e := range all {
		rows, err := readRows(ctx, string(e.Key), spare, kept)
		if err != nil {
			return nil, err
		}
		if !bytes.Equal(rows[0], rows[1]) {
			effects = append(effects, e)
		}
	}
	return effects, nil
}

func findSharedTables(ctx context.Context, spare, kept, base state.Tree) (map[string]bool, error) {
	tables, schemas := map[string]bool{}, migration.SchemaSpan()
	err := spare.Range(ctx, schemas.From, schemas.To, func(k, own []byte) error {
		_, id, _, errKey := key.Split(k)
		other, _, errOther := kept.Get(ctx, k)
		old, _, errOld := base.Get(ctx, k)
		hasKey := func(row []byte) bool {
			return slices.Equal(table.ReadStoredSchema(own).Key(), table.ReadStoredSchema(row).Key())
		}
		if other != nil && hasKey(other) && (old == nil || hasKey(old)) {
			tables[id] = true
		}
		return cmp.Or(errKey, errOther, errOld)
	})
	return tables, err
}

// takeBackReimport is the step that takes a spare copy back, and merges that before the source.
func (r *round) takeBackReimport(ctx context.Context) (outcome, error) {
	spare, effects, err := r.findReimport(ctx)
	if err != nil && !plumbing.IsLacking(err) {
		return failed, err
	}
	if effects == nil {
		return goOn, nil
	}
	if r.takesOneBlock() {
		return failed, hint.With(
			fmt.Errorf("merge: %w: both sides have imported the same commits of git%.0w", edit.ErrConflict, ErrNeedsSteps),
			"make this merge on a new branch from "+string(r.target.Name)+", and run aergo propose")
	}

	m := r.detour()
	m.takenBack = append(slices.Clip(m.takenBack), spare.ID)
	k := keySetter{job: *m, ctx: ctx}
	back, err := k.writeEffects(spare.Branch, spare, merge.OneByOne(effects), "Keep once what both sides have imported from git")
	if errors.Is(err, edit.ErrRefused) { // a column has another type now
		m.repo.Opts.Note("both sides have imported the same commits of git, and one has gone further; compare the tables with git's files")
		return startOver, nil
	}
	if err != nil {
		return failed, err
	}

	first := exchange.MergeResult{Block: m.plan.Target.ID}
	r.then(func(ctx context.Context) (outcome, error) { return r.mergeRest(ctx, first) })
	m = r.detour()
	m.out, m.KeepsEmpty = &first, true
	m.plan, err = merge.NewPlan(ctx, m.ledger.Chain, m.plan.Target, back)
	return startOver, err
}
