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

// Overlay is where an author prepares transactions: it shows the pending state with what was
// prepared since on top, unconfined, and tries each transaction before it is signed. It
// decides as an Executor would that runs the same transactions in the same order. It is
// used by one goroutine.
type Overlay struct {
	ctx     context.Context
	runtime Runtime
	tree    state.Tree
	rows    map[string]dirtyrows.Row
	out     execution.Outcome
	after   []dirtyrows.Row  // of the rows of the last run's effects
	under   *dirtyrows.Rows  // between the tree and the rows; nil for none
	noted   *dirtyrows.Rows  // gets what transactions change; may be nil
	trace   *dirtyrows.Trace // gets what they read, too; nil for nobody
	next    Next
	authorship
}

// NewOverlay returns an overlay on a state.
func NewOverlay(ctx context.Context, runtime Runtime, tree state.Tree) *Overlay {
	return &Overlay{ctx: ctx, runtime: runtime, tree: tree, rows: map[string]dirtyrows.Row{}}
}

// Over puts changed rows between the state and the overlay's own changes. It must come before any read.
func (d *Overlay) Over(c *dirtyrows.Rows) *Overlay {
	d.under = c
	return d
}

// By sets the signer of the transactions that run from now on, zero if there is none yet, and the Directory
// that identifies them.
func (d *Overlay) By(author [object.PublicSize]byte, known *directory.Directory) *Overlay {
	d.known, d.author = known, author
	return d
}

// In sets the block in which transactions run from now on. Without it calls do not know their height and
// time.
func (d *Overlay) In(next Next) *Overlay {
	d.next, d.block = next, next.seen()
	return d
}

// Next returns the block that was last given to In.
func (d *Overlay) Next() Next { return d.next }

// Prefetch reads rows that will be wanted, in one pass. The keys ascend.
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

func (d *Overlay) get(k []byte) (dirtyrows.Row, error) {
	r, err := d.find(k)
	d.trace.Read(k, r)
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
	d.trace.Obscure()
	return dirtyrows.Over(d.ctx, d.under.Below(prefix, d.rows), d.tree, prefix, fn)
}

// Try runs a transaction on the overlay. It says whether anything changed, and why not if
// the transaction does not apply: then the overlay is as it was.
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
	d.take(out)
	return changed, nil, nil
}

// Effects returns those of the transaction that was run last. They are valid until the next one.
func (d *Overlay) Effects() []execution.Effect { return d.out.Effects }

// Decide runs a transaction on the overlay and returns its verdict, with the reason if it is
// excluded. Its effects are taken if it is applied.
func (d *Overlay) Decide(tx *object.Transaction, dict any) (object.Verdict, *object.Exclusion, error) {
	out := &d.out
	if err := d.run(tx, dict, nil, out); err != nil {
		return 0, nil, err
	}
	if out.Verdict == object.VerdictApplied {
		d.take(out)
	}
	return out.Verdict, out.Exclusion, nil
}

// Edit changes rows without a transaction.
func (d *Overlay) Edit(edits []state.Edit) {
	for _, e := range edits {
		d.rows[string(e.Key)] = dirtyrows.Row{Data: e.Value, Exists: !e.Delete}
	}
}

// Run decides a transaction of a span as the span's block will, and takes its effects if keep says so. The
// outcome is valid until the next call.
func (d *Overlay) Run(span *Span, index uint64, tx *object.Transaction, dict any, keep bool) (*execution.Outcome, error) {
	err := d.run(tx, dict, span.merging(index, &execution.Merging{}), &d.out)
	if err == nil && keep && len(d.out.Effects) > 0 {
		d.take(&d.out)
	}
	return &d.out, err
}

// run decides a transaction as an Executor does, and leaves the rows that its effects lead
// to in d.after.
func (d *Overlay) run(tx *object.Transaction, dict any, m *execution.Merging, out *execution.Outcome) error {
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
		row, exists, err := applyEffect(d.runtime, before.Data, before.Exists, e)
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

// take makes the effects of the transaction that was run last.
func (d *Overlay) take(out *execution.Outcome) {
	for i := range d.after {
		d.trace.Write(out.Effects[i].Key, d.after[i])
		d.set(string(out.Effects[i].Key), d.after[i])
	}
}

func (d *Overlay) set(k string, r dirtyrows.Row) {
	d.rows[k] = r
	if d.noted != nil {
		d.noted.Set(k, r)
	}
}
