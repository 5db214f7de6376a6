package bench

import (
	"context"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/go-git/go-billy/v5/osfs"

	"aergo/branch"
	"aergo/contract/evm/ipc"
	"aergo/contract/evm/wire"
	"aergo/dtt"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
)

const (
	manyCalls = 800
	// fewCalls are few enough to stay unexecuted in the pool, so that commit runs them.
	fewCalls = branch.MaterialiseTransactions
)

const callsMethod = "[Each call](../internal/bench/calls_test.go) computes the 360 months of a loan, or sends an ERC-20 token in a signed " +
	"transaction of Ethereum. The calls share no rows.\n" +
	"Each time is the best of %d, confined by `taskset`. The transfers need `aergo-evm` in PATH.\n\n" +
	"*The tree's part* is for a validator of the block that the job has made: the time if its tree runs in sequence, over the usual time.\n" +
	"A loop over a call's arguments is [computed while its rows are predicted](spec/transaction-tree.md#a-call-runs-once), " +
	"and a merge's calls while it is planned.\n" +
	"Both use all cores, and leave little to the tree."

const loanContract = `CREATE TABLE rates (id INTEGER PRIMARY KEY, monthly DECIMAL);
CREATE TABLE loans (id INTEGER PRIMARY KEY, interest DECIMAL, debt DECIMAL);
CREATE FUNCTION lend(n INTEGER, debt DECIMAL, monthly DECIMAL) AS
  LET payment = round(debt * 0.0054, 2);
  LET total = 0;
  FOR month IN 1..360 LOOP
    LET interest = round(debt * monthly, 2);
    LET total = total + interest;
    LET debt = debt + interest - payment;
  END LOOP;
  INSERT INTO loans (id, interest, debt) VALUES (n, total, debt);
END;
CREATE FUNCTION lend_at_list_rate(n INTEGER, debt DECIMAL) AS
  LET rate = (SELECT monthly FROM rates WHERE id = 1);
  CALL lend(n, debt, rate);
END;`

// A callLoad is a kind of call, with the lines that prepare a ledger for it.
type callLoad struct {
	name  string
	setup []string
	line  func(i int) string
}

func loanLoads() []callLoad {
	setup := []string{`{"op":"insert","table":"rates","key":[1],"fields":{"monthly":0.004167}}`}
	return []callLoad{
		{"loans", setup, func(i int) string { return fmt.Sprintf(`{"call":"bank.lend","args":[%d,%d,0.004167]}`, i, 200_000+i) }},
		{"loans at a rate from a table", setup, func(i int) string {
			return fmt.Sprintf(`{"call":"bank.lend_at_list_rate","args":[%d,%d]}`, i, 200_000+i)
		}},
	}
}

// tokenLoad has each holder of a token send some to a new account.
func (t *tableBench) tokenLoad() callLoad {
	const chainID = 1337
	account := func(i int) wire.Account { return wire.NewAccount(wire.Keccak(fmt.Append(nil, "holder ", i))) }
	send := func(from wire.Account, nonce int, to *wire.Address, data []byte) string {
		tx := wire.Transaction{Type: wire.DynamicFee, ChainID: chainID, Nonce: wire.Uint(nonce), Gas: 3_000_000, To: to, Data: data}
		tx.SetSignature(from.Sign(tx.Digest()))
		return fmt.Sprintf(`{"call":"aergo.evm.send","args":[%q]}`, wire.Bytes(tx.Encode()))
	}
	transfer := func(to wire.Address, amount uint64) []byte {
		selector, word := wire.Keccak([]byte("transfer(address,uint256)")), wire.BigOf(amount)
		return slices.Concat(selector[:4], make([]byte, 12), to[:], word[:])
	}

	text, err := os.ReadFile("../../cmd/aergo-evm/machine/testdata/Probe.hex")
	must.Do(t.b, err)
	var code wire.Bytes
	must.Do(t.b, code.UnmarshalText([]byte("0x"+strings.TrimPrefix(strings.TrimSpace(string(text)), "0x"))))
	minter, supply := account(-1), wire.BigOf(1e9)
	token := wire.AddressOf(slices.Concat([]byte{0xd6, 0x94}, minter.Address[:], []byte{0x80})) // the RLP of the address and nonce 0

	load := callLoad{name: "ERC-20 transfers", setup: []string{
		fmt.Sprintf(`{"call":"aergo.evm.configure","args":["chain_id",%d]}`, chainID), send(minter, 0, nil, append(code, supply[:]...)),
	}}
	for i := range manyCalls {
		load.setup = append(load.setup, send(minter, i+1, &token, transfer(account(i).Address, 10)))
	}
	load.line = func(i int) string { return send(account(i), 0, &token, transfer(account(manyCalls+i).Address, 3)) }
	return load
}

// A callJob is a shell script that is timed, after another has prepared its repository. Both find the program
// in $0, and the files of few and of many calls in $1 and $2.
type callJob struct{ name, prepare, measured string }

var callJobs = []callJob{
	{fmt.Sprint("commit ", fewCalls), `"$0" apply "$1"`, `exec "$0" commit -m Calls`},
	{fmt.Sprint("apply and commit ", manyCalls), ":", `"$0" apply "$2"; exec "$0" commit -m Calls`},
	{
		fmt.Sprint("merge ", manyCalls),
		`"$0" checkout -b side; "$0" apply "$2"; "$0" commit -m Calls; "$0" checkout master; "$0" put rates 2 monthly=0.005; "$0" commit -m Rate`,
		`exec "$0" merge --strict side`,
	},
}

func (t *tableBench) measureCalls() (method string) {
	loads := loanLoads()
	if _, err := ipc.Find(); err == nil {
		loads = append(loads, t.tokenLoad())
	}
	for _, load := range loads {
		lines := make([]string, manyCalls)
		for i := range lines {
			lines[i] = load.line(i)
		}
		files := []string{t.textFile(lines[:fewCalls]...), t.textFile(lines...), t.textFile(loanContract), t.textFile(load.setup...)}
		for _, job := range callJobs {
			t.measureCallJob(job.name+" "+load.name, job, files)
		}
	}
	return fmt.Sprintf(callsMethod, treeRuns)
}

func (t *tableBench) textFile(lines ...string) string {
	path := filepath.Join(t.newFolder(), "lines")
	must.Do(t.b, os.WriteFile(path, []byte(strings.Join(lines, "\n")+"\n"), 0o644))
	return path
}

// measureCallJob adds a line to the table. The last two files are the contract and the load's setup.
func (t *tableBench) measureCallJob(name string, job callJob, files []string) {
	const setup = `"$0" init; "$0" contract set bank "$3"; "$0" apply "$4"; "$0" commit -m Setup; `
	shell := func(program, cores, folder, script string) cost {
		args := append([]string{"-c", cores, "sh", "-ec", script, program}, files...)
		return t.run(tool{name: "taskset", binary: "taskset", env: t.aergo.env}, folder, args...)
	}
	type contender struct {
		program, cores, folder string
		best                   float64
	}
	all := []*contender{{program: t.aergo.binary, cores: "0"}, {program: t.aergo.binary, cores: "0,1"}}
	if earlier := os.Getenv("AERGO_EARLIER"); earlier != "" {
		all = append(all, &contender{program: earlier, cores: "0,1"})
	}
	for _, c := range all {
		c.folder, c.best = t.newFolder(), math.Inf(1)
		shell(c.program, "0,1", c.folder, setup+job.prepare)
	}

	one, two, made := all[0], all[1], ""
	for range treeRuns {
		for _, c := range all {
			folder := t.copyFolder(c.folder)
			c.best = min(c.best, millis(shell(c.program, c.cores, folder, job.measured).wall))
			if c == two {
				made = folder
			}
		}
	}

	ratio := func(column string, v float64) { t.set(column, name, cell{text: fmt.Sprintf("%.2f", v)}) }
	t.addFigure("one core", name, one.best)
	t.addFigure("two cores", name, two.best)
	ratio("gain", one.best/two.best)
	ratio("the tree's part", t.measureHeadGain(made))
	for _, earlier := range all[2:] {
		t.addFigure("earlier, two cores", name, earlier.best)
		ratio("times as fast", earlier.best/two.best)
	}
}

// measureHeadGain is like measureTreeGain, for the last block in a folder.
func (t *tableBench) measureHeadGain(folder string) float64 {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(2))
	ctx := t.b.Context()
	r, err := repo.Open(osfs.New(filepath.Join(folder, t.aergo.data)), repotest.Options(t.b))
	must.Do(t.b, err)
	defer func() { must.Do(t.b, r.Close()) }()
	loaded, err := r.Inside().Ledger(ctx)
	must.Do(t.b, err)
	head, err := loaded.Block(ctx, repotest.Head(t.b, r))
	must.Do(t.b, err)
	workers := dtt.NewPool(2)
	defer workers.Close()

	validate := func(context.Context, int, int, int) error {
		l := r.Inside().WithoutIndexes(loaded) // it remembers no call yet
		l.Workers = workers.Borrow()
		return l.Validate(ctx, head)
	}
	took := bestInTurn(
		func() { must.Do(t.b, workers.Run(ctx, dtt.Serial(1), validate)) },
		func() { must.Do(t.b, validate(ctx, 0, 0, 0)) })
	return took[0] / took[1]
}
