package bench

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"aergo/internal/test/gitea"
	"aergo/internal/test/must"
	"aergo/internal/test/pgcluster"
)

const postgresMethod = "One client runs each job once against `aergo sql --serve` and PostgreSQL. Both sync every transaction, and use no TLS.\n" +
	"The processor time is the server's. COPY and `import` fill the same declared table with pgbench's rows."

// sqlServer is a running server of Postgres' protocol.
type sqlServer struct {
	name, url string
	pid       int
}

// startSQLServers starts aergo and PostgreSQL, both empty.
func (t *tableBench) startSQLServers() []sqlServer {
	folder := t.newFolder()
	t.run(t.aergo, folder, "init")
	ours := t.serve("-C", folder, "sql", "--serve")
	theirs, pid := pgcluster.StartProcess(t.b, "-c", "fsync=on")
	return []sqlServer{{"aergo", ours.URL + "?sslmode=disable", ours.pid}, {"PostgreSQL", theirs, pid}}
}

// busyTime returns the processor time of a server with all its children.
func (t *tableBench) busyTime(s sqlServer) (busy time.Duration) {
	list := func() []int {
		children, err := os.ReadFile(fmt.Sprintf("/proc/%d/task/%[1]d/children", s.pid))
		must.Do(t.b, err)
		all := []int{s.pid}
		for _, child := range strings.Fields(string(children)) {
			pid, err := strconv.Atoi(child)
			must.Do(t.b, err)
			all = append(all, pid)
		}
		return all
	}
	must.Become(t.b, "no child ends while it is measured", func() bool {
		var err error
		all := list()
		busy, _, err = usage(all)
		return err == nil && slices.Equal(all, list())
	})
	return busy
}

func (t *tableBench) measureServer(s sqlServer, job string, run func()) {
	busy, began := t.busyTime(s), time.Now()
	run()
	t.addTimes(s.name, job, cost{wall: time.Since(began), cpu: t.busyTime(s) - busy})
}

func (t *tableBench) measurePostgres() (method string) {
	if t.pgbench.binary == "" {
		return "Not measured: this needs Debian's package postgresql-15."
	}
	for _, s := range t.startSQLServers() {
		measure := func(job string, args ...string) {
			t.measureServer(s, job, func() { t.run(t.pgbench, "", append(args, s.url)...) })
		}
		measure("`pgbench -i`: load 100,000 rows, then add keys", "-i")
		measure(formatCount(t.n/500)+" transactions of five statements", "-n", "-t", strconv.Itoa(t.n/500))
		measure(formatCount(t.n/100)+" reads by key", "-n", "-S", "-t", strconv.Itoa(t.n/100))
	}
	t.measureCopy()
	if gitea.Program() == "" {
		return postgresMethod
	}
	for _, s := range t.startSQLServers() {
		site := gitea.New(t.b, s.url)
		t.measureServer(s, "Gitea creates its tables", func() { site.Run("migrate") })
		t.measureServer(s, "Gitea starts, and serves a page", func() { site.Visit("/explore/repos") })
	}
	return postgresMethod
}

func (t *tableBench) measureCopy() {
	const create = "CREATE TABLE %s (aid int %s, bid int, abalance int, filler char(84))"
	keyed := fmt.Sprintf(create, "keyed", "PRIMARY KEY")
	data := []byte("aid,bid,abalance,filler\n")
	for i := range 100_000 {
		data = fmt.Appendf(data, "%d,1,0,%84s\n", i+1, "")
	}
	folder := t.newFolder()
	t.run(t.aergo, folder, "init")
	must.Do(t.b, os.WriteFile(filepath.Join(folder, "rows.csv"), data, 0o644))
	t.run(t.aergo, folder, "sql", "--dialect", "postgres", keyed)
	t.addTimes("aergo", "`aergo import` of 100,000 rows", t.run(t.aergo, folder, "import", "rows.csv", "--table", "keyed"))

	psql := tool{name: "psql", binary: filepath.Join(pgcluster.Programs, "psql")}
	for _, s := range t.startSQLServers() {
		run := func(sql string) { t.run(psql, folder, "-X", "-c", sql, s.url) }
		run(keyed + ";" + fmt.Sprintf(create, "keyless", "NOT NULL"))
		t.measureServer(s, "COPY of these rows", func() { run(`\copy keyed FROM rows.csv CSV HEADER`) })
		run(`\copy keyless FROM rows.csv CSV HEADER`)
		t.measureServer(s, "a new primary key for them", func() { run("ALTER TABLE keyless ADD PRIMARY KEY (aid)") })
	}
}
