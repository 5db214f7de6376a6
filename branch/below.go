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
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/table/execution"
)

// A transaction may read all rows whose keys begin with a prefix. A change of such a row conflicts with it at
// a unit that stands for the prefix. Changes are deltas of that unit, so they still run in parallel with each
// other.

// readBelow notes a prefix of which an item of the stage reads everything.
func (s *stage) readBelow(prefix string) {
	if s.ranges == nil {
		s.ranges = map[string]bool{}
	}
	s.ranges[prefix] = true
	if !slices.Contains(s.lengths, len(prefix)) {
		s.lengths = append(s.lengths, len(prefix))
	}
}

// passBelow adds the prefixes that an item reads, and those of rows that it changes.
func (s *stage) passBelow(i int) {
	if len(s.lengths) == 0 {
		return
	}
	for _, prefix := range s.items[i].below {
		s.builder.Add(s.unitOf(reach{slot: noSlot, part: execution.PartBelow, field: prefix}, i), dtt.Read)
	}
	last := uint32(noSlot)
	for _, r := range s.reaches[s.starts[i]:s.starts[i+1]] {
		if r.mode == execution.Read || r.slot == last {
			continue
		}
		last = r.slot
		k := s.slot(r.slot).key
		for _, n := range s.lengths {
			if n <= len(k) && s.ranges[string(k[:n])] {
				s.builder.Add(s.unitOf(reach{slot: noSlot, part: execution.PartBelow, field: string(k[:n])}, i), dtt.Delta)
			}
		}
	}
}

// eachRow calls fn for the rows whose keys begin with a prefix, as a space of the running tree sees them.
func (s *stage) eachRow(ctx context.Context, at dtt.Space, prefix []byte, fn func(k, row []byte) (bool, error)) error {
	from, _ := slices.BinarySearchFunc(s.sorted, prefix, func(id uint32, k []byte) int { return bytes.Compare(s.slot(id).key, k) })
	ids := s.sorted[from:]
	ids = ids[:sort.Search(len(ids), func(i int) bool { return !bytes.HasPrefix(s.slot(ids[i]).key, prefix) })]
	if s.alone > 0 { // what runs alone makes slots while it reads
		ids = slices.Clone(ids)
	}

	rowOf := func(id uint32) (r dirtyrows.Row) {
		r.Data, r.Exists = s.cell(at, id).read()
		return r
	}
	own := func(seek execution.Seek) iter.Seq[dirtyrows.Entry] {
		return dirtyrows.From(seek, ids, func(id uint32) []byte { return s.slot(id).key }, rowOf)
	}
	return dirtyrows.OverEach(ctx, own, s.base, prefix, fn)
}

// authorship is a transaction's signer, as the Directory knows them. The key is zero until it is signed.
type authorship struct {
	known  *directory.Directory
	author [object.PublicSize]byte
	block  execution.Block
}

// Identity implements execution.View.
func (s *authorship) Identity(k [object.PublicSize]byte) (string, bool, error) {
	signed := s.author == k || s.author == ([object.PublicSize]byte{})
	if !signed || s.known == nil {
		return "", signed, nil
	}
	return s.known.NameOf(k), true, nil
}

// Administers implements execution.View. The signer is unknown until Ledger.Commit, which checks the pending
// transactions again.
func (s *authorship) Administers() bool {
	return s.known == nil || s.author == ([object.PublicSize]byte{}) || s.known.Administers(s.author)
}

// Block implements execution.View.
func (s *authorship) Block() execution.Block {
	b := s.block
	if s.known != nil {
		b.Lineage = s.known.Lineage
	}
	return b
}

// Bearer implements execution.View.
func (s *authorship) Bearer(k [object.PublicSize]byte) (string, uint64) {
	if s.known == nil {
		return "", directory.Forever
	}
	b := s.known.Bearer(k)
	return b.Name, b.Until
}

// Member implements execution.View.
func (s *authorship) Member(name string) (execution.Member, bool) {
	if s.known == nil {
		return execution.Member{}, false
	}
	who, known := s.known.Person(name)
	if !known {
		return execution.Member{}, false
	}

	m := execution.Member{IsTimed: who.Since != 0 || who.Until != 0}
	may, counts := who.At(s.block.TimeMillis)
	if counts {
		m.Key, m.Roles, m.Permission = who.Key, who.Roles, may.String()
	}
	return m, counts
}

// CallSteps implements execution.View.
func (s *authorship) CallSteps() uint64 {
	if s.known == nil {
		return 0
	}
	return s.known.Limits().CallSteps
}

// authorOf returns the key that has signed a batch, zeros if none has yet.
func authorOf(b *Batch) [object.PublicSize]byte {
	if b.Batch == nil {
		return [object.PublicSize]byte{}
	}
	return b.Author.Key
}

// baseView is a state to look up what transactions touch. It is safe for concurrent use.
type baseView struct {
	ctx     context.Context
	runtime Runtime
	tree    state.Tree
	authorship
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
	return dirtyrows.Over(v.ctx, nil, v.tree, prefix, fn)
}

// byItself declares what a transaction touches as far as it tells by itself.
type byItself struct{ Runtime }

// Declare implements execution.Declarer.
func (d byItself) Declare(tx *object.Transaction, dict any, resolver execution.Resolver, add func(execution.Access)) error {
	d.Runtime.Declare(tx, dict, resolver, add)
	return nil
}

// DeclareRuled implements execution.Declarer.
func (d byItself) DeclareRuled(*execution.Ruling, func(execution.Access)) error { return nil }

// Touching returns the declarer for the transactions of a block.
func (l *Ledger) Touching(ctx context.Context, b Block) (execution.Declarer, error) {
	if b.Parent.IsZero() {
		return byItself{l.Runtime}, nil
	}
	parent, err := l.Block(ctx, b.Parent)
	if err != nil {
		return nil, err
	}
	known, err := l.DirectoryAt(ctx, b.Header.Directory)
	return DeclarerOver(ctx, l.Runtime, l.State(parent), known), err
}

// DeclarerOver returns the declarer for transactions that run on a state. known identifies their authors.
func DeclarerOver(ctx context.Context, runtime Runtime, base state.Tree, known *directory.Directory) execution.Declarer {
	return runtime.Declarer(&baseView{ctx: ctx, runtime: runtime, tree: base, authorship: authorship{known: known}})
}
