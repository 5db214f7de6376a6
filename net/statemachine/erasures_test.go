package statemachine_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"aergo/branch"
	"aergo/branch/erasure"
	"aergo/consensus/directory"
	"aergo/consensus/directorytree"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	redact "aergo/ops/erase"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
)

// TestInvalidErasuresAreRefused checks that a node refuses proposed erasures that misstate their changes,
// lack authorization, or share a block with other changes.
func TestInvalidErasuresAreRefused(t *testing.T) {
	t.Parallel()
	x := newTestNetwork(t)
	erase := func(r *repo.Repo) {
		_, err := r.Erase(t.Context(), repo.EraseRequest{Table: "t", Key: "a", Reason: "asked for"})
		must.Do(t, err)
	}
	good := x.turn(x.at, erase)
	tags := slices.DeleteFunc(slices.Collect(good.Tags()), func(g ref.Tag) bool { return !strings.HasPrefix(string(g.Name), erasure.Prefix) })
	if len(tags) != 1 {
		t.Fatalf("the tags are %v", tags)
	}
	signed, err := plumbing.ReadErasure(t.Context(), repotest.Chain(x.ada).Objects, tags[0].Object)
	must.Do(t, err)
	// forged returns the tree with a modified copy of the erasure, signed by the identity named by.
	forged := func(by string, change func(g *object.Tag, e *erasure.Record)) *directorytree.Tree {
		g, e := *signed.Tag, *signed.Record
		e.States, e.Blocks, e.Chunks = slices.Clone(e.States), slices.Clone(e.Blocks), slices.Clone(e.Chunks)
		change(&g, &e)
		g.Tagger, g.Extensions = repotest.Identity(by), e.Extensions()
		id := object.Sum(g.Encode())
		x.write(func(_ *branch.Ledger, w store.Writer) {
			sig := repotest.Key(by).Sign(key.DomainTag, g.Lineage, id)
			must.Do(t, w.PutSealed(object.KindTag, id, g.Encode(), sig[:]))
		})
		return x.edit(func(to *editableTree) {
			to.Tags = append(to.Tags, ref.Tag{Name: ref.Name(g.Name), Object: id, Block: g.Block})
		})
	}
	same := func(*object.Tag, *erasure.Record) {}
	for name, c := range map[string]struct {
		next *directorytree.Tree
		want string
	}{
		"with a block": {
			x.turn(x.at, func(r *repo.Repo) { erase(r); repotest.Put(t, r, "b", "n", 1) }), "must be alone in its block",
		},
		"by somebody who may only read": {forged("mallory", same), "only an administrator"},
		"by an earlier Directory": {
			forged("ada", func(g *object.Tag, _ *erasure.Record) { g.Block = x.earlier.Service }), "outdated block",
		},
		"another state in the place of one": {
			forged("ada", func(_ *object.Tag, e *erasure.Record) { e.States[0].By = e.States[0].Object }), "changes more than",
		},
		"a state too few": {
			forged("ada", func(_ *object.Tag, e *erasure.Record) { e.States = e.States[1:] }), "changes more than",
		},
		"a block too many": {
			forged("ada", func(_ *object.Tag, e *erasure.Record) { e.Blocks = append(e.Blocks, x.head(x.at, "side")) }), "changes more than",
		},
		"no values": {forged("ada", func(_ *object.Tag, e *erasure.Record) { e.Values = nil }), "changes more than"},
	} {
		err := x.examine(c.next, "ada", repo.AsRemote(x.ada).Objects())
		if !errors.Is(err, directorytree.ErrInvalid) || !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
	}
	must.Do(t, x.examine(good, "ada", repo.AsRemote(x.ada).Objects()))
	must.Do(t, machine(x.node).FinalizeBlock(t.Context(), good, good))
	repotest.Sound(t, x.node)
	wantField := func(at, want string) {
		row, err := x.node.Get(t.Context(), "t", "a", at)
		must.Do(t, err)
		if got := fmt.Sprintf("%q", row.Fields[0].Enc); !strings.Contains(got, want) {
			t.Errorf("at %s the field is %s", at, got)
		}
	}
	wantField("master~1", "erased: asked for")
	wantField("master", `\x03`)
}

// A member who is no administrator may commit a candidacy, with any message.
func TestListedIgnoresTheMessagesOfMembers(t *testing.T) {
	t.Parallel()
	x := newTestNetwork(t)
	x.turn(x.at, func(r *repo.Repo) {
		ids := map[string]object.Hash{"ada": {1}, "bob": {2}}
		for who, change := range map[string]directory.Change{
			"ada": repotest.Granted("mallory", "*", directory.Write),
			"bob": {Name: &directory.Name{Name: "shop", Addresses: []string{"aergo://127.0.0.1:1/shop"}}},
		} {
			_, err := r.ChangeDirectory(t.Context(), repo.DirectoryChange{
				Changes: []directory.Change{change}, As: who, Message: "Erasure: " + ids[who].String(),
			})
			must.Do(t, err)
		}

		l, err := r.Inside().Ledger(t.Context())
		must.Do(t, err)
		if listed := redact.Listed(t.Context(), l, l.Directory, 0); !listed[ids["ada"]] || listed[ids["bob"]] {
			t.Errorf("the Directory lists %v", listed)
		}
	})
}
