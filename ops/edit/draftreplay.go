package edit

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/repo/store"
	"aergo/table"
)

// WriteTo replays the recorded writes on s. If asOne is set, the row changes between two cuts or schema
// changes form one transaction, or a group if they are too many. A draft that has both cuts and schema
// changes keeps the transactions that it has recorded, since it is tied whole or only drops tables.
func (d *Draft) WriteTo(s *Script, asOne bool) error {
	if err := s.updateState(s.top()); err != nil {
		return err
	}
	if d.HasSpilled() { // the executor's own cache is large, and a check of all rows would fill it in vain
		l := *s.ledger
		l.Nodes, s.ledger = cmp.Or(l.Nodes, s.top().state.cache), &l
	}

	defines := d.Defines()
	r := &draftReplay{script: s, defersReferences: d.defersReferences, maxHeldBytes: d.spilling().MaxHeldBytes}
	r.asOne = asOne && !(defines && d.cuts != nil) || d.defersReferences
	r.makesGroups = r.asOne && !defines
	defer s.endGroup()
	changesSchemas := slices.ContainsFunc(d.levels, func(t *level) bool { return len(t.schemas) > 0 })
	if (changesSchemas || d.record != nil) && !s.tie.isOpen {
		s.tie = tie{isOpen: true, record: d.record}
		defer func() { s.tie = tie{} }()
	}

	// Tied transactions merge whole as they are, and a replay would move or convert a table's rows again.
	if d.canHandOver(s) && (!r.asOne || changesSchemas || d.exceedsOneTransaction()) {
		return d.handOver(s, r.makesGroups)
	}
	return d.replay(r)
}

// replay makes the recorded writes again.
func (d *Draft) replay(r *draftReplay) error {
	for _, t := range d.levels {
		for _, req := range t.schemas {
			if err := r.changeSchema(req); err != nil {
				return err
			}
		}
		r.queue.join(&t.rows)
	}
	if len(d.cuts) > 1 && r.makesGroups && !d.defersReferences { // a reference may be broken at a cut
		if err := r.writeUpToLast(d.cuts, d.spill); err != nil {
			return err
		}
	}
	if err := r.flush(); err != nil {
		return err
	}
	return r.script.keepRecord(d.recordedTables)
}

// canHandOver reports whether the draft has whole chunks of the very transactions that replaying its writes
// on s would make.
func (d *Draft) canHandOver(s *Script) bool {
	t := d.top()
	return len(t.pending.Closed) > 0 && t.start.root == s.top().state.root &&
		t.start.root == d.base.root && !s.IsOpen() && !d.defersReferences && t.pending.Calls == nil && t.pending.Extensions() == nil &&
		!slices.ContainsFunc(d.levels, func(t *level) bool { return t.hasReports })
}

// exceedsOneTransaction reports whether the written rows are certain not to fit into one transaction.
func (d *Draft) exceedsOneTransaction() bool {
	ops, sizeBytes := 0, 0
	for _, t := range d.levels {
		ops, sizeBytes = ops+t.rows.ops, sizeBytes+t.rows.valueBytes
	}
	return ops > table.MaxOps || sizeBytes > object.MaxPayloadBytes
}

// handOver appends the draft's transactions to the pending ones of s, as an import does. Only now is it known
// what belongs together, so it adds those marks.
func (d *Draft) handOver(s *Script, makesGroups bool) error {
	_, w, err := s.change.Begin(s.ctx)
	if err != nil {
		return err
	}
	own, t := d.top(), s.top()
	own.author = nil // frees its rows
	if err := t.pending.CloseChunk(w, true); err != nil {
		return err
	}
	store.UseFastCompression(w)

	loads, cuts := d.listLoads(t.pending.Count()), append(slices.Clip(d.cuts), cut{pending: own.pending.Count()})
	err = EachPending(s.ctx, d.ledger, own.pending, func(n uint64, tx *object.Transaction, in *object.Chunk) error {
		if tx == &in.Transactions[0] {
			beginChunk(t.pending.Open, in.Names)
		}
		for ; cuts[0].pending <= n; cuts = cuts[1:] {
			s.endGroup()
		}
		if makesGroups && cuts[0].pending > n+1 {
			s.beginGroup()
		}
		marked := *tx
		marked.Extensions = s.tie.mark(slices.Clone(tx.Extensions))
		t.pending.Open.Add(&marked)
		if tx != &in.Transactions[len(in.Transactions)-1] {
			return nil
		}
		return t.pending.CloseChunk(w, true)
	})
	if err != nil {
		return err
	}

	t.author, t.changes.isPartial = nil, true
	if s.isDraft {
		return nil
	}
	return s.ledger.Materialise(s.ctx, w, t.pending, s.head, loads...)
}

// listLoads returns the draft's loads for a pool in which offset transactions precede its own. The draft
// stays readable.
func (d *Draft) listLoads(offset uint64) []branch.Load {
	rows := d.top().changes.loaded.clone()
	rows.end()
	loads := slices.Clone(rows.ended)
	for i := range loads {
		loads[i].First += offset
	}
	return loads
}

// draftReplay replays the writes that a [Draft] has recorded on a [Script], which enforces all rules after
// each transaction.
type draftReplay struct {
	script           *Script
	asOne            bool
	makesGroups      bool // of rows that are too many for one transaction
	defersReferences bool

	maxHeldBytes int64 // see Spilling

	rows  [][]table.Spec // transactions that have not been written yet
	queue spool          // follows rows
}

// changeSchema writes the queued rows, and then applies a schema change. A queued row that refers to a row
// which does not exist yet is postponed until after the schema change, provided that the change is to a
// different table.
func (r *draftReplay) changeSchema(req schemaStep) error {
	if refusal := r.flush(); refusal != nil {
		if !r.defersReferences || !errors.Is(refusal, ErrBreaksRule) {
			return refusal
		}
		schemas, err := r.script.Schemas()
		if err != nil {
			return err
		}
		id, err := schemas.TableID(req.Table)
		if err != nil {
			return err
		}
		if slices.ContainsFunc(slices.Concat(r.rows...), func(spec table.Spec) bool { return spec.Table == id || spec.Call != nil }) {
			return refusal
		}
	}
	_, err := r.script.applySchemaStep(req)
	return err
}

// writeUpToLast writes the queued rows from one cut to the next, and leaves those after the last.
func (r *draftReplay) writeUpToLast(cuts []cut, spill *overflow) error {
	all, n := r.queue, 0
	r.queue = spool{}
	return all.each(func(specs []table.Spec) error {
		for ; len(cuts) > 0 && cuts[0].writes == n; cuts = cuts[1:] {
			if err := r.flush(); err != nil {
				return err
			}
			r.script.endGroup()
		}
		n++
		return r.queue.add(specs, spill)
	})
}

// split is called before rows are written that are too many for one transaction.
func (r *draftReplay) split() {
	if r.makesGroups {
		r.script.beginGroup()
	}
}

// flush writes the queued rows. If a rule refuses them, the unwritten rows stay in the queue.
func (r *draftReplay) flush() error {
	if err := r.drainQueue(); err != nil {
		return err
	}
	hasCalls := slices.ContainsFunc(r.rows, isCall)
	if r.asOne && len(r.rows) > 1 && !hasCalls {
		if fits, err := r.tryAsOne(); fits {
			return err
		}
		r.split()
		if r.defersReferences && !slices.ContainsFunc(r.rows, isSchemaOrCall) {
			return r.writeInPasses()
		}
	}
	for ; len(r.rows) > 0; r.rows = r.rows[1:] {
		if err := r.script.Write(r.rows[0]); err != nil {
			return err
		}
	}
	return nil
}

// drainQueue moves r.queue to r.rows. If it has spilled and cannot be one transaction, drainQueue writes it
// instead, except for the rows that have to wait for others.
func (r *draftReplay) drainQueue() error {
	queue := r.queue
	r.queue = spool{}
	isHeld := queue.parts == nil || queue.sizeBytes <= r.maxHeldBytes && (queue.ops <= table.MaxOps || r.defersReferences)
	if isHeld {
		return queue.eachPart(func(all [][]table.Spec) error {
			r.rows = append(r.rows, all...)
			return nil
		})
	}

	r.split()
	if !r.defersReferences {
		return queue.each(r.script.Write)
	}
	if queue.defined != nil || slices.ContainsFunc(r.rows, isSchemaOrCall) { // no row may pass these
		return errTooTangled()
	}
	p := pass{script: r.script, isWaiting: map[string]bool{}}
	all := spool{tail: r.rows}
	all.join(&queue)
	err := all.each(func(specs []table.Spec) error {
		if p.waitingBytes > r.maxHeldBytes {
			return errTooTangled()
		}
		return p.write(specs)
	})
	r.rows = p.waiting
	return err
}

// tryAsOne writes the rows as one transaction, and reports whether they fit into one.
func (r *draftReplay) tryAsOne() (fits bool, err error) {
	if len(r.rows) > table.MaxOps { // fail early, to avoid copying them all
		return false, table.ErrTooManyOps
	}
	err = r.script.Write(slices.Concat(r.rows...))
	if err == nil {
		r.rows = nil
	}
	return !errors.Is(err, table.ErrTooManyOps), err
}

// maxPasses is the maximum number of passes in writeInPasses. It therefore limits how many levels of foreign
// keys a large cascading change can span.
const maxPasses = 16

// writeInPasses writes rows that are too many for one transaction, and that break references in the order in
// which they were requested. A write that a rule refuses waits for the next pass, and so do later writes of
// the same row. Each row therefore ends as it does in the draft.
//
// If a parent is deleted before its 100,000 children, the first pass deletes the children and the second the
// parent.
func (r *draftReplay) writeInPasses() error {
	for range maxPasses {
		p := pass{script: r.script, isWaiting: map[string]bool{}}
		for _, specs := range r.rows {
			if err := p.write(specs); err != nil {
				return err
			}
		}

		isStuck := len(p.waiting) == len(r.rows)
		r.rows = p.waiting
		if p.waiting == nil {
			return nil
		}
		if fits, err := r.tryAsOne(); fits {
			return err
		}
		if isStuck {
			break
		}
	}
	return errTooTangled()
}

// A pass writes the transactions that break no rule yet, and keeps the others.
type pass struct {
	script       *Script
	waiting      [][]table.Spec
	waitingBytes int64
	isWaiting    map[string]bool // by rowOf
}

func (p *pass) write(specs []table.Spec) error {
	if !slices.ContainsFunc(specs, func(spec table.Spec) bool { return p.isWaiting[rowOf(spec)] }) {
		if err := p.script.Write(specs); !errors.Is(err, ErrBreaksRule) {
			return err
		}
	}
	p.waiting, p.waitingBytes = append(p.waiting, specs), p.waitingBytes+WriteBytes(specs)
	for _, spec := range specs {
		p.isWaiting[rowOf(spec)] = true
	}
	return nil
}

func errTooTangled() error {
	return hint.With(fmt.Errorf("%w: too many of the changed rows refer to each other", plumbing.ErrTooLarge),
		"make the changes in several smaller transactions")
}

// rowOf returns a string that uniquely identifies the row of an operation.
func rowOf(spec table.Spec) string {
	return string(rowkey.Append(rowkey.TablePrefix(spec.Table), spec.Key...))
}
