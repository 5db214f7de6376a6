package merging

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/merge"
	"aergo/merge/hold"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/hiddenkey"
	"aergo/table/migration"
)

// A merge matches rows by key, so it cannot directly merge a table whose key has changed on one side. Suppose
// one branch changes the key of people from id to email, while another edits the row with id 7. The merge
// then has three steps: a block on the first branch moves the rows back to the key id, the ordinary merge
// runs, and a last block moves the merged rows to the key email.
//
// Moving a row resolves its open cells, so they are opened again under the new key (keycells.go). Rows
// that the old key cannot match are merged by their values (keymoves.go). Changes that cannot move wait
// (keyfaults.go).

// ErrKeyChanged means that both sides changed the rows of a table, at least one changed its key, and they
// cannot be merged.
var ErrKeyChanged = problem.New("edit.key-changed", "its key was changed")

// ErrMovesRows is wrapped, beside ErrKeyChanged, if the source has to merge the target first. A network and a
// protected branch do not make the blocks that move rows.
var ErrMovesRows = problem.NewSubkind("merge.moves-rows", "both sides changed rows")

// keyChange describes a table whose rows both sides have changed, and whose key at least one side has
// changed. The keys are lists of stored field names.
type keyChange struct {
	table      string
	base, next []string
	shared     branch.Block // has the key base; see findKeyBase
	// ours and theirs are the table's schemas on the target and the source. oursRekeyed is set if the target
	// has changed the key, and theirsRekeyed if the source has.
	ours, theirs               *table.Schema
	oursRekeyed, theirsRekeyed bool
}

// name returns the name by which the target knows the table.
func (t *keyChange) name() string { return cmp.Or(t.ours.Name, t.table) }

// command returns the command line that sets the table's key to the given fields. s is the table's schema.
func (t *keyChange) command(s *table.Schema, fields []string) string {
	columns := strings.Join(columnNames(s, fields), ",")
	return "aergo schema " + hint.Quote(cmp.Or(s.Name, t.table)) + " --key " + hint.Quote(columns)
}

// columnNames returns the names of the columns that have the given stored field names.
func columnNames(s *table.Schema, fields []string) []string {
	names := slices.Clone(fields)
	for i, f := range names {
		at := slices.IndexFunc(s.Columns, func(c table.Column) bool { return c.Field() == f })
		if at >= 0 {
			names[i] = s.Columns[at].Name
		}
	}
	return names
}

// findKeyChanges returns the tables whose rows must be merged under the key that they had at the merge base:
// both sides have changed their rows, and at least one side has changed their key. For the tables in misfits,
// one side's rows are enough.
func (m *job) findKeyChanges(ctx context.Context, misfits ...string) ([]keyChange, error) {
	l, p := m.ledger, m.plan
	if len(p.Bases) == 0 {
		return nil, nil
	}
	base, ours, theirs := l.State(p.Bases[0]), l.State(p.Target), l.State(p.Source)
	schemas := migration.SchemaSpan()
	var names []string
	for _, side := range []state.Tree{ours, theirs} {
		err := state.DiffWithin(ctx, base, side, schemas, func(k, before, now []byte) error {
			_, name, _, err := rowkey.Split(k)
			if err == nil && before != nil && now != nil && !slices.Contains(names, name) {
				names = append(names, name)
			}
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	slices.Sort(names)
	out, err := m.findDoubleReturns(ctx)
	if err != nil {
		return nil, err
	}
	for _, name := range slices.DeleteFunc(names, m.holdsTable) {
		x, err := m.findKeyChange(ctx, name, slices.Contains(misfits, name))
		if err != nil {
			return nil, err
		}
		if x != nil {
			out = append(out, *x)
		}
	}
	return out, nil
}

// tablesWithMisfits returns the tables in which a merge has refused keys. It judges the transactions that
// move rows by the target's key, so it refuses them all if the source's new key has another type.
func tablesWithMisfits(res *merge.Result) (names []string) {
	for _, x := range res.Excluded {
		if _, name, _, err := rowkey.Split(x.Key); err == nil && x.Reason == object.ReasonBadKey && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// findKeyChange examines whether either side of a merge has changed the key of the named table. It returns
// nil if an ordinary merge can handle the table.
func (m *job) findKeyChange(ctx context.Context, name string, hasMisfits bool) (*keyChange, error) {
	shared, err := m.findKeyBase(ctx, name)
	if err != nil {
		return nil, err
	}
	base, ours, theirs := m.ledger.State(shared), m.ledger.State(m.plan.Target), m.ledger.State(m.plan.Source)
	var schemas [3]*table.Schema
	var keys [3][]string
	for i, side := range [...]state.Tree{base, ours, theirs} {
		schema, err := readSchema(ctx, side, name)
		if err != nil || schema == nil || len(schema.Key) == 0 {
			return nil, err
		}
		schemas[i] = schema
		keys[i] = keyFields(schema)
	}
	oursRekeyed, err := wasRekeyed(ctx, name, base, ours, keys[0], keys[1])
	if err != nil {
		return nil, err
	}
	theirsRekeyed, err := wasRekeyed(ctx, name, base, theirs, keys[0], keys[2])
	if err != nil || !oursRekeyed && !theirsRekeyed {
		return nil, err
	}
	isDisputed, err := m.disagreesOn(ctx, name)
	if err != nil {
		return nil, err
	}
	for _, sides := range [][2]state.Tree{{base, ours}, {base, theirs}, {ours, theirs}} {
		if differ, err := migration.RowsDiffer(ctx, name, sides[0], sides[1]); err != nil || !differ && !hasMisfits && !isDisputed {
			return nil, err
		}
	}
	out := &keyChange{
		table: name, base: keys[0], next: keys[1], shared: shared,
		ours: schemas[1], theirs: schemas[2], oursRekeyed: oursRekeyed, theirsRekeyed: theirsRekeyed,
	}
	switch {
	case !oursRekeyed, theirsRekeyed && m.Mode == object.ModeTheirs:
		out.next = keys[2]
	case theirsRekeyed && !slices.Equal(keys[1], keys[2]) && m.Mode != object.ModeOurs:
		return nil, hint.With(
			fmt.Errorf("table %s: %w on both sides, to %s and to %s",
				out.name(), ErrKeyChanged, strings.Join(out.ours.Key, ", "), strings.Join(out.theirs.Key, ", ")),
			"run aergo merge or aergo pull with --keep-local or --take-other; or switch to their key first: "+
				out.command(out.ours, keys[2])+", commit, and merge again",
		)
	}
	return out, nil
}

// readSchema returns the schema of a table in t, or nil if there is none.
func readSchema(ctx context.Context, t state.Tree, name string) (*table.Schema, error) {
	k, err := rowkey.Schema(name)
	if err != nil {
		return nil, err
	}
	row, ok, err := t.Get(ctx, k)
	if err != nil || !ok {
		return nil, err
	}
	return table.ParseRepairedSchema(row)
}

// keyFields returns the stored field names of the key columns. Renaming a column does not change them.
func keyFields(s *table.Schema) []string {
	out := slices.Clone(s.Key)
	for i, name := range out {
		if c, ok := s.Column(name); ok {
			out[i] = c.Field()
		}
	}
	return out
}

// wasRekeyed reports whether the rows of a table have moved from one key to another, as opposed to the key
// columns being renamed. Key columns are not stored as fields. So the rows have moved if a column of the new
// key was a field before, or a column of the old key is a field now. Neither shows if the columns are new,
// dropped or in another order, so the keys are compared first.
func wasRekeyed(ctx context.Context, name string, before, now state.Tree, from, to []string) (bool, error) {
	if slices.Equal(from, to) {
		return false, nil
	}
	schema, _, err := now.Get(ctx, []byte(schemaRow(name)))
	if err != nil {
		return false, err
	}
	isReordered := !slices.ContainsFunc(from, func(f string) bool { return !slices.Contains(to, f) })
	if len(from) != len(to) || isReordered || migration.IsDeclared(table.ReadStoredSchema(schema)) { // its renames keep the fields
		return true, nil
	}

	for _, side := range []struct {
		tree       state.Tree
		key, apart []string
	}{{before, to, from}, {now, from, to}} {
		fields := slices.DeleteFunc(slices.Clone(side.key), func(f string) bool { return slices.Contains(side.apart, f) })
		if len(fields) == 0 {
			continue
		}
		prefix := rowkey.TablePrefix(name)
		err := side.tree.Range(ctx, prefix, rowkey.PrefixEnd(prefix), func(_, row []byte) error {
			for _, f := range fields {
				if _, has := table.Lookup(row, f); has {
					return errStop
				}
			}
			return nil
		})
		if err != nil {
			return errors.Is(err, errStop), plumbing.Ignore(err, errStop)
		}
	}
	return false, nil
}

// errStop ends an iteration early.
var errStop = errors.New("stop")

// restoreKeys is the step for a merge in which the key columns of some tables have changed.
func (r *round) restoreKeys(ctx context.Context) (outcome, error) { return r.mergeByBaseKeys(ctx, nil) }

// restoreMisfitKeys is the step for changed keys that only the merge block shows.
func (r *round) restoreMisfitKeys(ctx context.Context) (outcome, error) {
	misfits := tablesWithMisfits(r.made.Result)
	if len(misfits) == 0 {
		return goOn, nil
	}
	return r.mergeByBaseKeys(ctx, misfits)
}

// mergeByBaseKeys starts a detour with the old keys, if findKeyChanges finds any.
func (r *round) mergeByBaseKeys(ctx context.Context, misfits []string) (outcome, error) {
	tables, err := r.findKeyChanges(ctx, misfits...)
	if err != nil {
		return failed, err
	}
	if len(tables) == 0 {
		return goOn, nil
	}
	if !r.decidesAlone || r.isProtected {
		return failed, r.refuseToMove(&tables[0])
	}

	m := r.detour()
	for _, t := range tables {
		if err := m.checkUnedited(ctx, &t); err != nil {
			return failed, err
		}
		if slices.Contains(m.movedTables, t.table) {
			return failed, t.blameTable(fmt.Errorf("table %s: %w, and its rows cannot get the old key again", t.name(), ErrKeyChanged))
		}
		m.movedTables = append(slices.Clip(m.movedTables), t.table)
	}

	m.takenKeys = map[string]bool{}
	k := &keySetter{job: *m, ctx: ctx, tables: tables, writtenMillis: m.repo.Now()}
	r.then(func(context.Context) (outcome, error) {
		if m.out.UpToDate {
			return finished, nil
		}
		k.hasLogic = m.hasLogic
		return finished, k.setNewKeys()
	})
	m.plan, err = k.setOldKeys()
	return startOver, err
}

// blameTakenRows returns the error of a round. If the rows that a detour has taken out may be its cause, the
// next attempt leaves them in.
func (r *round) blameTakenRows(err error) error {
	hasTaken := slices.ContainsFunc(r.sequels, func(s sequel) bool { return len(s.of.takenKeys) > 0 }) || len(r.takenKeys) > 0
	faults := hold.FaultsOf(err)
	if hasTaken && (errors.Is(err, errTakenRows) || faults != nil && faults[0].Scope == hold.WholeTable) {
		r.failures[takenRowsName]++
		return errUncorrectable
	}
	return err
}

// setOldKeys moves the rows of both sides to the old keys, and plans to merge these blocks.
func (k *keySetter) setOldKeys() (*merge.Plan, error) {
	ours, theirs := k.target.ID, k.plan.Source.Branch
	sides, err := k.takeOutMovedRows()
	if err != nil {
		return nil, err
	}
	head, err := k.setKeys(ours, sides[0], false)
	if err != nil {
		return nil, err
	}
	source, err := k.setKeys(theirs, sides[1], false)
	if err != nil {
		return nil, err
	}

	if err := k.checkClashes(head, source); err != nil {
		return nil, err
	}
	ops, err := k.alignedRows(head, source)
	if err != nil {
		return nil, err
	}
	if head, err = k.write(ours, head, ops[0], alignMessage); err != nil {
		return nil, k.blameMove(&k.tables[0], false, err)
	}
	if source, err = k.write(theirs, source, ops[1], alignMessage); err != nil {
		return nil, k.blameMove(&k.tables[0], false, err)
	}

	if source, err = k.renewDeletions(head, source); err != nil {
		return nil, err
	}
	return merge.NewPlan(k.ctx, k.ledger.Chain, head, source)
}

// setNewKeys moves the merged rows to the new keys, and records that head in the report.
func (k *keySetter) setNewKeys() error {
	head, err := k.ledger.Block(k.ctx, k.out.Block)
	if err != nil {
		return err
	}
	if err := k.checkKeysApply(head); err != nil {
		return err
	}
	if err := k.checkTakenRows(head); err != nil {
		return err
	}
	head, err = k.setKeys(k.target.ID, head, true)
	if err != nil {
		return err
	}
	head, err = k.reopen(head)
	if err != nil {
		return err
	}
	head, err = k.correctFiles(head)
	if err != nil {
		return err
	}
	head, err = k.askAboutEqualChanges(head)
	if err != nil {
		return err
	}
	k.out.Block, k.out.Height = head.ID, head.Height
	return nil
}

// keySetter makes the blocks that change the keys of tables before and after a merge.
type keySetter struct {
	job    // the merge that the user has requested
	ctx    context.Context
	tables []keyChange
	aside  []table.Spec // the insertions of the rows that setAside has deleted
	// renewals delete the taken rows once more on the source, when it has the old key again. A transaction
	// that deletes a row among other things would otherwise wait, since the target deletes it too.
	renewals [][]execution.Effect
	open     []*openRow
	equal    []equalRow
	// writtenMillis is the time of all its batches, by which a revert knows that they belong together.
	writtenMillis uint64
	// isOrdinary makes commits that are not marked as part of a merge, so that their changes have names of
	// their own.
	isOrdinary bool
}

// setKeys makes a block on top of head that sets the key columns of the tables: to the columns that they will
// have after the merge if isMerged is set, and otherwise to the columns that they had at the merge base. It
// returns head if the tables have these key columns already.
func (k *keySetter) setKeys(onBranch object.Hash, head branch.Block, isMerged bool) (branch.Block, error) {
	p := branch.NewPendingBatch(head)
	message := ""
	for i := range k.tables {
		t := &k.tables[i]
		schema, err := readSchema(k.ctx, k.ledger.State(head), t.table)
		if err != nil {
			return head, err
		}
		fields := t.base
		if isMerged {
			fields = t.next
		}
		if schema == nil || slices.Equal(fields, keyFields(schema)) {
			continue
		}
		names := columnNames(schema, fields)
		message = fmt.Sprintf("Table %s has the key %s", t.table, strings.Join(names, ", "))
		if err := k.setKey(edit.Base{Ledger: k.ledger, Head: head, Pending: p}, t, schema, names, isMerged); err != nil {
			return head, k.blameMove(t, isMerged, err)
		}
	}
	if p.Count() == 0 {
		return head, nil
	}
	return k.seal(onBranch, head, p, message)
}

// setKey adds the transactions of setKeys for one table, whose new key has the given columns.
func (k *keySetter) setKey(on edit.Base, t *keyChange, schema *table.Schema, key []string, isMerged bool) error {
	change := k.change()
	open, err := k.noteOpenRows(on, t, isMerged)
	if err != nil {
		return err
	}
	if isMerged {
		open = k.open
	} else if err := k.setAside(change, on, schema, t); err != nil {
		return err
	}
	moves, err := edit.MoveRows(k.ctx, change, on, t.table, key)
	if err != nil {
		return err
	}
	followMoves(open, t, moves, isMerged)

	if !isMerged {
		return nil
	}
	k.moves[t.table] = movedTable{t, moves}
	if err := k.bringBack(change, on, schema, t.table); err != nil {
		return err
	}
	if t.dropsGeneratedKey() {
		return k.dropGeneratedKey(change, on, t.table)
	}
	return nil
}

func (k *keySetter) change() *plumbing.Change {
	return &plumbing.Change{Repo: k.repo, Ledger: k.ledger, Writer: k.writer}
}

// dropsGeneratedKey reports whether one side has replaced the generated key with other columns, and dropped
// its column. The merge has to restore that column temporarily.
func (t *keyChange) dropsGeneratedKey() bool {
	_, inOurs := t.ours.Column(hiddenkey.Column)
	_, inTheirs := t.theirs.Column(hiddenkey.Column)
	return hiddenkey.Is(t.base) && (!inOurs || !inTheirs)
}

func (k *keySetter) dropGeneratedKey(change *plumbing.Change, on edit.Base, tableName string) error {
	tree, err := k.ledger.PendingState(k.ctx, on.Pending, on.Head)
	if err != nil {
		return err
	}
	drop := edit.SchemaChange{Table: tableName, Drop: []string{hiddenkey.Column}}
	return edit.AddSchemaChange(k.ctx, change, on, tree, drop)
}

// seal signs the pending batch p, and makes a block of it on top of head. The batch is marked as made by a
// merge, so that later merges treat it cell by cell.
func (k *keySetter) seal(onBranch object.Hash, head branch.Block, p *branch.PendingBatch, message string) (branch.Block, error) {
	signer, err := k.sealer(k.ctx, k.ledger)
	if err != nil {
		return head, err
	}
	signed := branch.CommitRequest{Head: head, Author: signer, Message: message, Authored: k.writtenMillis, IsByMerge: !k.isOrdinary}
	made, _, err := k.sealBatch(k.ctx, onBranch, p, signed, k.repo.Now())
	return made, err
}

// sealBatch signs p, and makes a block of it on top of signed.Head, which its author seals.
func (m *job) sealBatch(
	ctx context.Context, onBranch object.Hash, p *branch.PendingBatch, signed branch.CommitRequest, now uint64,
) (branch.Block, branch.Batch, error) {
	batch, err := m.ledger.SignPending(m.writer, p, signed, object.Hash{})
	if err != nil {
		return signed.Head, batch, err
	}
	x := m.ledger.NewExecutor(m.writer, branch.After(signed.Head, now))
	if err := x.Propose(ctx, []branch.Span{{Batch: batch, Count: batch.Count}}); err != nil {
		return signed.Head, batch, err
	}
	made, err := m.ledger.Seal(ctx, m.writer, branch.Draft{Branch: onBranch, Run: x}, signed.Author)
	return made, batch, err
}
