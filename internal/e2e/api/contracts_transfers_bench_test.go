package api_test

import (
	"encoding/hex"
	"fmt"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"aergo/branch"
	"aergo/contract/vm"
	"aergo/dtt"
	"aergo/internal/test/faultfs"
	"aergo/internal/test/memstore"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/store"
	"aergo/table"
)

const (
	strangers = 20_000
	benchRuns = 5
)

// coinSource is a token contract with the transfer function of ERC-20, and a second function that looks up
// the receiver by nickname.
const coinSource = `CREATE TABLE balances (account TEXT PRIMARY KEY, amount INTEGER NOT NULL DEFAULT 0 CHECK (amount >= 0)) CLOSED;
CREATE TABLE nicknames (nickname TEXT PRIMARY KEY, account TEXT NOT NULL) CLOSED;

CREATE PRIVATE FUNCTION credit(receiver TEXT, value INTEGER) AS
  IF NOT EXISTS (SELECT 1 FROM balances WHERE account = receiver) THEN
    INSERT INTO balances (account) VALUES (receiver);
  END IF;
  UPDATE balances SET amount = amount + value WHERE account = receiver;
END;

CREATE PRIVATE FUNCTION move(sender TEXT, receiver TEXT, value INTEGER) AS
  REQUIRE value >= 0 AND receiver <> '' ELSE 'no transfer';
  REQUIRE coalesce((SELECT amount FROM balances WHERE account = sender), 0) >= value ELSE 'too little: ' || sender;
  UPDATE balances SET amount = amount - value WHERE account = sender;
  CALL credit(receiver, value);
  EMIT transfer(sender, receiver, value);
END;

CREATE FUNCTION transfer(receiver TEXT, value INTEGER) AS
  CALL move(caller(), receiver, value);
  RETURN true;
END;

CREATE FUNCTION send(receiver TEXT, value INTEGER) AS
  CALL move(caller(), (SELECT account FROM nicknames WHERE nickname = receiver), value);
  RETURN true;
END;`

// market is an in-memory ledger in which many strangers hold coins.
type market struct {
	*branch.Ledger
	objects *memstore.Memory
	head    branch.Block
	people  []branch.Signer
}

func accountOf(k object.Hash) string { return "key:" + hex.EncodeToString(k[:]) }

// payee returns the account that a stranger pays to, which has no row yet.
func payee(i int) string { return accountOf(object.Sum(fmt.Append(nil, "payee ", i))) }

func newMarket(b *testing.B) *market {
	b.Helper()
	fs, m := faultfs.New(), &market{objects: memstore.New()}
	r := repotest.Init(b, fs, repotest.Options(b))
	var rows []string
	for i := range strangers {
		m.people = append(m.people, repotest.Signer(fmt.Sprint("stranger ", i)))
		rows = append(rows,
			fmt.Sprintf(`{"op":"insert","table":"balances","key":%q,"fields":{"amount":1000}}`, accountOf(m.people[i].Identity.Key)),
			fmt.Sprintf(`{"op":"insert","table":"nicknames","key":"n%d","fields":{"account":%q}}`, i, payee(i)))
	}
	set := func(source string) {
		_, err := r.SetContract(b.Context(), "coin", []byte(source))
		must.Do(b, err)
		repotest.Commit(b, r, "Coin")
	}
	set(strings.ReplaceAll(coinSource, " CLOSED", ""))
	repotest.Apply(b, r, rows...)
	repotest.Commit(b, r, "Accounts")
	set(coinSource)

	var err error
	m.head, err = r.Resolve(b.Context(), "HEAD")
	must.Do(b, err)
	m.write(b, func(w store.Writer) { repotest.CopyObjects(b, fs, w) })
	m.Ledger = repotest.Ledger(b, r, m.objects)
	return m
}

func (m *market) write(b *testing.B, fn func(w store.Writer)) {
	b.Helper()
	w, err := m.objects.Begin(b.Context())
	must.Do(b, err)
	fn(w)
	must.Do(b, w.Commit(b.Context()))
}

// signCalls makes each stranger sign one call as a separate batch, and the owner sign the orders that admit
// these batches.
func (m *market) signCalls(b *testing.B, function string, receiver func(i int) string) (spans []branch.Span, orders []object.Hash) {
	b.Helper()
	mark, view := object.Mark{Block: m.head.ID, Height: m.head.Height}, branch.NewOverlay(b.Context(), m.Runtime, m.State(m.head))
	m.write(b, func(w store.Writer) {
		for people := range slices.Chunk(m.people, object.MaxOrderItems) {
			order := &object.Order{Lineage: m.head.Lineage, Kind: object.OrderPick, Branch: m.head.Branch, TimeMillis: m.head.TimeMillis, Mark: mark}
			for _, who := range people {
				chunk, c := object.NewChunkBuilder(), &table.Call{
					Contract: "coin", Function: function, Args: [][]byte{text(receiver(len(spans))), number(5)},
				}
				tx, err := m.Runtime.(*vm.Runtime).Draft(view, c, who.Identity.Key, m.head.TimeMillis, chunk)
				must.Do(b, err)
				chunk.Add(&tx)
				data := chunk.Encode()
				must.Do(b, w.Put(object.KindChunk, object.Sum(data), data))
				batch, err := branch.PutBatch(w, &object.Batch{
					Lineage: m.head.Lineage, TimeMillis: m.head.TimeMillis, Mark: mark,
					Count: 1, Chunks: []object.ChunkRef{{Hash: object.Sum(data), Count: 1}},
				}, who)
				must.Do(b, err)
				order.Items = append(order.Items, object.Selection{Batch: batch.ID, Count: 1})
				spans = append(spans, branch.Span{Batch: batch, Order: uint64(len(orders)) + 1, Count: 1})
			}
			id, err := branch.PutOrder(w, order, repotest.Signer("ada"))
			must.Do(b, err)
			orders = append(orders, id)
		}
	})
	return spans, orders
}

// propose executes calls and seals their block.
func (m *market) propose(b *testing.B, l *branch.Ledger, w store.Writer, spans []branch.Span, orders []object.Hash) branch.Block {
	b.Helper()
	x := l.NewExecutor(w, branch.After(m.head, m.head.TimeMillis))
	must.Do(b, x.Propose(b.Context(), spans))
	if i := slices.IndexFunc(x.Entries(), func(e object.Entry) bool { return len(e.Excluded) > 0 }); i >= 0 {
		b.Fatalf("call %d is refused: %s", i, x.Entries()[i].Excluded[0].Found)
	}
	block, err := l.Seal(b.Context(), w, branch.Draft{Branch: m.head.Branch, Orders: orders, Run: x}, repotest.Signer("ada"))
	must.Do(b, err)
	return block
}

// timeWork returns how long work takes on the given number of processors, starting with an empty signature
// cache. If copies is above 1, that many ledgers each do all the work concurrently, with an equal share of
// the processors.
func (m *market) timeWork(processors, copies int, work func(l *branch.Ledger)) time.Duration {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(processors))
	ledgers := make([]branch.Ledger, copies)
	for i := range ledgers {
		ledgers[i] = *m.Ledger
		ledgers[i].Workers, ledgers[i].Keys = dtt.NewPool(processors/copies), key.NewCache(1<<15)
		defer ledgers[i].Workers.Close()
	}

	runtime.GC()
	start := time.Now()
	var all sync.WaitGroup
	for i := range ledgers {
		all.Go(func() { work(&ledgers[i]) })
	}
	all.Wait()
	return time.Since(start)
}

// BenchmarkTransfersOfStrangers proposes and validates a block of transfers, on one processor and on two:
// once by a function whose rows are predicted, and once by one that has to find them by running. The
// limit is the speedup when each processor has a block of its own.
func BenchmarkTransfersOfStrangers(b *testing.B) {
	defer debug.SetGCPercent(debug.SetGCPercent(400)) // collect rarely, like a process with ample memory
	m := newMarket(b)
	for _, token := range []struct {
		rows, function string
		receiver       func(i int) string
	}{{"foreseen", "transfer", payee}, {"found", "send", func(i int) string { return fmt.Sprint("n", i) }}} {
		spans, orders := m.signCalls(b, token.function, token.receiver)
		var block branch.Block
		m.write(b, func(w store.Writer) { block = m.propose(b, m.Ledger, w, spans, orders) })
		if block.Header.Access.IsZero() != (token.rows == "foreseen") {
			b.Fatalf("the rows of %s are not %s", token.function, token.rows)
		}

		for _, job := range []struct {
			name string
			work func(l *branch.Ledger)
		}{
			{"proposing", func(l *branch.Ledger) {
				w, err := store.NewScratch(b.Context(), m.objects)
				must.Do(b, err)
				w.Again = true
				m.propose(b, l, w, spans, orders)
			}},
			{"validating", func(l *branch.Ledger) { must.Do(b, l.Validate(b.Context(), block)) }},
		} {
			b.Run(token.rows+"/"+job.name, func(b *testing.B) {
				one, two, both := time.Hour, time.Hour, time.Hour
				for range benchRuns {
					one, two, both = min(one, m.timeWork(1, 1, job.work)), min(two, m.timeWork(2, 1, job.work)), min(both, m.timeWork(2, 2, job.work))
				}
				b.ReportMetric(float64(one.Milliseconds()), "ms-on-1")
				b.ReportMetric(float64(two.Milliseconds()), "ms-on-2")
				b.ReportMetric(one.Seconds()/two.Seconds(), "times")
				b.ReportMetric(2*one.Seconds()/both.Seconds(), "limit")
			})
		}
	}
}
