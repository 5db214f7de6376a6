//go:build clients

package postgres

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/jackc/pgx/v5"

	"aergo/internal/test/must"
	"aergo/internal/test/pgcluster"
)

func TestSameAnswersAsPostgresAfterMergedMigrations(t *testing.T) {
	cluster := pgcluster.Start(t)
	var count atomic.Int64
	var databases sync.Map // by test
	emptyDatabase := func(t *testing.T) (*client, string) {
		name, isOld := databases.LoadOrStore(t, fmt.Sprint("d", count.Add(1)))
		if !isOld {
			runClient(t, "", "psql", "-X", "-c", fmt.Sprint("CREATE DATABASE ", name), cluster)
		}
		address := strings.Replace(cluster, "/postgres?", fmt.Sprint("/", name, "?"), 1)
		conn, err := pgx.Connect(t.Context(), address)
		must.Do(t, err)
		t.Cleanup(func() { _ = conn.Close(context.Background()) })
		c := &client{Conn: conn, t: t}
		c.run("SET TIME ZONE 'UTC'; DROP SCHEMA public CASCADE; CREATE SCHEMA public")
		return c, address
	}
	j := migrationJudge{
		newReference: func(t *testing.T) *client {
			c, _ := emptyDatabase(t)
			return c
		},
		checkDump: func(t *testing.T, from string) {
			_, to := emptyDatabase(t)
			loadScript(t, dumpScript(t, from), to)
		},
	}
	j.run(t, func(int) []string { return otherWrites() })
}
