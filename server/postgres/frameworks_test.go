//go:build clients

package postgres

import (
	"cmp"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"aergo/internal/test/must"
)

var nodeModules = flag.String("node-modules", "", "the folder with the packages of testdata/frameworks/node/package.json")

// TestFrameworksGiveSameOutputAsWithPostgres runs migrations, introspection, reads and writes with each
// framework. The .out files hold the programs' output with PostgreSQL 15 at DATABASE_URL. `make interop
// SUITE=frameworks` lists the prerequisites.
func TestFrameworksGiveSameOutputAsWithPostgres(t *testing.T) {
	python := cmp.Or(os.Getenv("AERGO_PYTHON"), "/usr/bin/python3")
	for _, f := range []struct {
		name, folder string
		command      []string
	}{
		{"django", "django", []string{python, "run.py"}},
		{"alembic", "alembic", []string{python, "run.py"}},
		{"rails", "rails", []string{"ruby", "run.rb"}},
		{"sequelize", "node", []string{"node", "sequelize.mjs"}},
		{"knex", "node", []string{"node", "knex.mjs"}},
		{"typeorm", "node", []string{"node", "typeorm.mjs"}},
		{"drizzle", "node", []string{"node", "drizzle.mjs"}},
		{"gorm", "gorm", []string{"sh", "-c", "go test -c -o program && ./program"}},
	} {
		t.Run(f.name, func(t *testing.T) {
			t.Parallel()
			folder := t.TempDir() // a copy, since some programs write migrations
			must.Do(t, os.CopyFS(folder, os.DirFS("testdata/frameworks/"+f.folder)))
			if f.folder == "node" {
				must.Do(t, os.Symlink(*nodeModules, filepath.Join(folder, "node_modules")))
			}

			got := runAgainst(t, newEmptyWorld(t), folder, f.command...)
			want, err := os.ReadFile("testdata/frameworks/" + f.name + ".out")
			must.Do(t, err)
			if got != string(want) {
				t.Errorf("got\n%s\nand Postgres gives\n%s", got, want)
			}
		})
	}
}

// TestPgbenchBalancesAddUpAfterRunsInEveryProtocol runs the standard script with several clients in each
// protocol, and checks that the balances add up.
func TestPgbenchBalancesAddUpAfterRunsInEveryProtocol(t *testing.T) {
	w := newEmptyWorld(t)
	runAgainst(t, w, "", "pgbench", "-i", "-q", w.address)
	for _, protocol := range []string{"simple", "extended", "prepared"} {
		runAgainst(t, w, "", "pgbench", "-n", "-c", "4", "-t", "25", "--max-tries", "10", "-M", protocol, w.address)
	}
	w.connect("shop").check(`SELECT count(*), sum(delta) = (SELECT sum(abalance) FROM pgbench_accounts),
		sum(delta) = (SELECT sum(bbalance) FROM pgbench_branches) FROM pgbench_history`, "300|t|t")
}

// runAgainst runs a program in a folder, and returns its standard output.
func runAgainst(t *testing.T, w *world, folder string, command ...string) string {
	return runAgainstAddress(t, w.address, folder, command...)
}

func runAgainstAddress(t *testing.T, address, folder string, command ...string) string {
	var complaints strings.Builder
	cmd := exec.CommandContext(t.Context(), command[0], command[1:]...)
	cmd.Dir, cmd.Stderr = folder, &complaints
	cmd.Env = append(os.Environ(), "TZ=UTC", "DATABASE_URL="+strings.Replace(address, "postgres:", "postgresql:", 1))
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s%s", command[0], err, out, complaints.String())
	}
	return string(out)
}
