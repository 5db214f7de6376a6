package via_test

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"aergo/contract/builtin"
	"aergo/contract/link"
	"aergo/contract/link/via"
	"aergo/internal/test/contracttest"
	"aergo/internal/test/must"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/table/value"
)

type cells = contracttest.Cells

var childLineage, leafLineage = object.Hash{2}, object.Hash{3}

// fixture is a ledger that reaches leaf by the route main/child/leaf, and a proof of the head of leaf.
type fixture struct {
	*contracttest.Ledger
	main        *contracttest.Kind
	childInMain link.Record // main's row for its link to child
	child       *object.Header
	childProof  link.Proof
	leaf        *object.Header
	proof       via.Proof
}

func newFixture(t *testing.T) *fixture {
	f := &fixture{main: &contracttest.Kind{}, leaf: contracttest.NewHeader(leafLineage, state.EmptyRoot())}
	kinds := link.Kinds{"stub": f.main}
	kinds[via.Name] = via.Kind{Kinds: kinds}
	f.Ledger = contracttest.New(t, builtin.New(link.Contract, "", kinds.Part(), link.RangesPart(), link.SplitsPart(), link.ChainPart()))

	f.main.Facts.Block = link.Block{Height: 5, ID: object.Hash{5}, TimeMillis: 5000}
	f.Do("add", "main", "stub")
	f.Do("follow", "main")
	f.Do("add", "leaf", via.Name, nil, leafLineage, "master", "main/child/leaf")

	leafInChild := cells{"lineage": leafLineage, "branch": "master", "height": int(f.leaf.Height), "block": object.Sum(f.leaf.Encode())}
	links := contracttest.RemoteTable{
		Name: link.Table, Columns: []string{"name", "lineage", "branch", "height", "block"},
		KeyType: value.TypeText, ClosedBy: link.Contract,
		Rows: map[string][]byte{string(contracttest.Tuple("leaf")): contracttest.EncodeRow(t, leafInChild)},
	}
	f.childProof.Contents = links.Prove(t, contracttest.Tuple("leaf"))
	f.child = contracttest.NewHeader(childLineage, f.childProof.State.Root())
	f.childProof.Headers = [][]byte{f.child.Encode()}

	f.childInMain = link.Record{
		"name": link.Text("child"), "lineage": link.Hex(childLineage), "block": link.Hex(object.Sum(f.child.Encode())),
	}
	f.main.Show(link.Table, f.childInMain, "child")
	f.proof = via.Proof{Route: "main/child/leaf", Hops: [][]byte{nil, f.childProof.Encode(), proofOf(f.leaf.Encode())}}
	return f
}

func proofOf(headers ...[]byte) []byte { return (&link.Proof{Headers: headers}).Encode() }

func TestAddRefusesRoutes(t *testing.T) {
	for routes, want := range map[string]string{
		"main/a/b/c":                 "",
		"main":                       "a route has 2 to 4 links",
		"main/a/b/c/d":               "a route has 2 to 4 links",
		"main/Child":                 "the name of a link",
		"other/a":                    "there is no link other",
		"leaf/a":                     "itself goes via other links",
		"":                           "1 to 4 routes",
		strings.Repeat("main/a ", 4): "",
		strings.Repeat("main/a ", 5): "1 to 4 routes",
	} {
		contracttest.Expect(t, newFixture(t).Run("add", "far", via.Name, nil, leafLineage, "master", routes), want)
	}

	f := newFixture(t)
	contracttest.Expect(t, f.Run("add", "far", via.Name, nil, nil, "master", "main/a"), "needs a lineage and a branch")
	contracttest.Expect(t, f.Run("add", "far", via.Name, nil, leafLineage, nil, "main/a"), "needs a lineage and a branch")
}

func TestFollowRefusesProofs(t *testing.T) {
	const elsewhere, noStart = "does not lead to the ledger", "the proof does not begin there"
	check := contracttest.Refusals(t, newFixture, func(f *fixture) error { return f.Run("follow", "leaf", f.proof.Encode()) })
	check("another route", "not a proof for link", func(f *fixture) { f.proof.Route = "main/other/leaf" })
	check("missing hop", "not a proof for link", func(f *fixture) { f.proof.Hops = f.proof.Hops[:2] })
	check("first link goes via others", "itself goes via", func(f *fixture) { f.Put(link.Table, cells{"name": "main", "kind": via.Name}) })
	check("first link is frozen", link.IsFrozen, func(f *fixture) { f.Do("freeze", "main", "why") })
	check("older than the link", "from before link leaf", func(f *fixture) { f.main.Facts.Block = link.Block{Height: 4, TimeMillis: 4999} })
	check("absent link", "main has no link child", func(f *fixture) { f.main.Show(link.Table, nil, "child") })
	check("links made by hand", "main has no link child", func(f *fixture) { f.main.Facts.IsBuiltIn = false })
	check("hop of another lineage", "do not form a chain", func(f *fixture) { f.childInMain["lineage"] = link.Hex(leafLineage) })
	check("malformed hop", noStart, func(f *fixture) { f.proof.Hops[2] = append(f.proof.Hops[2], 0) })
	check("hop without headers", noStart, func(f *fixture) { f.proof.Hops[2] = proofOf() })
	check("block that is not followed", noStart, func(f *fixture) { f.proof.Hops[2] = proofOf(contracttest.ChildOf(f.leaf).Encode()) })
	check("another lineage", elsewhere, func(f *fixture) { f.Put(link.Table, cells{"name": "leaf", "lineage": childLineage}) })
	check("another branch", elsewhere, func(f *fixture) { f.Put(link.Table, cells{"name": "leaf", "branch": "test"}) })
	check("too shallow", "only after 1 more", func(f *fixture) { f.Do("change", "leaf", nil, 1) })
	check("earlier block on the way", "not about the block of child", func(f *fixture) {
		later := contracttest.ChildOf(f.child).Encode()
		f.childInMain["block"] = link.Hex(object.Sum(later))
		f.childProof.Headers = [][]byte{later, f.child.Encode()}
		f.proof.Hops[1] = f.childProof.Encode()
	})
}

func TestAFrozenLinkOnTheRouteFreezesTheLinkUnlessItIsPinned(t *testing.T) {
	for _, c := range []struct {
		edition           uint64
		isPinned, freezes bool
	}{{editions.Edition2, false, false}, {editions.Edition3, false, true}, {editions.Edition3, true, false}} {
		f := newFixture(t)
		f.Edition = c.edition
		f.childInMain["frozen"] = link.Text("it has dropped a block")
		if c.isPinned {
			f.Do("resume", "leaf", 0, "main/child/leaf@0@"+f.childInMain.Hash("block").String())
		}
		f.Do("follow", "leaf", f.proof.Encode())
		if why := f.Cell(link.Table, "frozen", "leaf"); strings.Contains(why, "main has stopped following child") != c.freezes {
			t.Errorf("%+v: the link is frozen for %q", c, why)
		}
	}
}

func TestQuotesNeedARouteWhoseFirstLinkIsNotFrozen(t *testing.T) {
	f := newFixture(t)
	f.Edition = editions.Edition3
	f.Do("add", "other", "stub")
	l := &link.Link{Name: "leaf", Trust: "main/leaf other/leaf"}
	f.Do("freeze", "main", "why")
	contracttest.Expect(t, via.Kind{}.CheckRelied(f.Ledger, l), "")
	f.Do("freeze", "other", "why")
	contracttest.Expect(t, via.Kind{}.CheckRelied(f.Ledger, l), "leaf goes via other, and link other is frozen")
	f.Edition = editions.Edition2
	contracttest.Expect(t, via.Kind{}.CheckRelied(f.Ledger, l), "")
}

func TestDecodeProofRefuses(t *testing.T) {
	valid := (&via.Proof{Hops: [][]byte{nil}}).Encode()
	_, err := via.DecodeProof(valid)
	must.Do(t, err)

	for name, data := range map[string][]byte{
		"another mark":  bytes.Replace(valid, []byte("v1"), []byte("v2"), 1),
		"no hops":       (&via.Proof{}).Encode(),
		"too many hops": (&via.Proof{Hops: make([][]byte, via.MaxHops+1)}).Encode(),
	} {
		if _, err := via.DecodeProof(data); !errors.Is(err, object.ErrMalformed) {
			t.Errorf("%s: got %v, want %v", name, err, object.ErrMalformed)
		}
	}
}
