package bench

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"aergo/internal/test/rows"
)

const (
	servedRows    = 1_000_000
	servedChanges = 1_000
	servedName    = "ledger"

	opClone     = "clone of 1M rows"
	opCopied    = "the same, to be executed later"
	opPush      = "push of 1k rows"
	opPull      = "pull of 1k rows"
	opMergePush = "push of 1k rows, merged with 1k others"
	opVerify    = "verify, all executed again, on this machine"
)

// BenchmarkDaemon measures transfers over the network. It runs whole processes of aergo and of git in one
// run, each against its own daemon on the loopback. The table has 1,000,000 rows of about sixty bytes, and
// each change touches 1,000 rows scattered over it. It also measures the bytes on the wire, concurrent reads
// through the daemon's socket and gateway, and the throughput of a bare libp2p stream.
//
// The report goes to standard output, and to the file that AERGO_DAEMON_REPORT names. A run takes minutes;
// with -short the table has 20,000 rows.
//
//	go test -run '^$' -bench Daemon -benchtime 1x -timeout 60m ./internal/bench
func BenchmarkDaemon(b *testing.B) {
	n := servedRows
	if testing.Short() {
		n = 20_000
	}
	for b.Loop() {
		d := newDaemonBench(b, n)
		d.measureRawStream()
		d.aergoNetwork()
		d.gitNetwork()
		d.measureLoad()
		d.measureRawStream()
		d.report.memory = d.daemonMemory()
		d.report.print(b)
	}
}

// daemonBench is the state of one run of BenchmarkDaemon.
type daemonBench struct {
	*tableBench
	report *daemonReport

	at, gateway string       // HOST:PORT of aergo's daemon; URL of its gateway
	daemon      int          // the daemon's process ID
	served      string       // folder of the served repository
	refused     atomic.Int64 // reads refused as busy
}

func newDaemonBench(b *testing.B, n int) *daemonBench {
	w := newBenchEnv(b)
	t := &tableBench{benchEnv: w, n: n, folder: w.newFolder(), runs: longRuns}
	t.csv = t.file("rows.csv", func(f *os.File) error { return rows.WriteCSV(f, n) })
	return &daemonBench{tableBench: t, report: newDaemonReport(n)}
}

// aergoNetwork measures aergo's clones, pushes and pulls.
func (d *daemonBench) aergoNetwork() {
	root := d.newFolder()
	d.served = d.makeFolder(filepath.Join(root, servedName))
	d.run(d.aergo, d.served, "init")
	d.run(d.aergo, d.served, "import", d.csv, "--table", "t", "--key", "id")
	d.run(d.aergo, d.served, "commit", "-m", "A table")
	d.at = d.startAergo(root)
	url := "aergo://" + d.at + "/" + servedName

	var cloned []cost
	for range d.runs + 1 { // the first run is a warm-up
		folder := filepath.Join(d.newFolder(), "clone")
		cloned = append(cloned, d.run(d.aergo, d.folder, "clone", "--verify", url, folder))
		d.report.clone = d.sizesOf(folder, nil)
		d.remove(folder)
	}
	d.report.add(opClone, "aergo", median(cloned[1:]))
	var copied []cost
	for range d.runs {
		folder := filepath.Join(d.newFolder(), "clone")
		copied = append(copied, d.run(d.aergo, d.folder, "clone", url, folder))
		d.remove(folder)
	}
	d.report.add(opCopied, "aergo", median(copied))
	proxied := d.proxy(d.at)
	pusher, puller := filepath.Join(d.newFolder(), "a"), filepath.Join(d.newFolder(), "b")
	d.report.addWire(opClone, "aergo", proxied.countBytes(func() {
		d.run(d.aergo, d.folder, "clone", "--verify", "aergo://"+proxied.at+"/"+servedName, pusher)
	}))
	d.run(d.aergo, d.folder, "clone", "--verify", url, puller)
	d.report.add(opVerify, "aergo", median(d.repeat(d.aergo, puller, d.runs, fixedArgs("verify"))))

	direct := filepath.Join(d.newFolder(), "c")
	d.run(d.aergo, d.folder, "clone", "--verify", url, direct)
	var pushed, pulled, merged []cost
	for round := range shortRuns {
		d.aergoChange(direct, rows.Left, round)
		pushed = append(pushed, d.run(d.aergo, direct, "push"))
		pulled = append(pulled, d.run(d.aergo, puller, "pull"))
	}
	for round := range shortRuns {
		d.aergoChange(direct, rows.Left, shortRuns+round)
		d.aergoChange(puller, rows.Right, shortRuns+round)
		d.run(d.aergo, direct, "push")
		merged = append(merged, d.run(d.aergo, puller, "push", "--strict"))
		d.run(d.aergo, direct, "pull")
	}
	d.report.add(opPush, "aergo", median(pushed))
	d.report.add(opPull, "aergo", median(pulled))
	d.report.add(opMergePush, "aergo", median(merged))
	d.aergoWire(pusher, puller, proxied)
}

// aergoWire counts the bytes on the wire for a push and a pull, and records the sizes of the data to compare
// them with.
func (d *daemonBench) aergoWire(pusher, puller string, proxied *proxy) {
	d.run(d.aergo, pusher, "pull")
	before := d.objects(pusher)
	d.aergoChange(pusher, rows.Left, 2*shortRuns)
	d.report.change = d.sizesOf(pusher, before)
	d.report.operations, d.report.csv = d.fileSizes(filepath.Join(d.folder, changesFile)), d.fileSizes(d.csv)
	d.report.addWire(opPush, "aergo", proxied.countBytes(func() { d.run(d.aergo, pusher, "push") }))
	d.run(d.aergo, puller, "remote", "add", "counted", "aergo://"+proxied.at+"/"+servedName)
	d.report.addWire(opPull, "aergo", proxied.countBytes(func() { d.run(d.aergo, puller, "pull", "counted") }))
}

// aergoChange commits the changes of a round.
func (d *daemonBench) aergoChange(folder string, side rows.Side, round int) {
	d.run(d.aergo, folder, "apply", d.ops(rows.Changes{Rows: d.n, Count: servedChanges, Side: side, Round: round}))
	d.run(d.aergo, folder, "commit", "-m", "A change")
}

// gitNetwork measures git's clones, pushes and pulls. Its clones are bare and its pulls are fetches, so that
// no work tree is written.
func (d *daemonBench) gitNetwork() {
	work := d.newFolder()
	d.run(d.git, work, "init", "-q")
	path := filepath.Join(work, gitFile)
	d.write(path, func(f *os.File) error { return rows.WriteLines(f, d.n) })
	d.run(d.git, work, "add", gitFile)
	d.run(d.git, work, "commit", "-q", "-m", "A table")
	root := d.newFolder()
	d.run(d.git, root, "clone", "-q", "--bare", work, servedName)
	at := d.startGit(root)
	url := "git://" + at + "/" + servedName

	var cloned, pushed, pulled []cost
	for range d.runs + 1 {
		folder := filepath.Join(d.newFolder(), "clone")
		cloned = append(cloned, d.run(d.git, d.folder, "clone", "-q", "--bare", url, folder))
		d.remove(folder)
	}
	d.report.add(opClone, "git", median(cloned[1:]))
	proxied := d.proxy(at)
	puller := filepath.Join(d.newFolder(), "clone")
	d.report.addWire(opClone, "git", proxied.countBytes(func() {
		d.run(d.git, d.folder, "clone", "-q", "--bare", "git://"+proxied.at+"/"+servedName, puller)
	}))
	push := func(to string) cost { return d.run(d.git, work, "push", "-q", to, "master") }
	pull := func(from string) cost { return d.run(d.git, puller, "fetch", "-q", from, "master") }
	var all []rows.Changes
	for round := range shortRuns + 1 {
		all = append(all, rows.Changes{Rows: d.n, Count: servedChanges, Round: round})
		d.gitChange(work, all[round:]...)
		d.run(d.git, work, "commit", "-q", "-a", "-m", "A change")
		if round < shortRuns {
			pushed, pulled = append(pushed, push(url)), append(pulled, pull(url))
		}
	}
	d.report.add(opPush, "git", median(pushed))
	d.report.add(opPull, "git", median(pulled))
	counted := "git://" + proxied.at + "/" + servedName
	d.report.addWire(opPush, "git", proxied.countBytes(func() { push(counted) }))
	d.report.addWire(opPull, "git", proxied.countBytes(func() { pull(counted) }))
}

// hostPort returns the HOST:PORT of an address that a daemon prints.
func hostPort(address string) string {
	_, at, _ := strings.Cut(address, "@")
	return strings.TrimSpace(at)
}

func (d *daemonBench) check(err error) {
	if err != nil {
		d.b.Helper()
		d.b.Fatal(fmt.Errorf("benchmark of the daemon: %w", err))
	}
}
