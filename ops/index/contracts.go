package index

import (
	"context"
	"slices"
	"sync"

	"aergo/contract/lang"
	"aergo/contract/relation"
	"aergo/contract/vm"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/object"
	"aergo/repo/state"
)

// contractIndexes implements vm.Indexes. It keeps indexes open from call to call and from block to block.
//
// The verdicts of calls depend on its answers, so it must never omit a row. In any doubt it declines, and the
// call scans the table.
type contractIndexes struct {
	repo *plumbing.Repository

	mu     sync.Mutex
	tables map[string]*tableIndexes // by the IDs of tables
}

// tableIndexes holds the open indexes of one table.
type tableIndexes struct {
	// schema is the version of the table from which definitions was derived. contractIndexes.mu guards both.
	schema      *relation.Table
	definitions []Definition

	mu     sync.Mutex // held during a lookup
	finder Finder
	failed object.Hash // the last state for which an index could not be opened
}

// maxOpenIndexes bounds the open indexes of a table, which would otherwise accumulate as its schema changes.
const maxOpenIndexes = 16

// ForContracts returns the indexes by which the contracts of a repository search its tables.
func ForContracts(r *plumbing.Repository) vm.Indexes { return contractIndexesOf(r) }

func contractIndexesOf(r *plumbing.Repository) *contractIndexes {
	return plumbing.Shared(r, func(opener *plumbing.Repository) *contractIndexes {
		return &contractIndexes{repo: opener, tables: map[string]*tableIndexes{}}
	})
}

// Close closes all files, which a later lookup opens again. It never fails.
func (c *contractIndexes) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, t := range c.tables {
		t.mu.Lock()
		t.finder.Close()
		t.mu.Unlock()
	}
	return nil
}

// indexesOf returns the open indexes of a table, and the definitions that its schema has.
func (c *contractIndexes) indexesOf(t *relation.Table) (*tableIndexes, []Definition) {
	c.mu.Lock()
	defer c.mu.Unlock()
	open := c.tables[t.Name]
	if open == nil {
		open = &tableIndexes{}
		c.tables[t.Name] = open
	}
	if open.schema != t {
		open.schema, open.definitions = t, Of(t.Name, t.Schema)
	}
	return open, open.definitions
}

// Plan implements vm.Indexes. The lookup tries the indexes that serve the conditions, the best first.
func (c *contractIndexes) Plan(t *relation.Table, prefix []byte, where []lang.Condition) vm.IndexLookup {
	if !IsSupported(c.repo) {
		return nil
	}
	open, definitions := c.indexesOf(t)
	var plans []plan
	for i := range definitions {
		if p, ok := planSearch(&definitions[i], t, prefix, where); ok {
			plans = append(plans, p)
		}
	}
	if len(plans) == 0 {
		return nil
	}
	slices.SortStableFunc(plans, func(a, b plan) int { return b.rank() - a.rank() })

	return func(ctx context.Context, tree state.Tree, most int) ([][]byte, bool) {
		contents := c.repo.ContentVersion()
		if !isAsStored(ctx, tree, c.repo.ReplacementOf) {
			return nil, false
		}
		tuples, ok := open.find(ctx, query.NewTableReader(c.repo, tree, t.Name, contents), plans, most)
		return tuples, ok && c.repo.ContentVersion() == contents
	}
}

// isAsStored reports whether a tree is read under the same erasures as the repository has stored. Index
// files are named by the repository's erasures, so they are valid only for such a tree. The two can differ,
// since a fetch executes blocks under erasures that it has not stored yet. An erasure replaces only the roots
// of states, so it is enough to check the root.
func isAsStored(ctx context.Context, tree state.Tree, replacementOf func(object.Hash) object.Hash) bool {
	root, err := tree.Reader().Get(ctx, tree.Root())
	return err == nil && object.Sum(root) == replacementOf(tree.Root())
}

// find tries the index searches in plans in order, and returns the keys from the first search whose number of
// rows does not exceed the limit most.
func (open *tableIndexes) find(ctx context.Context, t *query.TableReader, plans []plan, most int) ([][]byte, bool) {
	open.mu.Lock()
	defer open.mu.Unlock()
	tree, _ := t.State()
	if open.failed == tree.Root() {
		return nil, false
	}
	if len(open.finder.open) > maxOpenIndexes {
		open.finder.Close()
	}

	for _, p := range plans {
		tuples, ok, err := findInBlock(ctx, open.finder.In(t, p.definition), p.search, most)
		if err != nil && ctx.Err() == nil {
			open.failed = tree.Root()
		}
		if ok || err != nil {
			return tuples, ok
		}
	}
	return nil, false
}

// findInBlock is like Lookup.search, for a search by a block that is being executed. The reader of the state
// tree's nodes then belongs to that block, and is invalid afterwards. So an index that stays open keeps only
// the root hash of its state, without a reader. The next search reads the index's state through that search's
// own reader. This works if the state was stored, or is an earlier state of the same block or transfer.
func findInBlock(ctx context.Context, l *Lookup, s Search, most int) ([][]byte, bool, error) {
	tree, _ := l.table.State()
	if x := l.finder.open[l.folder.id]; x != nil {
		x.tree = state.New(tree.Reader(), x.tree.Root())
		r := l.table.Repository()
		if x.tree.Root() != tree.Root() && (!isAsStored(ctx, x.tree, r.ReplacementOf) || r.ContentVersion() != l.table.Version) {
			l.close()
		}
	}

	tuples, ok, err := l.search(ctx, s, most)
	if x := l.finder.open[l.folder.id]; x != nil {
		x.tree = state.New(nil, x.tree.Root())
	}
	return tuples, ok, err
}
