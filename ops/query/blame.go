package query

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"aergo/branch"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/normalize"
	"aergo/table/value"
)

// FieldBlame is a field of a row, with the commit that set its value.
type FieldBlame struct {
	Field  string
	Value  []byte
	Block  object.Hash // the block of the branch's chain that made or merged the commit
	Height uint64
	Time   time.Time
	Author object.Identity
	Batch  object.Hash
	Note   string      // the batch's message
	Commit object.Hash `json:",omitzero"` // as in [Commit.ID]

	SignedByHost bool `json:",omitzero"` // the host signed with a key that it holds for the author
	// IsCutOff is set if the value is older than the history of a shallow clone. Block is then the boundary,
	// and there is no commit.
	IsCutOff bool `json:",omitzero"`
}

// RowBlame is a row, with the commit that last changed it. Field and Value are empty.
type RowBlame struct {
	Key []rowkey.Component
	FieldBlame
}

// Blame finds, for every field of a row, the commit that set its value as of revision at.
func (v Service) Blame(ctx context.Context, tableName, key, at string) ([]FieldBlame, error) {
	r := v.repo
	head, err := r.Resolve(ctx, at)
	if err != nil {
		return nil, err
	}
	row, err := v.Get(ctx, tableName, key, head.ID.String())
	if errors.Is(err, ErrNoRow) {
		return nil, explainDeletion(ctx, r, tableName, key, at, err)
	}
	if err != nil {
		return nil, err
	}
	id, schema, err := findTableAt(ctx, r, head, tableName)
	if err != nil {
		return nil, err
	}
	k, err := rowkey.Row(id, row.Key...)
	if err != nil {
		return nil, err
	}

	out, cells := make([]FieldBlame, len(row.Fields)), suspects{}
	for i, f := range row.Fields {
		out[i] = FieldBlame{Field: f.Name, Value: f.Enc}
		if c, ok := schema.Column(f.Name); ok {
			f.Name = c.Field() // the column's ID survives a rename
		}
		cells[string(k)] = append(cells[string(k)], suspect{f.Name, &out[i]})
	}
	return out, newTracer(ctx, r, head, rowScope(k)).blame(ctx, head, id, cells)
}

// BlameTable calls fn for every row of a table at a revision, in key order, with its last commit.
func (v Service) BlameTable(ctx context.Context, tableName, at string, fn func(RowBlame) error) error {
	head, err := v.repo.Resolve(ctx, at)
	if err != nil {
		return err
	}
	id, _, err := findTableAt(ctx, v.repo, head, tableName)
	if err != nil {
		return err
	}

	var rows []*RowBlame
	cells := suspects{}
	err = v.Rows(ctx, tableName, head.ID.String(), func(row Row) (err error) {
		blamed := &RowBlame{}
		rows, cells[string(rowkey.RowFromEncoded(id, row.Tuple))] = append(rows, blamed), []suspect{{"", &blamed.FieldBlame}}
		blamed.Key, err = rowkey.Decode(slices.Clone(row.Tuple))
		return err
	})
	if err != nil {
		return err
	}
	if err := newTracer(ctx, v.repo, head, tableScope(id)).blame(ctx, head, id, cells); err != nil {
		return err
	}
	for _, row := range rows {
		if err := fn(*row); err != nil {
			return err
		}
	}
	return nil
}

// findTableAt returns the ID and the schema of a table in the state of b.
func findTableAt(ctx context.Context, r *plumbing.Repository, b branch.Block, name string) (string, *table.Schema, error) {
	schemas, err := SchemasAt(ctx, r, b.ID.String())
	if err != nil {
		return "", nil, err
	}
	id, err := schemas.TableID(name)
	if err != nil {
		return "", nil, err
	}
	schema, err := schemas.Of(id)
	return id, schema, err
}

// explainDeletion extends the error for a missing row with the author and commit of its deletion, if the row
// was deleted.
func explainDeletion(ctx context.Context, r *plumbing.Repository, tableName, key, at string, missing error) error {
	err := History(ctx, r, tableName, key, at, func(c Change) error {
		missing = fmt.Errorf("%w: %s deleted it in commit %s", missing, c.Author.Name, c.Commit.Short())
		return errStopWalk
	})
	return cmp.Or(plumbing.Ignore(err, errStopWalk), missing)
}

// A suspect is a cell whose commit is still to be found. An empty field stands for the whole row.
type suspect struct {
	field  string
	result *FieldBlame
}

// suspects holds cells by the state keys of their rows.
type suspects map[string][]suspect

// join returns the cells of s and of other. It reuses the larger of the two.
func (s suspects) join(other suspects) suspects {
	if len(s) < len(other) {
		s, other = other, s
	}
	for k, cells := range other {
		s[k] = append(s[k], cells...)
	}
	return s
}

// A tracer follows the cells of a scope back through the history of one block.
type tracer struct {
	frontier
	repo   *plumbing.Repository
	ledger *branch.Ledger
	scope  scope

	boundaryMillis uint64 // the time of the newest block of a shallow clone's boundary
}

func newTracer(ctx context.Context, r *plumbing.Repository, head branch.Block, s scope) *tracer {
	t := &tracer{repo: r, ledger: r.Loaded(), scope: s}
	t.chain = t.ledger.Chain
	t.addHead(head)
	for id := range r.Boundary() {
		if b, err := t.chain.Block(ctx, id); err == nil { // otherwise no walk reaches it
			t.boundaryMillis = max(t.boundaryMillis, b.TimeMillis)
		}
	}
	return t
}

// addParents queues the parents of a, and returns those that it can be compared with: none at the root or at
// a shallow clone's boundary, and of a merge the second only if its commits are here.
func (t *tracer) addParents(ctx context.Context, a *ancestor) (parents []branch.Block, err error) {
	if is, err := isCutOff(ctx, t.repo, a.ID); err != nil || is || a.Parent.IsZero() {
		return nil, err
	}
	first, err := t.addParent(ctx, a, a.Parent)
	if err != nil || a.Absorbed.IsZero() {
		return []branch.Block{first}, err
	}
	if has, err := t.hasMerged(ctx, a.Block); err != nil || !has {
		return []branch.Block{first}, err
	}
	second, err := t.addParent(ctx, a, a.Absorbed)
	return []branch.Block{first, second}, err
}

// hasMerged reports whether the states of all commits that a merge has brought are here. In a shallow clone
// they are if no author began before the end of its boundary.
func (t *tracer) hasMerged(ctx context.Context, merge branch.Block) (bool, error) {
	if t.boundaryMillis == 0 {
		return true, nil
	}
	body, err := t.ledger.Body(ctx, merge)
	if err != nil {
		return false, err
	}
	for _, e := range body.Entries {
		batch, err := t.ledger.Batch(ctx, e.Batch)
		if err != nil {
			return false, err
		}
		if seen, err := t.ledger.Block(ctx, batch.Mark.Block); err != nil || seen.TimeMillis < t.boundaryMillis {
			return false, ctx.Err()
		}
	}
	isMissing, err := isCutOff(ctx, t.repo, merge.Absorbed)
	return !isMissing, err
}

// blame fills in the results of the cells of head.
//
// As in git, each block hands a cell on to the first of its parents that has the same value, and is blamed
// for the cells that are left. Only a diff is read for each step, so the cost follows the changes.
func (t *tracer) blame(ctx context.Context, head branch.Block, tableID string, all suspects) error {
	waiting := map[object.Hash]suspects{head.ID: all}
	for len(waiting) > 0 {
		a := t.next()
		cells := waiting[a.ID]
		delete(waiting, a.ID)
		parents, err := t.addParents(ctx, a)
		if err != nil {
			return err
		}
		if len(cells) == 0 {
			continue
		}
		if len(parents) == 2 {
			is, err := t.isFromSource(ctx, tableID, a.Block, parents[0], parents[1])
			if plumbing.IgnoreLacking(err) != nil {
				return err
			}
			if is {
				parents = parents[1:]
			}
		}

		if cells, err = t.handOn(ctx, a, parents, cells, waiting); err != nil {
			return err
		}
		if len(cells) > 0 && len(parents) == 1 {
			if parents, err = t.addSidesOfCompleted(ctx, a, parents[0]); err != nil {
				return err
			}
			if cells, err = t.handOn(ctx, a, parents, cells, waiting); err != nil {
				return err
			}
		}
		if err := t.attribute(ctx, a, cells); err != nil {
			return err
		}
	}
	return nil
}

// handOn lets each of the cells wait at the first of parents that has its value in a, and returns the others.
func (t *tracer) handOn(
	ctx context.Context, a *ancestor, parents []branch.Block, cells suspects, waiting map[object.Hash]suspects,
) (suspects, error) {
	for _, p := range parents {
		changed, err := t.takeChanged(ctx, p, a.Block, cells)
		if err != nil {
			return nil, err
		}
		if len(cells) > 0 {
			waiting[p.ID] = cells.join(waiting[p.ID])
		}
		cells = changed
	}
	return cells, nil
}

// addSidesOfCompleted queues and returns the parents of an imported merge, if a repeats the same git commit.
// a then has the resolution that people made, which takes no blame for choosing a side.
func (t *tracer) addSidesOfCompleted(ctx context.Context, a *ancestor, merge branch.Block) ([]branch.Block, error) {
	if merge.Absorbed.IsZero() {
		return nil, nil
	}
	var commits [2]string
	for i, b := range [...]branch.Block{a.Block, merge} {
		body, err := t.ledger.Body(ctx, b)
		if err != nil {
			return nil, plumbing.IgnoreLacking(err)
		}
		imported, err := plumbing.ImportedBy(ctx, t.chain, b, body)
		if err != nil || imported.Commit == "" {
			return nil, plumbing.IgnoreLacking(err)
		}
		commits[i] = imported.Commit
	}
	if commits[0] != commits[1] {
		return nil, nil
	}
	via := a.via
	if a.isOnChain() {
		via = merge
	}
	return t.addParents(ctx, &ancestor{Block: merge, via: via})
}

// isFromSource reports whether a merge has taken the whole table from its source. git then ignores the first
// parent, where a value may have been changed and changed back.
func (t *tracer) isFromSource(ctx context.Context, tableID string, merge, target, source branch.Block) (bool, error) {
	differs := func(parent branch.Block) (bool, error) {
		return tableScope(tableID).differs(ctx, t.ledger.State(parent), t.ledger.State(merge))
	}
	if is, err := differs(source); err != nil || is {
		return false, err
	}
	if is, err := differs(target); err != nil || is || source.Header.State != merge.Header.State {
		return is, err
	}
	return plumbing.IsForward(ctx, t.repo.Loaded(), merge, source.ID, target.ID)
}

// takeChanged removes from cells those whose values differ between two blocks, and returns them.
func (t *tracer) takeChanged(ctx context.Context, before, after branch.Block, cells suspects) (changed suspects, err error) {
	if len(cells) == 0 {
		return nil, nil
	}
	changed = suspects{}
	err = t.scope.diff(ctx, t.ledger.State(before), t.ledger.State(after), func(key, old, new []byte) error {
		k := string(key)
		cells[k] = slices.DeleteFunc(cells[k], func(s suspect) bool {
			was, existed := table.Lookup(old, s.field)
			now, exists := table.Lookup(new, s.field)
			if s.field != "" && old != nil && existed == exists && (!exists || isShownAlike(was, now)) {
				return false
			}
			changed[k] = append(changed[k], s)
			return true
		})
		if len(cells[k]) == 0 {
			delete(cells, k)
		}
		return nil
	})
	return changed, err
}

// isShownAlike reports whether two encoded values look the same, as they do if a column has become text.
func isShownAlike(a, b []byte) bool {
	return (value.KindOf(a) == value.KindNull) == (value.KindOf(b) == value.KindNull) && normalize.SamePlain(a, b)
}

// attribute blames each of the cells on the last batch in a that writes it.
func (t *tracer) attribute(ctx context.Context, a *ancestor, cells suspects) error {
	if len(cells) == 0 {
		return nil
	}
	isBoundary, err := isCutOff(ctx, t.repo, a.ID)
	if err != nil {
		return err
	}
	writesTo := func(string) []fieldWrite { return nil }
	if !isBoundary {
		if writesTo, err = t.findWrites(ctx, a.Block, cells); err != nil {
			return err
		}
	}

	batches := map[object.Hash]branch.Batch{}
	for k, row := range cells {
		for _, s := range row {
			out := s.result
			out.Block, out.Height, out.Time, out.IsCutOff = a.via.ID, a.via.Height, exchange.TimeOf(a.TimeMillis), isBoundary
			if w, found := lastWrite(writesTo(k), s.field); found {
				out.Batch, out.Author, out.Note, batches[w.batch.ID] = w.batch.ID, w.batch.Author, w.batch.Message, w.batch
				out.Time, out.SignedByHost = exchange.TimeOf(w.batch.TimeMillis), t.ledger.Directory.IsKept(w.batch.Author.Key)
			}
		}
	}
	if isBoundary {
		return nil
	}

	commits, err := FindCommits(ctx, t.ledger, batches, a.Block)
	for _, row := range cells {
		for _, s := range row {
			s.result.Commit = cmp.Or(commits[s.result.Batch], a.ID)
		}
	}
	return err
}

// findWrites returns a function that lists the writes of b to one of the rows of cells.
func (t *tracer) findWrites(ctx context.Context, b branch.Block, cells suspects) (func(row string) []fieldWrite, error) {
	body, err := t.ledger.Body(ctx, b)
	if err != nil || len(body.Entries) == 0 {
		return func(string) []fieldWrite { return nil }, err
	}
	first := body.Entries[0].Batch
	if !slices.ContainsFunc(body.Entries, func(e object.Entry) bool { return e.Batch != first }) {
		batch, err := t.ledger.Batch(ctx, first)
		whole := []fieldWrite{{batch: batch}}
		return func(string) []fieldWrite { return whole }, err
	}
	writes, err := fieldWrites(ctx, t.ledger, b, body, slices.Collect(maps.Keys(cells)))
	return func(row string) []fieldWrite { return writes[row] }, err
}

func lastWrite(writes []fieldWrite, field string) (fieldWrite, bool) {
	for _, w := range slices.Backward(writes) {
		if w.writesField(field) {
			return w, true
		}
	}
	return fieldWrite{}, false
}
