//go:build clients

package postgres

import (
	"cmp"
	"context"
	"flag"
	"net/url"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
)

var update = flag.Bool("update", false, "write what the clients print to testdata/clients")

// TestClientsInspectRepositoryWithRecordedOutput has real Postgres tools inspect a repository, and compares
// their output with testdata/clients. It needs a Java runtime and Debian's postgresql-client,
// libpostgresql-jdbc-java, python3-sqlalchemy, python3-psycopg2 and python3-pandas.
func TestClientsInspectRepositoryWithRecordedOutput(t *testing.T) {
	python := cmp.Or(os.Getenv("AERGO_PYTHON"), "/usr/bin/python3")
	driver := cmp.Or(os.Getenv("AERGO_PGJDBC"), "/usr/share/java/postgresql.jar")

	for name, command := range map[string]func(at *url.URL) []string{
		"describe": func(at *url.URL) []string { return []string{"psql", "-X", "-f", "describe.psql", at.String()} },
		"complete": func(at *url.URL) []string { return []string{python, "complete.py", at.String()} },
		"reflect": func(at *url.URL) []string {
			at.Scheme = "postgresql" // SQLAlchemy accepts only this scheme
			return []string{python, "reflect.py", at.String()}
		},
		"Metadata": func(at *url.URL) []string {
			password, _ := at.User.Password()
			jdbc := "jdbc:postgresql://" + at.Host + at.Path + "?user=" + at.User.Username() + "&password=" + password
			return []string{"java", "-XX:TieredStopAtLevel=1", "-cp", driver, "Metadata.java", jdbc}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			got, file := clientOutput(t, command(serveShop(t))), "testdata/clients/"+name+".out"
			if *update {
				must.Do(t, os.WriteFile(file, []byte(got), 0o644))
			}

			want, err := os.ReadFile(file)
			must.Do(t, err)
			if got != string(want) {
				t.Errorf("%s has something else than\n%s", file, got)
			}
		})
	}
}

// serveShop serves a repository with the tables of the catalog package's tests, and returns its URL.
func serveShop(t *testing.T) *url.URL {
	w := newWorld(t)
	script, err := os.ReadFile("../../sql/pgcatalog/testdata/shop.sql")
	must.Do(t, err)
	repotest.Script(t, w.repo, "DROP TABLE accounts;"+string(script))

	at, err := url.Parse(w.address)
	must.Do(t, err)
	return at
}

// clientOutput runs a client in a clean environment, without the user's Postgres settings, and returns its
// output.
func clientOutput(t *testing.T, command []string) string {
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()

	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Dir, cmd.Env = "testdata/clients", []string{"PATH=" + os.Getenv("PATH"), "HOME=" + t.TempDir(), "LC_ALL=C.UTF-8"}
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", strings.Join(command, " "), err, out)
	}
	return string(out)
}
