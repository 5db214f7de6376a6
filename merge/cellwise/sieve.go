package cellwise

import (
	"bytes"
	"errors"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/branch/ancestry"
	"aergo/consensus/directory"
	"aergo/internal/lists"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/operation"
)

// The planner holds its transactions and their rows in memory, although it does nothing about most of those
// of a large merge: they are plain, and run as they are. So a merge of more transactions than fit one window
// is first sifted. The sieve divides the keys into windows, classifies the rows of one window at a time by
// the steps of plain.go (window.go), and remembers only which transactions have passed. The planner reads the
// others. A trial that needs plain transactions too reads them as it goes (stream.go).
//
// A transaction passes if it has never waited, its rows are plain, and all other incoming transactions on
// these rows pass too.
//
// The invariant is that the planner gives the same Reconciliation as if it had read everything; the tests
// compare the two. So the sieve may keep too much, but must ask history nothing that the planner would not:
// the block records how far back a merge has read. A later step may contest a row that has passed, as a hold,
// a new default or a rule does. The merge is then planned again with a sieve that keeps this row.

const (
	// windowOperations is the usual number of incoming operations in a window.
	windowOperations = branch.StageTransactions
	// samplesPerWindow is the number of keys of each window from which the bounds are chosen.
	samplesPerWindow = 64
	// maxRereads bounds how often the sieve reads a transaction on average. Transactions that are not in the
	// order of their keys are read for each window, and so get larger windows.
	maxRereads = 8
	// maxSiftings is the number of attempts after which a merge is planned without a sieve.
	maxSiftings = 4
)

// A mesh says how to sift a merge. The zero mesh lets nothing pass.
type mesh struct {
	window   int             // the number of operations in a window
	kept     map[string]bool // rows that must not pass
	shared   map[string]bool // tables whose changed rows other transactions read; see stream.go
	attempts int

	sparesNothing bool // see spared.go
}

// A mark is what the sieve knows of an incoming transaction. Each window may add to it.
type mark uint8

const (
	markKept     mark = 1 << iota // it has not passed
	markUntried                   // no window has run it, so a trial has to
	markFollowed                  // a later transaction has one of its rows
)

func (m mark) hasPassed() bool { return m&markKept == 0 }

// A piece is a run of transactions within one chunk.
type piece struct {
	span            *branch.Span // nil for transactions of the target
	batch           branch.Batch
	first, count    uint64
	least, greatest []byte // the keys of its operations; nil if it has none
	operations      int
	hasGroups       bool // it has a transaction of several operations

	marks []mark // for each incoming transaction
	// overwrites has the number of operations for which overwritesInGroup holds, for each transaction that
	// has passed. It is nil without groups.
	overwrites []int32
}

func (c *piece) markOf(tx cellmerge.Tx) *mark { return &c.marks[tx.Index-c.first] }

func (c *piece) end() uint64 { return c.first + c.count }

func (c *piece) follows(before *piece) bool {
	return c.batch.ID == before.batch.ID && c.first == before.end()
}

func (c *piece) hasKept() bool {
	return slices.ContainsFunc(c.marks, func(m mark) bool { return !m.hasPassed() })
}

func (c *piece) overlaps(keys state.Span) bool {
	return c.least != nil && bytes.Compare(c.greatest, keys.From) >= 0 && (keys.To == nil || bytes.Compare(c.least, keys.To) < 0)
}

func isWithin(k []byte, keys state.Span) bool {
	return bytes.Compare(k, keys.From) >= 0 && (keys.To == nil || bytes.Compare(k, keys.To) < 0)
}

// sieve records which incoming transactions have passed.
type sieve struct {
	*mesh
	pieces  []piece                  // the incoming transactions, in order
	byBatch map[object.Hash][]*piece // the same
	opaque  []piece                  // the target's batches that may hide a change; see planner.opaqueBlocks
	windows []state.Span             // they cover all keys
	isHeld  map[cellmerge.Tx]bool
	joins   bool // the windows call joinSides

	// These describe all incoming transactions.
	tables       map[string]bool // the tables of their operations
	defined      map[string]bool // the tables whose schemas they change
	hasDeletions bool
	hasCalls     bool
	mayCallAll   bool // they change a contract or revert a call, so that mayBeCalled may hold for any table

	replaced     map[string]bool // the rows of referenced tables that the target has replaced
	hasReference bool            // a row is kept for its reference
	callable     map[string]bool
	foreignKeys  map[string][]*foreignKey
	tried        map[string]bool // the tables whose single operations the windows run

	// These are what the planner needs to know of the rows that have passed.
	opaqueBlocks     map[object.Hash]ancestry.Block
	unaccounted      []string
	hasPlainDeletion bool

	// isTooCoarse is set once the planner has needed something that has passed. Its result is then void.
	isTooCoarse bool
}

// sift returns the sieve for the incoming transactions, or nil if the planner must read them all.
func (p *planner) sift(spans []branch.Span, m *mesh) *sieve {
	count := branch.CountTransactions(spans)
	if m.window == 0 || len(p.common) != 1 || count <= m.window && !mayHaveLargeGroups(spans, m.window) {
		return nil
	}
	s := &sieve{mesh: m, tables: map[string]bool{}, defined: map[string]bool{}, opaqueBlocks: map[object.Hash]ancestry.Block{}}
	if !s.noteHolds(p.Holds, count) {
		return nil
	}
	samples, operations := s.surveySource(p, spans, max(m.window/samplesPerWindow, 1))
	if p.err != nil {
		return s // so that mesh.refine tries without it
	}
	if operations <= m.window {
		return nil
	}
	s.surveyTarget(p)
	s.surveyTables(p)
	s.chooseWindows(samples, min(m.window, samplesPerWindow))
	s.joins = !s.hasCalls && p.mayJoin(operations, m.window) && s.rereadsAtMost(maxRereads/2, p.targetPieces)

	for i := 0; i < len(s.windows) && p.err == nil; i++ {
		s.siftWindow(p, s.windows[i])
	}
	p.targetPieces = nil // the rows that are kept have yet to meet them
	s.spreadKept(p)
	return s
}

// mayHaveLargeGroups reports whether spans have so many chunks that even a few transactions may fill a
// window. It assumes operations of 32 bytes.
func mayHaveLargeGroups(spans []branch.Span, window int) bool {
	const perChunk = object.ChunkTargetBytes / 32
	count, isCounted := uint64(0), map[object.Hash]bool{}
	for i := range spans {
		b := spans[i].Batch
		for j := 0; !isCounted[b.ID] && j < len(b.Chunks)-1; j++ { // the last may be almost empty
			n := b.Chunks[j].Count
			if 2*n <= perChunk { // otherwise there is no room for two operations each
				n = perChunk
			}
			count += n
		}
		isCounted[b.ID] = true
	}
	return count > uint64(window)
}

// A visitor is called with a transaction, its operations, and the piece that ends with it so far.
type visitor func(*piece, cellmerge.Tx, *object.Transaction, []operation.Op)

// survey appends the pieces of some transactions, and calls visit, if not nil, for each transaction.
func (p *planner) survey(pieces *[]piece, all piece, visit visitor) {
	var last *object.Chunk
	var dict any
	add := func(index uint64, tx *object.Transaction, chunk *object.Chunk) error {
		if chunk != last {
			last, dict = chunk, p.ledger.Runtime.Prepare(chunk.Names)
			*pieces = append(*pieces, piece{span: all.span, batch: all.batch, first: index})
		}
		c := &(*pieces)[len(*pieces)-1]
		c.count++
		p.hasMarks = p.hasMarks || !tx.IsOrdinary()
		p.withOperations(tx, dict, func(ops []operation.Op) {
			for i := range ops {
				c.cover(ops[i].Key)
			}
			c.operations += len(ops)
			c.hasGroups = c.hasGroups || len(ops) > 1
			if visit != nil {
				visit(c, cellmerge.Tx{Batch: all.batch.ID, Index: index}, tx, ops)
			}
		})
		return p.err
	}
	p.fail(p.chunks.Transactions(p.ctx, all.batch, all.first, all.count, add))
}

func (c *piece) cover(k []byte) {
	if c.least == nil || bytes.Compare(k, c.least) < 0 {
		c.least = append(c.least[:0], k...)
	}
	if bytes.Compare(k, c.greatest) > 0 {
		c.greatest = append(c.greatest[:0], k...)
	}
}

// surveySource finds the pieces of the incoming transactions, and keeps those that cannot pass whatever their
// rows. It returns the key of every stride-th operation, and the number of operations.
func (s *sieve) surveySource(p *planner, spans []branch.Span, stride int) (samples [][]byte, count int) {
	hasWaited := func(b *blockView, tx cellmerge.Tx) bool {
		status := p.status(b, tx)
		return status.Round > 0 || status.IsAbsent
	}
	for i := range spans {
		span := &spans[i]
		isApplied := span.Verdict == object.VerdictApplied && p.Directory.KeyState(span.Batch.Actor()) != directory.Revoked
		visit := func(c *piece, id cellmerge.Tx, tx *object.Transaction, ops []operation.Op) {
			s.hasCalls, s.mayCallAll = s.hasCalls || p.runsAgain(tx), s.mayCallAll || p.revertsCall(tx)
			mayPass := isApplied && len(ops) > 0 && tx.IsOrdinary() && !s.isHeld[id] && !hasWaited(p.ours, id) && !hasWaited(p.theirs, id)
			for j := range ops {
				mayPass = s.admit(&ops[j]) && mayPass
				count++
				if count%stride == 0 {
					samples = append(samples, bytes.Clone(ops[j].Key))
				}
			}
			c.marks = append(c.marks, 0)
			if !mayPass {
				*c.markOf(id) = markKept
			}
		}
		p.survey(&s.pieces, piece{span: span, batch: span.Batch, first: span.First, count: span.Count}, visit)
	}

	s.byBatch = map[object.Hash][]*piece{}
	for i := range s.pieces {
		c := &s.pieces[i]
		s.byBatch[c.batch.ID] = append(s.byBatch[c.batch.ID], c)
		if c.hasGroups {
			c.overwrites = make([]int32, c.count)
		}
	}
	return samples, count
}

// admit takes note of an incoming operation. It returns false for a change of a schema or a contract.
func (s *sieve) admit(op *operation.Op) bool {
	if !s.tables[op.Table] {
		s.tables[op.Table] = true
	}
	s.hasDeletions = s.hasDeletions || op.Code == operation.Del
	if key.Kind(op.Key[0]) != key.KindRow {
		s.defined[op.Table] = true
		return false
	}
	s.mayCallAll = s.mayCallAll || op.Table == table.ContractTable
	return op.Table != table.ContractTable
}

// noteHolds fills s.isHeld. The counts of holds are not verified yet, so it reports whether there are at most
// limit transactions.
func (s *sieve) noteHolds(holds []object.Hold, limit int) bool {
	s.isHeld = map[cellmerge.Tx]bool{}
	for i := range holds {
		for _, item := range holds[i].Items {
			if item.Count > uint64(limit) {
				return false
			}
			limit -= int(item.Count)
			for n := range item.Count {
				s.isHeld[cellmerge.Tx{Batch: item.Batch, Index: item.First + n}] = true
			}
		}
	}
	return true
}

// surveyTarget finds the pieces of all batches that contestHiddenChanges may read, in its order.
func (s *sieve) surveyTarget(p *planner) {
	for _, batch := range p.batchesOf(p.opaqueBlocks(nil)) {
		p.survey(&s.opaque, piece{batch: batch, count: batch.Count}, nil)
	}
}

// surveyTables finds out what contracts and rules have to do with the tables.
func (s *sieve) surveyTables(p *planner) {
	s.callable, s.foreignKeys, s.tried = p.findCallable().tables, p.readForeignKeys(), map[string]bool{}
	if s.hasCalls {
		maps.Copy(s.shared, s.callable)
	}
	mayNeedTrial := s.hasDeletions || len(s.defined) > 0 || s.mayCallAll
	parents := map[string]bool{}
	for name := range s.tables {
		mayNeedTrial = mayNeedTrial || p.mayRefuseRowsOf(name)
		for _, rule := range s.foreignKeys[name] {
			s.shared[rule.parent], parents[rule.parent] = true, true
		}
	}
	if len(parents) > 0 {
		s.replaced = p.findReplacedOnTarget(parents)
	}
	if !mayNeedTrial || s.hasCalls || p.Resolving != nil {
		return
	}
	for name := range s.tables {
		if !s.defined[name] && !s.shared[name] && !p.hasRules(name) {
			s.tried[name] = true
		}
	}
}

// findReplacedOnTarget returns the rows of some tables that the target's new transactions replace as a whole.
func (p *planner) findReplacedOnTarget(tables map[string]bool) map[string]bool {
	rows := map[string]bool{}
	p.surveyOnlyOnTarget(func(_ *piece, _ cellmerge.Tx, _ *object.Transaction, ops []operation.Op) {
		for i := range ops {
			if ops[i].Code == operation.Replace && tables[ops[i].Table] {
				rows[string(ops[i].Key)] = true
			}
		}
	})
	return rows
}

// surveyOnlyOnTarget is survey for the transactions that the target has and the source lacks.
func (p *planner) surveyOnlyOnTarget(visit visitor) (pieces []piece) {
	p.eachRunOnlyIn(p.ours, p.theirs, func(batch object.Hash, run object.Run) {
		p.survey(&pieces, piece{batch: p.batch(batch), first: run.First, count: run.Count}, visit)
	})
	return pieces
}

// chooseWindows ends a window at every step-th sample, or at fewer if the pieces would be read too often.
func (s *sieve) chooseWindows(samples [][]byte, step int) {
	slices.SortFunc(samples, bytes.Compare)
	for ; ; step *= 2 {
		s.windows = []state.Span{{}}
		for i := step; i < len(samples); i += step {
			if last := &s.windows[len(s.windows)-1]; !bytes.Equal(last.From, samples[i]) {
				last.To = samples[i]
				s.windows = append(s.windows, state.Span{From: samples[i]})
			}
		}
		if s.rereadsAtMost(maxRereads, slices.Concat(s.pieces, s.opaque)) {
			return
		}
	}
}

// rereadsAtMost reports whether the windows read the transactions of pieces at most so often on average.
func (s *sieve) rereadsAtMost(times uint64, pieces []piece) bool {
	var count, reads uint64
	for _, c := range pieces {
		count += c.count
		for _, keys := range s.windows {
			if c.overlaps(keys) {
				reads += c.count
			}
		}
	}
	return reads <= times*count
}

// eachWithin calls fn for the transactions of the pieces that may have an operation on one of keys.
func (p *planner) eachWithin(pieces []piece, keys state.Span, fn func(*piece, *incomingTx, []operation.Op)) {
	var in incomingTx
	for at := 0; at < len(pieces); at++ {
		if !pieces[at].overlaps(keys) {
			continue
		}
		last := at // adjacent pieces are read in one go, so that their chunks are read ahead
		for last+1 < len(pieces) && pieces[last+1].follows(&pieces[last]) && pieces[last+1].overlaps(keys) {
			last++
		}
		visit := func(ops []operation.Op) { fn(&pieces[at], &in, ops) }
		c := &pieces[at]
		p.eachTransaction(&p.chunks, c.batch, c.first, pieces[last].end()-c.first, func(id cellmerge.Tx, tx *object.Transaction, dict any) {
			if id.Index == pieces[at].end() {
				at++
			}
			in = incomingTx{Tx: id, span: pieces[at].span, tx: tx, dict: dict}
			p.withOperations(tx, dict, visit)
		})
	}
}

// detach returns a copy of tx that does not keep its whole chunk in memory.
func detach(tx *object.Transaction) *object.Transaction {
	own := *tx
	own.Payload, own.FeePayer, own.Extensions = bytes.Clone(tx.Payload), bytes.Clone(tx.FeePayer), slices.Clone(tx.Extensions)
	for i := range own.Extensions {
		own.Extensions[i].Data = bytes.Clone(own.Extensions[i].Data)
	}
	return &own
}

// errEntangled ends a sifting that has cost too much.
var errEntangled = errors.New("the transactions are entangled")

// spreadKept is spreadContested for the sieve, whose windows see only a part of a transaction. It keeps all
// transactions that share a row with a kept group.
func (s *sieve) spreadKept(p *planner) {
	rows := map[string]bool{}
	var fresh piece // covers the rows that have been added since the last round began
	add := func(ops []operation.Op) {
		for i := 0; i < len(ops) && len(ops) > 1; i++ {
			if !rows[string(ops[i].Key)] {
				rows[string(ops[i].Key)] = true
				fresh.cover(ops[i].Key)
			}
		}
	}
	groups := slices.DeleteFunc(slices.Clone(s.pieces), func(c piece) bool { return !c.hasGroups || !c.hasKept() })
	p.eachWithin(groups, state.Span{}, func(c *piece, in *incomingTx, ops []operation.Op) {
		if !c.markOf(in.Tx).hasPassed() {
			add(ops)
		}
	})

	isKept := func(op operation.Op) bool { return rows[string(op.Key)] }
	for round := 0; fresh.least != nil && p.err == nil; round++ {
		if round == maxRereads {
			p.fail(errEntangled)
			return
		}
		keys := fresh.keys()
		fresh = piece{}
		p.eachWithin(s.pieces, keys, func(c *piece, in *incomingTx, ops []operation.Op) {
			if m := c.markOf(in.Tx); m.hasPassed() && slices.ContainsFunc(ops, isKept) {
				*m |= markKept
				add(ops)
			}
		})
	}
}

// keys returns the span from the least to the greatest key.
func (c *piece) keys() state.Span {
	return state.Span{From: c.least, To: append(slices.Clip(c.greatest), 0)}
}

// findPassed returns the piece of tx if that is incoming and has passed, and otherwise nil. s may be nil.
func (s *sieve) findPassed(tx cellmerge.Tx) *piece {
	if s == nil {
		return nil
	}
	return lists.First(s.byBatch[tx.Batch], func(c *piece) bool {
		return tx.Index >= c.first && tx.Index-c.first < c.count && c.markOf(tx).hasPassed()
	})
}

// demandKept notes that rows were contested from the start, which the windows had to know. s may be nil.
func (s *sieve) demandKept(rows []string) {
	if s != nil && slices.ContainsFunc(rows, func(row string) bool { return !s.kept[row] }) {
		s.isTooCoarse = true
	}
}

// isVoid reports whether the merge has to be planned again. s may be nil.
func (s *sieve) isVoid() bool { return s != nil && s.isTooCoarse }

// refine changes m for the next attempt, after the one of p has lacked something.
func (m *mesh) refine(p *planner) {
	if p.err == nil && !p.sieve.isVoid() {
		m.sparesNothing = true
		return
	}
	m.attempts++
	if m.attempts == maxSiftings || !p.sieve.isVoid() { // an error may concern data that only the short paths read
		*m = mesh{}
		return
	}
	maps.Copy(m.kept, p.contested)
}

// contestsPassedRow reports whether p.contested has the row of a transaction that has passed.
func (p *planner) contestsPassedRow() (isFound bool) {
	var unread piece
	for row := range p.contested {
		if p.findRow(row) == nil && key.Kind(row[0]) == key.KindRow {
			unread.cover([]byte(row))
		}
	}
	if unread.least == nil {
		return false
	}
	isContested := func(op operation.Op) bool { return p.contested[string(op.Key)] }
	p.eachWithin(p.sieve.pieces, unread.keys(), func(c *piece, in *incomingTx, ops []operation.Op) {
		isFound = isFound || c.markOf(in.Tx).hasPassed() && slices.ContainsFunc(ops, isContested)
	})
	return isFound
}
