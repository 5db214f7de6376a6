package daemon

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-git/go-billy/v5/osfs"

	"aergo/consensus/directory"
	"aergo/internal/test/loopback"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/net/peer"
	"aergo/net/transfer"
	"aergo/ops/mempool"
	"aergo/repo"
	"aergo/repo/object"
)

// addReadOnlyNode adds and starts a node that has no seat and may only read.
func (l *cluster) addReadOnlyNode(name string) {
	t := l.t
	must.Do(t, l.ring.Add(t.Context(), name, repotest.Key(name)))
	l.roots[name] = t.TempDir()
	own := filepath.Join(l.roots[name], ownFolder)
	must.Do(t, os.MkdirAll(own, 0o700))
	identity, err := peer.LoadIdentity(osfs.New(own, osfs.WithBoundOS()), identityFile)
	must.Do(t, err)
	l.ids[name], l.ports[name] = identity.ID(), loopback.FreePort(t)

	node := directory.Identity{Name: name, Kind: directory.Server, Key: repotest.Key(name).Public(), Addresses: []string{l.address(name)}}
	m := l.daemons["d0"].networks.await(t.Context(), "stock")
	_, err = m.node.Govern(t.Context(), m.repo, repo.DirectoryChange{Changes: []directory.Change{
		{Add: &node}, {Grant: &directory.Grant{Subject: name, Pattern: "*", May: directory.Read}},
	}})
	must.Do(t, err)
	l.replicate(name)
	l.startNode(name)

	// A node passes changes on only to the delegates that it has heard from.
	must.Become(t, name+" has heard from a delegate", func() bool {
		producers, err := l.node(name).node.Producers(t.Context())
		return err == nil && len(producers) > 0
	})
}

func TestANodeWithoutASeatPassesPushesOn(t *testing.T) {
	t.Parallel()
	l := newCluster(t, 1)
	l.addReadOnlyNode("side")

	mine := l.clone("d0", "side")
	repotest.Put(t, mine, "row", "n", 1)
	out, err := mine.Push(t.Context(), repo.PushRequest{})
	if err != nil || out.MergeResult.Applied != 1 || out.Behind != nil || !out.LocalMoved {
		t.Fatalf("the push comes to %+v, %v", out, err)
	}
	req := repo.SubmitRequest{Remote: "origin", Wait: repo.UntilFinal}
	submitted, err := mine.SubmitLines(t.Context(), repotest.Lines(repotest.PutLine("submitted", 1)), req)
	if err != nil || !submitted.Held() || !strings.Contains(l.heads("side"), submitted.Block.Short()) {
		t.Errorf("the submission comes to %+v, %v", submitted, err)
	}
	l.pushFile("side")
	l.wantFile("d0")

	t.Log("the node has no rights of its own, and gives none")
	readers := l.clone("side", "side")
	repotest.Put(t, readers, "other", "n", 1)
	if _, err := readers.Push(t.Context(), repo.PushRequest{}); !errors.Is(err, transfer.ErrDenied) {
		t.Errorf("a reader's push: %v", err)
	}

	t.Log("only a node passes pushes on, in time, and to the repository that they were meant for")
	home, err := mine.Home(t.Context())
	must.Do(t, err)
	there, err := l.connect(l.daemons["d0"], "d0", "stock")
	must.Do(t, err)
	network, err := there.Home(t.Context())
	must.Do(t, err)
	stranger, err := peer.IDOf(repotest.Key("stranger").Public())
	must.Do(t, err)
	pusher, never := repotest.Key("d0").Public(), uint64(1)<<62
	for want, c := range map[string]struct {
		from    peer.ID
		warrant transfer.Warrant
	}{
		"only a node":        {stranger, transfer.Warrant{Key: pusher, Directory: network.Directory, UntilMillis: never}},
		"too long ago":       {l.ids["side"], transfer.Warrant{Key: pusher, Directory: network.Directory, UntilMillis: 1}},
		"another repository": {l.ids["side"], transfer.Warrant{Key: pusher, Directory: home.Directory, UntilMillis: never}},
	} {
		_, _, err := servedRepo{d: l.daemons["d0"], name: "stock", peer: c.from}.TakeWarrant(t.Context(), &c.warrant)
		if !errors.Is(err, transfer.ErrDenied) || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}

	t.Log("without a delegate, the node says that it has no seat")
	must.Do(t, l.daemons["d0"].Stop(context.Background()))
	repotest.Put(t, mine, "late", "n", 1)
	if _, err := mine.Push(t.Context(), repo.PushRequest{}); err == nil || !strings.Contains(err.Error(), "no seat") {
		t.Errorf("the push ends with %v", err)
	}
}

// A delegate serves only 64 conversations of one node, so these calls succeed only if they share some.
func TestANodeWithoutASeatPassesManySubmissionsOnTogether(t *testing.T) {
	t.Parallel()
	l := newCluster(t, 1)
	l.addReadOnlyNode("side")
	mine := l.clone("d0", "side")

	var calls sync.WaitGroup
	for i := range 200 {
		calls.Go(func() {
			req := repo.SubmitRequest{Remote: "origin", Wait: repo.UntilNow}
			out, err := mine.SubmitLines(t.Context(), repotest.Lines(repotest.PutLine(strconv.Itoa(i), 1)), req)
			if err != nil || out.Receipt == nil {
				t.Errorf("submission %d comes to %+v, %v", i, out, err)
			}
		})
	}
	calls.Wait()
}

func TestANodeWithoutASeatFindsTheDelegateThatHasABatch(t *testing.T) {
	t.Parallel()
	ctx, l := t.Context(), newCluster(t, 3)
	l.addReadOnlyNode("side")
	mine := l.clone("d0", "side")

	for _, name := range []string{"d0", "d1", "d2"} {
		s := repotest.Resign(t, "d0", repotest.Draft(t, mine, "master", repotest.PutLine(name, 1)), func(*object.Batch) {})
		must.Do(t, mempool.Retry(ctx, 10*time.Minute, func(*mempool.BusyError) {}, func() error {
			_, err := l.node(name).repo.Submit(ctx, s)
			return err
		}))
		batch := object.Sum(s.Batch)
		if out, err := mine.Followed(ctx, "origin", "master", batch, repo.UntilFinal); err != nil || out.State != repo.SubmissionFinal {
			t.Errorf("a batch at %s comes to %+v, %v", name, out, err)
		}
	}
	if _, err := mine.Followed(ctx, "origin", "master", object.Hash{1}, repo.UntilFinal); !errors.Is(err, repo.ErrNoSubmission) {
		t.Errorf("an unknown batch: %v", err)
	}
}
