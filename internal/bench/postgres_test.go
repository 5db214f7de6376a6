package bench

import (
	"strconv"

	"aergo/internal/test/pgcluster"
)

func (t *tableBench) measurePgbench() (method string) {
	if t.pgbench.binary == "" {
		return "Not measured: this needs Debian's package postgresql-15."
	}
	folder := t.newFolder()
	t.run(t.aergo, folder, "init")
	ours, theirs := t.serve("-C", folder, "sql", "--serve").URL, pgcluster.Start(t.b, "-c", "fsync=on")

	for _, server := range []struct{ name, url string }{{"aergo", ours}, {"PostgreSQL", theirs}} {
		measure := func(job string, args ...string) {
			t.addServed(server.name, job, []cost{t.run(t.pgbench, folder, append(args, server.url)...)})
		}
		measure("`pgbench -i`: load 100,000 rows, then add keys", "-i")
		measure(formatCount(t.n/500)+" transactions of five statements", "-n", "-t", strconv.Itoa(t.n/500))
		measure(formatCount(t.n/100)+" reads by key", "-n", "-S", "-t", strconv.Itoa(t.n/100))
	}
	return "One client of pgbench runs each job once against `aergo sql --serve` and PostgreSQL. Both sync every transaction to disk."
}
