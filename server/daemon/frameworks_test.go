//go:build clients

package daemon

import (
	"cmp"
	"net/url"
	"os"
	"os/exec"
	"regexp"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
)

// TestFrameworksRunInANetwork runs Django's migrations and queries at a delegate, and at a node without a
// seat. Both must give the output of PostgreSQL, and another node must have the result.
func TestFrameworksRunInANetwork(t *testing.T) {
	const source = "../postgres/testdata/frameworks/django"
	want, err := os.ReadFile(source + ".out")
	must.Do(t, err)
	for _, node := range []string{"d0", "side"} {
		t.Run(node, func(t *testing.T) {
			t.Parallel()
			l := newCluster(t, 2)
			l.addReadOnlyNode("side")
			here, other := l.connectAt(node), l.connectAt("d1")
			here.check(t, "DROP TABLE t", "DROP TABLE")
			at, err := url.Parse(l.daemons[node].PostgresURL())
			must.Do(t, err)
			token, err := TokensOf(l.roots[node]).Add(repotest.Identity("d0"))
			must.Do(t, err)
			at.Path, at.User = "stock", url.UserPassword("d0", token)

			django := exec.CommandContext(t.Context(), cmp.Or(os.Getenv("AERGO_PYTHON"), "/usr/bin/python3"), "run.py")
			django.Dir, django.Env, django.Stderr = t.TempDir(), append(os.Environ(), "TZ=UTC", "DATABASE_URL="+at.String()), t.Output()
			must.Do(t, os.CopyFS(django.Dir, os.DirFS(source)))
			got, err := django.Output()
			if node != "d0" { // only the founder's sequences count from 1
				got = regexp.MustCompile(`(?m)^\d{16}$`).ReplaceAll(got, []byte("4"))
			}
			if err != nil || string(got) != string(want) {
				t.Fatalf("got %v and\n%s\nand Postgres gives\n%s", err, got, want)
			}
			const migrations = "SELECT count(*) FROM django_migrations"
			must.Become(t, "the migrations at another node", func() bool { return other.query(migrations) == here.query(migrations) })
		})
	}
}
