package bench

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"
)

// joinTimes holds the times that a new node takes to join a network, either by fetching all blocks or from a
// snapshot that the delegates prove. For comparison it has the time to execute the fetched blocks again.
type joinTimes struct {
	rows                   int
	full, snapshot, verify time.Duration
}

// join measures new nodes that join the idle network, one after the other.
func (l *cluster) join(b *testing.B, program string) *joinTimes {
	folder := b.TempDir()
	run := func(args ...string) time.Duration {
		cmd := exec.Command(program, args...)
		cmd.Env, cmd.Dir = append(os.Environ(), "AERGO_HOME="+filepath.Join(folder, "home")), folder
		began := time.Now()
		if out, err := cmd.CombinedOutput(); err != nil {
			b.Fatalf("aergo %q: %v\n%s", args, err, out)
		}
		return time.Since(began)
	}
	from := l.nodes[1].address.String()
	j := &joinTimes{full: run("network", "join", from, "whole"), snapshot: run("network", "join", from, "snapshot", "--snapshot")}
	j.verify = run("-C", "whole", "verify")
	var err error
	if j.rows, err = l.count(b.Context()); err != nil {
		b.Fatal(err)
	}
	return j
}

// count returns how many transactions are on the branch.
func (l *cluster) count(ctx context.Context) (int, error) {
	n := 0
	at, err := l.head(ctx)
	for err == nil && !at.Parent.IsZero() {
		body, bodyErr := l.chain.Body(ctx, at)
		if bodyErr != nil {
			return n, bodyErr
		}
		for _, e := range body.Entries {
			for _, run := range e.Runs {
				n += int(run.Count)
			}
		}
		at, err = l.chain.Block(ctx, at.Parent)
	}
	return n, err
}

// writeJoinTimes writes the report's section on joining a network.
func (r *networkReport) writeJoinTimes(out *bytes.Buffer) {
	j := r.joined
	if j == nil {
		return
	}
	fmt.Fprintf(out, `
## Joining

A new node joins aergo's network, from one of its daemons and by whole processes, after %d rows.

| what | ms | rows a second |
|---|--:|--:|
`, j.rows)
	for _, line := range []struct {
		what string
		took time.Duration
	}{
		{"`aergo network join`: all blocks come, and are executed", j.full},
		{"`aergo verify`: the same blocks, which are here, are executed again", j.verify},
		{"`aergo network join --snapshot`: the newest states, which the delegates prove", j.snapshot},
	} {
		fmt.Fprintf(out, "| %s | %.0f | %s |\n", line.what, millis(line.took), formatFigure(float64(j.rows)/line.took.Seconds()))
	}
}
