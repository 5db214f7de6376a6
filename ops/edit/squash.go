package edit

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/maphash"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/branch/wal"
	"aergo/internal/lists"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/oplog"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/repo/store"
	"aergo/table"
	"aergo/table/squash"
	"aergo/table/value"
)

// A squasher rewrites pending transactions without the values that they replace themselves; see package
// squash. It reads only the rows of which a cell is written more than once, some at a time, and keeps only
// the operations that change.
type squasher struct {
	ledger  *branch.Ledger
	writer  store.Writer
	head    branch.Block
	pending *branch.PendingBatch

	seed       maphash.Seed
	repeated   []uint64            // the hashes of those rows' keys, ascending
	dropped    map[string][]string // by table, the fields that the transactions write and then drop
	isComputed []bool              // for each of them: it has a value that was computed from the one before
}

// Squash returns the transactions p, which run on head, without their replaced values. If that would change
// their result, it keeps these values, and says so. New chunks go to w.
func Squash(
	ctx context.Context, r *plumbing.Repository, l *branch.Ledger, w store.Writer, head branch.Block, p *branch.PendingBatch,
) (*branch.PendingBatch, error) {
	s := squasher{ledger: WithWriter(l, w), writer: w, head: head, pending: p, seed: maphash.MakeSeed()}
	found, err := s.survey(ctx)
	if err != nil || len(s.repeated)+len(found.defined) == 0 && !found.hasUnusedNames {
		return p, err
	}
	want, err := s.ledger.PendingState(ctx, p, head)
	if err != nil {
		return p, plumbing.Ignore(err, branch.ErrStale) // the commit explains it
	}
	isComplete, err := s.findDropped(ctx, want, found)
	if err != nil {
		return nil, err
	}

	next, err := s.squash(ctx, want, found.hasUnusedNames)
	if next == nil && err == nil && len(s.dropped) > 0 {
		isComplete, s.dropped = false, nil
		next, err = s.squash(ctx, want, found.hasUnusedNames)
	}
	if next == nil && err == nil {
		isComplete = false
		next, err = s.rewrite(ctx, squashed{})
	}
	if !isComplete {
		r.Opts.Note("the commit also holds values that you replaced before it, since its other changes need them")
	}
	return next, err
}

// squash returns the squashed transactions, or nil if they do not lead to the state want.
func (s *squasher) squash(ctx context.Context, want state.Tree, hasUnusedNames bool) (*branch.PendingBatch, error) {
	for _, at := range [...]squash.Place{squash.Natural, squash.Last, squash.First} {
		writes, err := s.squashRows(ctx, at)
		if err != nil || writes.isEmpty() && len(s.dropped) == 0 && !hasUnusedNames {
			return s.pending, err
		}
		p, err := s.rewrite(ctx, writes)
		if err != nil {
			return nil, err
		}
		err = s.checkResult(ctx, p, want)
		if !errors.Is(err, branch.ErrStale) {
			return p, err
		}
	}
	return nil, nil
}

// checkResult fails with branch.ErrStale unless p leads to the state want. Rows may differ in their dropped
// fields, and may lack a list whose only elements were left out.
func (s *squasher) checkResult(ctx context.Context, p *branch.PendingBatch, want state.Tree) error {
	got, err := s.ledger.PendingState(ctx, p, s.head)
	if err != nil {
		return err
	}
	emptyList := value.AppendList(nil)
	return state.Diff(ctx, want, got, func(k, wanted, has []byte) error {
		kind, name, _, err := rowkey.Split(k)
		if err != nil || kind != rowkey.KindRow || wanted == nil || has == nil {
			return branch.ErrStale
		}
		shown := func(row []byte) []value.Field {
			return slices.DeleteFunc(table.FieldList(row), func(f value.Field) bool {
				return slices.Contains(s.dropped[name], f.Name) || bytes.Equal(f.Enc, emptyList)
			})
		}
		if !slices.EqualFunc(shown(wanted), shown(has), func(a, b value.Field) bool { return a.Name == b.Name && bytes.Equal(a.Enc, b.Enc) }) {
			return branch.ErrStale
		}
		return nil
	})
}

// findDropped sets s.dropped from the schemas in the state want. It reports false if it has left out a table
// whose key changes: its rows are written again, and a merge that keeps the column needs their values.
func (s *squasher) findDropped(ctx context.Context, want state.Tree, found survey) (isComplete bool, _ error) {
	s.dropped, isComplete = map[string][]string{}, true
	for name, k := range found.defined {
		var rows [2][]byte
		for i, in := range []state.Tree{s.ledger.State(s.head), want} {
			all, err := in.GetAll(ctx, [][]byte{k}, 1)
			if err != nil {
				return false, err
			}
			rows[i] = all[0]
		}
		after, err := table.ParseSchema(rows[1])
		if err != nil || after.IsDropped { // a dropped table has lost its rows
			continue
		}
		oldKey, _ := table.Lookup(rows[0], table.KeyField)
		newKey, _ := table.Lookup(rows[1], table.KeyField)
		for _, c := range after.Dropped {
			switch {
			case !found.names[c.Field()] || value.Contains(oldKey, value.AppendText(nil, c.Field())):
			case oldKey == nil || bytes.Equal(oldKey, newKey):
				s.dropped[name] = append(s.dropped[name], c.Field())
			default:
				isComplete = false
			}
		}
	}
	return isComplete, nil
}

// isOneImport reports whether a single command has imported all pending transactions. It writes each row
// once, so they need not be read again.
func isOneImport(ctx context.Context, r *plumbing.Repository, on Current) bool {
	if on.Pending != on.Pool.Pending || on.Pending.Count() <= manyTransactions {
		return false
	}
	command := uint64(0)
	for entry, err := range r.Log.List(ctx) {
		first := cmp.Or(entry.First, entry.N)
		if err != nil || entry.Verb != "import" && entry.Verb != "add" || command != 0 && command != first {
			return false
		}
		command = first
		if slices.ContainsFunc(entry.Pools, beginsPool) {
			return true
		}
	}
	return false
}

// beginsPool reports whether a logged change found its pool empty.
func beginsPool(ch oplog.Change) bool {
	var before wal.Position
	return len(ch.Before) == 0 || json.Unmarshal(ch.Before, &before) == nil && before.LengthBytes == 0
}

const manyTransactions = 10_000

// eachOperations is like EachPending, and also passes the operations of each transaction. They are valid
// until fn returns, and lack the dropped fields.
func (s *squasher) eachOperations(ctx context.Context, fn func(uint64, *object.Transaction, *object.Chunk, []table.Op) error) error {
	var decoder table.ChunkDecoder
	return EachPending(ctx, s.ledger, s.pending, func(n uint64, tx *object.Transaction, in *object.Chunk) error {
		ops, _ := decoder.Decode(tx, in) // the commit refuses an undecodable transaction
		for i, op := range ops {
			if dropped := s.dropped[op.Table]; dropped != nil && op.Code != table.Define && tx.IsOrdinary() {
				ops[i].Fields = slices.DeleteFunc(op.Fields, func(a table.Arg) bool { return slices.Contains(dropped, a.Name) })
			}
		}
		return fn(n, tx, in, ops)
	})
}

// survey is what a first reading of the transactions finds.
type survey struct {
	defined        map[string][]byte // the keys of the changed schemas, by table
	names          map[string]bool   // of all chunks, and so of all fields that are written
	hasUnusedNames bool
}

// A footprint describes an operation in eight bytes: the hash of its row's key, and in the low fieldBits the
// set of its fields. Rows that share a hash, and fields that share a bit, only cost time.
const (
	fieldBits = 16
	allFields = 1<<fieldBits - 1
)

func (s *squasher) hashOf(key []byte) uint64 { return maphash.Bytes(s.seed, key) &^ allFields }

// survey also sets s.repeated.
func (s *squasher) survey(ctx context.Context) (found survey, err error) {
	found.defined, found.names = map[string][]byte{}, map[string]bool{}
	footprints, bits := make([]uint64, 0, s.pending.Count()), map[string]uint64{}
	err = s.eachOperations(ctx, func(_ uint64, tx *object.Transaction, in *object.Chunk, ops []table.Op) error {
		if tx == &in.Transactions[0] {
			for _, name := range in.Names {
				found.names[name], found.hasUnusedNames = true, found.hasUnusedNames || isUnused(in, name)
			}
		}
		for _, op := range ops {
			if op.Code == table.Define {
				found.defined[op.Table] = bytes.Clone(op.Key)
				continue
			}
			footprints = append(footprints, s.hashOf(op.Key)|fieldsOf(&op, bits))
		}
		return nil
	})

	slices.Sort(footprints)
	var row, written uint64
	for _, f := range footprints {
		if f&^allFields != row {
			row, written = f&^allFields, 0
		}
		if n := len(s.repeated); written&f != 0 && (n == 0 || s.repeated[n-1] != row) {
			s.repeated = append(s.repeated, row)
		}
		written |= f & allFields
	}
	s.isComputed = make([]bool, len(s.repeated))
	return found, err
}

// fieldsOf returns the fields of a footprint. bits has the bit of each field so far.
func fieldsOf(op *table.Op, bits map[string]uint64) (set uint64) {
	if op.Code == table.Del || op.Code == table.Replace || len(op.Fields) == 0 {
		return allFields
	}
	for _, f := range op.Fields {
		if bits[f.Name] == 0 {
			bits[f.Name] = 1 << (len(bits) % fieldBits)
		}
		set |= bits[f.Name]
	}
	return set
}

func (s *squasher) isDerived(key []byte) bool {
	at, ok := slices.BinarySearch(s.repeated, s.hashOf(key))
	return ok && s.isComputed[at]
}

// opID names an operation by its transaction and its index there.
type opID struct {
	tx uint64
	op int
}

func (a opID) compare(b opID) int { return cmp.Or(cmp.Compare(a.tx, b.tx), cmp.Compare(a.op, b.op)) }

// squashed holds the operations that squashing changes.
type squashed struct {
	dropped []opID // ascending
	changed map[opID]*squash.Write
}

func (s squashed) isEmpty() bool { return len(s.dropped)+len(s.changed) == 0 }

func (s squashed) isDropped(id opID) bool {
	_, ok := slices.BinarySearchFunc(s.dropped, id, opID.compare)
	return ok
}

// Squashing reads all transactions for each squashedRows repeated rows, but at most maxReadings times.
const squashedRows, maxReadings = 1 << 17, 24

// squashRows returns the operations that squashing changes.
func (s *squasher) squashRows(ctx context.Context, at squash.Place) (squashed, error) {
	out, step := squashed{changed: map[opID]*squash.Write{}}, max(squashedRows, len(s.repeated)/maxReadings+1)
	for first := 0; first < len(s.repeated); first += step {
		rows, err := s.readRows(ctx, first, min(first+step, len(s.repeated)))
		if err != nil {
			return out, err
		}
		keys := lists.Map(slices.Sorted(maps.Keys(rows)), func(k string) []byte { return []byte(k) })
		before, err := s.ledger.State(s.head).GetAll(ctx, keys, 1)
		if err != nil {
			return out, err
		}

		for i, k := range keys {
			row := rows[string(k)]
			if !squash.Row(before[i], row.writes, at) {
				continue
			}
			for j, w := range row.writes {
				if w.IsVoid() {
					out.dropped = append(out.dropped, row.ids[j])
				} else {
					out.changed[row.ids[j]] = w
				}
			}
		}
	}
	slices.SortFunc(out.dropped, opID.compare)
	return out, nil
}

// rowWrites are the operations on one row, in order.
type rowWrites struct {
	ids    []opID
	writes []*squash.Write
}

// readRows returns, by key, the operations on the rows of s.repeated[first:end]. They keep no chunk in
// memory.
func (s *squasher) readRows(ctx context.Context, first, end int) (map[string]rowWrites, error) {
	rows, wanted := map[string]rowWrites{}, s.repeated[first:end]
	return rows, s.eachOperations(ctx, func(n uint64, tx *object.Transaction, _ *object.Chunk, ops []table.Op) error {
		var bookings []string
		if len(ops) > 1 {
			bookings = squash.FindBookings(ops)
		}
		for i, op := range ops {
			h := s.hashOf(op.Key)
			if op.Code == table.Define || h < wanted[0] || h > wanted[len(wanted)-1] {
				continue
			}
			at, ok := slices.BinarySearch(wanted, h)
			if !ok {
				continue
			}
			s.isComputed[first+at] = s.isComputed[first+at] || tx.IsDerived()

			op.Key, op.Tuple, op.RowSeen, op.Fields = bytes.Clone(op.Key), bytes.Clone(op.Tuple), bytes.Clone(op.RowSeen), slices.Clone(op.Fields)
			for j, f := range op.Fields {
				op.Fields[j].Value, op.Fields[j].Seen = bytes.Clone(f.Value), bytes.Clone(f.Seen)
			}
			w := &squash.Write{Op: op, IsAtomic: len(ops) > 1 || tx.Group() != "", IsFixed: !tx.IsOrdinary()}
			w.IsBooked = slices.ContainsFunc(bookings, func(name string) bool { return name != op.Table })
			row := rows[string(op.Key)]
			rows[string(op.Key)] = rowWrites{append(row.ids, opID{n, i}), append(row.writes, w)}
		}
		return nil
	})
}

// rewrite returns the pending transactions with some operations replaced. Each chunk keeps the places of its
// names, to which calls refer.
func (s *squasher) rewrite(ctx context.Context, writes squashed) (*branch.PendingBatch, error) {
	old := s.pending
	p := &branch.PendingBatch{Base: old.Base, Open: object.NewChunkBuilder(), Calls: old.Calls, TimeMillis: old.TimeMillis}
	var kept []object.Transaction
	var builder *table.Builder
	names := object.NewChunkBuilder()
	return p, s.eachOperations(ctx, func(n uint64, tx *object.Transaction, in *object.Chunk, ops []table.Op) error {
		if tx == &in.Transactions[0] {
			beginChunk(names, in.Names)
			kept, builder = nil, table.NewBuilder(names)
		}

		builder.Reset()
		left := len(ops)
		for i, op := range ops {
			w := cmp.Or(writes.changed[opID{n, i}], &squash.Write{Op: op})
			if writes.isDropped(opID{n, i}) || w.IsVoid() {
				left--
			} else if err := builder.Add(&w.Op); err != nil {
				return err
			}
		}
		switch {
		case len(ops) == 0:
			kept = append(kept, *tx)
		case left > 0:
			kept = append(kept, *tx)
			kept[len(kept)-1].Payload = builder.AppendPayload(nil)
			if tx.IsOrdinary() && !tx.IsDerived() && slices.ContainsFunc(ops, func(op table.Op) bool { return s.isDerived(op.Key) }) {
				kept[len(kept)-1].Extensions = object.WithExtension(tx.Extensions, object.Extension{ID: object.ExtensionDerived})
			}
		}
		if tx != &in.Transactions[len(in.Transactions)-1] {
			return nil
		}
		return s.addChunk(p, &object.Chunk{Names: slices.Clone(names.Names()), Transactions: kept})
	})
}

// addChunk appends the transactions of c to p, in several chunks if they have grown.
func (s *squasher) addChunk(p *branch.PendingBatch, c *object.Chunk) error {
	hideUnusedNames(c)
	for i := range c.Transactions {
		if p.Open.Count() == 0 {
			for _, name := range c.Names {
				p.Open.Name(name)
			}
		}
		p.Open.Add(&c.Transactions[i])
		if err := p.CloseChunk(s.writer, i == len(c.Transactions)-1); err != nil {
			return err
		}
	}
	return nil
}

// hideUnusedNames replaces the names of the long values and files that no transaction of c has. Such a name
// would keep its objects alive, and send them to every clone.
func hideUnusedNames(c *object.Chunk) {
	for i, name := range c.Names {
		if isUnused(c, name) {
			c.Names[i] = fmt.Sprintf("unused.%d", i)
		}
	}
}

func isUnused(c *object.Chunk, name string) bool {
	var h object.Hash
	if long, ok := object.ParseBlobName(name); ok {
		h = long.Hash
	} else if file, ok := object.ParseFileName(name); ok {
		h = file.Hash
	}
	return !h.IsZero() && !slices.ContainsFunc(c.Transactions, func(tx object.Transaction) bool { return bytes.Contains(tx.Payload, h[:]) })
}
