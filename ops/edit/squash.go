package edit

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/squash"
)

// A squasher rewrites pending transactions without the values that they replace themselves; see package
// squash. It holds in memory only the operations on rows that are written more than once.
type squasher struct {
	ledger *branch.Ledger
	change *plumbing.Change
	on     Current

	seed     maphash.Seed
	repeated map[uint64]bool // the hashes of those rows' keys
}

// squashPending returns on.Pending without its replaced values. If that would change its result, it keeps
// them, and says so.
func squashPending(ctx context.Context, c *plumbing.Change, on Current) (*branch.PendingBatch, error) {
	if isOneImport(ctx, c.Repo, on) {
		return on.Pending, nil
	}
	s := squasher{ledger: WithWriter(c.Ledger, c.Writer), change: c, on: on, seed: maphash.MakeSeed(), repeated: map[uint64]bool{}}
	hasUnusedNames, err := s.findRepeated(ctx)
	if err != nil || len(s.repeated) == 0 && !hasUnusedNames {
		return on.Pending, err
	}

	for _, at := range [...]squash.Place{squash.Natural, squash.Last, squash.First} {
		writes, err := s.squashRows(ctx, at)
		if err != nil || len(writes) == 0 && !hasUnusedNames {
			return on.Pending, err
		}
		want, err := s.ledger.PendingState(ctx, on.Pending, on.Head)
		if err != nil {
			return on.Pending, plumbing.Ignore(err, branch.ErrStale) // the commit explains it
		}
		p, err := s.rewrite(ctx, writes)
		if err != nil {
			return nil, err
		}
		got, err := s.ledger.PendingState(ctx, p, on.Head)
		if err == nil && got.Root() == want.Root() {
			return p, nil
		}
		if err != nil && !errors.Is(err, branch.ErrStale) {
			return nil, err
		}
	}
	c.Repo.Opts.Note("the commit also holds values that you replaced before it, since its other changes need them")
	return s.rewrite(ctx, nil)
}

// isOneImport reports whether a single command has imported all pending transactions. It writes each row
// once, so they need not be read again.
func isOneImport(ctx context.Context, r *plumbing.Repository, on Current) bool {
	command := uint64(0)
	for entry, err := range r.Log.List(ctx) {
		switch first := cmp.Or(entry.First, entry.N); {
		case err != nil:
			return false
		case entry.Verb == "commit" || entry.Verb == "init" || entry.Verb == "clone":
			return on.Pending == on.Pool.Pending && on.Pending.Count() > manyTransactions
		case entry.Verb != "import" && entry.Verb != "add" || command != 0 && command != first:
			return false
		default:
			command = first
		}
	}
	return false
}

const manyTransactions = 10_000

// eachOperations is like eachPending, and also passes the operations of each transaction. They are valid
// until fn returns.
func (s *squasher) eachOperations(ctx context.Context, fn func(uint64, *object.Transaction, *object.Chunk, []table.Op) error) error {
	var last *object.Chunk
	var decoder *table.Decoder
	return eachPending(ctx, s.ledger, s.on.Pending, func(n uint64, tx *object.Transaction, in *object.Chunk) error {
		if in != last {
			last, decoder = in, table.NewDecoder(table.NewDict(in.Names))
		}
		var ops []table.Op
		if tx.Kind == object.TransactionOperations {
			ops, _ = decoder.Decode(tx.Payload) // the commit refuses an undecodable transaction
		}
		return fn(n, tx, in, ops)
	})
}

func (s *squasher) findRepeated(ctx context.Context) (hasUnusedNames bool, err error) {
	var keys []uint64
	err = s.eachOperations(ctx, func(_ uint64, tx *object.Transaction, in *object.Chunk, ops []table.Op) error {
		if tx == &in.Transactions[0] {
			hasUnusedNames = hasUnusedNames || slices.ContainsFunc(in.Names, func(name string) bool { return isUnused(in, name) })
		}
		for i := range ops {
			if ops[i].Code != table.Define {
				keys = append(keys, maphash.Bytes(s.seed, ops[i].Key))
			}
		}
		return nil
	})
	slices.Sort(keys)
	for i := 1; i < len(keys); i++ {
		if keys[i] == keys[i-1] {
			s.repeated[keys[i]] = true
		}
	}
	return hasUnusedNames, err
}

// opID names an operation by its transaction and its index there.
type opID struct {
	tx uint64
	op int
}

// squashRows returns the operations of the rows that squashing changes.
func (s *squasher) squashRows(ctx context.Context, at squash.Place) (map[opID]*squash.Write, error) {
	rows, all := map[string][]*squash.Write{}, map[opID]*squash.Write{}
	err := s.eachOperations(ctx, func(n uint64, tx *object.Transaction, _ *object.Chunk, ops []table.Op) error {
		for i, op := range ops {
			if op.Code == table.Define || !s.repeated[maphash.Bytes(s.seed, op.Key)] {
				continue
			}
			op.Key, op.Fields = bytes.Clone(op.Key), slices.Clone(op.Fields)
			w := &squash.Write{Op: op, IsAtomic: len(ops) > 1, IsFixed: len(tx.Extensions) > 0}
			rows[string(op.Key)], all[opID{n, i}] = append(rows[string(op.Key)], w), w
		}
		return nil
	})
	if err != nil {
		return nil, err
	}

	var keys [][]byte
	for _, k := range slices.Sorted(maps.Keys(rows)) {
		keys = append(keys, []byte(k))
	}
	before, err := s.ledger.State(s.on.Head).GetAll(ctx, keys, 1)
	for i := range before {
		if !squash.Row(before[i], rows[string(keys[i])], at) {
			delete(rows, string(keys[i]))
		}
	}
	maps.DeleteFunc(all, func(_ opID, w *squash.Write) bool { return rows[string(w.Key)] == nil })
	return all, err
}

// rewrite returns the pending transactions with some operations replaced. Each chunk keeps the places of its
// names, to which calls refer.
func (s *squasher) rewrite(ctx context.Context, writes map[opID]*squash.Write) (*branch.PendingBatch, error) {
	old := s.on.Pending
	p := &branch.PendingBatch{Base: old.Base, Open: object.NewChunkBuilder(), Calls: old.Calls, TimeMillis: old.TimeMillis}
	var kept []object.Transaction
	var builder *table.Builder
	names := object.NewChunkBuilder()
	return p, s.eachOperations(ctx, func(n uint64, tx *object.Transaction, in *object.Chunk, ops []table.Op) error {
		if tx == &in.Transactions[0] {
			names.Reset()
			for _, name := range in.Names {
				names.Name(name)
			}
			kept, builder = nil, table.NewBuilder(names)
		}

		builder.Reset()
		left := len(ops)
		for i, op := range ops {
			w := cmp.Or(writes[opID{n, i}], &squash.Write{Op: op})
			if w.IsDropped {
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
		if err := p.CloseChunk(s.change.Writer, i == len(c.Transactions)-1); err != nil {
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
