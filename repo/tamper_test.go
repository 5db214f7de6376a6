package repo_test

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"

	"aergo/branch"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/internal/test/tier"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
)

// forgeHead replaces the head of the repository at path with a copy that change has modified and the identity
// who has signed. It returns the new block's ID.
func forgeHead(w *repotest.World, path, who string, change func(h *object.Header)) object.Hash {
	t := w.T.(*testing.T)
	t.Helper()
	r, err := repo.Open(w.Paths[path], w.Options("ada"))
	must.Do(t, err)
	defer r.Close()
	b, err := repotest.Chain(r).Block(t.Context(), repotest.Head(t, r))
	must.Do(t, err)
	forged := *b.Header
	change(&forged)
	data := forged.Encode()
	id := object.Sum(data)
	sig := repotest.Key(who).Sign(key.DomainBlock, forged.Lineage, id)
	repotest.Forge(t, w.Paths[path], func(w store.Writer) { must.Do(t, w.PutSealed(object.KindHeader, id, data, sig[:])) })
	moveHead(w, path, id)
	return id
}

func moveHead(w *repotest.World, path string, id object.Hash) {
	t := w.T.(*testing.T)
	t.Helper()
	refs := repotest.Refs(t, w.Paths[path])
	old, err := refs.Branch(t.Context(), "master")
	must.Do(t, err)
	moved := old
	moved.Head = id
	must.Do(t, refs.SetBranch(t.Context(), old, moved))
}

// exchanges returns the operations by which a block can get from the repository "evil" into another one.
func exchanges(w *repotest.World) map[string]func(ctx context.Context, r *repo.Repo) error {
	return map[string]func(ctx context.Context, r *repo.Repo) error{
		"fetch": func(ctx context.Context, r *repo.Repo) error {
			_, err := r.Fetch(ctx, "evil", "")
			return err
		},
		"pull": func(ctx context.Context, r *repo.Repo) error {
			_, err := r.Pull(ctx, repo.PullRequest{Remote: "evil"})
			return err
		},
		"receive": func(ctx context.Context, r *repo.Repo) error {
			evil, err := repo.Open(w.Paths["evil"], w.Options("ada"))
			if err != nil {
				return err
			}
			defer evil.Close()
			_, err = r.Receive(ctx, repo.AsRemote(evil).Objects(),
				repo.RemoteMerge{Branch: "master", Head: repotest.Branch(w.T, evil, "master").Head})
			return err
		},
		"clone": func(ctx context.Context, _ *repo.Repo) error {
			fs := w.Folder()
			_, _, err := repo.Clone(ctx, fs, w.Options("bob"), repo.CloneRequest{From: "evil"})
			if infos, _ := fs.ReadDir(""); err != nil && len(infos) != 0 {
				return errors.New("the failed clone left something behind")
			}
			return err
		},
	}
}

func TestTamperedHistoryIsRefused(t *testing.T) {
	other := object.Sum([]byte("something else"))
	cases := map[string]struct {
		tamper func(t *testing.T, w *repotest.World) object.Hash // returns the invalid block, or zero
		want   error
	}{
		"wrong state root, signed by the owner": {want: branch.ErrInvalid, tamper: func(t *testing.T, w *repotest.World) object.Hash {
			return forgeHead(w, "evil", "ada", func(h *object.Header) { h.State = h.Account })
		}},
		"wrong state root, signed by a stranger": {want: branch.ErrInvalid, tamper: func(t *testing.T, w *repotest.World) object.Hash {
			return forgeHead(w, "evil", "mallory", func(h *object.Header) {
				h.State, h.Producer = h.Account, repotest.Identity("mallory")
			})
		}},
		"seal of another key": {want: branch.ErrInvalid, tamper: func(t *testing.T, w *repotest.World) object.Hash {
			return forgeHead(w, "evil", "mallory", func(h *object.Header) { h.State = h.Account })
		}},
		"wrong account": {want: branch.ErrInvalid, tamper: func(t *testing.T, w *repotest.World) object.Hash {
			return forgeHead(w, "evil", "ada", func(h *object.Header) { h.Account = h.State })
		}},
		"wrong height": {want: branch.ErrInvalid, tamper: func(t *testing.T, w *repotest.World) object.Hash {
			return forgeHead(w, "evil", "ada", func(h *object.Header) { h.Height += 5 })
		}},
		"another lineage": {want: branch.ErrForeign, tamper: func(t *testing.T, w *repotest.World) object.Hash {
			return forgeHead(w, "evil", "ada", func(h *object.Header) { h.Lineage = other })
		}},
		"state that is not there": {want: branch.ErrInvalid, tamper: func(t *testing.T, w *repotest.World) object.Hash {
			return forgeHead(w, "evil", "ada", func(h *object.Header) { h.State = other })
		}},
		"state that is no tree": {want: branch.ErrInvalid, tamper: func(t *testing.T, w *repotest.World) object.Hash {
			return forgeHead(w, "evil", "ada", func(h *object.Header) { h.State = h.Entries })
		}},
		"missing chunk": {want: store.ErrCorrupt, tamper: func(t *testing.T, w *repotest.World) object.Hash {
			packs, err := w.Paths["evil"].Chroot("packs")
			must.Do(t, err)
			disk, err := store.Open(packs, store.Options{})
			must.Do(t, err)
			drop := map[object.Hash]bool{}
			must.Do(t, disk.Each(t.Context(), func(i store.Info) error {
				drop[i.Hash] = i.Kind == object.KindChunk
				return nil
			}))
			must.Do(t, disk.Compact(t.Context(), func(h object.Hash) bool { return !drop[h] }))
			must.Do(t, disk.Close())
			return object.Hash{}
		}},
		"batch of another author": {want: branch.ErrInvalid, tamper: func(t *testing.T, w *repotest.World) object.Hash {
			return forgeBatch(t, w)
		}},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			w := repotest.NewWorld(t)
			up := w.Init("up", "ada")
			repotest.Put(t, up, "a", "n", 1)
			evil := w.Clone("up", "evil", "ada")
			repotest.Put(t, evil, "a", "n", 2)
			must.Do(t, evil.Close())
			bobs := w.Clone("up", "bobs", "bob")
			must.Do(t, bobs.AddRemote(t.Context(), "evil", "evil"))
			fault := c.tamper(t, w)
			before := repotest.Snapshot(t, w.Paths["bobs"])
			for way, exchange := range exchanges(w) {
				err := exchange(t.Context(), bobs)
				if !errors.Is(err, c.want) {
					t.Errorf("%s: %v, want %v", way, err, c.want)
				}
				if err != nil && !fault.IsZero() && !strings.Contains(err.Error(), fault.Short()) {
					t.Errorf("%s: %v: does not name block %s", way, err, fault.Short())
				}
				if repotest.Snapshot(t, w.Paths["bobs"]) != before {
					t.Fatalf("%s changed something", way)
				}
			}
			repotest.Sound(t, bobs)
			// The honest history can still be pulled.
			if _, err := bobs.Pull(t.Context(), repo.PullRequest{}); err != nil {
				t.Error(err)
			}
		})
	}
}

// forgeBatch makes a correctly sealed block whose batch names ada as its author but is signed by mallory.
func forgeBatch(t *testing.T, w *repotest.World) object.Hash {
	t.Helper()
	ctx := t.Context()
	r, err := repo.Open(w.Paths["evil"], w.Options("ada"))
	must.Do(t, err)
	defer r.Close()
	var b branch.Block
	repotest.Forge(t, w.Paths["evil"], func(to store.Writer) {
		l := repotest.Ledger(t, r, to)
		at, err := l.Block(ctx, repotest.Head(t, r))
		must.Do(t, err)
		impostor := branch.Signer{Identity: repotest.Identity("ada"), Private: repotest.Key("mallory")}
		b, _, err = l.Commit(ctx, to, repotest.Pending(t, to, at, repotest.PutLine("b", 9)), branch.CommitRequest{
			Branch: at.Branch, Head: at, Author: impostor, Sealer: repotest.Signer("ada"), Message: "forged", Now: at.TimeMillis + 1,
		})
		must.Do(t, err)
	})
	moveHead(w, "evil", b.ID)
	return b.ID
}

// TestFlippedBytesAreRefused corrupts bytes of the remote's packs, one at a time. A fetch must either deliver
// the original history, or fail and change nothing.
func TestFlippedBytesAreRefused(t *testing.T) {
	t.Parallel()
	w := repotest.NewWorld(t)
	up := w.Init("up", "ada")
	repotest.Put(t, up, "a", "n", 1)
	bobs := w.Clone("up", "bobs", "bob")
	tip := repotest.Put(t, up, "a", "n", 2)
	must.Do(t, up.Close())
	packs, err := w.Paths["up"].Chroot("packs")
	must.Do(t, err)
	infos, err := packs.ReadDir("")
	must.Do(t, err)
	before := repotest.Snapshot(t, w.Paths["bobs"])
	refused := 0
	for _, info := range infos {
		original := repotest.ReadFile(t, packs, info.Name())
		for at := 0; at < len(original); at += 29 * tier.Stride(t) {
			corrupted := append([]byte(nil), original...)
			corrupted[at] ^= 0x55
			repotest.WriteFile(t, packs, info.Name(), corrupted)
			_, err := bobs.Fetch(t.Context(), "origin", "")
			if err != nil {
				refused++
				if repotest.Snapshot(t, w.Paths["bobs"]) != before {
					t.Fatalf("%s, byte %d: a refused fetch changed something", info.Name(), at)
				}
				continue
			}
			if b, err := bobs.Resolve(t.Context(), "origin/master"); err != nil || b.ID != tip {
				t.Fatalf("%s, byte %d: origin/master is %s, %v", info.Name(), at, b.ID.Short(), err)
			}
			repotest.Sound(t, bobs)
			_, err = bobs.Undo(t.Context())
			must.Do(t, err)
			_, err = bobs.GC(t.Context())
			must.Do(t, err)
			before = repotest.Snapshot(t, w.Paths["bobs"])
		}
		repotest.WriteFile(t, packs, info.Name(), original)
	}
	if refused == 0 {
		t.Error("no damage was refused")
	}
}

// TestForgedForeignStateIsCaughtBeforeMerge checks that a false state root in a foreign chain is caught. The
// chain is executed before a merge compares anything with its state.
func TestForgedForeignStateIsCaughtBeforeMerge(t *testing.T) {
	w := repotest.NewWorld(t)
	ctx := t.Context()
	up := w.Init("up", "ada")
	repotest.Put(t, up, "a", "n", 1)
	evil := w.Clone("up", "evil", "mallory")
	repotest.Put(t, evil, "b", "n", 2)
	root := repotest.Head(t, up)
	old, err := repotest.Chain(evil).Block(ctx, root)
	must.Do(t, err)
	must.Do(t, evil.Close())
	// Mallory's header claims the state from before its own transaction.
	forgeHead(w, "evil", "mallory", func(h *object.Header) { h.State = old.Header.State })
	must.Do(t, up.AddRemote(ctx, "evil", "evil"))
	if _, err := up.Pull(ctx, repo.PullRequest{Remote: "evil"}); !errors.Is(err, branch.FaultSource) {
		t.Errorf("a forged state: %v", err)
	}
	repotest.Put(t, up, "c", "n", 3)
	if _, err := up.Reset(ctx, repo.ResetRequest{To: "evil/master", Hard: true}); !errors.Is(err, branch.FaultSource) {
		t.Errorf("a reset to a forged state: %v", err)
	}
	repotest.Sound(t, up)
}

func TestForgedTagIsRefused(t *testing.T) {
	w := repotest.NewWorld(t)
	ctx := t.Context()
	up := w.Init("up", "ada")
	repotest.Put(t, up, "a", "n", 1)
	r := w.Clone("up", "down", "bob")
	tag, err := up.CreateTag(ctx, "v1", "", "")
	must.Do(t, err)
	repotest.Put(t, up, "a", "n", 2)
	moved := tag
	moved.Block = repotest.Head(t, up)
	must.Do(t, repotest.Refs(t, w.Paths["up"]).SetTag(ctx, tag, moved))
	before := repotest.Snapshot(t, w.Paths["down"])
	if _, err := r.Fetch(ctx, "origin", ""); !errors.Is(err, branch.ErrInvalid) {
		t.Errorf("fetch: %v", err)
	}
	if _, err := up.Verify(ctx, repo.VerifyRequest{All: true}); !errors.Is(err, branch.ErrInvalid) {
		t.Errorf("verify: %v", err)
	}
	bare := ref.Tag{Name: "v1", Block: moved.Block}
	must.Do(t, repotest.Refs(t, w.Paths["up"]).SetTag(ctx, moved, bare))
	if _, err := r.Fetch(ctx, "origin", ""); err == nil {
		t.Error("an unsigned tag came in")
	}
	if repotest.Snapshot(t, w.Paths["down"]) != before {
		t.Error("the refused fetch changed something")
	}
}

// TestFetchDistrustsObjectsOfInterruptedFetch checks that objects stored by an interrupted fetch, and so
// never validated, are not trusted by the next fetch.
func TestFetchDistrustsObjectsOfInterruptedFetch(t *testing.T) {
	w := repotest.NewWorld(t)
	ctx := t.Context()
	up := w.Init("up", "ada")
	repotest.Put(t, up, "a", "n", 1)
	evil := w.Clone("up", "evil", "ada")
	repotest.Put(t, evil, "a", "n", 2)
	must.Do(t, evil.Close())
	bobs := w.Clone("up", "bobs", "bob")
	must.Do(t, bobs.AddRemote(ctx, "evil", "evil"))
	bad := forgeHead(w, "evil", "ada", func(h *object.Header) { h.State = h.Account })

	// Store all the remote's objects unchecked, as a power cut between two packs would leave them.
	must.Do(t, bobs.Close())
	repotest.Forge(t, w.Paths["bobs"], func(to store.Writer) {
		repotest.Store(t, w.Paths["evil"], func(theirs *store.Disk) {
			must.Do(t, theirs.Each(ctx, func(i store.Info) error {
				data, err := theirs.Get(ctx, i.Hash)
				must.Do(t, err)
				seal, err := theirs.Seal(ctx, i.Hash)
				must.Do(t, err)
				return to.PutSealed(i.Kind, i.Hash, data, seal)
			}))
		})
	})
	repotest.WriteFile(t, w.Paths["bobs"], "incoming", nil)

	bobs, err := repo.Open(w.Paths["bobs"], w.Options("bob"))
	must.Do(t, err)
	defer bobs.Close()
	if _, err := bobs.Fetch(ctx, "evil", ""); !errors.Is(err, branch.ErrInvalid) {
		t.Errorf("fetch: %v", err)
	}
	if _, err := w.Paths["bobs"].Stat("incoming"); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the mark is still there: %v", err)
	}
	if _, err := bobs.Resolve(ctx, bad.String()); !errors.Is(err, repo.ErrNoRevision) {
		t.Errorf("the bad block is still there: %v", err)
	}
	repotest.Sound(t, bobs)
}
