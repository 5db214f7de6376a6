package query

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/keytext"
	"aergo/table/value"
)

var (
	// ErrNoTable means that a table does not exist.
	ErrNoTable = problem.New("repo.no-table", "table not found")
	// ErrNoRow means that a row does not exist.
	ErrNoRow = problem.New("repo.no-row", "row not found")
)

// Row is a row of a table.
type Row struct {
	Table  string
	Key    []rowkey.Component
	Tuple  []byte        // the encoded key
	Data   []byte        // the encoded fields, as the table's columns show them (see table.Schema.Show)
	Fields []value.Field // sorted by name; values are encoded (see table/value)
}

// Snapshot is a state of the tables, with the ledger to interpret it.
type Snapshot struct {
	Ledger *branch.Ledger
	Tree   state.Tree
	Next   branch.NextBlock // the block in which a call on this state would run; see StateNow
	// Stored is the root of a stored state close to Tree, if that may be only in memory. It may be zero.
	Stored object.Hash

	lookups *lookups // may be nil
}

// lookups holds what the readers of one state would each work out again.
type lookups struct {
	root    object.Hash
	nodes   *state.Cache // may be nil
	files   fileTables
	renamed *NameIndex
}

// lookupCacheBytes holds the nodes with the schemas of some thousand tables.
const lookupCacheBytes = 4 << 20

// Shared returns a copy of s whose readers work out only once which tables are renamed or have files. Each
// would otherwise read all schemas to learn that a name is no table's.
func (s Snapshot) Shared() Snapshot {
	s.lookups = &lookups{root: s.Tree.Root(), renamed: newRenamedIndex(nil)}
	return s
}

// forLookups returns a tree for reading single keys, with the decoded nodes that s has.
func (s Snapshot) forLookups(tree state.Tree) state.Tree {
	if s.lookups == nil || s.lookups.nodes == nil {
		return tree
	}
	return tree.Cached(s.lookups.nodes)
}

// isCommitted reports whether s is the state of the block s.Next.Parent, without uncommitted changes.
func (s Snapshot) isCommitted() bool {
	return s.Next.Parent != nil && s.Tree.Root() == s.Next.Parent.Header.State
}

// currentStateKey is the context key under which WithCurrentState stores its function.
type currentStateKey struct{}

// WithCurrentState returns a context in which the empty revision resolves to the state that fn returns. It
// lets queries read a state that is still being built.
func WithCurrentState(ctx context.Context, fn func() (Snapshot, error)) context.Context {
	return context.WithValue(ctx, currentStateKey{}, fn)
}

// StateAt returns the state at a revision. The empty revision is the checked out branch or tag with its
// pending transactions.
func StateAt(ctx context.Context, r *plumbing.Repository, rev string) (Snapshot, error) {
	return stateAt(ctx, r, rev, 0)
}

// StateNow is like StateAt, for a contract call made at the current time. It runs the pending calls at that
// time too, as they would run if they shared a block with the new call.
func StateNow(ctx context.Context, r *plumbing.Repository, rev string) (Snapshot, error) {
	now := r.Now()
	s, err := stateAt(ctx, r, rev, now)
	s.Next.Now = max(s.Next.Now, now)
	return s, err
}

// stateAt implements StateAt. It runs the pending transactions at the time millis, or at their recorded time
// if millis is 0.
func stateAt(ctx context.Context, r *plumbing.Repository, rev string, millis uint64) (Snapshot, error) {
	if currentState, ok := ctx.Value(currentStateKey{}).(func() (Snapshot, error)); ok && rev == "" {
		return currentState()
	}
	l, err := r.Ledger(ctx)
	if err != nil {
		return Snapshot{}, err
	}
	if rev != "" {
		b, err := r.Resolve(ctx, rev)
		if err != nil {
			return Snapshot{}, err
		}
		return ViewOf(ctx, r, l, b)
	}
	if millis != 0 {
		return checkedOutState(ctx, r, l, millis)
	}
	return plumbing.Recall(r, func() (Snapshot, error) {
		s, err := checkedOutState(ctx, r, l, 0)
		s.lookups = &lookups{root: s.Tree.Root(), nodes: state.NewCache(nil, lookupCacheBytes), renamed: newRenamedIndex(nil)}
		return s, err
	})
}

func checkedOutState(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, millis uint64) (Snapshot, error) {
	checkout, err := r.CheckoutState(ctx)
	if err != nil {
		return Snapshot{}, err
	}
	if checkout.Head.Tag != "" {
		return StateAt(ctx, r, "HEAD")
	}
	head, err := l.Block(ctx, checkout.Branch.Head)
	if err != nil {
		return Snapshot{}, err
	}
	if checkout.Pending == nil {
		return Snapshot{Ledger: l, Tree: l.State(head), Next: branch.After(head, 0)}, nil
	}
	pending := *checkout.Pending
	if millis != 0 {
		l.SetTime(&pending, millis)
	}
	tree, err := l.PendingState(ctx, &pending, head)
	if errors.Is(err, branch.ErrStale) && pending.CountAcknowledged() == 0 { // others have changed the same rows
		err = hint.With(err, "use --at HEAD to read the committed rows; aergo stash sets the uncommitted changes aside, and aergo restore discards them")
	}
	return Snapshot{Ledger: l, Tree: tree, Next: pending.Next(head), Stored: pending.StoredState(head)}, err
}

// ViewOf returns the state of a block. It fails in a shallow clone that does not have this state.
func ViewOf(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, b branch.Block) (Snapshot, error) {
	if r.Boundary() != nil {
		if has, err := l.Objects.Has(ctx, b.Header.State); err != nil || !has {
			return Snapshot{}, cmp.Or(err, r.BeyondError(b))
		}
	}
	return Snapshot{Ledger: l, Tree: l.State(b), Next: branch.After(b, 0)}, nil
}

// Get returns one row. The key is in the text form of keytext.Parse.
func (v Service) Get(ctx context.Context, tableName, key, at string) (Row, error) {
	if err := CheckCanRead(ctx, v.repo, tableName, at); err != nil {
		return Row{}, err
	}
	s, err := StateAt(ctx, v.repo, at)
	if err != nil {
		return Row{}, err
	}
	id, err := s.Schemas(ctx).CurrentTableID(tableName)
	if err != nil {
		return Row{}, err
	}
	k, comps, err := ParseKeyAt(ctx, s, id, key)
	if err != nil {
		return Row{}, err
	}
	data, ok, err := s.Tree.Get(ctx, k)
	if err != nil {
		return Row{}, err
	}
	if !ok {
		if err := CheckTable(ctx, s.Tree, id); errors.Is(err, ErrNoTable) {
			return Row{}, err
		}
		return Row{}, explainMissingRow(ctx, s, id, k, fmt.Errorf("row %s of table %s: %w", keytext.Format(comps), tableName, ErrNoRow))
	}

	sc, err := SchemaIn(ctx, s, id)
	if err != nil {
		return Row{}, err
	}
	data = sc.Show(data)
	return Row{Table: tableName, Key: comps, Data: data, Fields: table.FieldList(data)}, nil
}

// ParseKeyAt parses a key in text form, and returns its state key and components. If a row exists under an
// equivalent spelling, the result is that row's key. Otherwise it is the key that a new row would get.
func ParseKeyAt(ctx context.Context, s Snapshot, tableName, key string) ([]byte, []rowkey.Component, error) {
	view := branch.NewOverlay(ctx, s.Ledger.Runtime, s.Tree)
	sc := NewSchemas(ctx, view)
	tableName, err := sc.TableID(tableName)
	if err != nil {
		return nil, nil, err
	}
	types, err := sc.KeyTypes(tableName)
	if err != nil {
		return nil, nil, err
	}
	comps, err := keytext.Parse(key, types)
	if err != nil {
		return nil, nil, err
	}
	if _, err := rowkey.Row(tableName, comps...); err != nil {
		return nil, nil, err
	}
	if comps, _, err = NewKeyFinder(ctx, s.Tree, view, sc).Find(tableName, comps); err != nil {
		return nil, nil, err
	}
	k, err := rowkey.Row(tableName, comps...)
	return k, comps, err
}

// ParseKey parses the text form of a key into its components, using the table's current schema.
func (v Service) ParseKey(ctx context.Context, tableName, key string) ([]rowkey.Component, error) {
	s, err := StateAt(ctx, v.repo, "")
	if err != nil {
		return nil, err
	}
	if _, err := s.Schemas(ctx).CurrentTableID(tableName); err != nil {
		return nil, err
	}
	_, comps, err := ParseKeyAt(ctx, s, tableName, key)
	return comps, err
}

// Schema returns a table's schema at a revision; nil if the table has none. The empty revision includes
// pending transactions.
func (v Service) Schema(ctx context.Context, tableName, at string) (*table.Schema, error) {
	if err := CheckCanRead(ctx, v.repo, tableName, at); err != nil {
		return nil, err
	}
	s, err := SchemasAt(ctx, v.repo, at)
	if err != nil {
		return nil, err
	}
	schema, err := s.Named(tableName)
	return s.NameReferences(schema), err
}

// Rows calls fn for every row of a table at a revision, in the order of keys. Only Table, Tuple and Data are
// set, and they are valid until fn returns.
func (v Service) Rows(ctx context.Context, tableName, at string, fn func(Row) error) error {
	return v.RowsFrom(ctx, tableName, at, nil, fn)
}

// RowsFrom is like Rows, but starts at the key tuple, which is encoded as in Row.Tuple and need not exist. It
// does not read the earlier rows.
func (v Service) RowsFrom(ctx context.Context, tableName, at string, tuple []byte, fn func(Row) error) error {
	r := v.repo
	s, err := StateAt(ctx, r, at)
	if err != nil {
		return err
	}
	if err := rowkey.CheckTable(tableName); err != nil {
		return err
	}
	if err := CheckCanRead(ctx, r, tableName, at); err != nil {
		return err
	}
	id, err := s.TableID(ctx, tableName)
	if err != nil {
		return err
	}
	if err := CheckTable(ctx, s.forLookups(s.Tree), id); err != nil {
		return err
	}
	sc, err := SchemaIn(ctx, s, id)
	if err != nil {
		return err
	}
	prefix := rowkey.TablePrefix(id)
	from := append(bytes.Clone(prefix), tuple...)
	return s.Tree.Range(ctx, from, rowkey.PrefixEnd(prefix), func(k, v []byte) error {
		return fn(Row{Table: tableName, Tuple: k[len(prefix):], Data: sc.Show(v)})
	})
}

// UnsentErasureFile exists from the signing of an erasure until the origin is seen to have it.
const UnsentErasureFile = "unsent-erasure"

// Status is the state of the branch or tag that is checked out.
type Status struct {
	Branch  ref.Name // checked out branch; empty if a tag is checked out
	Tag     ref.Name
	Head    object.Hash
	Height  uint64
	Pending uint64 // number of transactions that are not committed
	// Acknowledged is the number of those that Postgres clients have committed.
	Acknowledged uint64              `json:",omitempty"`
	Others       map[ref.Name]uint64 // number of pending transactions on other branches
	Lacking      *plumbing.Partial   // the limits of a partial clone; nil if the clone is complete
	// Unexecuted describes the blocks that a clone accepted from its remote without executing them. It is nil
	// if all blocks have been executed locally.
	Unexecuted *plumbing.UnexecutedBlocks
	// HasUnsentErasure is set if an erasure that was made here has not reached the origin.
	HasUnsentErasure bool `json:",omitempty"`
	// UnsentFiles are the paths of the committed private files whose content no remote is known to have.
	UnsentFiles []string `json:",omitempty"`
	// Open is the number of excluded transactions that wait for a decision. The search is bounded, so old
	// transactions may not be counted.
	Open uint64
	// Dependents is how many of these only wait with another one. It is 0 if too many wait to find that out.
	Dependents uint64 `json:",omitempty"`
	// Volumes lists the volumes that store file contents. If it is empty, they are in the repository's own
	// folder.
	Volumes []string
	Away    []string // local volumes that are currently unavailable
	Values  bool     // whether the volumes also store long values of tables
	// Outdated is nil unless the repository is of an earlier edition than the newest.
	Outdated *plumbing.OutdatedEdition
}
