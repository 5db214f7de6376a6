package migrating

import (
	"hash/maphash"
	"iter"
	"slices"

	"aergo/branch/runset"
	"aergo/merge/cellwise"
	"aergo/repo/object"
	"aergo/table/cellmerge"
	"aergo/table/operation"
)

// A migration of a million rows is a million tied transactions, of which most say nothing new about it. A
// follower is one that only writes rows of tables which an earlier transaction of the same run has written.
// Followers are counted, and are read again by the few questions that concern them.

// followers are those that come directly after one transaction.
type followers struct {
	count     uint64
	sizeBytes int64
}

// opBytes is what an operation adds to the size of followers, besides its encoding.
const opBytes = 64

// readSteps returns the steps that the block in has, and notIn lacks. A run of tied transactions without a
// record has no followers, since only its operations tell what it does.
func readSteps(past *cellwise.Outcome, in, notIn object.Hash) ([]*step, error) {
	var changes []*cellwise.Change
	var next cellmerge.Tx // would continue the run
	hasRecord, isWritten, skipped := false, map[string]bool{}, map[cellmerge.Tx]followers{}
	isNews := func(op operation.Op) bool { return !isWritten[op.Table] || isDefinition(&op) }

	past.EachOnlyIn(in, notIn, func(tx cellmerge.Tx, body *object.Transaction, ops []operation.Op) {
		_, isRecord := object.FindExtension(body.Extensions, object.ExtensionStatements)
		if tx != next || !body.IsTied() || isRecord {
			hasRecord = isRecord
			clear(isWritten)
		}
		next = cellmerge.Tx{Batch: tx.Batch, Index: tx.Index + 1}
		if len(ops) > 0 && !slices.ContainsFunc(ops, isNews) {
			last := changes[len(changes)-1].Tx
			f := skipped[last]
			skipped[last] = followers{f.count + 1, f.sizeBytes + int64(len(body.Payload)+opBytes*len(ops))}
			return
		}

		c := past.Read(tx)
		if c == nil { // past has the error
			return
		}
		changes = append(changes, c)
		for i := 0; i < len(ops) && hasRecord && !isRecord; i++ {
			isWritten[ops[i].Table] = isWritten[ops[i].Table] || isData(&ops[i])
		}
	})
	if err := past.Err(); err != nil {
		return nil, err
	}
	return splitSteps(changes, skipped), nil
}

// transactions yields all of a step's, with the followers.
func (x *step) transactions(yield func(cellmerge.Tx) bool) {
	for _, c := range x.changes {
		for i := range 1 + x.followers[c.Tx].count {
			if !yield(cellmerge.Tx{Batch: c.Batch, Index: c.Index + i}) {
				return
			}
		}
	}
}

// sizeBytes returns the approximate size of a step's writes.
func (x *step) sizeBytes() (n int64) {
	for _, c := range x.changes {
		n += int64(len(c.Body.Payload)+opBytes*len(c.Ops)) + x.followers[c.Tx].sizeBytes
	}
	return n
}

// readOps is like x.ops, with those of the followers.
func (w *Work) readOps(x *step) iter.Seq[*operation.Op] {
	return func(yield func(*operation.Op) bool) {
		for tx := range x.transactions {
			c := w.past.Read(tx)
			for i := 0; c != nil && i < len(c.Ops); i++ {
				if !yield(&c.Ops[i]) {
					return
				}
			}
		}
	}
}

// Writes describes what the sides of a merge have written to some tables.
type Writes struct {
	// Transactions lists those that have written, unless a side has discarded them.
	Transactions []object.Selection
	// Shared has the keys that both sides have written.
	Shared map[string]bool

	seed   maphash.Seed
	hashes [2][]uint64 // of each side's keys, ascending
}

// ReadWrites returns the writes to w.Tables.
func (w *Work) ReadWrites() (*Writes, error) {
	out, heads := &Writes{Shared: map[string]bool{}, seed: maphash.MakeSeed()}, [...]object.Hash{w.past.Target(), w.past.Source()}
	for side, head := range heads {
		w.past.EachOnlyIn(head, heads[1-side], func(tx cellmerge.Tx, _ *object.Transaction, ops []operation.Op) {
			before := len(out.hashes[side])
			for i := range ops {
				if !w.Tables[ops[i].Table] {
					continue
				}
				h := maphash.Bytes(out.seed, ops[i].Key)
				out.hashes[side] = append(out.hashes[side], h)
				if out.has(1-side, h) {
					out.Shared[string(ops[i].Key)] = true
				}
			}
			if len(out.hashes[side]) > before && !w.IsGivenUp(tx) {
				out.Transactions = runset.Extend(out.Transactions, object.Selection{Batch: tx.Batch, First: tx.Index, Count: 1})
			}
		})
		slices.Sort(out.hashes[side])
	}
	return out, w.past.Err()
}

func (w *Writes) has(side int, hash uint64) bool {
	_, found := slices.BinarySearch(w.hashes[side], hash)
	return found
}

// Has reports whether a side has written a key.
func (w *Writes) Has(key []byte) bool {
	h := maphash.Bytes(w.seed, key)
	return w.has(0, h) || w.has(1, h)
}
