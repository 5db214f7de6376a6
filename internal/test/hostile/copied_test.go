package hostile

import (
	"context"
	"errors"
	"testing"

	"aergo/branch"
	"aergo/internal/problem"
	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/store"
)

// packedForger serves the forger's objects as pack frames.
type packedForger struct {
	source
	t    *testing.T
	head object.Hash
}

// Frames implements exchange.FrameSource.
func (p packedForger) Frames(ctx context.Context, _ []object.Hash, _ int64, fn func([]byte) error) error {
	disk, err := store.Open(faultfs.New(), store.Options{})
	must.Do(p.t, err)
	defer disk.Close()
	w, err := disk.Begin(ctx)
	must.Do(p.t, err)
	must.Do(p.t, p.f.mem.Each(ctx, func(i store.Info) error {
		data, err := p.Get(ctx, i.Hash)
		if errors.Is(err, store.ErrNotFound) {
			return nil
		}
		must.Do(p.t, err)
		seal, err := p.Seal(ctx, i.Hash)
		must.Do(p.t, err)
		return w.PutSealed(i.Kind, i.Hash, data, seal)
	}))
	must.Do(p.t, w.Commit(ctx))
	return disk.Frames(ctx, func(object.Hash) bool { return true }, fn)
}

// forgedRemote offers a forged head, and the packs that hold its history.
type forgedRemote struct {
	offer
	t *testing.T
}

func (r forgedRemote) Objects() repo.Source { return packedForger{source{r.f}, r.t, r.head} }
func (r forgedRemote) Close() error         { return nil }

// A clone that copies packs without executing them accepts some forgeries. It must detect each of them before
// it offers anything to others.
func TestForgeriesInACopiedClone(t *testing.T) {
	v := newVictims(t)
	found := map[string]int{}
	var all []forgery
	for _, some := range [][]forgery{forgedHeaders(), forgedBodies(v.f.Edition), forgedRights(), forgedDirectories()} {
		all = append(all, some...)
	}
	for _, x := range all {
		t.Run(x.name, func(t *testing.T) {
			clear(v.f.seals)
			clear(v.f.withheld)
			head := x.make(v.f, v.h)
			v.Dial = func(context.Context, string, string) (repo.Remote, error) {
				return forgedRemote{offer{repo.AsRemote(v.up), v.f, head, nil}, t}, nil
			}
			defer func() { v.Dial = v.reach }()
			r, c, err := v.TryClone("victim", "bob", repo.CloneRequest{From: "test://up", CopyFromBytes: 1})
			if err != nil {
				if problem.Of(t.Context(), err).Exit != problem.ExitIntegrity && branch.FaultOf(err) != x.fault {
					t.Errorf("the clone fails for another reason than the forgery: %v", err)
				}
				found["at once"]++
				return
			}
			if c.Unexecuted == nil {
				t.Fatal("it was not copied")
			}
			_, served := r.Offer(t.Context())
			if !errors.Is(served, repo.ErrUnexecuted) || problem.Of(t.Context(), served).Exit != problem.ExitIntegrity {
				t.Errorf("it is offered to others: %v", served)
			}
			if _, err := r.Verify(t.Context(), repo.VerifyRequest{}); branch.FaultOf(err) != x.fault {
				t.Errorf("verify: fault %q, want %q: %v", string(branch.FaultOf(err)), x.fault, err)
			}
			if st, err := r.Status(t.Context()); err != nil || st.Unexecuted == nil {
				t.Errorf("status says nothing of it: %v", err)
			}
			found["by the first who executes"]++
		})
	}
	t.Logf("%d forgeries were found %v", len(all), found)
	clear(v.f.seals)
	clear(v.f.withheld)
	repotest.Sound(t, v.up)
}
