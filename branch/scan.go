package branch

import (
	"bytes"
	"context"
	"iter"
	"slices"
	"sort"

	"aergo/branch/dirtyrows"
	"aergo/consensus/directory"
	"aergo/dtt"
	"aergo/internal/lists"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/table/execution"
)

// Prefix scans. A transaction may declare that it reads all rows whose keys begin with a prefix. Each such
// prefix is tracked as a [dtt.Unit] of its own, as a row is. A scan counts as a read of that unit, and a
// change of any row under the prefix counts as a delta, an update that commutes with other deltas. So a scan
// is ordered with respect to these changes, while the changes can still run in parallel with each other.

// addPrefix records that one of the transactions in s reads all rows whose keys begin with prefix.
func (s *stage) addPrefix(prefix string) {
	lists.Put(&s.prefixes, prefix, true)
	if !slices.Contains(s.prefixLengths, len(prefix)) {
		s.prefixLengths = append(s.prefixLengths, len(prefix))
	}
}

// addPrefixAccesses adds the accesses that order transaction i relative to range scans. It adds a read for
// each key prefix that the transaction scans. For each row that the transaction changes, it adds a commuting
// change (dtt.Delta) to every prefix in s.prefixes that the row's key begins with.
func (s *stage) addPrefixAccesses(i int) {
	if len(s.prefixLengths) == 0 {
		return
	}
	for _, prefix := range s.txs[i].prefixes {
		s.builder.Add(s.unitOf(slotAccess{slot: noSlot, part: execution.PartBelow, field: prefix}, i), dtt.Read)
	}
	last := uint32(noSlot)
	for _, r := range s.accesses[s.starts[i]:s.starts[i+1]] {
		if r.mode == execution.Read || r.slot == last {
			continue
		}
		last = r.slot
		k := s.slot(r.slot).key
		for _, n := range s.prefixLengths {
			if n <= len(k) && s.prefixes[string(k[:n])] {
				s.builder.Add(s.unitOf(slotAccess{slot: noSlot, part: execution.PartBelow, field: string(k[:n])}, i), dtt.Delta)
			}
		}
	}
}

// eachRow calls fn for the rows whose keys begin with prefix, as a transaction that runs in the given
// [dtt.Space] sees them.
func (s *stage) eachRow(ctx context.Context, at dtt.Space, isAlone bool, prefix []byte, fn func(k, row []byte) (bool, error)) error {
	from, _ := slices.BinarySearchFunc(s.sorted, prefix, func(id uint32, k []byte) int { return bytes.Compare(s.slot(id).key, k) })
	ids := s.sorted[from:]
	ids = ids[:sort.Search(len(ids), func(i int) bool { return !bytes.HasPrefix(s.slot(ids[i]).key, prefix) })]
	if isAlone { // a transaction that runs alone adds slots during the scan
		ids = slices.Clone(ids)
	}

	rowOf := func(id uint32) (r dirtyrows.Row) {
		r.Data, r.Exists = s.cell(at, id).read()
		return r
	}
	var own dirtyrows.Layer
	own.Each = func(seek execution.Seek) iter.Seq[dirtyrows.Entry] {
		return dirtyrows.From(seek, ids, func(id uint32) []byte { return s.slot(id).key }, rowOf)
	}
	own.Get = func(k []byte) (dirtyrows.Row, bool) {
		if id, ok := s.table.find(k); ok {
			return rowOf(id), true
		}
		return dirtyrows.Row{}, false
	}
	// Cuts give a row several values at once. But no cut may claim a prefix, so a scan and the changes below
	// its prefix never run on the two sides of one, and the index sees them in the block's order.
	own.Indexes = s.indexes
	return dirtyrows.ScanLazy(ctx, own, s.base.current(), prefix, fn)
}

// txContext implements the methods of execution.View that describe the signer and the block. author is zero
// while the transaction is unsigned.
type txContext struct {
	directory *directory.Directory
	author    [object.PublicSize]byte
	block     execution.Block
}

// Identity implements execution.View.
func (s *txContext) Identity(k [object.PublicSize]byte) (string, bool, error) {
	signed := s.author == k || s.author == ([object.PublicSize]byte{})
	if !signed || s.directory == nil {
		return "", signed, nil
	}
	return s.directory.NameOf(k), true, nil
}

// Administers implements execution.View. An unsigned transaction is given the benefit of the doubt:
// Ledger.Commit runs it again if the signer turns out not to be an administrator.
func (s *txContext) Administers() bool {
	return s.directory == nil || s.author == ([object.PublicSize]byte{}) || s.directory.Administers(s.author)
}

// Block implements execution.View.
func (s *txContext) Block() execution.Block {
	b := s.block
	if s.directory != nil {
		b.Lineage = s.directory.Lineage
		b.Governor = s.directory.Governor()
	}
	return b
}

// Bearer implements execution.View.
func (s *txContext) Bearer(k [object.PublicSize]byte) (string, uint64) {
	if s.directory == nil {
		return "", directory.Forever
	}
	b := s.directory.Bearer(k)
	return b.Name, b.Until
}

// Member implements execution.View.
func (s *txContext) Member(name string) (execution.Member, bool) {
	if s.directory == nil {
		return execution.Member{}, false
	}
	person, known := s.directory.Person(name)
	if !known {
		return execution.Member{}, false
	}

	m := execution.Member{IsTimed: person.Since != 0 || person.Until != 0}
	permission, isMember := person.At(s.block.TimeMillis)
	if isMember {
		m.Key = person.Key
		m.Roles = person.Roles
		m.Permission = permission.String()
	}
	return m, isMember
}

// CallSteps implements execution.View.
func (s *txContext) CallSteps() uint64 {
	if s.directory == nil {
		return 0
	}
	return s.directory.Limits().CallSteps
}

// authorOf returns the key with whose rights b runs, or zero if b is unsigned.
func authorOf(b *Batch) [object.PublicSize]byte {
	if b.Batch == nil {
		return [object.PublicSize]byte{}
	}
	return b.Actor()
}

// baseView is a read-only view of a stored state, from which an [execution.Declarer] computes access lists.
// It is safe for concurrent use.
type baseView struct {
	ctx     context.Context
	runtime Runtime
	tree    state.Tree
	txContext
}

// Exists implements execution.View.
func (v *baseView) Exists(k []byte) (bool, error) {
	_, ok, err := v.tree.Get(v.ctx, k)
	return ok, err
}

// Field implements execution.View.
func (v *baseView) Field(k []byte, name string) ([]byte, bool, error) {
	row, ok, err := v.tree.Get(v.ctx, k)
	if err != nil || !ok {
		return nil, false, err
	}
	return v.runtime.Lookup(row, name)
}

// Row implements execution.View.
func (v *baseView) Row(k []byte) ([]byte, bool, error) { return v.tree.Get(v.ctx, k) }

// Rows implements execution.View.
func (v *baseView) Rows(prefix []byte, fn func(k, row []byte) (bool, error)) error {
	return dirtyrows.Scan(v.ctx, nil, v.tree, prefix, fn)
}

// statelessDeclarer declares only the accesses that can be derived from a transaction itself, without reading
// the state.
type statelessDeclarer struct{ Runtime }

// Declare implements execution.Declarer.
func (d statelessDeclarer) Declare(tx *object.Transaction, dict any, resolver execution.Resolver, add func(execution.Access)) error {
	d.Runtime.Declare(tx, dict, resolver, add)
	return nil
}

// DeclareRuled implements execution.Declarer.
func (d statelessDeclarer) DeclareRuled(*execution.Ruling, func(execution.Access)) error { return nil }

// DeclarerFor returns the [execution.Declarer] that computes the access lists of the transactions of b.
func (l *Ledger) DeclarerFor(ctx context.Context, b Block) (execution.Declarer, error) {
	if b.Parent.IsZero() {
		return statelessDeclarer{l.Runtime}, nil
	}
	parent, err := l.Block(ctx, b.Parent)
	if err != nil {
		return nil, err
	}
	known, err := l.DirectoryAt(ctx, b.Header.Directory)
	return NewDeclarer(ctx, l.Runtime, l.State(parent), known), err
}

// NewDeclarer returns an [execution.Declarer], which computes the access lists of transactions that run on
// the state base. dir identifies their authors.
func NewDeclarer(ctx context.Context, runtime Runtime, base state.Tree, dir *directory.Directory) execution.Declarer {
	return runtime.Declarer(&baseView{ctx: ctx, runtime: runtime, tree: base, txContext: txContext{directory: dir}})
}
