package renumber

import (
	"context"
	"errors"
	"slices"

	"aergo/branch"
	"aergo/branch/runset"
	"aergo/repo/object"
	"aergo/repo/store"
)

// job compares two chains since their fork: theirs, on which the incoming transactions ran before, and ours.
type job struct {
	Checker
	ctx          context.Context
	fork         branch.Block
	ours, theirs []stretch // newest first
	tables       []string  // the tables that calls may write, sorted
	incoming     map[object.Hash][]object.Run
	seen         map[object.Hash]bool // the batches of theirs
	chunks       branch.ChunkReader
}

// stretch is a part of a chain: a block, or a batch that runs on parent.
type stretch struct {
	parent, block branch.Block
	batch         branch.Batch
	skipped       uint64 // leading transactions of batch that the other chain's batch lacks
}

// use says that on theirs an incoming transaction, the user, has used a row that a call has created.
type use struct {
	row           string
	creator, user *footprint
}

// ignoreUnknowable returns nil if err is about history that is missing or erased, and so cannot be compared.
func (c Checker) ignoreUnknowable(err error) error {
	if c.IsLacking(err) || errors.Is(err, store.ErrNotFound) || errors.Is(err, errErased) {
		return nil
	}
	return err
}

func (c Checker) newJob(ctx context.Context, theirs, ours branch.Block) (*job, error) {
	l := c.Ledger
	j := &job{Checker: c, ctx: ctx, incoming: map[object.Hash][]object.Run{}, seen: map[object.Hash]bool{}}
	j.chunks.Chain = l.Chain
	for _, b := range []branch.Block{theirs, ours} {
		tables, err := l.Runtime.Written(branch.NewOverlay(ctx, l.Runtime, l.State(b)))
		if c.ignoreUnknowable(err) != nil {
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
			return j, c.ignoreUnknowable(err)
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
	j.theirs = slices.Insert(j.theirs, 0, stretch{parent: mark, batch: batch})
	return j, nil
}

// readIncoming records the transactions that a block applies. Those that wait are listed, and reach no row.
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
	}
	for batch, runs := range j.incoming {
		j.incoming[batch] = runset.Union(runs)
	}
	return nil
}

func (j *job) listBatches(s *stretch) (batches []object.Hash, _ error) {
	if s.batch.Batch != nil {
		return []object.Hash{s.batch.ID}, nil
	}
	body, err := j.Ledger.Body(j.ctx, s.block)
	if err != nil {
		return nil, j.ignoreUnknowable(err)
	}
	for i := range body.Entries {
		batches = append(batches, body.Entries[i].Batch)
	}
	return batches, nil
}

// check returns an *Error for the first use that reaches another row on ours.
func (j *job) check() error {
	uses, err := j.findUses()
	if err != nil || len(uses) == 0 {
		return err
	}
	here, err := j.traceOurs(uses)
	if err != nil {
		return j.ignoreUnknowable(err)
	}

	slices.SortStableFunc(uses, func(a, b use) int { return b.user.age - a.user.age })
	for _, u := range uses {
		now, isAstray, err := j.compare(u, here[u.creator.tx], here[u.user.tx])
		if err != nil {
			return err
		}
		if isAstray {
			return &Error{Tx: u.user.tx, Before: u.user.before, Fork: j.fork.ID, was: u.row, now: now}
		}
	}
	return nil
}

// findUses walks theirs backwards. It executes the blocks that have incoming transactions, and those that
// create a row which such a transaction uses.
func (j *job) findUses() (uses []use, _ error) {
	users, age := map[string][]*footprint{}, 0
	for i := range j.theirs {
		s := &j.theirs[i]
		batches, err := j.listBatches(s)
		if err != nil {
			return nil, err
		}
		isWanted := s.batch.Batch != nil
		for _, batch := range batches {
			j.seen[batch] = true
			isWanted = isWanted || j.incoming[batch] != nil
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
		if j.ignoreUnknowable(err) != nil && !errors.Is(err, branch.ErrInvalid) {
			return nil, err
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
	return uses, nil
}

// traceOurs returns the footprints on ours of the transactions in uses.
func (j *job) traceOurs(uses []use) (map[branch.TxID]footprint, error) {
	isWanted := map[object.Hash]bool{}
	for _, u := range uses {
		isWanted[u.creator.tx.Batch], isWanted[u.user.tx.Batch] = true, true
	}

	here := map[branch.TxID]footprint{}
	for _, s := range slices.Backward(j.ours) {
		batches, err := j.listBatches(&s)
		if err != nil {
			return nil, err
		}
		if !slices.ContainsFunc(batches, func(b object.Hash) bool { return isWanted[b] }) {
			continue
		}
		footprints, err := j.trace(&s)
		if err != nil {
			return nil, err
		}
		for _, f := range footprints {
			here[f.tx] = *f
		}
	}
	return here, nil
}
