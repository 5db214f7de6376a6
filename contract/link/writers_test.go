package link_test

import (
	"bytes"
	"slices"
	"testing"

	"aergo/consensus/directory"
	"aergo/contract/builtin"
	"aergo/contract/link"
	"aergo/internal/test/contracttest"
	"aergo/internal/test/must"
	"aergo/repo/editions"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
)

var writer = key.FromSeed([key.SeedSize]byte{3})

// writerFixture is a link that trusts writers, and a block that the writer Ben has sealed. The block cites a
// child of the Directory block that the link knows.
type writerFixture struct {
	*proofFixture
	t       *testing.T
	rows    map[string]cells // rows of the cited Directory, by state key
	known   *object.Header
	sealer  key.Private
	founder key.Private         // seals the Directory
	tamper  func(*link.Sealers) // may be nil
}

func directoryKey(table string, comps ...rowkey.Component) string {
	return string(rowkey.RowFromEncoded(table, rowkey.Append(nil, comps...)))
}

func grantKey(subject, pattern string) string {
	return directoryKey("grants", rowkey.Text(subject), rowkey.Text(pattern))
}

func newWriterProof(t *testing.T) *writerFixture {
	f := &writerFixture{proofFixture: newOwnerProof(t), t: t, sealer: writer, founder: owner}
	var rules editions.Rules
	rules.LinksTrustWriters = true
	kinds := link.Kinds{link.Aergo: link.Ledger{Rules: rules}}
	f.Ledger = contracttest.New(t, builtin.New(link.Contract, "", kinds.Part()))
	f.known = contracttest.NewHeader(acmeLineage, state.EmptyRoot())
	f.known.Branch = object.Hash{}
	f.trust.Directory = object.Sum(f.known.Encode())
	f.Do("add", "acme", link.Aergo, nil, acmeLineage, "master", f.trust)

	public := writer.Public()
	f.rows = map[string]cells{
		directoryKey("keys", rowkey.Bytes(public[:])):  {"identity": "ben", "state": "current"},
		directoryKey("identities", rowkey.Text("ben")): {"kind": "client", "key": public[:], "roles": []any{"staff"}},
		grantKey("ben", "*"):                           {"may": "write"},
	}
	return f
}

func (f *writerFixture) ben() cells { return f.rows[directoryKey("identities", rowkey.Text("ben"))] }

func (f *writerFixture) follow() error {
	var edits []state.Edit
	var keys [][]byte
	for k, row := range f.rows {
		edits = append(edits, state.Edit{Key: []byte(k), Value: contracttest.EncodeRow(f.t, row)})
		keys = append(keys, []byte(k))
	}
	slices.SortFunc(edits, func(a, b state.Edit) int { return bytes.Compare(a.Key, b.Key) })
	nodes := state.NewOverlay(nil)
	empty, err := state.WriteEmpty(nodes)
	must.Do(f.t, err)
	tree, err := state.New(nodes, empty).Update(f.t.Context(), nodes, edits, 1)
	must.Do(f.t, err)
	_, read, err := directory.ReadWriter(f.t.Context(), tree, f.sealer.Public())
	must.Do(f.t, err)

	cited := contracttest.ChildOf(f.known)
	cited.State = tree.Root()
	f.head.Directory, f.head.Producer.Key = object.Sum(cited.Encode()), f.sealer.Public()
	f.seal(f.sealer, f.head)
	f.proof.Sealers = &link.Sealers{
		Headers: [][]byte{cited.Encode(), f.known.Encode()}, Seal: f.founder.Sign(key.DomainBlock, acmeLineage, f.head.Directory),
	}
	f.proof.Sealers.Rows, err = tree.Prove(f.t.Context(), append(keys, read...)...)
	must.Do(f.t, err)
	if f.tamper != nil {
		f.tamper(f.proof.Sealers)
	}
	return f.proofFixture.follow()
}

func TestFollowRefusesBlocksOfWriters(t *testing.T) {
	const noWriter = "is not sealed by a writer"
	public := writer.Public()
	regrant := func(subject, pattern, may string) func(*writerFixture) {
		return func(f *writerFixture) {
			delete(f.rows, grantKey("ben", "*"))
			f.rows[grantKey(subject, pattern)] = cells{"may": may}
		}
	}

	check := contracttest.Refusals(t, newWriterProof, (*writerFixture).follow)
	check("the owner", "", func(f *writerFixture) { f.sealer = owner })
	check("by a role", "", regrant("role:staff", "*", "write"))
	check("anyone may write", "", regrant("anyone", "*", "write"))
	check("a reader", noWriter, regrant("ben", "*", "read"))
	check("on some branches", noWriter, regrant("ben", "m*", "write"))
	check("a stranger", noWriter, func(f *writerFixture) { f.sealer = stranger })
	check("a server", noWriter, func(f *writerFixture) { f.ben()["kind"] = "server" })
	check("revoked", noWriter, func(f *writerFixture) { f.rows[directoryKey("keys", rowkey.Bytes(public[:]))]["state"] = "revoked" })
	check("expired since", noWriter, func(f *writerFixture) {
		f.ben()["until"], f.Millis = int64(f.head.TimeMillis), int64(f.head.TimeMillis)+1
	})
	check("a network", noWriter, func(f *writerFixture) { f.rows[directoryKey("settings", rowkey.Text("founded"))] = cells{"value": 1} })
	check("no rows", noWriter, func(f *writerFixture) { f.tamper = func(s *link.Sealers) { s.Rows = state.Proof{} } })
	check("a forged seal", "not sealed by a key", func(f *writerFixture) { f.tamper = func(*link.Sealers) { f.proof.Seal[0]++ } })
	check("the writer's own Directory", "Directory of acme is not sealed", func(f *writerFixture) { f.founder = writer })
	check("a later Directory is known", "before the writers of acme last changed", func(f *writerFixture) { f.trust.Directory[0]++ })
	check("another Directory", "does not show the Directory", func(f *writerFixture) {
		f.tamper = func(s *link.Sealers) { s.Headers = s.Headers[1:] }
	})
	check("the owner hides the Directory", "does not show who they are", func(f *writerFixture) {
		f.sealer, f.tamper = owner, func(*link.Sealers) { f.proof.Sealers = nil }
	})
	check("the link trusts no writers", "not sealed by a key", func(f *writerFixture) { f.trust.Directory = object.Hash{} })
}

func TestALinkKeepsTheNewestDirectory(t *testing.T) {
	f := newWriterProof(t)
	must.Do(t, f.follow())
	trust, err := link.ParseTrust(f.Cell(link.Table, "trust", "acme"))
	must.Do(t, err)
	contracttest.Equal(t, "the Directory", trust.Directory, f.head.Directory)
}

func TestOnlyTheStartMayBeOfAnotherBranch(t *testing.T) {
	f := newWriterProof(t).proofFixture
	f.trust.Branch, f.trust.Directory = object.Hash{9}, object.Hash{}
	contracttest.Expect(t, f.follow(), "not made on branch")
	f.trust.Start = object.Sum(f.head.Encode())
	contracttest.Expect(t, f.follow(), "")
}

func TestEdition2TrustsNoWriters(t *testing.T) {
	f := newOwnerProof(t)
	f.trust.Branch, f.trust.Start = object.Hash{9}, object.Sum(f.head.Encode())
	contracttest.Expect(t, f.follow(), "not made on branch")
	f.proof.Sealers = &link.Sealers{}
	contracttest.Expect(t, f.follow(), "not a proof for link")
	f.trust.Directory = object.Hash{1}
	contracttest.Expect(t, f.Run("add", "beta", link.Aergo, nil, acmeLineage, "master", f.trust), "neither an owner nor delegates")
}
