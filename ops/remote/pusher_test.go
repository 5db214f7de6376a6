package remote_test

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"aergo/branch"
	"aergo/branch/erasure"
	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/erase"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/ref"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// forgery is Ada's hub and the clones of two writers. The row x has the note "first" in all of them.
type forgery struct {
	*testing.T
	world           *repotest.World
	hub, bob, carol *repo.Repo
}

func newForgery(t *testing.T) forgery {
	t.Helper()
	w := repotest.NewWorld(t)
	hub := newTeamHub(t, w, directory.Write, "")
	commitNotes(t, hub, "first")
	return forgery{t, w, hub, w.Clone("hub", "bob", "bob"), w.Clone("hub", "carol", "carol")}
}

// commit sets the note in r, and returns the new block.
func (f forgery) commit(r *repo.Repo, note string) branch.Block {
	f.Helper()
	commitNotes(f.T, r, note)
	return f.block(r, repotest.Head(f, r))
}

func (f forgery) block(r *repo.Repo, id object.Hash) branch.Block {
	f.Helper()
	b, err := repotest.Chain(r).Block(f.Context(), id)
	must.Do(f, err)
	return b
}

// directoryState returns the state of r's Directory.
func (f forgery) directoryState(r *repo.Repo) object.Hash {
	f.Helper()
	home, err := r.Home(f.Context())
	must.Do(f, err)
	return f.block(r, home.Directory).Header.State
}

// forge gives r a made-up erasure, which r's user signs.
func (f forgery) forge(r *repo.Repo, record erasure.Record) {
	f.Helper()
	signer := repotest.Signer(r.Inside().Opts.Identity)
	must.Do(f, r.Inside().Update(f.Context(), "erase", func(c *plumbing.Change) error {
		l, w, err := c.Begin(f.Context())
		must.Do(f, err)
		tag := object.Tag{
			Lineage: l.Directory.Lineage, Name: erasure.Prefix + "forged", Block: l.Directory.ID, Tagger: signer.Identity,
			Message: "forged", TimeMillis: c.Repo.Now(), Extensions: record.Extensions(),
		}
		id := object.Sum(tag.Encode())
		seal := signer.Private.Sign(key.DomainTag, tag.Lineage, id)
		c.SetTag(ref.Tag{}, ref.Tag{Name: ref.Name(tag.Name), Object: id, Block: tag.Block})
		return w.PutSealed(object.KindTag, id, tag.Encode(), seal[:])
	}))
}

// push pushes from a clone to the hub, as if to a daemon.
func (f forgery) push(from *repo.Repo) (repo.PushResult, error) {
	who := from.Inside().Opts.Identity
	opts := f.world.Options(who)
	open := opts.OpenPath
	opts.OpenPath = func(ctx context.Context, path string) (*repo.Repo, error) {
		hub, err := open(ctx, path)
		must.Do(f, err)
		f.Cleanup(func() { hub.Close() })
		return hub.For(repotest.Identity(who).Key), nil
	}
	from, err := from.As(f.Context(), opts)
	must.Do(f, err)
	return from.Push(f.Context(), repo.PushRequest{})
}

// replacing returns a record that puts the state of by in the place of the state of b.
func replacing(b, by branch.Block) erasure.Record {
	return erasure.Record{States: []erasure.Replacement{{Object: b.Header.State, By: by.Header.State}}, Blocks: []object.Hash{b.ID}}
}

func TestWriterCannotChangeADaemonByAnErasure(t *testing.T) {
	for name, record := range map[string]func(f forgery) erasure.Record{
		"its state, which a block of his shares": func(f forgery) erasure.Record {
			forged, same := f.commit(f.bob, "forged"), f.commit(f.bob, "first")
			_, err := f.push(f.bob)
			must.Do(f, err)
			return replacing(same, forged)
		},
		"its Directory": func(f forgery) erasure.Record {
			return erasure.Record{States: []erasure.Replacement{{Object: f.directoryState(f.hub), By: f.directoryState(f.bob)}}}
		},
		"one of its values": func(forgery) erasure.Record {
			row := string(rowkey.Append(nil, rowkey.Text("x")))
			return erasure.Record{Values: []erasure.Value{{Table: "t", Key: row, Field: "note", Hash: object.Sum(value.AppendText(nil, "first"))}}}
		},
		"a state that it will have": func(f forgery) erasure.Record {
			return replacing(f.commit(f.carol, "second"), f.block(f.hub, repotest.Head(f, f.hub)))
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := newForgery(t)
			f.forge(f.bob, record(f))
			pushed, err := f.push(f.bob)
			must.Do(t, err)
			if len(pushed.Conflicts) != 1 {
				t.Errorf("the push reports the refused tags %v", pushed.Conflicts)
			}

			clone := f.world.Clone("hub", "later", "carol")
			repotest.Verify(t, clone)
			repotest.WantField(t, clone, "x", "note", `"first"`)
			if n := clone.Inside().Erasures().Len(); n > 0 {
				t.Errorf("the hub has %d erasures", n)
			}
		})
	}
}

func TestWriterPushesAnErasedChangeAfterCommittingItAgain(t *testing.T) {
	f := newForgery(t)
	commitNotes(t, f.bob, "a secret", "first")
	f.world.Clone("bob", "copy", "carol") // published commits are erased by a tag
	_, err := f.bob.Erase(t.Context(), repo.EraseRequest{Table: "t", Key: "x", Reason: "pasted"})
	must.Do(t, err)
	f.commit(f.bob, "last")
	if _, err := f.push(f.bob); !errors.Is(err, erase.ErrNotYours) {
		t.Fatalf("the push ends with %v, want %v", err, erase.ErrNotYours)
	}

	_, err = f.bob.Reset(t.Context(), repo.ResetRequest{To: "origin/master", Force: true})
	must.Do(t, err)
	repotest.Commit(t, f.bob, "again")
	_, err = f.push(f.bob)
	must.Do(t, err)
	clone := f.world.Clone("hub", "later", "carol")
	repotest.Verify(t, clone)
	repotest.WantField(t, clone, "x", "note", `"last"`)
}

func TestWriterPushesAnErasedChangeAfterAmendingIt(t *testing.T) {
	f := newForgery(t)
	for _, note := range []string{"a secret", "first"} {
		repotest.Apply(t, f.bob, fmt.Sprintf(`{"op":"put","table":"t","key":"x","fields":{"note":%q}}`, note))
	}
	repotest.Commit(t, f.bob, "notes")
	_, err := f.bob.Erase(t.Context(), repo.EraseRequest{Table: "t", Key: "x", Reason: "pasted"})
	must.Do(t, err)

	repotest.Apply(t, f.bob, `{"op":"put","table":"t","key":"x","fields":{"note":"last"}}`)
	_, err = f.bob.Amend(t.Context(), repo.CommitRequest{Message: "again"}, false)
	must.Do(t, err)
	_, err = f.push(f.bob)
	must.Do(t, err)
	clone := f.world.Clone("hub", "later", "carol")
	repotest.Verify(t, clone)
	repotest.WantField(t, clone, "x", "note", `"last"`)
}

// wantUnpublishedAfter checks that the hub refuses Bob's push with the given error, and that Bob can then
// drop his commits, since they do not count as published.
func (f forgery) wantUnpublishedAfter(refusal error) {
	f.Helper()
	if _, err := f.push(f.bob); !errors.Is(err, refusal) {
		f.Fatalf("the push ends with %v, want %v", err, refusal)
	}
	_, err := f.bob.Reset(f.Context(), repo.ResetRequest{To: "origin/master"})
	must.Do(f, err)
}

func TestPushRefusedForAnErasedValuePublishesNothing(t *testing.T) {
	f := newForgery(t)
	repotest.Apply(t, f.bob, `{"op":"put","table":"t","key":"y","fields":{"note":"beside it"}}`)
	repotest.Commit(t, f.bob, "note")
	f.commit(f.hub, "second")
	_, err := f.hub.Erase(t.Context(), repo.EraseRequest{Table: "t", Key: "x", Reason: "pasted"})
	must.Do(t, err)

	f.wantUnpublishedAfter(erase.ErrErased)
}

func TestPushRefusedForTooManyStepsPublishesNothing(t *testing.T) {
	f := newForgery(t)
	_, err := f.bob.SetContract(t.Context(), "bell", []byte("CREATE FUNCTION ring() AS EMIT ding(1); END;"))
	must.Do(t, err)
	_, err = f.bob.Call(t.Context(), repo.CallRequest{Call: table.Call{Contract: "bell", Function: "ring"}})
	must.Do(t, err)
	repotest.Commit(t, f.bob, "ring")
	f.world.Change(f.hub, directory.Change{Limit: &directory.Limit{Name: directory.BlockSteps, Steps: 1}})

	f.wantUnpublishedAfter(branch.ErrSteps)
}

func TestPullSignsNoErasure(t *testing.T) {
	f := newForgery(t)
	f.commit(f.hub, "second")
	repotest.Apply(t, f.bob, `{"op":"put","table":"t","key":"y","fields":{"note":"beside it"}}`)
	repotest.Commit(t, f.bob, "note")
	_, err := f.hub.Erase(t.Context(), repo.EraseRequest{Table: "t", Key: "x", Reason: "pasted"})
	must.Do(t, err)
	_, err = f.bob.Pull(t.Context(), repo.PullRequest{})
	must.Do(t, err)

	pushed, err := f.push(f.bob)
	must.Do(t, err)
	if len(pushed.Tags) > 0 || len(pushed.Conflicts) > 0 {
		t.Errorf("the hub takes the tags %v, and refuses %v", pushed.Tags, pushed.Conflicts)
	}
	repotest.Verify(t, f.world.Clone("hub", "later", "carol"))
}

func TestAdministratorPushesAWritersErasedWork(t *testing.T) {
	f := newForgery(t)
	commitNotes(t, f.bob, "a secret", "first")
	_, err := f.bob.Erase(t.Context(), repo.EraseRequest{Table: "t", Key: "x", Reason: "pasted"})
	must.Do(t, err)
	f.commit(f.bob, "last")

	ada := f.world.Clone("hub", "ada", "ada")
	_, err = ada.Pull(t.Context(), repo.PullRequest{Remote: "bob"})
	must.Do(t, err)
	_, err = f.push(ada)
	must.Do(t, err)
	repotest.WantField(t, f.world.Clone("hub", "later", "carol"), "x", "note", `"last"`)

	f.commit(f.bob, "afterwards")
	_, err = f.push(f.bob)
	must.Do(t, err)
}
