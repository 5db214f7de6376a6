package bench

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"

	"aergo/internal/test/rows"
)

const (
	servedName = "ledger"

	opClone = "clone"
	opPush  = "push"
	opPull  = "pull"
	onWire  = ", kB on the wire"
)

func (t *tableBench) measureTransfers() (method string) {
	d := t.startDaemon()
	d.aergoTransfers()
	d.gitTransfers()
	return fmt.Sprintf(`Each program's daemon serves the table on loopback. A push or pull carries %s changed rows, which aergo
executes again. git's clones are bare, and its pulls are fetches. A proxy counts the bytes in both directions.`, formatCount(t.n/1000))
}

// daemonBench is a table that aergo's daemon serves.
type daemonBench struct {
	*tableBench
	at, gateway string       // HOST:PORT of the daemon; URL of its gateway
	served      string       // folder of the served repository
	refused     atomic.Int64 // reads refused as busy
}

func (t *tableBench) startDaemon() *daemonBench {
	root := t.newFolder()
	served := t.makeFolder(filepath.Join(root, servedName))
	t.run(t.aergo, served, "init")
	t.run(t.aergo, served, "import", t.csv, "--table", "t", "--key", "id")
	t.run(t.aergo, served, t.aergo.commit...)
	s := t.serve("daemon", "--root", root, "--listen", "127.0.0.1:0", "--log-level", "error",
		"--gateway", "127.0.0.1:0", "--readable", servedName)
	return &daemonBench{tableBench: t, at: hostPort(s.Addresses[0]), gateway: s.Gateway, served: served}
}

// measureClones measures a clone with the given arguments, and returns the folder of the last run.
func (d *daemonBench) measureClones(with tool, job string, args ...string) (folder string) {
	d.addServed(with.name, job, d.repeat(with, d.folder, func(int) []string {
		folder = filepath.Join(d.newFolder(), "clone")
		return slices.Concat([]string{"clone"}, args, []string{folder})
	}))
	return folder
}

// measureBytes records the traffic of a command that connects through p.
func (d *daemonBench) measureBytes(with tool, job string, p *proxy, folder string, args ...string) {
	d.addFigure(with.name, job+onWire, float64(p.countBytes(func() { d.run(with, folder, args...) }))/1000)
}

func (d *daemonBench) aergoTransfers() {
	proxied := d.proxy(d.at)
	url, counted := "aergo://"+d.at+"/"+servedName, "aergo://"+proxied.at+"/"+servedName
	pusher := d.measureClones(d.aergo, opClone, url)
	puller := d.newFolder()
	d.run(d.aergo, puller, "clone", url, ".")
	d.measureBytes(d.aergo, opClone, proxied, d.newFolder(), "clone", counted)

	var pushed, pulled []cost
	for round := range runs {
		d.aergoChange(pusher, round)
		pushed, pulled = append(pushed, d.run(d.aergo, pusher, "push")), append(pulled, d.run(d.aergo, puller, "pull"))
	}
	d.addServed("aergo", opPull, pulled)
	d.addServed("aergo", opPush, pushed)

	d.aergoChange(pusher, len(pushed))
	d.run(d.aergo, pusher, "remote", "add", "counted", counted)
	d.measureBytes(d.aergo, opPush, proxied, pusher, "push", "counted")
}

// aergoChange commits the changes of a round.
func (d *daemonBench) aergoChange(folder string, round int) {
	d.run(d.aergo, folder, "apply", d.ops(rows.Changes{Rows: d.n, Count: d.n / 1000, Round: round}))
	d.run(d.aergo, folder, "commit", "-m", "A change")
}

func (d *daemonBench) gitTransfers() {
	work := d.newFolder()
	d.run(d.git, work, "init", "-q")
	d.gitChange(work)
	d.run(d.git, work, "add", gitFile)
	d.run(d.git, work, "commit", "-q", "-m", "A table")
	root := d.newFolder()
	d.run(d.git, root, "clone", "-q", "--bare", work, servedName)
	at := d.startGit(root)
	proxied := d.proxy(at)
	url, counted := "git://"+at+"/"+servedName, "git://"+proxied.at+"/"+servedName
	puller := d.measureClones(d.git, opClone, "--bare", url)
	d.measureBytes(d.git, opClone, proxied, d.newFolder(), "clone", "--bare", counted)

	change := func(round int) {
		d.gitChange(work, rows.Changes{Rows: d.n, Count: d.n / 1000, Round: round})
		d.run(d.git, work, "commit", "-q", "-a", "-m", "A change")
	}
	var pushed, pulled []cost
	for round := range runs {
		change(round)
		pushed = append(pushed, d.run(d.git, work, "push", url, "master"))
		pulled = append(pulled, d.run(d.git, puller, "fetch", url, "master:master"))
	}
	d.addServed("git", opPull, pulled)
	d.addServed("git", opPush, pushed)

	change(len(pushed))
	d.measureBytes(d.git, opPush, proxied, work, "push", counted, "master")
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
