package bench

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"aergo/internal/test/must"
)

// join prints how long new nodes take to join the idle network, with all blocks and from a snapshot.
func (l *cluster) join(b *testing.B, program string) {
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
	rows, err := l.count(b.Context())
	must.Do(b, err)
	fmt.Printf("%s, after %d rows: join %s, join --snapshot %s, verify %s\n", l.Name(), rows,
		run("network", "join", from, "whole"), run("network", "join", from, "snapshot", "--snapshot"), run("-C", "whole", "verify"))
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
