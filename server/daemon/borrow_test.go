package daemon

import (
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"
)

// The clients of a node without a seat lock rows that no other node writes, on a branch that never rests.
func TestLocksHoldAtANodeWithoutASeatBesideOtherWriters(t *testing.T) {
	t.Parallel()
	l := newCluster(t, 2)
	l.addReadOnlyNode("side")
	l.connectAt("side").check(t, `CREATE TABLE hits (id int PRIMARY KEY, n int); CREATE TABLE noise (id serial PRIMARY KEY);
		INSERT INTO hits SELECT n, 0 FROM generate_series(0, 2) n`, "INSERT 0 3")

	var writers, lockers sync.WaitGroup
	done := make(chan struct{})
	for _, name := range []string{"d0", "d1", "d0", "d1"} {
		c := l.connectAt(name)
		c.check(t, "DELETE FROM noise WHERE false", "DELETE 0") // waits for the tables
		writers.Go(func() {
			for {
				select {
				case <-done:
					return
				default:
					c.check(t, "INSERT INTO noise DEFAULT VALUES", "INSERT 0 1")
				}
			}
		})
	}

	const clients, commits = 6, 3
	took := make([]time.Duration, clients*commits)
	for i := range clients {
		c := l.connectAt("side")
		script := fmt.Sprintf(beginReadCommitted+`SELECT n FROM hits WHERE id = %d FOR UPDATE;
			UPDATE hits SET n = n + 1 WHERE id = %[1]d; COMMIT`, i%3)
		lockers.Go(func() {
			for k := range commits {
				began := time.Now()
				c.check(t, script, "COMMIT")
				took[i*commits+k] = time.Since(began)
			}
		})
	}
	lockers.Wait()
	close(done)
	writers.Wait()

	slices.Sort(took)
	t.Log("median", took[len(took)/2], "longest", took[len(took)-1])
	l.connectAt("side").check(t, "SELECT min(n), max(n) FROM hits", "[6 6]")
}
