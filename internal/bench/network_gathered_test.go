package bench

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

const gatheredLoad = "saturated, gathered"

// gatheringLoad returns a saturating load from many callers, each of which submits a row and waits for its
// receipt. The daemons encode and sign the rows, so their processor time includes that work.
func gatheringLoad() networkLoad {
	return networkLoad{
		name: gatheredLoad, clients: 2048, maxInFlight: 32, rowBytes: networkRowBytes, batchRows: 1, gathered: true, duration: *networkTime,
	}
}

// gatherCluster is a cluster whose clients share one gatherer for each daemon.
type gatherCluster struct {
	*cluster
	clients []*gather.Client
}

// withGatherers connects a gatherer to each daemon's socket. The connections close when the benchmark ends.
func (l *cluster) withGatherers(b *testing.B) *gatherCluster {
	g, owner := &gatherCluster{cluster: l}, &l.nodes[0] // only the owner may write
	for _, n := range l.nodes {
		caller := rpc.Caller{Home: owner.home, Identity: owner.name, Folder: n.root, Verb: "benchmark", Process: os.Getpid(), Wait: -1}
		api, err := rpc.Dial(b.Context(), n.repository(), caller, rpc.Notes{})
		if err != nil {
			b.Fatal(err)
		}
		b.Cleanup(func() { api.Close() })

		g.clients = append(g.clients, gather.NewClient(recordingAPI{api, l},
			repo.SubmitRequest{Branch: clusterBranch, Patience: time.Minute, Wait: repo.UntilNow}))
	}
	return g
}

func (g *gatherCluster) Dial(_ context.Context, client int) (submitter, error) {
	return gatheringClient{g.clients[client%len(g.clients)]}, nil
}

type gatheringClient struct{ to *gather.Client }

// linePrefix is the part of a row's JSON line that precedes the key.
const linePrefix = `{"op":"insert","table":"` + clusterTable + `","key":"`

func (c gatheringClient) Submit(ctx context.Context, rows []networkRow) error {
	out, err := c.to.Submit(ctx, []byte(linePrefix+rows[0].key+`","fields":{"v":"`+rows[0].value+`"}}`))
	if err == nil && out.Applied == 0 {
		err = fmt.Errorf("row %s: %+v", rows[0].key, out)
	}
	return err
}

func (gatheringClient) Close() error { return nil }

// recordingAPI records in the cluster which rows each submitted batch contains.
type recordingAPI struct {
	repo.API
	cluster *cluster
}

func (d recordingAPI) SubmitLines(ctx context.Context, in io.Reader, req repo.SubmitRequest) (repo.SubmittedLines, error) {
	text, err := io.ReadAll(in)
	if err != nil {
		return repo.SubmittedLines{}, err
	}
	var keys []string
	for line := range bytes.Lines(text) {
		key, _, _ := bytes.Cut(line[len(linePrefix):], []byte(`"`))
		keys = append(keys, string(key))
	}

	// The batch may become final before its receipt arrives. So record its rows beforehand, under a message
	// that identifies the batch.
	req.Message = keys[0]
	d.cluster.mu.Lock()
	d.cluster.gathered[req.Message] = keys
	d.cluster.mu.Unlock()
	return d.API.SubmitLines(ctx, bytes.NewReader(text), req)
}
