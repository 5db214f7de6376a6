package remote_test

import (
	"context"
	"errors"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/object"
)

// slowRemote is a remote whose objects are slow to get one by one. It records the requests to prefetch them.
type slowRemote struct {
	repo.Remote
	before   func() // called on each request to prefetch
	err      error
	gathered *[][]object.Hash
}

type slowSource struct {
	repo.Source
	d slowRemote
}

func (d slowRemote) Objects() repo.Source { return slowSource{d.Remote.Objects(), d} }

func (s slowSource) Gather(ctx context.Context, walk repo.Walk) error {
	*s.d.gathered = append(*s.d.gathered, walk.Heads)
	s.d.before()
	if _, err := walk.Known(ctx, walk.Heads[0]); err != nil {
		return err
	}
	return s.d.err
}

func TestFetchPrefetchesWithoutLock(t *testing.T) {
	w := repotest.NewWorld(t)
	ctx := t.Context()
	up := w.Init("up", "ada")
	repotest.Put(t, up, "a", "n", 1)
	bobs := w.Clone("up", "bobs", "bob")
	repotest.Put(t, up, "a", "n", 2)
	_, err := up.CreateTag(ctx, "v1", "", "first")
	must.Do(t, err)
	dialled := ""
	d := slowRemote{gathered: &[][]object.Hash{}, before: func() {}}
	opts := w.Options("bob", "bobs")
	opts.Dial = func(ctx context.Context, address string) (repo.Remote, error) {
		dialled = address
		other, err := opts.OpenPath(ctx, "up")
		d.Remote = repo.AsRemote(other)
		return d, err
	}
	bobs, err = bobs.As(ctx, opts)
	must.Do(t, err)
	must.Do(t, bobs.AddRemote(ctx, "far", "aergo://example.org:4001/up"))

	d.err = errors.New("gone")
	if _, err := bobs.Fetch(ctx, "far", ""); !errors.Is(err, d.err) || dialled != "aergo://example.org:4001/up" {
		t.Errorf("dialled %q: %v", dialled, err)
	}
	if _, err := bobs.Resolve(ctx, "far/master"); !errors.Is(err, repo.ErrNoRevision) {
		t.Errorf("after a fetch that failed: %v", err)
	}
	d.err = nil
	*d.gathered = nil
	free := false
	d.before = func() {
		if free {
			return
		}
		unlock, err := opts.Lock.Acquire(ctx, nil) // blocks forever if the fetch holds the lock
		must.Do(t, err)
		unlock()
		free = true
	}
	f, err := bobs.Fetch(ctx, "far", "")
	must.Do(t, err)
	if !free || len(f.Tags) != 1 || f.Transfer.Objects == 0 {
		t.Errorf("fetched %+v; the lock was free: %v", f, free)
	}
	// One prefetch before the lock, one under it, and one for the tag object.
	if told := *d.gathered; len(told) != 3 || told[0][0] != repotest.Head(t, up) || told[2][0] != f.Tags[0].Object {
		t.Errorf("told %v", told)
	}
	repotest.Sound(t, bobs)

	dialled = ""
	if _, err := bobs.Fetch(ctx, "", ""); err != nil || dialled != "" {
		t.Errorf("a path was dialled as %q: %v", dialled, err)
	}
}
