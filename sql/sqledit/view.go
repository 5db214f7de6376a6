package sqledit

import (
	"context"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"aergo/ops/edit"
	"aergo/ops/query"
	"aergo/repo/object"
	"aergo/repo/store"
	"aergo/table"
)

// Hashing a draft's writes into a tree costs more than the small statement that has made them. So that waits
// until a statement needs the tree, and a table that the transaction has not written is read from its initial
// state. For example, three UPDATEs of three tables and a COMMIT hash nothing in the draft.

// maxUnhashed is how many writes may wait to be hashed. A statement that is taken back repeats them.
const maxUnhashed = 32

// A point is a moment of a draft: the last one at which it was hashed, and the writes since then.
type point struct {
	hashed *hashedDraft // nil if the draft has changed in another way
	writes []write
}

// A write is the operations on one row, or else a rewrite.
type write struct {
	specs   []table.Spec
	rewrite edit.Rewrite
}

type hashedDraft struct {
	mark  edit.Mark
	base  edit.Base
	state query.Snapshot
}

// repeat makes the writes of p again, on a draft in the state of p.hashed.
func (p point) repeat(d *edit.Draft) error {
	for _, w := range p.writes {
		if w.specs == nil {
			d.NoteRewrite(w.rewrite)
		} else if err := d.Write(w.specs); err != nil {
			return err
		}
	}
	return nil
}

// mayDefer reports whether the transaction may leave writes unhashed.
func (t *Transaction) mayDefer() bool {
	if t.point.hashed == nil || len(t.point.writes) == maxUnhashed || t.changesAll || t.draft.DefersReferences() {
		return false
	}
	return t.opts.Tables != nil && !t.opts.Tables.hashesAlways.Load()
}

// keep adds a write that the draft has accepted to its point.
func (t *Transaction) keep(w write) {
	if t.mayDefer() {
		t.point.writes = append(t.point.writes, write{slices.Clone(w.specs), w.rewrite})
	} else {
		t.point = point{}
	}
}

// noteChanged records the tables of some operations. Definitions, calls and aergo's own tables affect others.
func (t *Transaction) noteChanged(specs []table.Spec) {
	for i := range specs {
		id := specs[i].Table
		t.changesAll = t.changesAll || len(specs[i].Key) == 0 || strings.HasPrefix(id, "aergo")
		if !slices.Contains(t.changed, id) {
			t.changed = append(t.changed, id)
		}
	}
}

// present returns the draft's current point. It hashes the writes, unless they may wait.
func (t *Transaction) present() (_ point, err error) {
	if t.mayDefer() {
		return t.point, nil
	}
	h := new(hashedDraft)
	if h.mark, err = t.draft.Mark(); err != nil {
		return point{}, err
	}
	if h.base, err = t.draft.Base(); err != nil {
		return point{}, err
	}
	if h.state, err = t.draft.State(); err != nil {
		return point{}, err
	}
	t.point = point{hashed: h}
	return t.point, nil
}

// A view is what a statement reads: a transaction's initial state with the writes up to a point.
type view struct {
	tx         *Transaction
	initial    query.Snapshot
	at         point
	changed    []string
	changesAll bool

	once  sync.Once
	state query.Snapshot
	err   error
}

type viewKey struct{}

// Context returns a context under which a read that names no revision sees the transaction's snapshot
// together with its changes so far.
func (t *Transaction) Context(ctx context.Context) (_ context.Context, err error) {
	v := &view{tx: t, initial: t.initial, changed: t.changed, changesAll: t.changesAll, state: t.initial}
	if t.draft != nil {
		if v.at, err = t.present(); err != nil {
			return nil, err
		}
		v.state = v.at.hashed.state
	}
	return query.WithCurrentState(context.WithValue(ctx, viewKey{}, v), v.read), nil
}

// read returns the view's state. The statement may have written meanwhile, or be writing on another
// goroutine, so unhashed writes are repeated on a draft of their own.
func (v *view) read() (query.Snapshot, error) {
	if len(v.at.writes) > 0 {
		v.once.Do(func() { v.state, v.err = v.rebuild() })
	}
	return v.state, v.err
}

func (v *view) rebuild() (query.Snapshot, error) {
	v.tx.opts.Tables.hashesAlways.Store(true)
	d, err := edit.NewDraft(v.tx.ctx, v.tx.opts.Repo, v.at.hashed.base)
	if err != nil {
		return query.Snapshot{}, err
	}
	if err := v.at.repeat(d); err != nil {
		return query.Snapshot{}, err
	}
	return d.State()
}

// prepareRead spares read the repetition, if the draft is still at the view's point.
func (v *view) prepareRead() {
	if t, n := v.tx, len(v.at.writes); n > 0 && t.point.hashed == v.at.hashed && len(t.point.writes) == n {
		t.point = point{}
		v.once.Do(func() { v.state, v.err = t.draft.State() })
	}
}

// A TableCache keeps the tables that one client's successive transactions have opened in their initial state,
// for as long as that has the same stateKey. The zero TableCache is empty.
type TableCache struct {
	key    stateKey
	reader *query.Reader
	tables map[string]*query.TableReader

	// hashesAlways is set once a view has had to repeat writes, as the client's next ones may have to.
	hashesAlways atomic.Bool
}

// A stateKey names one loading of a state. So it differs after anybody's write, commit or erasure, and on
// another branch. The right to read is not cached: the caller checks it before each statement.
type stateKey struct {
	nodes store.Reader
	root  object.Hash
}

// openInitial returns the view of ctx, if any, and a table in its initial state. That is nil if there is no
// such table, or if it may depend on others, as a quoted one does.
func (w *Workspace) openInitial(ctx context.Context, name string) (*view, *query.TableReader) {
	v, ok := ctx.Value(viewKey{}).(*view)
	if !ok || v.tx != w.tx {
		return nil, nil
	}
	c := v.tx.opts.Tables
	if c == nil || v.changesAll {
		return v, nil
	}
	if key := (stateKey{v.initial.Ledger.Objects, v.initial.Tree.Root()}); c.key != key {
		c.key, c.reader, c.tables = key, w.Source.Reader(), map[string]*query.TableReader{}
	}
	if c.tables[name] == nil {
		name = strings.Clone(name) // or it would retain its statement
		ctx = query.WithCurrentState(ctx, func() (query.Snapshot, error) { return v.initial, nil })
		rows, err := c.reader.Table(ctx, name, "")
		if isPlain := err == nil && rows.Schema != nil && !strings.Contains(rows.ID(), "."); !isPlain {
			return v, nil // the caller's own read meets any error again
		}
		c.tables[name] = rows
	}
	return v, c.tables[name]
}

// IsKnownTable reports whether name is certain to be a table in the state of ctx.
func (w *Workspace) IsKnownTable(ctx context.Context, name string) bool {
	_, rows := w.openInitial(ctx, name)
	return rows != nil
}

// Table is like reader.Table, for a reader of w.Source.
func (w *Workspace) Table(ctx context.Context, reader *query.Reader, name, revision string) (*query.TableReader, error) {
	v, rows := w.openInitial(ctx, name)
	if rows != nil && revision == "" && !slices.Contains(v.changed, rows.ID()) {
		return new(*rows), nil // a TableReader belongs to one statement
	}
	if v != nil {
		v.prepareRead()
	}
	return reader.Table(ctx, name, revision)
}
