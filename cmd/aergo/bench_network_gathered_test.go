package main_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"testing"
	"time"

	"aergo/net/rpc"
	"aergo/repo"
	"aergo/repo/gather"
)

const gatheredLoad = "all it takes, gathered"

// gatheringLoad is as much as a network takes from many callers who each submit a row and wait for its
// receipt. The daemons write and sign the rows, so that their time has that, too.
func gatheringLoad() networkLoad {
	return networkLoad{
		name: gatheredLoad, clients: 2048, open: 32, rowBytes: networkRowBytes, together: 1, gathered: true, lasts: *networkTime,
	}
}

// gatherLeague is a league whose clients share a gatherer for each daemon.
type gatherLeague struct {
	*league
	clients []*gather.Client
}

// gathering connects to the socket of each daemon, until the benchmark ends.
func (l *league) gathering(b *testing.B) *gatherLeague {
	g, owner := &gatherLeague{league: l}, &l.nodes[0] // who alone may write
	for _, n := range l.nodes {
		caller := rpc.Caller{Home: owner.home, Identity: owner.name, Folder: n.root, Verb: "benchmark", Process: os.Getpid(), Wait: -1}
		api, err := rpc.Dial(b.Context(), n.repository(), caller, rpc.Notes{})
		if err != nil {
			b.Fatal(err)
		}
		b.Cleanup(func() { api.Close() })

		g.clients = append(g.clients, gather.NewClient(recordingAPI{api, l}, repo.SubmitRequest{Branch: leagueBranch, Patience: time.Minute}))
	}
	return g
}

func (g *gatherLeague) Dial(_ context.Context, client int) (submitter, error) {
	return gatheringClient{g.clients[client%len(g.clients)]}, nil
}

type gatheringClient struct{ to *gather.Client }

// lineHead is what stands before the key in the line of a row.
const lineHead = `{"op":"insert","table":"` + leagueTable + `","key":"`

func (c gatheringClient) Submit(ctx context.Context, rows []networkRow) error {
	out, err := c.to.Submit(ctx, []byte(lineHead+rows[0].key+`","fields":{"v":"`+rows[0].value+`"}}`))
	if err == nil && out.Applied == 0 {
		err = fmt.Errorf("row %s: %+v", rows[0].key, out)
	}
	return err
}

func (gatheringClient) Close() error { return nil }

// recordingAPI records in a league which rows are in each batch.
type recordingAPI struct {
	repo.API
	league *league
}

func (d recordingAPI) SubmitLines(ctx context.Context, in io.Reader, req repo.SubmitRequest) (repo.SubmittedLines, error) {
	text, err := io.ReadAll(in)
	if err != nil {
		return repo.SubmittedLines{}, err
	}
	var keys []string
	for line := range bytes.Lines(text) {
		key, _, _ := bytes.Cut(line[len(lineHead):], []byte(`"`))
		keys = append(keys, string(key))
	}

	// The batch may be final before its receipt is here. So the league learns of the rows beforehand, by a
	// message that names them.
	req.Message = keys[0]
	d.league.mu.Lock()
	d.league.gathered[req.Message] = keys
	d.league.mu.Unlock()
	return d.API.SubmitLines(ctx, bytes.NewReader(text), req)
}
