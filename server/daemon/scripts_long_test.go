//go:build long

package daemon

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"aergo/internal/test/must"
	"aergo/internal/test/pgscript"
	"aergo/repo"
)

// TestLongNetworkGivesTheAnswersOfPostgres replays the scripts of the Postgres port in a network. Statements
// go to two nodes in turn, of which one has no seat. Scripts that show the values of sequences stay at the
// founder, since only its counters begin at 1.
func TestLongNetworkGivesTheAnswersOfPostgres(t *testing.T) {
	t.Parallel()
	const scripts, queries = "../postgres/testdata/", "../../sql/pgquery/testdata/"
	for _, k := range []struct {
		script, tables string
		nodes          []string
	}{
		{script: scripts + "changes.txt", tables: queries + "tables.sql", nodes: []string{"d1", "side"}},
		{script: scripts + "types.txt", nodes: []string{"side", "d1"}},
		{script: scripts + "definitions.txt", nodes: []string{"d0"}},
		{script: scripts + "upserts.txt", nodes: []string{"d0"}},
		{script: scripts + "temporary.txt", nodes: []string{"d0"}},
	} {
		t.Run(filepath.Base(k.script), func(t *testing.T) {
			t.Parallel()
			l := newCluster(t, 2)
			l.addReadOnlyNode("side")
			next := l.connectInTurn(k.nodes)
			setUp := []byte("DROP TABLE t")
			if k.tables != "" {
				tables, err := os.ReadFile(k.tables)
				must.Do(t, err)
				setUp = append(tables, setUp...)
			}
			_, err := next().Exec(t.Context(), string(setUp)).ReadAll()
			must.Do(t, err)

			pgscript.Replay(t, k.script, next)
			must.Become(t, "the last commit at another node", func() bool { return l.heads("d1") == l.heads(k.nodes[0]) })
			_, err = l.clone("d0", "d1").Verify(t.Context(), repo.VerifyRequest{})
			must.Do(t, err)
		})
	}
}

// connectInTurn returns a function that returns a connection to the next of the nodes, once that node has the
// commits of the one before. It stays with a connection until its transaction has ended.
func (l *cluster) connectInTurn(nodes []string) func() *pgconn.PgConn {
	var conns []*pgconn.PgConn
	for _, name := range nodes {
		c := l.connectAt(name)
		must.Do(l.t, c.err)
		conns = append(conns, c.conn)
	}
	at := 0
	return func() *pgconn.PgConn {
		if conns[at].TxStatus() == 'I' {
			before := nodes[at]
			at = (at + 1) % len(nodes)
			must.Become(l.t, "the commits of "+before, func() bool { return l.heads(nodes[at]) == l.heads(before) })
		}
		return conns[at]
	}
}
