package bench

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	"aergo/net/rpc"
)

// killLeader kills the delegate whose turn is next, submits a row, and measures the failover. The first
// daemon must survive, because the benchmark watches it, so it prints nothing if that daemon stays the
// leader.
func (l *cluster) killLeader(b *testing.B) {
	ctx, stop := context.WithTimeout(b.Context(), networkDrainTimeout)
	defer stop()
	fail := func(err error) {
		if err != nil {
			b.Fatalf("%s, death of the leader: %v", l.Name(), err)
		}
	}
	client, err := l.Dial(ctx, 0)
	fail(err)
	defer client.Close()

	const maxRows = 100 // longer than any leader's term
	for row := range maxRows {
		leader, err := l.leader(ctx)
		fail(err)
		if leader > 0 {
			l.nodes[leader].stop()
		}

		began := time.Now()
		fail(l.submitUntilFinal(ctx, client, networkRow{key: fmt.Sprint("death-", row), value: "v"}))
		if leader > 0 {
			fmt.Printf("%s: a row is final %s after the leader's death\n", l.Name(), time.Since(began))
			return
		}
	}
}

// leader returns the index of the node whose turn is next.
func (l *cluster) leader(ctx context.Context) (int, error) {
	n := &l.nodes[0]
	api, err := rpc.Dial(ctx, n.repository(),
		rpc.Caller{Home: n.home, Identity: n.name, Folder: n.root, Verb: "benchmark", Process: os.Getpid(), Wait: -1}, rpc.Notes{})
	if err != nil {
		return 0, err
	}
	defer api.Close()

	info, err := api.Network(ctx)
	if err != nil || len(info.Coming) == 0 {
		return 0, errors.Join(err, errors.New("nobody has the next turn"))
	}
	return slices.IndexFunc(l.nodes, func(n clusterNode) bool { return n.name == info.Coming[0] }), nil
}

// submitUntilFinal submits a row and returns when it is final.
func (l *cluster) submitUntilFinal(ctx context.Context, client submitter, row networkRow) error {
	above := l.mark.Height
	if err := submit(ctx, client, []networkRow{row}); err != nil {
		return err
	}
	_, err := l.Final(ctx, above)
	return err
}
