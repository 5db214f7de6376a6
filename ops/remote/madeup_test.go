package remote_test

import (
	"errors"
	"testing"

	"aergo/branch"
	"aergo/branch/erasure"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/erase"
	"aergo/ops/remote"
	"aergo/repo"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// declaring returns a record that declares to erase a note of the row x.
func declaring(note string, record erasure.Record) erasure.Record {
	row := string(rowkey.Append(nil, rowkey.Text("x")))
	record.Values = []erasure.Value{{Table: "t", Key: row, Field: "note", Hash: object.Sum(value.AppendText(nil, note))}}
	return record
}

func (f forgery) chunkOf(b branch.Block) object.Hash {
	body, err := repotest.Chain(f.hub).Body(f.Context(), b)
	must.Do(f, err)
	batch, err := repotest.Chain(f.hub).Batch(f.Context(), body.Entries[0].Batch)
	must.Do(f, err)
	return batch.Chunks[0].Hash
}

func errorOf[T any](_ T, err error) error { return err }

// The owner signs an erasure that puts another note in the place of the one that it declares.
func TestMadeUpErasureIsRefusedAtEveryEntrance(t *testing.T) {
	for _, kind := range []string{"state", "chunk"} {
		ctx, f := t.Context(), newForgery(t)
		target, other := f.commit(f.hub, "second"), f.commit(f.hub, "third")
		ada, peer := f.world.Clone("hub", "ada", "ada"), f.world.Clone("hub", "peer", "carol")
		clone := f.world.Clone("ada", "clone", "carol")
		shallow, _ := f.world.CloneOf("shallow", "carol", repo.CloneRequest{From: "ada", Depth: 2})
		record := declaring("second", replacing(target, other))
		if kind == "chunk" {
			record.States, record.Chunks = nil, []erasure.Replacement{{Object: f.chunkOf(target), By: f.chunkOf(other)}}
		}
		f.forge(ada, record)

		for entrance, err := range map[string]error{
			"push to a folder":          errorOf(ada.Push(ctx, repo.PushRequest{})),
			"push to a daemon":          errorOf(f.push(ada)),
			"fetch":                     errorOf(clone.Fetch(ctx, "", "")),
			"pull":                      errorOf(clone.Pull(ctx, repo.PullRequest{})),
			"pull into a shallow clone": errorOf(shallow.Pull(ctx, repo.PullRequest{})),
			"pull from a colleague":     errorOf(peer.Pull(ctx, repo.PullRequest{Remote: "ada"})),
			"a node's return":           errorOf(remote.FollowErasures(ctx, f.hub.Inside(), repo.AsRemote(ada))),
		} {
			if !errors.Is(err, erase.ErrOther) {
				t.Errorf("%s with a made-up %s ends with %v", entrance, kind, err)
			}
		}
		for _, r := range []*repo.Repo{f.hub, peer, clone, shallow} {
			repotest.Sound(t, r)
			if n := r.Inside().Erasures().Len(); n > 0 {
				t.Errorf("%d erasures are in effect", n)
			}
		}
	}
}

// The owner declares an argument of a call, which then pays somebody else in a merge.
func TestErasureOfAnArgumentThatIsAKeyIsRefused(t *testing.T) {
	ctx, f := t.Context(), newForgery(t)
	must.Do(t, errorOf(f.hub.SetContract(ctx, "bank", []byte(`CREATE TABLE paid (id TEXT PRIMARY KEY);
		CREATE FUNCTION pay(who TEXT) AS INSERT INTO paid (id) VALUES (who); END;`))))
	repotest.Commit(t, f.hub, "bank")
	first := value.AppendText(nil, "first")
	must.Do(t, errorOf(f.hub.Call(ctx, repo.CallRequest{Call: table.Call{Contract: "bank", Function: "pay", Args: [][]byte{first}}})))
	repotest.Commit(t, f.hub, "paid")
	paid := f.block(f.hub, repotest.Head(t, f.hub))
	ada := f.world.Clone("hub", "ada", "ada")

	record := declaring("first", erasure.Record{Blocks: []object.Hash{paid.ID}})
	argument := record.Values[0]
	argument.Hash = erasure.ArgumentHash(f.chunkOf(paid), 0, first)
	record.Values = append(record.Values, argument)
	f.forge(ada, record)
	if _, err := ada.Push(ctx, repo.PushRequest{}); !errors.Is(err, erase.ErrOther) {
		t.Errorf("the push ends with %v", err)
	}
}

func TestWriterCannotContinueAnErasure(t *testing.T) {
	ctx, f := t.Context(), newForgery(t)
	f.commit(f.hub, "second")
	must.Do(t, errorOf(f.hub.Erase(ctx, repo.EraseRequest{Table: "t", Key: "x", Reason: "pasted"})))
	must.Do(t, errorOf(f.bob.Pull(ctx, repo.PullRequest{})))
	forged, same := f.commit(f.bob, "forged"), f.commit(f.bob, "second")
	must.Do(t, errorOf(f.push(f.bob)))
	must.Do(t, errorOf(f.carol.Pull(ctx, repo.PullRequest{})))
	f.forge(f.bob, declaring("first", replacing(same, forged)))

	must.Do(t, errorOf(f.push(f.bob)))
	must.Do(t, errorOf(f.bob.Push(ctx, repo.PushRequest{})))
	must.Do(t, errorOf(f.carol.Pull(ctx, repo.PullRequest{Remote: "bob"})))
	for _, r := range []*repo.Repo{f.carol, f.world.Clone("hub", "later", "carol")} {
		repotest.WantField(t, r, "x", "note", `"second"`)
	}
}

// A writer's tag turns up at the address of the origin.
func TestOriginCannotPassOnAWritersErasureOfOthersValues(t *testing.T) {
	f := newForgery(t)
	clone := f.world.Clone("bob", "clone", "carol")
	f.forge(f.carol, declaring("first", erasure.Record{}))
	f.world.Paths["bob"] = f.world.Paths["carol"]
	if _, err := clone.Fetch(t.Context(), "", ""); !errors.Is(err, erase.ErrNotYours) {
		t.Errorf("the fetch ends with %v", err)
	}
}
