package branch

import (
	"bytes"
	"context"
	"errors"

	"aergo/branch/dirtyrows"
	"aergo/consensus/directory"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/table/execution"
)

// Overlay runs transactions one by one in memory, on top of a stored state. Authors use it to try
// transactions before signing them. It gives the same verdicts as an Executor that runs the same transactions
// in the same order, but does not confine a transaction to the reads and writes that it has declared. It is
// not safe for concurrent use.
type Overlay struct {
	ctx     context.Context
	runtime Runtime
	tree    state.Tree
	rows    map[string]dirtyrows.Row
	sorted  *dirtyrows.Rows   // the changed rows in key order, and perhaps unchanged ones; nil until the first scan
	indexes dirtyrows.Indexes // of sorted and under
	out     execution.Outcome
	after   []dirtyrows.Row  // rows after each effect of the last transaction
	under   *dirtyrows.Rows  // layer between tree and rows; may be nil
	changed *dirtyrows.Rows  // receives all changes; may be nil
	trace   *dirtyrows.Trace // receives all reads and changes; may be nil
	read    *[]string        // receives the keys of the existing rows that are looked up; may be nil
	// onRead and onScan are nil, or as given to Watch.
	onRead, onScan func([]byte)
	next           NextBlock
	txContext
}

// NewOverlay returns an overlay on a state.
func NewOverlay(ctx context.Context, runtime Runtime, tree state.Tree) *Overlay {
	return &Overlay{ctx: ctx, runtime: runtime, tree: tree, rows: map[string]dirtyrows.Row{}}
}

// WithRows inserts c as a layer between the stored state and the overlay's own changes. It must be called
// before any read.
func (d *Overlay) WithRows(c *dirtyrows.Rows) *Overlay {
	d.under = c
	return d
}

// RecordIn makes the overlay add the rows that subsequent transactions change to c, which may be nil.
func (d *Overlay) RecordIn(c *dirtyrows.Rows) { d.changed = c }

// WithAuthor sets the signer of subsequent transactions, zero if not known yet, and the Directory that
// identifies the signer.
func (d *Overlay) WithAuthor(author [object.PublicSize]byte, dir *directory.Directory) *Overlay {
	d.directory = dir
	d.author = author
	return d
}

// WithBlock sets the block in which subsequent transactions run. Without it, calls see no height or time.
func (d *Overlay) WithBlock(next NextBlock) *Overlay {
	d.next = next
	d.block = next.runtimeBlock()
	return d
}

// Next returns the block that was last passed to WithBlock.
func (d *Overlay) Next() NextBlock { return d.next }

// Tree returns the state below the overlay's changes.
func (d *Overlay) Tree() state.Tree { return d.tree }

// Prefetch loads the rows with the given ascending keys in one pass.
func (d *Overlay) Prefetch(keys [][]byte, workers int) error {
	rows := make([]dirtyrows.Row, len(keys))
	err := d.tree.GetMany(d.ctx, keys, workers, func(i int, value []byte, ok bool) error {
		rows[i] = dirtyrows.Row{Data: value, Exists: ok}
		return nil
	})
	if err != nil {
		return err
	}
	if len(d.rows) == 0 {
		d.rows = make(map[string]dirtyrows.Row, len(keys))
	}
	for i, k := range keys {
		if _, known := d.rows[string(k)]; !known {
			if had, ok := d.under.Get(string(k)); ok {
				rows[i] = had
			}
			d.rows[string(k)] = rows[i]
		}
	}
	return nil
}

// Load is like Prefetch, for one row that the caller has read from the stored state. A nil row is absent.
func (d *Overlay) Load(k string, row []byte) {
	if _, known := d.rows[k]; !known {
		d.rows[k] = dirtyrows.Row{Data: row, Exists: row != nil}
	}
}

// Forget drops rows from memory, together with the overlay's changes to them.
func (d *Overlay) Forget(keys ...string) {
	for _, k := range keys {
		delete(d.rows, k)
	}
	if len(keys) > 0 && d.sorted != nil {
		d.sorted, d.indexes = nil, dirtyrows.Indexes{}
	}
}

// Watch makes the overlay call onRead with the key of each row that it has to look up in the stored state,
// and onScan with the prefix of each scan.
func (d *Overlay) Watch(onRead, onScan func([]byte)) { d.onRead, d.onScan = onRead, onScan }

func (d *Overlay) get(k []byte) (dirtyrows.Row, error) {
	r, err := d.find(k)
	d.trace.Read(k, r)
	if d.read != nil && r.Exists {
		*d.read = append(*d.read, string(k))
	}
	return r, err
}

func (d *Overlay) find(k []byte) (dirtyrows.Row, error) {
	if r, ok := d.rows[string(k)]; ok {
		return r, nil
	}
	if r, ok := d.under.Get(string(k)); ok {
		d.rows[string(k)] = r
		return r, nil
	}
	if d.onRead != nil {
		d.onRead(k)
	}
	value, ok, err := d.tree.Get(d.ctx, k)
	if err != nil {
		return dirtyrows.Row{}, err
	}
	r := dirtyrows.Row{Data: value, Exists: ok}
	d.rows[string(k)] = r
	return r, nil
}

// Exists implements execution.View.
func (d *Overlay) Exists(k []byte) (bool, error) {
	r, err := d.get(k)
	return r.Exists, err
}

// Field implements execution.View.
func (d *Overlay) Field(k []byte, name string) ([]byte, bool, error) {
	r, err := d.get(k)
	if err != nil || !r.Exists {
		return nil, false, err
	}
	return d.runtime.Lookup(r.Data, name)
}

// Row implements execution.View.
func (d *Overlay) Row(k []byte) ([]byte, bool, error) {
	r, err := d.get(k)
	return r.Data, r.Exists, err
}

// Rows implements execution.View.
func (d *Overlay) Rows(prefix []byte, fn func(k, row []byte) (bool, error)) error {
	if d.onScan != nil {
		d.onScan(prefix)
	}
	d.trace.Invalidate()
	d.sort()
	own := dirtyrows.Layer{Each: d.sorted.Each(prefix), Get: d.findInMemory, Indexes: &d.indexes}
	if d.under != nil {
		own.Each = own.Each.Over(d.under.Each(prefix))
	}
	return dirtyrows.ScanLazy(d.ctx, own, d.tree, prefix, fn)
}

// sort fills d.sorted, if it is nil.
func (d *Overlay) sort() {
	if d.sorted != nil {
		return
	}
	d.sorted = &dirtyrows.Rows{}
	for k, r := range d.rows {
		d.sorted.Set(k, r)
	}
}

func (d *Overlay) findInMemory(k []byte) (dirtyrows.Row, bool) {
	if r, ok := d.rows[string(k)]; ok {
		return r, true
	}
	return d.under.Get(string(k))
}

// Try runs a transaction, keeps its effects, and reports whether any row changed. If the transaction does not
// apply, Try returns the exclusion and leaves the overlay unchanged.
func (d *Overlay) Try(tx *object.Transaction, dict any) (changed bool, excluded *object.Exclusion, err error) {
	out := &d.out
	if err := d.run(tx, dict, nil, out); err != nil || out.Verdict != object.VerdictApplied {
		return false, out.Exclusion, err
	}
	for i := range d.after {
		before := d.rows[string(out.Effects[i].Key)]
		if d.after[i].Exists != before.Exists || !bytes.Equal(d.after[i].Data, before.Data) {
			changed = true
		}
	}
	d.commitEffects(out)
	return changed, nil, nil
}

// Attempt runs a transaction and stores its outcome in out, but leaves the rows unchanged.
func (d *Overlay) Attempt(tx *object.Transaction, dict any, out *execution.Outcome) error {
	return d.run(tx, dict, nil, out)
}

// Keep makes the changes of the last transaction, which Attempt has applied with the outcome out.
func (d *Overlay) Keep(out *execution.Outcome) {
	d.commitEffects(out)
	d.out.Effects = out.Effects
}

// Effects returns the row changes that the last transaction has made. They are valid until the next
// transaction runs.
func (d *Overlay) Effects() []execution.Effect { return d.out.Effects }

// RowAfter returns the row that effect i of the last transaction leaves, or nil if it leaves none.
func (d *Overlay) RowAfter(i int) []byte { return rowOrNil(d.after[i].Data, d.after[i].Exists) }

// Decide runs a transaction and returns its verdict, with the exclusion, if any. If the transaction is
// applied, its changes stay in the overlay.
func (d *Overlay) Decide(tx *object.Transaction, dict any) (object.Verdict, *object.Exclusion, error) {
	out := &d.out
	if err := d.run(tx, dict, nil, out); err != nil {
		return 0, nil, err
	}
	if out.Verdict == object.VerdictApplied {
		d.commitEffects(out)
	}
	return out.Verdict, out.Exclusion, nil
}

// Edit changes rows without a transaction.
func (d *Overlay) Edit(edits []state.Edit) {
	for _, e := range edits {
		d.store(string(e.Key), dirtyrows.Row{Data: e.Value, Exists: !e.Delete})
	}
}

// Put records the effect of a transaction that the caller knows without running it. A nil row is deleted.
func (d *Overlay) Put(k, row []byte) { d.set(string(k), dirtyrows.Row{Data: row, Exists: row != nil}) }

// Run runs tx, a transaction of the [Span] span, in the same way as it will run in a block. If keep is set,
// the transaction's changes are applied to the overlay. The outcome is valid until the next call.
func (d *Overlay) Run(span *Span, index uint64, tx *object.Transaction, dict any, keep bool) (*execution.Outcome, error) {
	err := d.run(tx, dict, span.mergeContext(index, span.ruling(index), &execution.MergeContext{}), &d.out)
	if err == nil && keep && len(d.out.Effects) > 0 {
		d.commitEffects(&d.out)
	}
	return &d.out, err
}

// run runs a transaction without keeping its effects. It leaves the resulting rows in d.after.
func (d *Overlay) run(tx *object.Transaction, dict any, m *execution.MergeContext, out *execution.Outcome) error {
	out.Reset()
	d.after = d.after[:0]
	if err := d.runtime.Run(tx, dict, d, m, out); err != nil || len(out.Effects) == 0 {
		return err
	}
	for i := range out.Effects {
		e := &out.Effects[i]
		before, err := d.get(e.Key)
		if err != nil {
			return err
		}
		row, exists, err := applyEffect(d.runtime, nil, before.Data, before.Exists, e)
		if errors.Is(err, execution.ErrEffect) {
			out.Exclude(tooLarge(e))
			return nil
		}
		if err != nil {
			return err
		}
		d.after = append(d.after, dirtyrows.Row{Data: row, Exists: exists})
	}
	return nil
}

// commitEffects stores the rows that the last call of run has computed.
func (d *Overlay) commitEffects(out *execution.Outcome) {
	for i := range d.after {
		d.trace.Write(out.Effects[i].Key, d.after[i])
		d.set(string(out.Effects[i].Key), d.after[i])
	}
}

// store writes a row to the overlay, without passing it to d.changed.
func (d *Overlay) store(k string, r dirtyrows.Row) {
	d.rows[k] = r
	if d.sorted != nil {
		d.sorted.Set(k, r)
		d.indexes.Add([]byte(k), r)
	}
}

func (d *Overlay) set(k string, r dirtyrows.Row) {
	d.store(k, r)
	if d.changed != nil {
		d.changed.Set(k, r)
	}
}
