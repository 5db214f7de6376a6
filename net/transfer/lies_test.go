package transfer

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"

	"aergo/branch"
	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
)

// liar is a repository that lies about its objects or its refs.
type liar struct {
	Repository
	source liarSource
	refs   func(*repo.RemoteRefs)
}

func (l liar) Objects() repo.Source {
	s := l.source
	s.Source = l.Repository.Objects()
	return s
}

func (l liar) Refs(ctx context.Context) (repo.RemoteRefs, error) {
	all, err := l.Repository.Refs(ctx)
	if l.refs != nil {
		l.refs(&all)
	}
	return all, err
}

type liarSource struct {
	repo.Source
	get  func(h object.Hash, data []byte) []byte // returns nil to withhold the object
	seal func(h object.Hash, seal []byte) []byte
}

func (s liarSource) Get(ctx context.Context, h object.Hash) ([]byte, error) {
	data, err := s.Source.Get(ctx, h)
	if err != nil || s.get == nil {
		return data, err
	}
	data = s.get(h, slices.Clone(data))
	if data == nil {
		return nil, store.ErrNotFound
	}
	return data, nil
}

func (s liarSource) Seal(ctx context.Context, h object.Hash) ([]byte, error) {
	seal, err := s.Source.Seal(ctx, h)
	if err != nil || s.seal == nil || len(seal) == 0 {
		return seal, err
	}
	return s.seal(h, slices.Clone(seal)), nil
}

// lieTest describes one lie about objects or seals, and the errors that may result from it.
type lieTest struct {
	name   string
	source func(lied *int) liarSource
	wants  []error
}

// lieTests returns lies about the kinds of objects that a full clone requests. A full clone requests no state
// nodes; TestLyingServerOfStates covers them.
func lieTests() []lieTest {
	tests := liesAbout(object.KindHeader, object.KindBody, object.KindBatch, object.KindChunk, object.KindTree, object.KindReceipts)
	for name, lie := range map[string]func([]byte) []byte{
		"seal flipped": func(b []byte) []byte { b[0] ^= 1; return b },
		"seal cut":     func(b []byte) []byte { return b[:len(b)-1] },
		"no seal":      func([]byte) []byte { return nil },
		"huge seal":    func([]byte) []byte { return make([]byte, store.MaxSealBytes+1) },
	} {
		tests = append(tests, lieTest{name, func(lied *int) liarSource {
			return liarSource{seal: func(_ object.Hash, b []byte) []byte { *lied++; return lie(b) }}
		}, []error{branch.ErrInvalid, store.ErrCorrupt}})
	}
	return tests
}

func liesAbout(kinds ...object.Kind) []lieTest {
	about := func(kind object.Kind, lied *int, lie func([]byte) []byte) func(object.Hash, []byte) []byte {
		return func(_ object.Hash, data []byte) []byte {
			if k, err := object.KindOf(data); err != nil || k != kind {
				return data
			}
			*lied++
			return lie(data)
		}
	}
	var tests []lieTest
	for _, kind := range kinds {
		for name, lie := range map[string]func([]byte) []byte{
			"flipped": func(b []byte) []byte { b[len(b)-1] ^= 1; return b },
			"cut":     func(b []byte) []byte { return b[:len(b)-1] },
			"longer":  func(b []byte) []byte { return append(b, 0) },
			"empty":   func(b []byte) []byte { return b[:0] },
			"huge":    func([]byte) []byte { return make([]byte, store.MaxObjectBytes+1) },
		} {
			wants := []error{ErrProtocol, store.ErrCorrupt}
			tests = append(tests, lieTest{fmt.Sprint(kind, " ", name), func(lied *int) liarSource {
				return liarSource{get: about(kind, lied, lie)}
			}, wants})
		}
		tests = append(tests, lieTest{fmt.Sprint(kind, " withheld"), func(lied *int) liarSource {
			return liarSource{get: about(kind, lied, func([]byte) []byte { return nil })}
		}, []error{store.ErrCorrupt, ErrProtocol, &RemoteError{}}})
	}
	return tests
}

func isOneOf(err error, wants []error) bool {
	var remote *RemoteError
	for _, want := range wants {
		if _, any := want.(*RemoteError); any && errors.As(err, &remote) || errors.Is(err, want) {
			return true
		}
	}
	return false
}

// A client detects a server's lies and stores nothing from that fetch. A later honest fetch succeeds.
func TestFetchFromLyingServerFailsAndStoresNothing(t *testing.T) {
	w := newWorld(t)
	up := w.init("up", "ada")
	repotest.Put(t, up, "a", "n", 1)
	bobs := w.clone("test://up", "bob")
	fill(t, up, 0, 300)
	repotest.Put(t, up, "b", "n", 2)
	before, err := bobs.Fsck(t.Context())
	must.Do(t, err)
	for _, test := range lieTests() {
		t.Run(test.name, func(t *testing.T) {
			lied := 0
			w.client.Spool = faultfs.New()
			w.wrapRepository("up", func(r Repository) Repository { return liar{Repository: r, source: test.source(&lied)} })
			_, err := bobs.Fetch(t.Context(), "", "")
			if lied == 0 || !isOneOf(err, test.wants) {
				t.Errorf("after %d lies: %v", lied, err)
			}
			wantUnchanged(t, bobs, before)
			wantEmptySpool(t, w.client.Spool)
		})
	}
	w.wrapRepository("up", nil)
	_, err = bobs.Pull(t.Context(), repo.PullRequest{})
	must.Do(t, err)
	repotest.WantField(t, bobs, "b", "n", "2")
	repotest.Sound(t, bobs)
}

// A full clone computes its states by executing the history. Only a shallow clone must fetch the state that
// it starts from, and it must detect lies about that state.
func TestLyingServerOfStates(t *testing.T) {
	w := newWorld(t)
	up := w.init("up", "ada")
	fill(t, up, 0, 300)
	repotest.Put(t, up, "a", "n", 1)
	for i, test := range liesAbout(object.KindStateNode) {
		t.Run(test.name, func(t *testing.T) {
			w.client.Spool = faultfs.New()
			w.wrapRepository("up", nil)
			bobs, _, err := repo.Clone(t.Context(), faultfs.New(), w.Options("bob"), repo.CloneRequest{From: "test://up", Depth: 1})
			must.Do(t, err)
			defer bobs.Close()
			lied := 0
			w.wrapRepository("up", func(r Repository) Repository { return liar{Repository: r, source: test.source(&lied)} })
			_, _, err = repo.Clone(t.Context(), faultfs.New(), w.Options("bob"), repo.CloneRequest{From: "test://up", Depth: 1})
			if lied == 0 || !isOneOf(err, test.wants) {
				t.Errorf("after %d lies: %v", lied, err)
			}
			repotest.Put(t, up, "a", "n", 2+i)
			lied = 0
			_, err = bobs.Fetch(t.Context(), "", "")
			if lied == 0 || !isOneOf(err, test.wants) {
				t.Errorf("fetched after %d lies: %v", lied, err)
			}
			wantEmptySpool(t, w.client.Spool)
		})
	}
}

// A server detects the lies of a client that pushes, and stores nothing from that push. A later honest push
// succeeds.
func TestPushFromLyingClientFailsAndStoresNothing(t *testing.T) {
	w := newWorld(t)
	up := w.init("up", "ada")
	repotest.Put(t, up, "a", "n", 1)
	bobs := w.clone("test://up", "bob")
	fill(t, bobs, 0, 300)
	head := repotest.Put(t, bobs, "b", "n", 2)
	before, err := up.Fsck(t.Context())
	must.Do(t, err)
	for _, test := range lieTests() {
		t.Run(test.name, func(t *testing.T) {
			lied := 0
			c, err := w.open(t.Context(), "bob", "up")
			must.Do(t, err)
			from := liar{Repository: repo.AsRemote(bobs), source: test.source(&lied)}.Objects()
			_, err = c.Merge(t.Context(), from, repo.RemoteMerge{Branch: "master", Head: head})
			var remote *RemoteError
			if lied == 0 || err == nil || !isOneOf(err, test.wants) && !errors.As(err, &remote) {
				t.Errorf("after %d lies: %v", lied, err)
			}
			if remote != nil && remote.Code == CodeInternal {
				t.Errorf("nobody foresaw it: %v", err)
			}
			must.Do(t, c.Close())
			w.serving.Wait() // in-memory folders do not support concurrent use
			wantUnchanged(t, up, before)
		})
	}
	w.serving.Wait()
	wantEmptySpool(t, w.spools["up"])
	_, err = bobs.Push(t.Context(), repo.PushRequest{})
	must.Do(t, err)
	repotest.WantField(t, up, "b", "n", "2")
	repotest.Sound(t, up)
}

func TestLiesAboutRefs(t *testing.T) {
	w := newWorld(t)
	up := w.init("up", "ada")
	repotest.Put(t, up, "a", "n", 1)
	bobs := w.clone("test://up", "bob")
	repotest.Put(t, up, "a", "n", 2)
	for name, lie := range map[string]func(*repo.RemoteRefs){
		"branch that climbs": func(r *repo.RemoteRefs) { r.Branches[0].Name = "../../x" },
		"branch with a gap":  func(r *repo.RemoteRefs) { r.Branches[0].Name = "a//b" },
		"branch unnamed":     func(r *repo.RemoteRefs) { r.Branches[0].Name = "" },
		"branch with a flag": func(r *repo.RemoteRefs) { r.Branches[0].Name = "-f" },
		"branch hidden":      func(r *repo.RemoteRefs) { r.Branches[0].Name = ".git" },
		"branch of a device": func(r *repo.RemoteRefs) { r.Branches[0].Name = "a\x00b" },
		"tag that climbs":    func(r *repo.RemoteRefs) { r.Tags = append(r.Tags, ref.Tag{Name: "..", Block: r.Branches[0].Head}) },
		"head that climbs":   func(r *repo.RemoteRefs) { r.Head.Branch = "../x" },
		"head of two":        func(r *repo.RemoteRefs) { r.Head.Tag = "x" },
		"head of nothing":    func(r *repo.RemoteRefs) { r.Head = ref.Head{} },
		"head nowhere":       func(r *repo.RemoteRefs) { r.Branches[0].Head = object.Sum([]byte("nowhere")) },
		"lineage":            func(r *repo.RemoteRefs) { r.Lineage = object.Sum([]byte("another")) },
		"no lineage":         func(r *repo.RemoteRefs) { r.Lineage = object.Hash{} },
	} {
		w.client.Spool = faultfs.New()
		w.wrapRepository("up", func(r Repository) Repository { return liar{Repository: r, refs: lie} })
		if _, err := bobs.Fetch(t.Context(), "", ""); !isOneOf(err, []error{ErrProtocol, branch.ErrForeign, store.ErrCorrupt}) {
			t.Errorf("%s: %v", name, err)
		}
	}
	w.wrapRepository("up", nil)
	_, err := bobs.Pull(t.Context(), repo.PullRequest{})
	must.Do(t, err)
	repotest.Sound(t, bobs)
}
