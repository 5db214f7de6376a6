package link_test

import (
	"bytes"
	"errors"
	"fmt"
	"testing"

	"aergo/consensus/directorytree"
	"aergo/consensus/lightclient"
	"aergo/contract/builtin"
	"aergo/contract/link"
	"aergo/internal/test/chains"
	"aergo/internal/test/contracttest"
	"aergo/internal/test/must"
	"aergo/repo/editions"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/state"
	"aergo/table/value"
)

var (
	acmeLineage     = object.Hash{1}
	owner, stranger = key.FromSeed([key.SeedSize]byte{1}), key.FromSeed([key.SeedSize]byte{2})
)

// proofFixture is a link to a repository, and a proof of one of its blocks.
type proofFixture struct {
	*contracttest.Ledger
	trust link.Trust
	head  *object.Header
	proof link.Proof
	chain *chains.Chain
}

func newOwnerProof(t *testing.T) *proofFixture {
	f := &proofFixture{head: contracttest.NewHeader(acmeLineage, state.EmptyRoot())}
	f.Ledger = contracttest.New(t, builtin.New(link.Contract, "", link.Kinds{link.Aergo: link.Ledger{}}.Part()))
	f.trust = link.Trust{Key: owner.Public(), Branch: f.head.Branch}
	f.Do("add", "acme", link.Aergo, nil, acmeLineage, "master", f.trust)
	f.seal(owner, f.head)
	return f
}

func (f *proofFixture) seal(signer key.Private, headers ...*object.Header) {
	f.proof.Headers = nil
	for _, h := range headers {
		f.proof.Headers = append(f.proof.Headers, h.Encode())
	}
	f.proof.Seal = signer.Sign(key.DomainBlock, acmeLineage, object.Sum(f.proof.Headers[0]))
}

func (f *proofFixture) follow() error {
	f.Put(link.Table, cells{"name": "acme", "trust": f.trust})
	return f.Run("follow", "acme", f.proof.Encode())
}

func TestALinkToARepositoryNeedsItsIdentity(t *testing.T) {
	f := newOwnerProof(t)
	contracttest.Expect(t, f.Run("add", "beta", link.Aergo, nil, nil, "master", f.trust), "needs a lineage and a branch")
	contracttest.Expect(t, f.Run("add", "beta", link.Aergo, nil, acmeLineage, nil, f.trust), "needs a lineage and a branch")
	f.trust.Delegates = object.Hash{1}
	contracttest.Expect(t, f.Run("add", "beta", link.Aergo, nil, acmeLineage, "master", f.trust), "neither an owner nor delegates")
}

func TestFollowRefusesBlocksOfAnOwner(t *testing.T) {
	const noChain = "do not form a chain"
	check := contracttest.Refusals(t, newOwnerProof, (*proofFixture).follow)
	check("no headers", "not a proof for link", func(f *proofFixture) { f.proof.Headers = nil })
	check("malformed header", noChain, func(f *proofFixture) { f.proof.Headers[0] = []byte{1} })
	check("another lineage", noChain, func(f *proofFixture) { f.seal(owner, contracttest.NewHeader(object.Hash{2}, f.head.State)) })
	check("not the parent", noChain, func(f *proofFixture) { f.seal(owner, f.head, f.head) })
	check("another key", "is not sealed by", func(f *proofFixture) { f.seal(stranger, f.head) })
	check("delegates have taken over", "is not sealed by", func(f *proofFixture) { f.trust = link.Trust{Delegates: object.Hash{1}} })
	check("another branch", "not made on branch", func(f *proofFixture) { f.trust.Branch = object.Hash{9} })
	check("older than the link", "from before link", func(f *proofFixture) { f.trust.SinceMillis = f.head.TimeMillis + 1 })
	check("too shallow", "only after 1 more", func(f *proofFixture) { f.Do("change", "acme", nil, 1) })
	check("deep enough", "", func(f *proofFixture) {
		f.Do("change", "acme", nil, 1)
		f.seal(owner, contracttest.ChildOf(f.head), f.head)
	})
}

func newDelegateProof(t *testing.T) *proofFixture {
	f := newOwnerProof(t)
	f.chain = chains.New(acmeLineage, owner)
	f.certify()
	f.trust = link.Trust{Delegates: f.proof.Finality.Claim().Delegates, Branch: f.head.Branch}
	return f
}

// certify makes the delegates certify a tree in which master points at f.head, and stores the evidence in
// f.proof. If next is not empty, the delegates also hand over to the keys in next.
func (f *proofFixture) certify(next ...key.Private) {
	head := object.Sum(f.head.Encode())
	tree := directorytree.NewTree(object.Hash{1}, "master", []ref.Branch{{Name: "master", ID: f.head.Branch, Root: head, Head: head}}, nil)
	f.proof.Finality = f.chain.Add(tree, next...).WithoutTree()
	f.proof.Inclusion, _ = tree.Prove("master")
}

func TestFollowRefusesBlocksOfDelegates(t *testing.T) {
	const notThere = "have not put branch master"
	check := contracttest.Refusals(t, newDelegateProof, (*proofFixture).follow)
	check("other delegates", "not certified by", func(f *proofFixture) { f.trust.Delegates = object.Hash{9} })
	check("former delegates", "before the delegates of acme last changed", func(f *proofFixture) { f.trust.Changed = 1 })
	check("another branch of the name", notThere, func(f *proofFixture) { f.trust.Branch = object.Hash{9} })
	check("another head", notThere, func(f *proofFixture) { f.seal(owner, contracttest.ChildOf(f.head)) })
	check("another tree", notThere, func(f *proofFixture) {
		first := f.proof.Finality
		f.head = contracttest.ChildOf(f.head)
		f.seal(owner, f.head)
		f.certify()
		f.proof.Finality = first
	})
	check("needless evidence", "does not contradict", func(f *proofFixture) {
		f.proof.Then.Then = lightclient.LogHead{Size: 1, Root: object.Hash{1}}
	})
}

func TestTwoCertifiedHistoriesFreezeTheLink(t *testing.T) {
	f := newDelegateProof(t)
	f.trust.LogSize = 1
	f.trust.LogRoot = object.Hash{9}
	must.Do(t, f.follow())
	contracttest.Expect(t, f.Run("follow", "acme", f.proof.Encode()), "is frozen: its delegates have certified two histories")
}

func TestAChangeOfDelegatesIsRefused(t *testing.T) {
	setUp := func(t *testing.T) *proofFixture {
		f := newDelegateProof(t)
		f.Put(link.Table, cells{"name": "acme", "trust": f.trust})
		f.certify(stranger)
		f.certify()
		return f
	}
	check := contracttest.Refusals(t, setUp, func(f *proofFixture) error { return f.Run("handover", "acme", f.proof.Finality.Encode()) })
	check("frozen link", link.IsFrozen, func(f *proofFixture) { f.Do("freeze", "acme", "why") })
	check("another kind", "not a proof for link", func(f *proofFixture) { f.Put(link.Table, cells{"name": "acme", "kind": "via"}) })
	check("other delegates", "not certified by", func(f *proofFixture) {
		f.Put(link.Table, cells{"name": "acme", "trust": link.Trust{Delegates: object.Hash{9}}})
	})
	contracttest.Expect(t, setUp(t).Run("handover", "acme", []byte{1}), "not a proof for link")
}

// contentsFixture is a table of another ledger, and the keys that a proof asks for.
type contentsFixture struct {
	t      *testing.T
	table  contracttest.RemoteTable
	tuples [][]byte
	tamper func(*link.Contents, *object.Header)
}

func newContents(t *testing.T) *contentsFixture {
	tuple := contracttest.Tuple("7")
	rows := map[string][]byte{string(tuple): contracttest.EncodeRow(t, cells{"note": "paid"})}
	table := contracttest.RemoteTable{Name: "orders", Columns: []string{"id", "note"}, KeyType: value.TypeText, Rows: rows}
	return &contentsFixture{t: t, table: table, tuples: [][]byte{tuple}, tamper: func(*link.Contents, *object.Header) {}}
}

func (f *contentsFixture) open() (*link.Facts, error) {
	contents := f.table.Prove(f.t, f.tuples...)
	header := contracttest.NewHeader(acmeLineage, contents.State.Root())
	f.tamper(&contents, header)
	return contents.Open(object.Hash{5}, header)
}

// widen grows the table to the given number of columns, and the request to the given number of rows.
func (f *contentsFixture) widen(columns, rows int) {
	for i := len(f.table.Columns); i < columns; i++ {
		f.table.Columns = append(f.table.Columns, fmt.Sprint("c", i))
	}
	for i := len(f.tuples); i < rows; i++ {
		f.tuples = append(f.tuples, contracttest.Tuple(fmt.Sprintf("8%04d", i)))
	}
}

func TestEdition2RefusesSchemasOfEdition3(t *testing.T) {
	f := newContents(t)
	f.table.NewName = "sales"
	contents := f.table.Prove(t, f.tuples...)
	header := contracttest.NewHeader(acmeLineage, contents.State.Root())
	encoded := (&link.Proof{Contents: contents}).Encode()

	for kind, want := range map[link.Ledger]string{{}: "", {RefusesParts: true}: "does not show these rows"} {
		p, err := kind.DecodeProof(encoded)
		must.Do(t, err)
		_, err = p.Open(object.Hash{5}, header)
		contracttest.Expect(t, err, want)
		if isDescribed := kind.Table(encoded) != nil; isDescribed == kind.RefusesParts {
			t.Errorf("%+v describes the table: %t", kind, isDescribed)
		}
	}
}

func TestOpenRefusesContents(t *testing.T) {
	const unproven = "does not show these rows"
	check := contracttest.Refusals(t, newContents, func(f *contentsFixture) error {
		_, err := f.open()
		return err
	})
	check("too many columns", "columns, rules and indexes", func(f *contentsFixture) { f.widen(link.MaxFields, 1) })
	check("most cells", "", func(f *contentsFixture) { f.widen(256, 256) })
	check("too many cells", "at most 65536 cells", func(f *contentsFixture) { f.widen(256, 257) })
	check("table of events", unproven, func(f *contentsFixture) { f.table.Name = link.EventsTable })
	check("malformed row", unproven, func(f *contentsFixture) { f.table.Rows[string(f.tuples[0])] = []byte{0xff} })
	check("malformed key", "invalid key", func(f *contentsFixture) { f.tuples[0] = []byte{0xff} })
	check("absent key in another spelling", "invalid key", func(f *contentsFixture) {
		f.table.KeyType = value.TypeInteger
		f.tuples[0] = contracttest.Tuple("8")
	})
	check("another state", unproven, func(f *contentsFixture) {
		f.tamper = func(_ *link.Contents, h *object.Header) { h.State = object.Hash{9} }
	})
	check("another schema than the state's", unproven, func(f *contentsFixture) {
		f.tamper = func(c *link.Contents, _ *object.Header) {
			*c = link.ReadContents(object.NewReader(bytes.Replace(c.Append(nil), []byte("note"), []byte("nose"), 1)))
		}
	})
	check("call of another block", "does not have that call", func(f *contentsFixture) {
		f.tamper = func(c *link.Contents, _ *object.Header) { *c = link.Contents{Call: &lightclient.CallProof{}} }
	})
}

func TestOnlyTablesOfTheContractAreBuiltIn(t *testing.T) {
	for _, c := range []struct {
		closedBy              string
		isFirstEdition, wants bool
	}{{link.Contract, false, true}, {link.Contract, true, false}, {"shop", false, false}, {"", false, false}} {
		f := newContents(t)
		f.table.ClosedBy = c.closedBy
		if c.isFirstEdition {
			f.tamper = func(_ *link.Contents, h *object.Header) { h.Extensions = nil }
		}
		facts, err := f.open()
		must.Do(t, err)
		contracttest.Equal(t, fmt.Sprintf("IsBuiltIn of %+v", c), facts.IsBuiltIn, c.wants)
	}
}

func TestDecodeProofRefuses(t *testing.T) {
	valid := (&link.Proof{}).Encode()
	_, err := link.DecodeProof(valid)
	must.Do(t, err)

	f := newContents(t)
	seal := object.AppendBytes(nil, make([]byte, key.SignatureSize))
	for name, data := range map[string][]byte{
		"another mark":         bytes.Replace(valid, []byte("v1"), []byte("v2"), 1),
		"short seal":           bytes.Replace(valid, seal, object.AppendBytes(nil, []byte{1}), 1),
		"keys without a table": (&link.Proof{Contents: link.Contents{Keys: f.tuples}}).Encode(),
		"one key twice":        (&link.Proof{Contents: f.table.Prove(t, f.tuples[0], f.tuples[0])}).Encode(),
	} {
		if _, err := link.DecodeProof(data); !errors.Is(err, object.ErrMalformed) {
			t.Errorf("%s: got %v, want %v", name, err, object.ErrMalformed)
		}
	}
}

func TestEdition2FollowsAtMost64Delegates(t *testing.T) {
	f := newDelegateProof(t)
	f.proof.Finality.Last.Keys = nil
	for i := range byte(65) {
		f.proof.Finality.Last.Keys = append(f.proof.Finality.Last.Keys, key.Public{i})
	}
	for edition, want := range map[uint64]error{editions.Edition2: object.ErrMalformed, editions.Edition3: nil} {
		if _, err := (link.Ledger{Rules: editions.Of(edition)}).DecodeProof(f.proof.Encode()); !errors.Is(err, want) {
			t.Errorf("edition %d: %v, want %v", edition, err, want)
		}
	}
}
