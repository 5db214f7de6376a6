package branch

import (
	"cmp"
	"context"
	"slices"

	"aergo/dtt"
	"aergo/internal/parallel"
	"aergo/table/execution"
)

// collector takes a block's transactions from a [feed], which decodes them ahead of time, and gathers them
// into a stage, a group that is scheduled together. It runs the stage whenever the stage is full. It decides
// which transactions get their accesses declared, and which are simple enough to run without declarations
// (see plain.go).
type collector struct {
	x        *Executor
	in       *feed
	treeFor  func(stage int) (*dtt.Tree, error) // see Executor.run
	stages   int                                // number of stages that have run
	left     int                                // expected number of transactions that have not been collected
	portions int                                // number of portions that were completed since the last flush
	// checksUnseen is set if the executor resumes from a stored PendingResult, and so has not seen the
	// block's earlier transactions. A transaction's access list may then depend on rows that these earlier
	// transactions have changed; see dependencies.go.
	checksUnseen bool
	parts        []portion // reused by declareTail
}

// collectAll takes all transactions that the [feed] c.in delivers, and runs them.
func (c *collector) collectAll(ctx context.Context) error {
	defer c.in.drain()
	for {
		p, err := c.in.next(ctx)
		if err != nil {
			return err
		}
		if p == nil {
			return c.flush(ctx)
		}

		if c.x.resumed != nil && (p.cost() >= minParallelTransactions || len(c.in.ahead) > 0) {
			c.checksUnseen = true // a single cheap portion runs serially anyway
		}
		taken, err := c.addPlain(ctx, p)
		if err == nil && taken < len(p.txs) {
			err = c.addDeclared(ctx, p, taken)
		}
		c.left -= len(p.txs)
		c.portions++
		if err == nil && c.canFlushEarly() {
			err = c.flush(ctx)
		}
		if err != nil {
			return err
		}
	}
}

// canFlushEarly reports whether to run the transactions collected in the [stage] before the stage is full,
// while the author is still adding transactions. If the row keys ascend, later transactions touch other nodes
// of the state tree, so nothing is gained by waiting for them.
func (c *collector) canFlushEarly() bool {
	s := c.x.stage
	return c.in.isStream && c.portions >= ingestChunks && (c.x.isSorted || len(s.txs) == 0 && s.tail.isAscending())
}

// expected returns how many more transactions to allocate space for, counting the transactions in p and the
// transactions that will be read after them. inStage is the number of transactions that are already in the
// group being collected for execution ([stage]).
func (c *collector) expected(p *portion, inStage int) int {
	return max(len(p.txs), min(c.left, c.x.stageTransactions-inStage))
}

// addPlain appends transactions of p to the [plainTail], the end of the current group of transactions
// ([stage]), where they run without declared accesses (see plain.go). It returns how many it appended. It
// stops at the first transaction that touches a row which the tail already touches, or whose table may have
// gained rules. More such transactions are then likely to follow, so from then on the accesses of all
// transactions are declared.
func (c *collector) addPlain(ctx context.Context, p *portion) (taken int, err error) {
	if !p.isPlain || c.in.plain == nil {
		return 0, nil
	}
	t := &c.x.stage.tail
	if len(t.txs) == 0 {
		t.txs = slices.Grow(t.txs, c.expected(p, 0))
		t.rows = slices.Grow(t.rows, c.expected(p, 0))
	}

	for i := range p.txs {
		schema := t.findSchema(p.rows[i].schemaKey)
		if schema == nil {
			if schema, err = c.addSchema(ctx, p.rows[i].schemaKey); err != nil {
				return i, err
			}
		}
		if schema == nil || !t.add(&p.txs[i], p.rows[i].key, schema) {
			c.in.plain = nil
			return i, nil
		}
		if c.isFull() {
			if err := c.flush(ctx); err != nil {
				return i, err
			}
		}
	}
	return len(p.txs), nil
}

// addSchema adds the schema with state key k to the [plainTail], which holds the transactions that need no
// access lists. It returns nil if the block may have changed what the table's rules read,
// because its transactions then need access lists.
func (c *collector) addSchema(ctx context.Context, k []byte) (*schemaRow, error) {
	premise := cmp.Or(c.in.plain.PlainPremise(k), execution.DependsOnAll)
	read := execution.Access{Key: k, Part: execution.PartRow, Mode: execution.Read, Premise: premise}
	if c.checksUnseen {
		if err := c.x.checkUnseenDependencies(ctx, []execution.Access{read}); err != nil {
			return nil, err
		}
	}
	if c.x.dependencies[string(k)]&read.Premise != 0 {
		return nil, nil
	}

	schema := &schemaRow{key: k}
	c.x.stage.tail.schemas[string(k)] = schema
	return schema, nil
}

// addDeclared adds the transactions p.txs[from:], each with the accesses that it declares, to the group of
// transactions that will be executed next ([stage]).
func (c *collector) addDeclared(ctx context.Context, p *portion, from int) error {
	s := c.x.stage
	if p.isPlain {
		if err := p.declare(ctx, c.in); err != nil {
			return err
		}
	}
	if c.in.plain == nil || len(s.txs) > 0 { // often only the first portion, which defines a table, is declared
		s.reserve(c.expected(p, len(s.txs)), p)
	}
	if err := c.declareTail(ctx, len(s.tail.txs)); err != nil {
		return err
	}
	if c.checksUnseen {
		if err := c.x.checkUnseenDependencies(ctx, p.accesses); err != nil {
			return err
		}
	}

	for i := from; i < len(p.txs); i++ {
		c.x.trackDependencies(&p.txs[i], p.declared(i))
		s.add(p.txs[i], p.declared(i))
		if c.isFull() {
			if err := c.flush(ctx); err != nil {
				return err
			}
		}
	}
	return nil
}

// declareTail computes the access lists of the first n transactions of the stage's tail, the simple
// transactions for which that work was put off (see plain.go). It moves them among the transactions that have
// access lists. Transactions of the tail change no row from which access lists are computed, and their own
// lists cannot be stale, so trackDependencies is not needed here.
func (c *collector) declareTail(ctx context.Context, n int) error {
	s, workers := c.x.stage, c.x.pool.Workers()
	for txs := range slices.Chunk(s.tail.txs[:n], workers*portionTransactions) {
		if c.parts == nil {
			c.parts = make([]portion, workers)
		}
		parts := c.parts[:(len(txs)+portionTransactions-1)/portionTransactions]
		err := parallel.For(ctx, workers, len(parts), func(_, i int) error {
			parts[i].txs = txs[i*portionTransactions : min(len(txs), (i+1)*portionTransactions)]
			return parts[i].declare(ctx, c.in)
		})
		if err != nil {
			return err
		}

		for i := range parts {
			for j, it := range parts[i].txs {
				s.add(it, parts[i].declared(j))
			}
		}
	}

	if n == len(s.tail.txs) {
		s.tail.reset()
	} else {
		s.tail.drop(n)
	}
	return nil
}

// isFull reports whether the last transaction that was added completes a [stage].
func (c *collector) isFull() bool {
	s := c.x.stage
	return (c.x.count+len(s.txs)+len(s.tail.txs))%c.x.stageTransactions == 0
}

// flush runs the transactions of the [stage], and empties it. It first runs the transactions that have access
// lists, and then the transactions in [plainTail], which need none.
func (c *collector) flush(ctx context.Context) error {
	s := c.x.stage
	if len(s.txs)+len(s.tail.txs) == 0 {
		return nil
	}
	given, err := c.treeFor(c.stages)
	if err != nil {
		return err
	}
	c.stages++
	c.portions = 0
	defer s.tail.reset()
	defer s.reset()

	declared, tail, err := c.separateTail(ctx, given)
	if err == nil && len(s.txs) > 0 {
		err = c.x.runStage(ctx, c.in.spans, declared)
	}
	if err == nil && len(s.tail.txs) > 0 {
		err = c.x.runTail(ctx, c.in.spans, tail)
	}
	return err
}

// separateTail makes sure that the stage's [plainTail] can run by itself, after the transactions that have
// access lists. If necessary, it computes the access lists of some or all transactions of the tail, which
// removes them from the tail.
//
// The argument given is the stage's published transaction tree, or nil. The results are the parts of that
// tree for the transactions with access lists and for the tail; they are nil if given is nil.
func (c *collector) separateTail(ctx context.Context, given *dtt.Tree) (declared, tail *dtt.Tree, err error) {
	s := c.x.stage
	if len(s.tail.txs) == 0 || given != nil && given.Len() != len(s.txs)+len(s.tail.txs) {
		return given, nil, c.declareTail(ctx, len(s.tail.txs))
	}

	if given != nil {
		first, second := splitTree(*given, len(s.txs))
		declared, tail = &first, &second
		if err := c.declareTail(ctx, first.Len()-len(s.txs)); err != nil {
			return nil, nil, err
		}
	}
	if s.isTailSeparable() {
		return declared, tail, nil
	}
	return given, nil, c.declareTail(ctx, len(s.tail.txs))
}
