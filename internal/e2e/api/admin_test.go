package api_test

import (
	"errors"
	"testing"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/object"
)

// The Directory travels with its repository: it survives cloning, fetching, verification and garbage
// collection.
func TestDirectorySurvivesCloneFetchAndGC(t *testing.T) {
	t.Parallel()
	w := repotest.NewWorld(t)
	origin := w.Init("origin", "ada")
	w.Change(origin, repotest.Added("bob"), repotest.Granted("bob", "*", directory.Write))
	repotest.Apply(t, origin, `{"op":"put","table":"t","key":"a","fields":{"n":1}}`)
	repotest.Commit(t, origin, "first")
	clone := w.Clone("origin", "clone", "bob")
	before, err := clone.Directory(t.Context())
	must.Do(t, err)
	info, err := origin.Directory(t.Context())
	must.Do(t, err)
	if before.Upstream != info.Block || before.Height != 0 || before.Owner.Name != "bob" || info.Height != 1 || len(info.Identities) != 1 {
		t.Errorf("the origin's is %+v, the clone's %+v", info, before)
	}
	// Commits made after this change cite a newer Directory block.
	w.Change(origin, repotest.Granted(directory.Anyone, "*", directory.Read))
	repotest.Apply(t, origin, `{"op":"put","table":"t","key":"b","fields":{"n":2}}`)
	repotest.Commit(t, origin, "second")
	if _, err := clone.Pull(t.Context(), repo.PullRequest{}); err != nil {
		t.Fatal(err)
	}
	repotest.Apply(t, clone, `{"op":"put","table":"t","key":"c","fields":{"n":3}}`)
	repotest.Commit(t, clone, "in the clone")
	if _, err := clone.Push(t.Context(), repo.PushRequest{}); err != nil {
		t.Fatal(err)
	}
	if got := repotest.Field(t, origin, "t", "c", "n"); got != "3" {
		t.Errorf("c is %q at the origin", got)
	}
	for _, r := range []*repo.Repo{origin, clone} {
		if _, err := r.GC(t.Context()); err != nil {
			t.Fatal(err)
		}
		if v, err := r.Verify(t.Context(), repo.VerifyRequest{All: true}); err != nil || v.Blocks < 3 {
			t.Errorf("verified %+v, %v", v, err)
		}
		if f, err := r.Fsck(t.Context()); err != nil || len(f.Problems) > 0 {
			t.Errorf("fsck: %+v, %v", f.Problems, err)
		}
	}
}

func TestDirectoryChangesAreUndone(t *testing.T) {
	t.Parallel()
	w := repotest.NewWorld(t)
	r := w.Init("origin", "ada")
	w.Change(r, repotest.Added("bob"))
	second := w.Change(r, repotest.Granted("bob", "*", directory.Read))
	if _, err := r.Undo(t.Context()); err != nil {
		t.Fatal(err)
	}
	if info, err := r.Directory(t.Context()); err != nil || info.Height != 1 || len(info.Grants) != 0 {
		t.Errorf("after undo: %+v, %v", info, err)
	}
	if _, err := r.GC(t.Context()); err != nil {
		t.Fatal(err)
	}
	if _, err := r.Undo(t.Context()); err != nil {
		t.Fatal(err)
	}
	if info, err := r.Directory(t.Context()); err != nil || info.Block != second.Block || len(info.Grants) != 1 {
		t.Errorf("after undo of undo: %+v, %v", info, err)
	}
}

func TestDirectoryRefusesUnauthorizedAndInvalidChanges(t *testing.T) {
	t.Parallel()
	w := repotest.NewWorld(t)
	r := w.Init("origin", "ada")
	as := func(who string, changes ...directory.Change) error {
		_, err := r.ChangeDirectory(t.Context(), repo.DirectoryChange{Changes: changes, As: who})
		return err
	}
	if err := as("bob", repotest.Added("bob")); !errors.Is(err, repo.ErrNotPermitted) {
		t.Errorf("a stranger adds himself: %v", err)
	}
	w.Change(r, repotest.Added("bob"), repotest.Granted("bob", "*", directory.Write))
	if err := as("bob", repotest.Granted("bob", "*", directory.Admin)); !errors.Is(err, repo.ErrNotPermitted) {
		t.Errorf("a writer makes himself an administrator: %v", err)
	}
	w.Change(r, repotest.Granted("bob", "*", directory.Admin))
	must.Do(t, as("bob", repotest.Added("mallory")))
	if err := as("bob", repotest.Added("mallory")); !errors.Is(err, repo.ErrNothing) {
		t.Errorf("the same again: %v", err)
	}
	if err := as("bob", directory.Change{Revoke: "ada"}); !errors.Is(err, directory.ErrBadChange) {
		t.Errorf("the owner is revoked: %v", err)
	}
	if err := as("", repotest.Granted("nobody", "*", directory.Read)); !errors.Is(err, directory.ErrUnknown) {
		t.Errorf("a grant to nobody: %v", err)
	}
	if err := as("", directory.Change{
		Add: &directory.Identity{Name: "other", Kind: directory.Client, Key: repotest.Key("bob").Public()},
	}); !errors.Is(err, directory.ErrKeyTaken) {
		t.Errorf("a key twice: %v", err)
	}
	if info, err := r.Directory(t.Context()); err != nil || info.Height != 3 {
		t.Errorf("refused changes left %+v, %v", info, err)
	}
}

// TestRightsOfPeers checks the read and push permissions that a host looks up for a remote peer's key.
func TestRightsOfPeers(t *testing.T) {
	t.Parallel()
	w := repotest.NewWorld(t)
	r := w.Init("origin", "ada")
	ada, bob, mallory := repotest.Key("ada").Public(), repotest.Key("bob").Public(), repotest.Key("mallory").Public()
	must.Do(t, r.MayPush(t.Context(), ada, "master"))
	for _, k := range []directory.Key{bob, mallory} {
		if err := r.MayRead(t.Context(), k); !errors.Is(err, repo.ErrNoRepository) {
			t.Errorf("a private repository shows itself: %v", err)
		}
		if err := r.MayPush(t.Context(), k, "master"); !errors.Is(err, repo.ErrNoRepository) || errors.Is(err, repo.ErrNotPermitted) {
			t.Errorf("a private repository shows itself: %v", err)
		}
	}
	w.Change(r, repotest.Added("bob"), repotest.Granted("bob", "*", directory.Propose),
		repotest.Granted(directory.Anyone, "*", directory.Read))
	must.Do(t, r.MayRead(t.Context(), mallory))
	must.Do(t, r.MayPush(t.Context(), bob, "bob+fix"))
	for k, name := range map[directory.Key]string{bob: "master", mallory: "mallory"} {
		if err := r.MayPush(t.Context(), k, name); !errors.Is(err, repo.ErrNotPermitted) {
			t.Errorf("%s: %v", name, err)
		}
	}
	w.Change(r, directory.Change{Revoke: "bob"})
	if err := r.MayRead(t.Context(), bob); !errors.Is(err, repo.ErrNoRepository) {
		t.Errorf("a revoked key may still read: %v", err)
	}
}

// After a key is revoked, later merges exclude its transactions and give the reason. Its transactions that
// were already on the branch stay.
func TestRevokedWorkIsLeftOut(t *testing.T) {
	t.Parallel()
	w := repotest.NewWorld(t)
	r := w.Init("origin", "ada")
	w.Change(r, repotest.Added("bob"), repotest.Granted("bob", "*", directory.Write))
	work := func(k string) repo.CommitResult {
		repotest.Apply(t, r, `{"op":"put","table":"t","key":"`+k+`","fields":{"n":1}}`)
		c, err := r.Commit(t.Context(), repo.CommitRequest{As: "bob"})
		must.Do(t, err)
		return c
	}
	work("before")
	if _, err := r.CheckoutNew(t.Context(), "feature", ""); err != nil {
		t.Fatal(err)
	}
	work("after")
	_, err := r.Checkout(t.Context(), "master")
	must.Do(t, err)
	w.Change(r, directory.Change{Revoke: "bob"})
	repotest.Apply(t, r, `{"op":"put","table":"t","key":"own","fields":{"n":1}}`)
	repotest.Commit(t, r, "own")
	m, err := r.Merge(t.Context(), repo.MergeRequest{Source: "feature"})
	must.Do(t, err)
	if m.Applied != 0 || len(m.Excluded) != 1 || m.Excluded[0].Reason != object.ReasonRevoked {
		t.Errorf("merged %+v", m)
	}
	if repotest.Field(t, r, "t", "before", "n") != "1" || repotest.Field(t, r, "t", "after", "n") != "" {
		t.Error("the rows are not what they should be")
	}
	if _, err := r.Verify(t.Context(), repo.VerifyRequest{All: true}); err != nil {
		t.Error(err)
	}
	repotest.Apply(t, r, `{"op":"put","table":"t","key":"x","fields":{"n":1}}`)
	if _, err := r.Commit(t.Context(), repo.CommitRequest{As: "bob"}); !errors.Is(err, repo.ErrNotPermitted) {
		t.Errorf("a revoked key commits: %v", err)
	}
}

// After the owner's key is rotated, the new key seals blocks and the earlier history still verifies.
func TestOwnersKeyIsRotated(t *testing.T) {
	t.Parallel()
	w := repotest.NewWorld(t)
	r := w.Init("origin", "ada")
	repotest.Apply(t, r, `{"op":"put","table":"t","key":"a","fields":{"n":1}}`)
	repotest.Commit(t, r, "first")
	_, err := r.ChangeDirectory(t.Context(), repo.DirectoryChange{
		Changes: []directory.Change{{Rotate: &directory.Rotation{Name: "ada", Key: repotest.Key("bob").Public()}}}, Owner: "bob",
	})
	must.Do(t, err)
	repotest.Apply(t, r, `{"op":"put","table":"t","key":"b","fields":{"n":1}}`)
	_, err = r.Commit(t.Context(), repo.CommitRequest{Message: "second", As: "bob"})
	must.Do(t, err)
	if v, err := r.Verify(t.Context(), repo.VerifyRequest{All: true}); err != nil || v.Blocks != 3 {
		t.Errorf("verified %+v, %v", v, err)
	}
	clone := w.Clone("origin", "clone", "mallory")
	if v, err := clone.Verify(t.Context(), repo.VerifyRequest{All: true}); err != nil || v.Foreign != 0 {
		t.Errorf("verified %+v, %v", v, err)
	}
}
