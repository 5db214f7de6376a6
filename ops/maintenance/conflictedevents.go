package maintenance

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/branch/wal"
	"aergo/internal/hint"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/oplog"
	"aergo/repo/ref"
	"aergo/repo/words"
	"aergo/table"
	"aergo/table/value"
)

// Changes that were uncommitted when two machines went apart are on both. Each machine signs them in a batch
// of its own, so a merge applies them twice. That matters for an event: a transaction that adds to a number,
// or calls a contract. If left=-5 was pending, and the laptop has sold five more:
//
//	master            -5
//	master-recovered  -5 -5    and the repair commits +5
//
// So a repair finds the first occurrence of each shared event on every branch, keeps one of them, a committed
// one if possible, and takes back the others.

// An occurrence is a shared event on one branch.
type occurrence struct {
	content  string
	ordinal  int         // distinguishes shared events with the same content
	commit   object.Hash // zero if it is uncommitted
	index    uint64      // in its batch or pool
	position int         // in eventSearch.found
	ops      []table.Op  // nil for a call
}

// countSharedOnce takes back the repeated events of each pool that the logs have in common.
func (rj *repairJob) countSharedOnce(ctx context.Context, logs []logCopy) error {
	if len(logs) == 0 {
		return nil
	}
	shared := slices.MinFunc(logs, func(a, b logCopy) int { return len(a.shared) - len(b.shared) }).shared
	if len(shared) == 0 {
		return nil
	}
	var later []oplog.Entry
	for e, err := range rj.repo.Log.List(ctx) {
		if err != nil {
			return err
		}
		if e.N <= shared[0].N {
			break
		}
		later = append(later, e)
	}
	for _, log := range logs {
		later = append(later, log.entries...)
	}
	slices.SortStableFunc(later, func(a, b oplog.Entry) int { return cmp.Compare(a.N, b.N) })

	for _, end := range poolEndsIn(shared) {
		if err := rj.countPoolOnce(ctx, end, later); err != nil {
			rj.reportf("%s: changes that were uncommitted on both machines may count twice: %v", end.name, err)
		}
	}
	return ctx.Err()
}

// commitsIn returns the blocks that entries have made from the pool of a branch.
func commitsIn(entries []oplog.Entry, name ref.Name) (commits []object.Hash) {
	for _, e := range entries {
		for _, ch := range e.Refs {
			named, err := plumbing.ObjectsOfRef(ch.Name, ch.After)
			if err == nil && e.Verb == "commit" && ch.Name == "branches/"+string(name) && !slices.Contains(commits, named.Head) {
				commits = append(commits, named.Head)
			}
		}
	}
	return commits
}

// countChangesOf returns how many entries have changed a pool that was at end.
func countChangesOf(entries []oplog.Entry, end poolEnd) (n int) {
	for _, e := range entries {
		for _, ch := range e.Pools {
			var before wal.Position
			if ch.Name == string(end.name) && json.Unmarshal(ch.Before, &before) == nil && before == end.at {
				n++
			}
		}
	}
	return n
}

func (rj *repairJob) countPoolOnce(ctx context.Context, end poolEnd, later []oplog.Entry) error {
	r := rj.repo
	l, err := r.Ledger(ctx)
	if err != nil {
		return err
	}
	events, err := rj.readEvents(ctx, l, end)
	if err != nil || len(events) == 0 {
		return err
	}
	branches, err := r.Refs.Branches(ctx)
	if err != nil {
		return err
	}

	var searches []*eventSearch
	for _, b := range branches {
		isRecovered := slices.Contains(rj.recovered, b.Name)
		if b.Name != end.name && !strings.HasPrefix(string(b.Name), string(recoveredStem(end.name))) {
			continue
		}
		s := &eventSearch{branch: b, mayChange: isRecovered || b.Name == end.name, wanted: maps.Clone(events), setAfter: map[stateCell]int{}}
		if err := s.run(ctx, r, l, commitsIn(later, end.name)); err != nil {
			return err
		}
		searches = append(searches, s)
	}

	if len(searches) == 0 && countChangesOf(later, end) > 1 {
		rj.reportf("both machines have used the same stash, whose changes may count twice; check aergo log before you merge")
	}
	for i, repeated := range findRepeated(searches) {
		rj.takeBack(ctx, searches[i], repeated)
	}
	return nil
}

// readEvents counts, by content, the events that a pool had at an earlier position.
func (rj *repairJob) readEvents(ctx context.Context, l *branch.Ledger, end poolEnd) (map[string]int, error) {
	if end.at.LengthBytes == 0 {
		return nil, nil
	}
	data, err := rj.repo.PendingJournal(end.name).Read(end.at.File)
	if err != nil {
		return nil, err
	}
	pending := plumbing.PendingIn(loadPool(end.at, data[:min(int64(len(data)), max(end.at.LengthBytes, 0))]))
	if pending == nil {
		return nil, nil
	}
	events := map[string]int{}
	return events, edit.EachPending(ctx, l, pending, withOperations(func(_ uint64, content string, _ []table.Op) {
		if content != "" {
			events[content]++
		}
	}))
}

// withOperations returns a visitor of transactions that decodes them for fn. content is empty unless the
// transaction is an event, and does not depend on the chunk. ops is valid until fn returns.
func withOperations(fn func(index uint64, content string, ops []table.Op)) func(uint64, *object.Transaction, *object.Chunk) error {
	var decoder table.ChunkDecoder
	return func(index uint64, tx *object.Transaction, in *object.Chunk) error {
		if tx.Kind != object.TransactionOperations {
			fn(index, string(tx.Payload), nil)
			return nil
		}
		ops, err := decoder.Decode(tx, in)
		if err != nil {
			return err
		}
		var content []byte
		for _, op := range ops {
			for _, f := range op.Fields {
				if op.Code == table.Incr {
					content = fmt.Appendf(content, "%q%q%q", op.Key, f.Name, f.Value)
				}
			}
		}
		fn(index, string(content), ops)
		return nil
	}
}

// stateCell is a field of the row with a state key. An empty field stands for the whole row.
type stateCell struct{ row, field string }

// An eventSearch finds the shared events on one branch.
type eventSearch struct {
	branch    ref.Branch
	mayChange bool           // the branch is not left over from an earlier repair
	wanted    map[string]int // how many events of each content are still to be found
	found     []occurrence
	setAfter  map[stateCell]int // how many events precede the last write that is no increment
}

// run searches the commits that the branch contains, and then its pool.
func (s *eventSearch) run(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, commits []object.Hash) error {
	pool, err := r.LoadPending(ctx, s.branch)
	if err != nil {
		return err
	}
	pending, all := plumbing.PendingIn(pool), maps.Clone(s.wanted)
	for _, id := range commits {
		contains, err := r.IsAncestor(ctx, id, s.branch.Head)
		if err == nil && contains {
			err = s.searchCommit(ctx, l, id)
		}
		if err != nil {
			return err
		}
	}
	if pending == nil {
		return nil
	}
	if pending.Base != s.branch.Head { // the pool is of one machine, and the commits are of the other
		s.wanted = all
	}
	return edit.EachPending(ctx, l, pending, s.visitor(object.Hash{}))
}

func (s *eventSearch) searchCommit(ctx context.Context, l *branch.Ledger, id object.Hash) error {
	body, err := l.BodyOf(ctx, id)
	if err != nil || len(body.Entries) == 0 {
		return err
	}
	batch, err := l.Batch(ctx, body.Entries[0].Batch)
	if err != nil {
		return err
	}
	return l.Transactions(ctx, batch, 0, batch.Count, s.visitor(id))
}

func (s *eventSearch) visitor(commit object.Hash) func(uint64, *object.Transaction, *object.Chunk) error {
	return withOperations(func(index uint64, content string, ops []table.Op) {
		for _, op := range ops {
			switch op.Code {
			case table.Put:
				for _, f := range op.Fields {
					s.setAfter[stateCell{string(op.Key), f.Name}] = len(s.found)
				}
			case table.Insert, table.Replace, table.Del:
				s.setAfter[stateCell{row: string(op.Key)}] = len(s.found)
			}
		}
		if s.wanted[content] == 0 {
			return
		}

		s.wanted[content]--
		o := occurrence{content: content, ordinal: s.wanted[content], commit: commit, index: index, position: len(s.found)}
		for _, op := range ops {
			op.Key, op.Fields = slices.Clone(op.Key), slices.Clone(op.Fields)
			o.ops = append(o.ops, op)
		}
		s.found = append(s.found, o)
	})
}

// findRepeated returns, for each search, the occurrences that must not count.
func findRepeated(searches []*eventSearch) [][]occurrence {
	type event struct {
		content string
		ordinal int
	}
	seenIn, repeated := map[event][]object.Hash{}, make([][]occurrence, len(searches))
	for _, isPending := range []bool{false, true} {
		for i, s := range searches {
			for _, o := range s.found {
				e := event{o.content, o.ordinal}
				if o.commit.IsZero() != isPending || !isPending && slices.Contains(seenIn[e], o.commit) { // branches may share a commit
					continue
				}
				if len(seenIn[e]) > 0 {
					repeated[i] = append(repeated[i], o)
				}
				seenIn[e] = append(seenIn[e], o.commit)
			}
		}
	}
	return repeated
}

// canTakeBack reports whether taking o back changes nothing else. A committed call has no opposite, and a
// number that was set afterwards is no longer a sum.
func (s *eventSearch) canTakeBack(o occurrence) bool {
	for _, op := range o.ops {
		isSet := func(f table.Arg) bool { return s.setAfter[stateCell{string(op.Key), f.Name}] > o.position }
		if op.Code != table.Incr || s.setAfter[stateCell{row: string(op.Key)}] > o.position || slices.ContainsFunc(op.Fields, isSet) {
			return false
		}
	}
	return s.mayChange && (o.ops != nil || o.commit.IsZero())
}

// takeBack takes repeated events out of a branch, and reports the events that stay.
func (rj *repairJob) takeBack(ctx context.Context, s *eventSearch, repeated []occurrence) {
	name, count := s.branch.Name, func(all []occurrence) string { return words.Count(int64(len(all)), "change", "changes") }
	left := slices.DeleteFunc(slices.Clone(repeated), s.canTakeBack)
	taken := slices.DeleteFunc(slices.Clone(repeated), func(o occurrence) bool { return !s.canTakeBack(o) })
	if len(taken) > 0 {
		err := rj.repo.UpdateLocked(ctx, plumbing.RepairOp, func(c *plumbing.Change) error { return removeEvents(ctx, c, s.branch, taken) })
		if err != nil {
			rj.reportf("%s: %v", name, err)
			left = repeated
		} else {
			rj.reportf("%s: took back %s that both machines had, and that would count twice", name, count(taken))
		}
	}
	if len(left) == 0 {
		return
	}

	command := "aergo show " + left[0].commit.Short()
	if left[0].commit.IsZero() {
		command = "aergo checkout " + hint.Quote(string(name)) + ", then aergo diff"
	}
	rj.reportf("%s: %s that both machines had may count twice; before you merge, run %s", name, count(left), command)
}

// removeEvents drops the uncommitted events from the pool of b, and commits the opposites of the others. A
// revert would not do, since it deletes the rows that increments have created.
func removeEvents(ctx context.Context, c *plumbing.Change, b ref.Branch, events []occurrence) error {
	l, w, head, err := c.BeginOn(ctx, b.Head)
	if err != nil {
		return err
	}
	opposites, isDropped := branch.NewPendingBatch(head), map[uint64]bool{}
	for _, o := range events {
		if o.commit.IsZero() {
			isDropped[o.index] = true
		} else if err := cmp.Or(addOpposite(opposites, o.ops), opposites.CloseChunk(w, false)); err != nil {
			return err
		}
	}

	if len(isDropped) > 0 {
		pool, err := c.Repo.LoadPending(ctx, b)
		if err != nil {
			return err
		}
		rest, err := edit.FilterPending(ctx, l, w, pool.Pending,
			func(n uint64, _ *object.Transaction, _ *object.Chunk) (bool, error) { return !isDropped[n], nil })
		if err != nil {
			return err
		}
		c.Pools = append(c.Pools, plumbing.PoolEdit{Branch: b.Name, From: pool, Pending: rest, IsRewrite: true})
	}
	if opposites.Count() > 0 {
		req := edit.CommitRequest{Message: "Take back increments that two machines have committed"}
		head, _, err = edit.CommitPending(ctx, c, edit.Current{Branch: b, Head: head, Pending: opposites}, req)
		if err != nil {
			return err
		}
		if head, err = edit.EnforceOnHead(ctx, c, b, head, c.Repo.Sealer); err != nil {
			return err
		}
	}
	return edit.Advance(ctx, c, b, head.ID)
}

// addOpposite adds a transaction to p that subtracts the numbers which ops add.
func addOpposite(p *branch.PendingBatch, ops []table.Op) error {
	builder := table.NewBuilder(p.Open)
	for _, op := range ops {
		opposite := table.Op{Code: table.Incr, Table: op.Table, Tuple: op.Tuple}
		for _, f := range op.Fields {
			negated, err := value.AppendNegated(nil, f.Value)
			if err != nil {
				return err
			}
			opposite.Fields = append(opposite.Fields, table.Arg{Name: f.Name, Value: negated})
		}
		if err := builder.Add(&opposite); err != nil {
			return err
		}
	}
	p.Open.Add(&object.Transaction{Payload: builder.AppendPayload(nil)})
	return nil
}
