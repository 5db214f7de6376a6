package main_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	"aergo/net/rpc"
)

// death is how long a row took to be final that was submitted when the leader had just been killed.
type death struct {
	contestant string
	took       time.Duration
}

// killLeader kills the delegate whose turn is next, and submits a row. The first daemon is the one that is
// watched, so the result is nil if that one never gives up the lead.
func (l *league) killLeader(b *testing.B) *death {
	ctx, stop := context.WithTimeout(b.Context(), networkDrains)
	defer stop()
	fail := func(err error) {
		if err != nil {
			b.Fatalf("%s, death of the leader: %v", l.Name(), err)
		}
	}
	client, err := l.Dial(ctx, 0)
	fail(err)
	defer client.Close()

	const maxRows = 100 // more than a term of any engine's leader
	for row := range maxRows {
		leader, err := l.leader(ctx)
		fail(err)
		if leader > 0 {
			l.nodes[leader].stop()
		}

		began := time.Now()
		fail(l.finalise(ctx, client, networkRow{key: fmt.Sprint("death-", row), value: "v"}))
		if leader > 0 {
			return &death{l.Name(), time.Since(began)}
		}
	}
	return nil
}

// leader returns the node whose turn is next.
func (l *league) leader(ctx context.Context) (int, error) {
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
	return slices.IndexFunc(l.nodes, func(n leagueNode) bool { return n.name == info.Coming[0] }), nil
}

// finalise submits a row, and returns when it is final.
func (l *league) finalise(ctx context.Context, client submitter, row networkRow) error {
	above := l.mark.Height
	if err := submit(ctx, client, []networkRow{row}); err != nil {
		return err
	}
	_, err := l.Final(ctx, above)
	return err
}

// deaths writes how long the networks stand still without their leaders.
func (r *networkReport) deaths(out *bytes.Buffer) {
	if len(r.died) == 0 {
		return
	}
	out.WriteString(`
## Death of the leader

The delegate whose turn is next is killed, and one row is submitted at once.

| network | final after ms |
|---|--:|
`)
	for _, d := range r.died {
		fmt.Fprintf(out, "| %s | %s |\n", d.contestant, number(millis(d.took)))
	}
}
