package migrating

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/ops/display"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/ops/spill"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/repo/store"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/execution"
	"aergo/table/migration"
	"aergo/table/operation"
	"aergo/table/roweffect"
	"aergo/table/value"
)

// The transactions of a data step have only what it made of its author's rows. So its recorded statements
// run again, apart from the repository, on the other side's rows:
//
//	base:      1: active
//	other:     1: not active, 2: active
//	migration: ADD status; UPDATE SET status = 'blocked' WHERE NOT active
//	wanted:    1: blocked, 2: null
//
// The side's other transactions run before or after a migration, as their authors saw it. The invariant is
// that the same run, on the state that the sides have in common, gives the rows that the side really has.
// That proves that the record has all that the statements depend on. If it does not, or if a query answers
// differently on the other side's rows, the migration cannot run again: a program may have made its
// statements from that answer.

// ErrCannotRepeat is wrapped if the migrations do not say what becomes of the other side's rows.
var ErrCannotRepeat = errors.New("the migration cannot run again")

func cannotRepeat(why string) error { return fmt.Errorf("%w: %s", ErrCannotRepeat, why) }

// A Repetition is the result of running migrations again.
type Repetition struct {
	Wanted state.Tree // has the right rows for Work.Tables
	Common state.Tree // the state without the work of both sides
}

// heldStateBytes is how much memory the states of a rehearsal may take. Further nodes go to Site.Spill.
const heldStateBytes = 16 << 20

// outcome is what a migration has met in a run.
type outcome struct {
	before  state.Tree
	answers object.Hash
}

// Repeat works out the rows that the migrations make of both sides' work, for one part of [Work.Split]. It
// adds the tables to w.Tables that they turn out to write. bases are the merge bases.
func (s Site) Repeat(ctx context.Context, w *Work, bases []branch.Block) (out Repetition, _ error) {
	scratch, err := spill.NewStore(ctx, s.Ledger.Objects, s.Spill, heldStateBytes)
	if err != nil {
		return out, err
	}
	values := s.Writer
	s.Ledger, s.Writer = edit.WithWriter(s.Ledger, scratch), scratch
	r := &rehearsal{Site: s, Work: w, values: values}

	w.addLinkedTables()
	sides := w.listMigratingSides()
	common, err := r.findCommon(ctx, sides, bases)
	if err != nil {
		return out, err
	}
	out.Common = s.Ledger.State(common)
	if w.HasTwins() {
		out.Wanted, err = r.runWithTwins(ctx, common)
		return out, err
	}

	var results []state.Tree
	for _, side := range sides {
		wanted, err := r.run(ctx, w.heads[1-side], w.steps[side])
		if failure, ok := errors.AsType[*StatementError](err); ok {
			failure.Row, err = r.findFailingRow(ctx, side, out.Common)
			return out, cmp.Or[error](err, failure)
		}
		if err != nil {
			return out, err
		}
		results = append(results, wanted)
	}
	out.Wanted = results[0]
	return out, r.checkAgree(ctx, results)
}

// HasTwins reports whether both sides have run one migration.
func (w *Work) HasTwins() bool {
	return slices.ContainsFunc(w.steps[0], func(x *step) bool { return x.twin != nil })
}

// listMigratingSides returns the sides whose work must run.
func (w *Work) listMigratingSides() (sides []int) {
	for side, steps := range w.steps {
		if slices.ContainsFunc(steps, func(x *step) bool { return x.twin != nil || w.migrates(x) }) {
			sides = append(sides, side)
		}
	}
	return sides
}

// migrates reports whether a step does something to all rows of one of w.Tables.
func (w *Work) migrates(x *step) bool {
	return x.tables != nil || x.hasOp(func(op *operation.Op) bool { return isDefinition(op) && w.Tables[op.Table] })
}

// rehearsal runs work, and stores nothing in the repository but long values.
type rehearsal struct {
	Site
	*Work
	values  store.Writer // takes the long values that a merge will write
	isProof bool         // the run repeats what a side has done, and notes its outcomes
}

// findCommon returns a block on which the work of each of the sides gives that side's rows. It is a merge
// base, unless an earlier merge has left a part of the work out.
func (r *rehearsal) findCommon(ctx context.Context, sides []int, bases []branch.Block) (branch.Block, error) {
	candidates := slices.Clone(bases)
	if !r.start.IsZero() {
		candidates = []branch.Block{r.past.Header(r.start)}
	}
	for _, steps := range r.steps {
		if len(steps) == 0 {
			continue
		}
		began := r.past.Header(r.past.History().Before(steps[0].first().Tx))
		if !slices.ContainsFunc(candidates, func(b branch.Block) bool { return b.ID == began.ID }) {
			candidates = append(candidates, began)
		}
	}
	if err := r.past.Err(); err != nil {
		return branch.Block{}, err
	}

	for _, common := range candidates {
		if err := r.prove(ctx, sides, common); !errors.Is(err, ErrCannotRepeat) {
			return common, err
		}
	}
	return branch.Block{}, cannotRepeat("its statements do not explain its branch's rows")
}

func (r rehearsal) prove(ctx context.Context, sides []int, common branch.Block) error {
	r.isProof = true
	for _, side := range sides {
		proof, err := r.run(ctx, common, r.steps[side])
		if err != nil {
			return err
		}
		if err := r.checkAgree(ctx, []state.Tree{r.Ledger.State(r.heads[side]), proof}); err != nil {
			return err
		}
	}
	return nil
}

// checkAgree fails unless some states have the same rows in r.Tables.
func (r *rehearsal) checkAgree(ctx context.Context, results []state.Tree) error {
	for _, other := range results[1:] {
		differences, err := FindEffects(ctx, r.Tables, results[0], other)
		if err != nil {
			return err
		}
		if differences != nil {
			return cannotRepeat("the other side has changed its tables too, and the order matters")
		}
	}
	return nil
}

// runWithTwins runs both sides' work from their common block, and each pair of twins once. It prefers the
// target's twins, whose times and generated keys may be in use.
func (r *rehearsal) runWithTwins(ctx context.Context, common branch.Block) (state.Tree, error) {
	isOwn := func(x *step) bool { return x.twin == nil && r.migrates(x) }
	mustAgree := slices.ContainsFunc(r.steps[0], isOwn) && slices.ContainsFunc(r.steps[1], isOwn)
	var results []state.Tree
	var refusal error
	for side := range r.steps {
		steps, err := r.interleave(side)
		var wanted state.Tree
		if err == nil {
			wanted, err = r.run(ctx, common, steps)
		}
		switch {
		case errors.Is(err, ErrCannotRepeat) && !mustAgree:
			refusal = cmp.Or(refusal, err)
		case err != nil, !mustAgree:
			return wanted, err
		default:
			results = append(results, wanted)
		}
	}
	if refusal != nil {
		return state.Tree{}, refusal
	}
	return results[0], r.checkAgree(ctx, results)
}

// interleave returns the steps of both sides, with the twins of one. Between two twins, and after the last,
// migrations come last.
func (w *Work) interleave(side int) (all []*step, _ error) {
	own, other := w.steps[side], w.steps[1-side]
	for {
		at, otherAt := len(own), len(other)
		if i := slices.IndexFunc(own, func(x *step) bool { return x.twin != nil }); i >= 0 {
			at, otherAt = i, slices.Index(other, own[i].twin)
		}
		if slices.ContainsFunc(other[:otherAt], w.migrates) && !slices.ContainsFunc(own[:at], w.migrates) {
			all = slices.Concat(all, own[:at], other[:otherAt])
		} else {
			all = slices.Concat(all, other[:otherAt], own[:at])
		}
		if at == len(own) {
			return all, nil
		}

		dropped := other[otherAt]
		all, own, other = append(all, own[at]), own[at+1:], other[otherAt+1:]
		if dropped.isMixed && dropped.twin.first().Tx != dropped.first().Tx {
			return nil, cannotRepeat("both sides have run it, and other clients have written meanwhile")
		}
		if dropped.hasStrays || dropped.twin.hasStrays {
			return nil, cannotRepeat("both sides have run it, and the changes between its statements would count twice")
		}
		mayUseDrawn := func(x *step) bool {
			_, touches := w.findTouched(x, dropped.tables)
			return touches && x.twin == nil
		}
		if dropped.record != nil && dropped.twin.first().Tx != dropped.first().Tx && dropped.record.Draws() &&
			slices.ContainsFunc(other, mayUseDrawn) {
			return nil, cannotRepeat("both sides have run it, and go on with other generated values")
		}
	}
}

// run runs steps on a block.
func (r *rehearsal) run(ctx context.Context, on branch.Block, steps []*step) (tree state.Tree, err error) {
	if !r.isProof {
		steps = slices.DeleteFunc(slices.Clone(steps), func(x *step) bool { return x.twin == nil && r.IsGivenUp(x.first().Tx) })
	}
	tree = r.Ledger.State(on)
	for len(steps) > 0 {
		count := slices.IndexFunc(steps, r.migrates)
		switch count {
		case 0:
			count = 1
			tree, err = r.runMigration(ctx, on, tree, steps[0])
		case -1:
			count = len(steps)
			fallthrough
		default:
			tree, err = r.runTransactions(ctx, tree, steps[:count])
		}
		if err != nil {
			return tree, err
		}
		steps = steps[count:]
	}
	return tree, nil
}

// IsGivenUp reports whether a side has discarded a transaction of the other.
func (w *Work) IsGivenUp(tx cellmerge.Tx) bool {
	return slices.ContainsFunc(w.heads[:], func(b branch.Block) bool { return w.past.StatusAt(b.ID, tx).Said == cellmerge.GivenUp })
}

func (r *rehearsal) runMigration(ctx context.Context, on branch.Block, tree state.Tree, x *step) (state.Tree, error) {
	if r.isProof {
		x.proven.before = tree
	}
	if x.record == nil || x.record.Statements == nil || r.Repo.Opts.Repeater == nil {
		if err := r.checkSameRows(ctx, x, tree); err != nil {
			return tree, err
		}
		return r.runTransactions(ctx, tree, []*step{x})
	}

	req := plumbing.RepeatRequest{
		Ledger: r.Ledger, Head: withState(on, tree), Statements: x.record.Statements, FirstBytes: x.sizeBytes(),
		Nodes: r.Writer, Values: r.values,
	}
	if r.isProof {
		req.Values = r.Writer
	}
	done, err := r.Repo.Opts.Repeater.Repeat(ctx, r.Repo, req)
	if err != nil {
		return tree, cmp.Or[error](ctx.Err(), &StatementError{error: cannotRepeat(err.Error())})
	}
	if r.isProof {
		x.proven.answers = done.Answers
	}
	if done.Answers != x.proven.answers {
		return tree, cannotRepeat("one of its queries has another answer now")
	}

	after := state.New(r.Writer, done.Root)
	return after, state.Diff(ctx, tree, after, func(k, _, _ []byte) error { // a trigger or a cascade may write any table
		kind, id, _, err := key.Split(k)
		isData := err == nil && kind == key.KindRow && !x.constants[id] && !migration.RecordsVersions(id) && !display.IsInternal(id)
		if isData && !r.claim(id) {
			return cannotRepeat("it changes the table of another migration too")
		}
		return nil
	})
}

// withState returns a block as if it had another state.
func withState(b branch.Block, tree state.Tree) branch.Block {
	header := *b.Header
	header.State = tree.Root()
	return branch.Block{ID: b.ID, Header: &header}
}

// checkSameRows fails unless a migration without statements meets the rows that its author had.
func (r *rehearsal) checkSameRows(ctx context.Context, x *step, tree state.Tree) error {
	tables := x.tables
	if tables == nil { // it may fill or convert the tables that it defines
		tables = map[string]bool{}
		for op := range x.ops {
			if isDefinition(op) && r.Tables[op.Table] && slices.ContainsFunc(op.Fields, migration.ChangesRows) {
				tables[op.Table] = true
			}
		}
	}
	differences, err := FindEffects(ctx, tables, x.proven.before, tree)
	if err != nil {
		return err
	}
	if differences != nil {
		return cannotRepeat("its statements are not recorded")
	}
	return nil
}

// runTransactions runs steps as they were signed. A transaction that does not apply is the merge's own
// business, unless it is on one of r.Tables.
func (r *rehearsal) runTransactions(ctx context.Context, tree state.Tree, steps []*step) (state.Tree, error) {
	overlay, rows := branch.NewOverlay(ctx, r.Ledger.Runtime, tree), map[string][]byte{}
	flush := func() (err error) {
		var edits []state.Edit
		for _, k := range slices.Sorted(maps.Keys(rows)) {
			edits = append(edits, state.Edit{Key: []byte(k), Value: rows[k], Delete: rows[k] == nil})
		}
		tree, err = tree.Update(ctx, r.Writer, edits, 1)
		overlay, rows = branch.NewOverlay(ctx, r.Ledger.Runtime, tree), map[string][]byte{}
		return err
	}

	chunks, batch := branch.ChunkReader{Chain: r.Ledger.Chain}, branch.Batch{}
	for _, x := range steps {
		if x.first().Ops == nil { // a call; the proof fails if it matters
			continue
		}
		try := branch.WithNames(r.Ledger.Runtime, func(_ uint64, tx *object.Transaction, dict any) error {
			_, refused, err := overlay.Try(tx, dict)
			if err != nil {
				return err
			}
			if refused != nil && x.hasOp(func(op *operation.Op) bool { return r.Tables[op.Table] }) {
				return cannotRepeat("both sides have other changes to its rows")
			}
			for i := 0; refused == nil && i < len(overlay.Effects()); i++ {
				rows[string(overlay.Effects()[i].Key)] = bytes.Clone(overlay.RowAfter(i))
			}
			if len(rows) < branch.StageTransactions {
				return nil
			}
			return flush()
		})
		for _, c := range x.changes {
			if batch.ID != c.Batch {
				var err error
				if batch, err = r.Ledger.Batch(ctx, c.Batch); err != nil {
					return tree, err
				}
			}
			if err := chunks.Transactions(ctx, batch, c.Index, 1+x.followers[c.Tx].count, try); err != nil {
				return tree, err
			}
		}
	}
	err := flush()
	return tree, err
}

// FindEffects returns the writes that give some tables the rows of wanted, in a state that has others. It
// ignores the values of dropped columns and tables.
func FindEffects(ctx context.Context, tables map[string]bool, has, wanted state.Tree) (effects []execution.Effect, _ error) {
	for _, id := range slices.Sorted(maps.Keys(tables)) {
		schema, err := readSchemaOfTable(ctx, has, id)
		if err != nil {
			return nil, err
		}
		if schema.IsDropped() {
			continue
		}
		err = state.DiffWithin(ctx, has, wanted, migration.RowSpan(id), func(k, was, is []byte) error {
			old, now := readCells(was), readCells(bytes.Clone(is))
			fields := slices.DeleteFunc(roweffect.FieldNames(was, is), func(field string) bool {
				column, _ := schema.Column(field)
				return column.Dropped || value.Equal(old[field], now[field])
			})
			switch {
			case is == nil:
				effects = append(effects, execution.Effect{Key: bytes.Clone(k), Kind: execution.EffectDelete})
			case was == nil:
				effects = append(effects, execution.Effect{Key: bytes.Clone(k), Kind: execution.EffectPut, Row: bytes.Clone(is)})
			default:
				effects = append(effects, write(string(k), now, fields)...)
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return effects, nil
}

// TakeBackSchemas returns the writes that give the first of two heads the schemas of common again, for those
// of some tables that both heads have changed alike. After loosen, a table takes its old rows.
func TakeBackSchemas(
	ctx context.Context, tables map[string]bool, heads [2]state.Tree, common state.Tree,
) (loosen, restore []execution.Effect, _ error) {
	for _, id := range slices.Sorted(maps.Keys(tables)) {
		k, err := key.Schema(id)
		if err != nil {
			return nil, nil, err
		}
		own, errOwn := readSchema(ctx, heads[0], k)
		other, errOther := readSchema(ctx, heads[1], k)
		old, errOld := readSchema(ctx, common, k)
		if err := cmp.Or(errOwn, errOther, errOld); err != nil {
			return nil, nil, err
		}
		if len(old) == 0 || !maps.EqualFunc(own, other, value.Same) {
			continue
		}

		loose := cells{}
		for _, column := range old.ColumnIDs() {
			if field := table.TypePart.Field(column); !value.Same(own[field], old[field]) {
				defined, _ := own.Definition(column)
				untyped := defined
				untyped.Type, untyped.Digits = value.TypeAny, 0
				loose[field] = table.TypePart.Value(defined, untyped)
			}
		}
		var changed []string
		for _, field := range slices.Sorted(maps.Keys(own)) {
			if _, isRule := table.RuleID(field); isRule && old[field] == nil {
				loose[field] = nil
			} else if !value.Same(own[field], old[field]) {
				changed = append(changed, field)
			}
		}
		changed = append(changed, slices.DeleteFunc(slices.Collect(maps.Keys(old)), func(field string) bool { return own[field] != nil })...)
		loosen = append(loosen, write(string(k), loose, slices.Sorted(maps.Keys(loose)))...)
		restore = append(restore, write(string(k), cells(old), slices.Sorted(slices.Values(changed)))...)
	}
	return loosen, restore, nil
}
