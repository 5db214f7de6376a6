package branch

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/go-git/go-billy/v5/osfs"

	"aergo/internal/parallel"
	"aergo/internal/test/must"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/repo/store"
	"aergo/table"
	"aergo/table/value"
)

const (
	bankAccounts = 1_000_000
	bankAuthors  = 10_000
	bankTable    = "account"
	bankWorkers  = 2
)

// bank is a ledger on disk with accounts, and encoded blocks of signed transfers that follow its head. Each
// transfer is a batch of its own, and no author signs two in a row.
type bank struct {
	*testLedger
	folder string // the store before the blocks are added
	parent Block
	people []Signer
	blocks [][]wireObject // each block's objects, with the header last
	edits  [][]state.Edit // each block's changes to the state
	count  int            // the total number of transfers
}

func openDisk(b *testing.B, folder string) *store.Disk {
	b.Helper()
	d, err := store.Open(osfs.New(folder, osfs.WithBoundOS()), store.Options{Quick: true})
	must.Do(b, err)
	return d
}

// newBank returns a bank in which all the accounts have been created.
func newBank(b *testing.B) *bank {
	b.Helper()
	k := &bank{folder: b.TempDir()}
	disk := openDisk(b, k.folder)
	k.testLedger = newTestLedgerIn(b, disk, bankWorkers)
	k.Edition, k.Runtime = Edition, table.RuntimeOf(Edition)
	k.write(func(w store.Writer) {
		p := NewPendingBatch(k.root)
		in, err := k.NewIngest(b.Context(), w, p, k.root)
		must.Do(b, err)
		for i := range bankAccounts {
			s := table.Spec{Code: table.Insert, Table: bankTable, Key: []rowkey.Component{rowkey.Uint(uint64(i))}, Fields: []value.Field{
				num("balance", 1<<40), text("owner", fmt.Sprintf("owner of the account with number %08d", i)),
			}}
			op, err := table.Draft(oneRowView{}, &s)
			must.Do(b, err)
			builder := table.NewBuilder(in.Names())
			must.Do(b, builder.Add(&op))
			_, err = in.Add(b.Context(), &object.Transaction{Payload: builder.AppendPayload(nil)})
			must.Do(b, err)
		}
		must.Do(b, in.Finish(b.Context()))
		k.parent, _, err = k.Commit(b.Context(), w, p,
			CommitRequest{Branch: k.branch, Head: k.root, Author: k.ada, Sealer: k.ada, Message: "open", Authored: 1, Now: k.tick()})
		must.Do(b, err)
	})
	must.Do(b, disk.Close())
	k.people = make([]Signer, bankAuthors)
	for i := range k.people {
		var seed [key.SeedSize]byte
		binary.BigEndian.PutUint64(seed[:], uint64(i)+1)
		private := key.FromSeed(seed)
		k.people[i] = Signer{Identity: object.Identity{Key: private.Public(), Name: fmt.Sprintf("author %d", i)}, Private: private}
	}
	return k
}

// makeBlocks produces the blocks of transfers, on a copy of the store.
func (k *bank) makeBlocks(b *testing.B, blocks, perBlock int) {
	b.Helper()
	work := filepath.Join(b.TempDir(), "work")
	must.Do(b, os.CopyFS(work, os.DirFS(k.folder)))
	disk := openDisk(b, work)
	k.mem, k.Chain = disk, Chain{Objects: disk}
	k.blocks, k.edits, k.count = nil, nil, blocks*perBlock
	rng, head, next := rand.New(rand.NewPCG(1, 2)), k.parent, 0
	for range blocks {
		k.write(func(inner store.Writer) {
			w := &recordingWriter{Writer: inner}
			mark := object.Mark{Block: head.ID, Height: head.Height}
			var spans []Span
			var orders []object.Hash
			var items []object.Selection
			for i := range perBlock {
				batch := k.transfer(w, rng, mark, k.people[next%bankAuthors], uint64(next))
				next++
				items = append(items, object.Selection{Batch: batch.ID, Count: 1})
				spans = append(spans, Span{Batch: batch, Order: uint64(len(orders)) + 1, Count: 1})
				if len(items) == object.MaxOrderItems || i == perBlock-1 {
					id, err := PutOrder(w, &object.Order{
						Lineage: k.Directory.Lineage, Kind: object.OrderPick, Branch: k.branch, TimeMillis: k.tick(), Mark: mark, Items: items,
					}, k.ada)
					must.Do(b, err)
					orders, items = append(orders, id), nil
				}
			}
			x := k.NewExecutor(w, After(head, k.tick()))
			must.Do(b, x.Propose(b.Context(), spans))
			var edits []state.Edit
			for _, e := range x.stage.edits() {
				edits = append(edits, state.Edit{Key: bytes.Clone(e.Key), Value: bytes.Clone(e.Value)})
			}
			var err error
			head, err = k.Seal(b.Context(), w, Draft{Branch: k.branch, Orders: orders, Run: x}, k.ada)
			must.Do(b, err)
			k.blocks, k.edits = append(k.blocks, w.objects), append(k.edits, edits)
		})
	}
	must.Do(b, disk.Close())
}

// transfer signs a batch with one transaction, which moves an amount between two random accounts.
func (k *bank) transfer(w store.Writer, rng *rand.Rand, mark object.Mark, author Signer, number uint64) Batch {
	from, to := rng.IntN(bankAccounts), rng.IntN(bankAccounts)
	for to == from {
		to = rng.IntN(bankAccounts)
	}
	chunk := object.NewChunkBuilder()
	builder := table.NewBuilder(chunk)
	for _, side := range []struct {
		account int
		amount  value.Field
	}{{from, value.Field{Name: "balance", Enc: value.AppendInt(nil, -5)}}, {to, num("balance", 5)}} {
		s := table.Spec{
			Code: table.Incr, Table: bankTable, Key: []rowkey.Component{rowkey.Uint(uint64(side.account))}, Fields: []value.Field{side.amount},
		}
		op, err := table.Draft(allAccountsView{}, &s)
		must.Do(k.t, err)
		must.Do(k.t, builder.Add(&op))
	}
	chunk.Add(&object.Transaction{Payload: builder.AppendPayload(nil)})
	data := chunk.Encode()
	h := object.Sum(data)
	must.Do(k.t, w.Put(object.KindChunk, h, data))
	batch, err := PutBatch(w, &object.Batch{
		Lineage: k.Directory.Lineage, TimeMillis: number, Mark: mark, Count: 1, Chunks: []object.ChunkRef{{Hash: h, Count: 1}},
	}, author)
	must.Do(k.t, err)
	return batch
}

// allAccountsView is a view in which every account exists.
type allAccountsView struct{}

func (allAccountsView) Exists([]byte) (bool, error) { return true, nil }
func (allAccountsView) Field([]byte, string) ([]byte, bool, error) {
	return value.AppendUint(nil, 1), true, nil
}
func (allAccountsView) Row([]byte) (row []byte, ok bool, err error) { return nil, false, nil }

// discardNodes is a node writer that stores nothing.
type discardNodes struct{}

func (discardNodes) Put(object.Kind, object.Hash, []byte) error { return nil }

// validationTimes holds the measurements of one run.
type validationTimes struct {
	count             int
	elapsed, cpu      time.Duration
	bound, signatures time.Duration
}

func (v validationTimes) rate(d time.Duration) float64 { return float64(v.count) / d.Seconds() }

// BenchmarkValidateTransfers measures all of a validator's work for blocks of signed transfers, each in a
// batch of its own: from checking the hashes of the encoded objects to syncing the new state nodes to disk.
// The previous state is in memory, as in a running validator. For comparison it also measures the bound, the
// time for only the signatures and the new state roots.
func BenchmarkValidateTransfers(b *testing.B) {
	defer debug.SetGCPercent(debug.SetGCPercent(400)) // like a process with memory to spare
	k := newBank(b)
	for _, size := range []struct{ blocks, perBlock int }{{30, 10_000}, {10, 50_000}} {
		k.makeBlocks(b, size.blocks, size.perBlock)
		b.Run(fmt.Sprintf("%d a block", size.perBlock), func(b *testing.B) {
			best := validationTimes{}
			for range max(b.N, 3) {
				v := k.validate(b)
				v.bound, v.signatures = k.measureBound(b)
				if best.count == 0 || v.elapsed < best.elapsed {
					best = v
				}
			}
			b.ReportMetric(best.rate(best.elapsed), "transfers/s")
			b.ReportMetric(best.rate(best.bound), "bound/s")
			b.ReportMetric(float64(best.cpu.Nanoseconds())/float64(best.count)/1000, "cpu-us/transfer")
			b.ReportMetric(best.bound.Seconds()/best.elapsed.Seconds(), "of-bound")
			b.ReportMetric(best.rate(best.signatures), "signatures/s")
		})
	}
}

// receivedObjects serves the objects received from a peer, and reads all other objects from a store.
type receivedObjects struct {
	store.Reader
	mu      sync.RWMutex
	objects map[object.Hash]wireObject
}

func (a *receivedObjects) add(h object.Hash, p wireObject) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.objects[h] = p
}

func (a *receivedObjects) find(h object.Hash) (wireObject, bool) {
	a.mu.RLock()
	defer a.mu.RUnlock()
	p, ok := a.objects[h]
	return p, ok
}

func (a *receivedObjects) Get(ctx context.Context, h object.Hash) ([]byte, error) {
	if p, ok := a.find(h); ok {
		return p.data, nil
	}
	return a.Reader.Get(ctx, h)
}

func (a *receivedObjects) Seal(ctx context.Context, h object.Hash) ([]byte, error) {
	if p, ok := a.find(h); ok {
		return p.seal, nil
	}
	return a.Reader.Seal(ctx, h)
}

// validate accepts the blocks on a copy of the store, and returns the time taken.
func (k *bank) validate(b *testing.B) validationTimes {
	b.Helper()
	folder := b.TempDir()
	must.Do(b, os.CopyFS(folder, os.DirFS(k.folder)))
	disk := openDisk(b, folder)
	defer func() { must.Do(b, disk.Close()) }()
	l := *k.Ledger
	l.Keys, l.Nodes = key.NewCache(1<<15), state.NewCache(disk, 1<<30)
	must.Do(b, state.New(l.Nodes, k.parent.Header.State).Range(b.Context(), nil, nil, func(_, _ []byte) error { return nil }))
	runtime.GC()

	before, start := processorTime(b), time.Now()
	w, err := disk.Begin(b.Context())
	must.Do(b, err)
	at := receivedObjects{Reader: w, objects: make(map[object.Hash]wireObject, k.count)}
	l.Chain = Chain{Objects: &at}
	left := k.blocks
	must.Do(b, l.AcceptAll(b.Context(), w, func() (Block, bool, error) {
		if len(left) == 0 {
			return Block{}, false, nil
		}
		objects := left[0]
		left = left[1:]
		ids := make([]object.Hash, len(objects))
		err := parallel.Each(b.Context(), bankWorkers, len(objects), func(i int) error {
			p := &objects[i]
			ids[i] = object.Sum(p.data)
			at.add(ids[i], *p)
			return w.PutSealed(p.kind, ids[i], p.data, p.seal)
		})
		if err != nil {
			return Block{}, false, err
		}
		block, err := l.Block(b.Context(), ids[len(ids)-1])
		return block, true, err
	}, nil))
	must.Do(b, w.Commit(b.Context()))
	return validationTimes{count: k.count, elapsed: time.Since(start), cpu: processorTime(b) - before}
}

// measureBound returns the time for only the signatures and the new state roots, and the time for the
// signatures alone, with everything in memory and nothing written.
func (k *bank) measureBound(b *testing.B) (both, signatures time.Duration) {
	b.Helper()
	disk := openDisk(b, k.folder)
	defer func() { must.Do(b, disk.Close()) }()
	keys, cache := key.NewCache(1<<15), state.NewCache(disk, min(8<<30, math.MaxInt)) // large enough to evict nothing
	tree := state.New(cache, k.parent.Header.State)
	must.Do(b, tree.Range(b.Context(), nil, nil, func(_, _ []byte) error { return nil }))
	for i, objects := range k.blocks {
		v := key.NewVerifier(keys)
		for _, p := range objects {
			if p.kind == object.KindBatch {
				batch, err := object.DecodeBatch(p.data)
				must.Do(b, err)
				v.Add(key.Public(batch.Author.Key), key.DomainBatch, k.Directory.Lineage, object.Sum(p.data), key.Signature(p.seal))
			}
		}
		runtime.GC()
		start := time.Now()
		must.Do(b, v.VerifyAll(b.Context(), bankWorkers))
		signatures += time.Since(start)
		next, err := tree.Update(b.Context(), cache.Through(discardNodes{}), k.edits[i], bankWorkers)
		both += time.Since(start)
		must.Do(b, err)
		tree = next
	}
	return both, signatures
}

// processorTime returns the CPU time that the process has used, in user and system mode.
func processorTime(t testing.TB) time.Duration {
	t.Helper()
	var use syscall.Rusage
	must.Do(t, syscall.Getrusage(syscall.RUSAGE_SELF, &use))
	return time.Duration(use.Utime.Nano() + use.Stime.Nano())
}
