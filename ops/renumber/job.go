package renumber

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/branch/conflicts"
	"aergo/branch/runset"
	"aergo/internal/lists"
	"aergo/repo/object"
	"aergo/repo/store"
	"aergo/table/cellmerge"
)

// job compares two chains since their fork: theirs, on which the incoming transactions ran before, and ours.
type job struct {
	Checker
	ctx          context.Context
	fork, head   branch.Block // head is the last block of ours
	ours, theirs []stretch    // newest first
	tables       []string     // the tables that calls may write, sorted
	incoming     map[object.Hash][]object.Run
	seen         map[object.Hash]bool // the batches of theirs
	chunks       branch.ChunkReader
	hasGaps      bool // some of the history is missing or erased
}

// stretch is a part of a chain: a block, or a batch that runs on parent.
type stretch struct {
	parent, block branch.Block
	batch         branch.Batch
	skipped       uint64 // leading transactions of batch that the other chain's batch lacks
}

// use says that on theirs an incoming transaction, the user, has used a row that a call has created. creator
// is nil if the row was created in a gap of the history, or before it.
type use struct {
	row           string
	creator, user *footprint
}

// noteGap sets j.hasGaps and returns nil if err is about history that is missing or erased.
func (j *job) noteGap(err error) error {
	if j.IsLacking(err) || errors.Is(err, store.ErrNotFound) || errors.Is(err, errErased) {
		j.hasGaps = true
		return nil
	}
	return err
}

func (c Checker) newJob(ctx context.Context, theirs, ours branch.Block) (*job, error) {
	l := c.Ledger
	j := &job{Checker: c, ctx: ctx, head: ours, incoming: map[object.Hash][]object.Run{}, seen: map[object.Hash]bool{}}
	j.chunks.Chain = l.Chain
	for _, b := range []branch.Block{theirs, ours} {
		tables, err := l.Runtime.Written(branch.NewOverlay(ctx, l.Runtime, l.State(b)))
		if j.noteGap(err) != nil {
			return nil, err
		}
		j.tables = append(j.tables, tables...)
	}
	slices.Sort(j.tables)
	j.tables = slices.Compact(j.tables)

	for ours.ID != theirs.ID && len(j.tables) > 0 {
		b, chain := &ours, &j.ours
		if theirs.Height > ours.Height {
			b, chain = &theirs, &j.theirs
		}
		if b.Parent.IsZero() {
			break
		}
		parent, err := l.Block(ctx, b.Parent)
		if err != nil {
			j.fork = theirs
			return j, j.noteGap(err)
		}
		*chain = append(*chain, stretch{parent: parent, block: *b})
		*b = parent
	}
	j.fork = theirs
	return j, nil
}

// newBatchJob returns a job in which theirs ends with a batch, as its author saw it run.
func (c Checker) newBatchJob(ctx context.Context, batch branch.Batch, ours branch.Block) (*job, error) {
	mark, err := c.Ledger.Block(ctx, batch.Mark.Block)
	if err != nil {
		return nil, err
	}
	j, err := c.newJob(ctx, mark, ours)
	if err != nil {
		return nil, err
	}
	if len(j.tables) > 0 {
		j.theirs = slices.Insert(j.theirs, 0, stretch{parent: mark, batch: batch})
	}
	return j, nil
}

// readIncoming records the transactions that a block applies, or whose values it lists in a cell. Those that
// wait reach no row.
func (j *job) readIncoming(made branch.Block) error {
	body, err := j.Ledger.Body(j.ctx, made)
	if err != nil {
		return err
	}
	for _, e := range body.Entries {
		for _, run := range e.Runs {
			if run.Verdict != object.VerdictExcluded && run.Verdict != object.VerdictDropped {
				j.incoming[e.Batch] = append(j.incoming[e.Batch], run)
			}
		}
		for _, x := range e.Excluded {
			if !x.Reason.Conflict() && x.Reason != object.ReasonInherited {
				continue
			}
			status, err := conflicts.StatusOf(j.ctx, j.Ledger.State(made), cellmerge.Tx{Batch: e.Batch, Index: x.Index})
			if err != nil {
				return err
			}
			if !status.IsAbsent {
				j.incoming[e.Batch] = append(j.incoming[e.Batch], object.Run{First: x.Index, Count: 1})
			}
		}
	}
	for batch, runs := range j.incoming {
		j.incoming[batch] = runset.Union(runs)
	}
	return nil
}

// listBatches returns the batches of s, except those in a gap.
func (j *job) listBatches(s *stretch) (batches []branch.Batch, _ error) {
	if s.batch.Batch != nil {
		return []branch.Batch{s.batch}, nil
	}
	body, err := j.Ledger.Body(j.ctx, s.block)
	if err != nil {
		return nil, j.noteGap(err)
	}
	for i := range body.Entries {
		batch, err := j.Ledger.Batch(j.ctx, body.Entries[i].Batch)
		if err != nil {
			return batches, j.noteGap(err)
		}
		batches = append(batches, batch)
	}
	return batches, nil
}

// check returns an *Error for the uses that reach another row on ours.
func (j *job) check() error {
	astray, err := j.findAstray()
	if err != nil {
		return err
	}
	return joinErrors(astray)
}

// findAstray returns the uses that reach another row on ours, oldest first.
func (j *job) findAstray() ([]*Error, error) {
	if has, err := j.hasCalls(); err != nil || !has {
		return nil, err
	}
	uses, err := j.findUses()
	if err != nil || len(uses) == 0 {
		return nil, err
	}
	here, err := j.traceOurs(uses)
	if err != nil {
		return nil, err
	}

	slices.SortFunc(uses, func(a, b use) int { return cmp.Or(b.user.age-a.user.age, strings.Compare(a.row, b.row)) })
	var all []*Error
	for _, u := range uses {
		found := &Error{Tx: u.user.tx, Before: u.user.before, was: u.row, commit: j.commitOf(u.user.after)}
		found.isUnknown = u.creator == nil || j.hasGaps && here[u.creator.tx].rows == nil
		var isAstray bool
		if found.isUnknown {
			isAstray, err = j.compareContents(u)
		} else {
			found.now, isAstray, err = j.compare(u, here[u.creator.tx], here[u.user.tx])
		}
		if err != nil {
			return nil, err
		}
		if isAstray {
			all = append(all, found)
		}
	}
	return all, nil
}

// findAstrayAtMarks checks the incoming transactions that theirs has not simply applied, such as the loser of
// a conflict. They may have left no trace there, and yet take effect on ours. So their rows are those that
// their authors saw.
func (j *job) findAstrayAtMarks() (all []*Error, _ error) {
	for i := range j.theirs {
		body, err := j.Ledger.Body(j.ctx, j.theirs[i].block)
		if err != nil {
			return all, j.noteGap(err)
		}
		for _, e := range body.Entries {
			untraced := lists.Filter(e.Runs, func(run object.Run) bool { return run.Verdict != object.VerdictApplied })
			untraced = runset.Subtract(untraced, runset.Subtract(untraced, j.incoming[e.Batch]))
			if len(untraced) == 0 {
				continue
			}
			astray, err := j.findAstrayAtMark(e.Batch, untraced)
			if j.noteGap(err) != nil {
				return nil, err
			}
			all = append(all, astray...)
		}
	}
	return all, nil
}

func (j *job) findAstrayAtMark(id object.Hash, runs []object.Run) ([]*Error, error) {
	batch, err := j.Ledger.Batch(j.ctx, id)
	if err != nil {
		return nil, err
	}
	atMark, err := j.newBatchJob(j.ctx, batch, j.head)
	if err != nil {
		return nil, err
	}
	atMark.incoming[id] = runs
	return atMark.findAstray()
}

// hasCalls reports whether theirs has a call. That is much faster to find out than to execute its blocks.
func (j *job) hasCalls() (bool, error) {
	stopAtCall := func(_ uint64, tx *object.Transaction, _ *object.Chunk) error {
		if tx.Kind == object.TransactionCall {
			return errFound
		}
		return nil
	}
	for i := range j.theirs {
		batches, err := j.listBatches(&j.theirs[i])
		for k := 0; k < len(batches) && err == nil; k++ {
			err = j.chunks.Transactions(j.ctx, batches[k], 0, batches[k].Count, stopAtCall)
		}
		if errors.Is(err, errFound) {
			return true, nil
		}
		if j.noteGap(err) != nil {
			return false, err
		}
	}
	return false, nil
}

// findUses walks theirs backwards. It executes the blocks that have incoming transactions, and those that
// create a row which such a transaction uses.
func (j *job) findUses() (uses []use, _ error) {
	users, untraced, age := map[string][]*footprint{}, map[object.Hash]*stretch{}, 0
	for i := range j.theirs {
		s := &j.theirs[i]
		batches, err := j.listBatches(s)
		if err != nil {
			return nil, err
		}
		isWanted := s.batch.Batch != nil
		for _, batch := range batches {
			j.seen[batch.ID] = true
			isWanted = isWanted || j.incoming[batch.ID] != nil
		}
		if !isWanted && len(users) > 0 {
			isWanted, err = j.hasNewRow(s.parent, s.block, func(row string) bool { return users[row] != nil })
			if err != nil {
				return nil, err
			}
		}
		if !isWanted {
			continue
		}

		// A merge takes only the batches of a clone's blocks, so these blocks need not be valid here.
		footprints, err := j.trace(s)
		if j.noteGap(err) != nil && !errors.Is(err, branch.ErrInvalid) {
			return nil, err
		}
		for k := 0; k < len(batches) && err != nil; k++ {
			untraced[batches[k].ID] = s
		}
		for _, f := range slices.Backward(footprints) {
			age++
			f.age = age
			uses = append(uses, f.takeUses(users)...)
			if !runset.Has(j.incoming[f.tx.Batch], f.tx.Index) {
				continue
			}
			for row, how := range f.rows {
				if how != created {
					users[row] = append(users[row], f)
				}
			}
		}
	}

	for row, all := range users {
		for i := 0; i < len(all) && j.hasGaps; i++ {
			uses = append(uses, use{row: row, user: all[i]})
		}
	}
	more, err := j.findUntracedUses(untraced)
	return append(uses, more...), err
}

// findUntracedUses returns the rows that incoming transactions use on ours, if they cannot be traced on
// theirs. untraced holds the stretches that have them, by batch.
func (j *job) findUntracedUses(untraced map[object.Hash]*stretch) (uses []use, _ error) {
	if len(untraced) == 0 || len(j.ours) == 0 {
		return nil, nil
	}
	last := &j.ours[0]
	if pending := &j.ours[len(j.ours)-1]; pending.batch.Batch != nil {
		last, untraced[pending.batch.ID] = pending, untraced[j.theirs[0].batch.ID]
	}
	footprints, err := j.trace(last)
	for i, f := range footprints {
		s := untraced[f.tx.Batch]
		if s == nil {
			continue
		}
		f.before, f.after, f.age = s.parent.ID, s.block.ID, math.MaxInt32-i
		for row, how := range f.rows {
			if how != created {
				uses = append(uses, use{row: row, user: f})
			}
		}
	}
	return uses, j.noteGap(err)
}

// traceOurs returns the footprints on ours of the transactions in uses. A call that was signed again stands
// for its originals.
func (j *job) traceOurs(uses []use) (map[branch.TxID]footprint, error) {
	isWanted := map[object.Hash]bool{}
	for _, u := range uses {
		if u.creator != nil {
			isWanted[u.creator.tx.Batch], isWanted[u.user.tx.Batch] = true, true
		}
	}

	isOrReplacesWanted := func(b branch.Batch) bool {
		return isWanted[b.ID] || slices.ContainsFunc(b.Originals(), func(o object.Original) bool { return isWanted[o.Batch] })
	}

	here := map[branch.TxID]footprint{}
	for i := len(j.ours) - 1; i >= 0 && len(isWanted) > 0; i-- {
		batches, err := j.listBatches(&j.ours[i])
		var footprints []*footprint
		if slices.ContainsFunc(batches, isOrReplacesWanted) {
			footprints, err = j.trace(&j.ours[i])
		}
		if j.noteGap(err) != nil {
			return nil, err
		}
		for _, f := range footprints {
			here[f.tx] = *f
			for _, o := range f.batch.Originals() {
				here[branch.TxID{Batch: o.Batch, Index: o.Index}] = *f
			}
		}
	}
	return here, nil
}
