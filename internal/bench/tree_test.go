package bench

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/go-git/go-billy/v5/osfs"

	"aergo/dtt"
	"aergo/internal/test/must"
	"aergo/internal/test/replay"
	"aergo/internal/test/repotest"
	"aergo/ops/walk"
	"aergo/repo"
	"aergo/repo/object"
)

const (
	treeRounds = 10
	treeRuns   = 5
)

const treeMethod = "The %s transfers of Ether and tokens in %d blocks of Ethereum are replayed with one commit for each block. " +
	"The blocks are from the test data of\n" +
	"[pevm](https://github.com/risechain/pevm) (MIT), in the folder `eth-transfers` of AERGO_REPLAY_DATA. " +
	"A long history repeats them %d times.\n" +
	"*Shape* is the speedup that the [trees](spec/transaction-tree.md) allow with 8 workers, as `aergo dtt` computes it.\n" +
	"`aergo verify` is confined by `taskset`, and each time is the best of %d.\n" +
	"The machine's *limit* is what a second core gains if each core runs a `verify` of its own. " +
	"Virtual cores that share a physical one gain far less than 2.\n\n" +
	"The last columns give the tree's own part, within one process on two cores: the time if each tree runs in sequence, " +
	"over the usual time.\n" +
	"`verify` also checks several blocks at once, which needs no tree. A delegate gets one block at a time."

const bankContract = `CREATE FUNCTION transfer(coin TEXT, payer TEXT, payee TEXT, amount INTEGER) AS
  UPDATE balances SET balance = balance - amount WHERE asset = coin AND account = payer;
  IF (SELECT balance FROM balances WHERE asset = coin AND account = payee) IS NULL THEN
    INSERT INTO balances (asset, account, balance) VALUES (coin, payee, amount);
  ELSE
    UPDATE balances SET balance = balance + amount WHERE asset = coin AND account = payee;
  END IF;
END;`

// A transferLedger is one way to keep the accounts.
type transferLedger struct {
	name, rule string
	line       func(replay.Transfer) string
	rounds     int
}

func additionLine(p replay.Transfer) string {
	const add = `{"op":"incr","table":"balances","key":[%q,%q],"fields":{"balance":%s}}`
	return fmt.Sprintf(`{"tx":[`+add+","+add+"]}\n", p.Asset, p.From, "-"+p.Amount, p.Asset, p.To, p.Amount)
}

func callLine(p replay.Transfer) string {
	return fmt.Sprintf(`{"call":"bank.transfer","args":[%q,%q,%q,%s]}`+"\n", p.Asset, p.From, p.To, p.Amount)
}

func (t *tableBench) measureTree() (method string) {
	data, err := replay.LoadTransfers(os.DirFS(filepath.Join(os.Getenv("AERGO_REPLAY_DATA"), "eth-transfers")))
	if errors.Is(err, fs.ErrNotExist) {
		return "Not measured: this needs the folder `eth-transfers` in AERGO_REPLAY_DATA."
	}
	must.Do(t.b, err)

	const rule = "CHECK (balance >= 0)"
	for _, ledger := range []transferLedger{
		{"with `" + rule + "`, once", rule, additionLine, 1},
		{"the same, in a long history", rule, additionLine, treeRounds},
		{"without the rule, long", "", additionLine, treeRounds},
		{"as contract calls, with the rule, long", rule, callLine, treeRounds},
	} {
		folder := t.newFolder()
		r, shape := t.replayTransfers(folder, data, ledger)
		ratio := func(column string, v float64) { t.set(column, ledger.name, cell{text: fmt.Sprintf("%.2f", v)}) }
		shell := func(script string) func() {
			return func() { t.run(tool{name: "sh", binary: "sh", env: t.aergo.env}, folder, "-ec", script, t.aergo.binary) }
		}
		took := bestInTurn(shell(`taskset -c 0 "$0" verify`), shell(`taskset -c 0,1 "$0" verify`),
			shell(`taskset -c 0 "$0" verify & taskset -c 1 "$0" verify; wait $!`))
		one, two, both := took[0], took[1], took[2]
		ratio("shape", shape)
		t.addFigure("verify, one core", ledger.name, one)
		t.addFigure("two cores", ledger.name, two)
		ratio("gain", one/two)
		ratio("limit", 2*one/both)
		ratio("the tree's part in verify", t.measureTreeGain(r, math.MaxInt32))
		ratio("block by block", t.measureTreeGain(r, 1))
		must.Do(t.b, r.Close())
	}

	count := 0
	for _, b := range data.Blocks {
		count += len(b.Transfers)
	}
	return fmt.Sprintf(treeMethod, formatCount(count), len(data.Blocks), treeRounds, treeRuns)
}

// replayTransfers makes a repository, and returns the speedup that the trees of its transfers allow.
func (t *tableBench) replayTransfers(folder string, data *replay.Transfers, ledger transferLedger) (*repo.Repo, float64) {
	ctx := t.b.Context()
	r := repotest.Init(t.b, osfs.New(filepath.Join(folder, t.aergo.data)), repotest.Options(t.b))
	create := "CREATE TABLE balances (asset TEXT, account TEXT, balance INTEGER " + ledger.rule + ", PRIMARY KEY (asset, account))"
	_, err := r.Execute(ctx, repo.ExecuteRequest{SQL: create}, nil)
	must.Do(t.b, err)
	_, err = r.SetContract(ctx, "bank", []byte(bankContract))
	must.Do(t.b, err)
	repotest.Commit(t.b, r, "Accounts")

	var lines []string
	scale := strings.Repeat("0", int(math.Ceil(math.Log10(float64(ledger.rounds))))) // enough money for all rounds
	for _, b := range data.Opening {
		lines = append(lines, fmt.Sprintf(`{"op":"insert","table":"balances","key":[%q,%q],"fields":{"balance":%s%s}}`,
			b.Asset, b.Account, b.Balance, scale))
	}
	repotest.Apply(t.b, r, lines...)
	repotest.Commit(t.b, r, "Opening balances")

	var work, makespan uint64
	for _, b := range slices.Repeat(data.Blocks, ledger.rounds) {
		lines = lines[:0]
		for _, p := range b.Transfers {
			lines = append(lines, ledger.line(p))
		}
		repotest.Apply(t.b, r, lines...)
		repotest.Commit(t.b, r, fmt.Sprint("Block ", b.Number))
		s, err := r.Schedule(ctx, "HEAD")
		must.Do(t.b, err)
		work, makespan = work+s.Work, makespan+s.Makespan[8]
	}
	return r, float64(work) / float64(makespan)
}

// measureTreeGain returns how many times as long a history's validation takes if its trees run in sequence.
// The validator gets atOnce blocks at a time.
func (t *tableBench) measureTreeGain(r *repo.Repo, atOnce int) float64 {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(2))
	ctx, l := t.b.Context(), *r.Inside().Loaded()
	ids, err := walk.Ancestors(ctx, l.Chain, []object.Hash{repotest.Head(t.b, r)})
	must.Do(t.b, err)
	l.Workers = dtt.NewPool(2)
	defer l.Workers.Close()

	validate := func(context.Context, int, int, int) error {
		v := walk.NewFullValidator(&l)
		for part := range slices.Chunk(ids, atOnce) {
			if err := v.CheckAll(ctx, part, func(walk.ClassifiedBlock) error { return nil }); err != nil {
				return err
			}
		}
		return nil
	}
	took := bestInTurn(
		func() { must.Do(t.b, l.Workers.Run(ctx, dtt.Serial(1), validate)) }, // a busy pool lends no workers
		func() { must.Do(t.b, validate(ctx, 0, 0, 0)) })
	return took[0] / took[1]
}

// bestInTurn returns the shortest time of each job, in milliseconds.
func bestInTurn(jobs ...func()) []float64 {
	best := slices.Repeat([]float64{math.Inf(1)}, len(jobs))
	for range treeRuns {
		for i, job := range jobs {
			runtime.GC()
			began := time.Now()
			job()
			best[i] = min(best[i], millis(time.Since(began)))
		}
	}
	return best
}
