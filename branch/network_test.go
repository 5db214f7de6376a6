package branch

import (
	"bytes"
	"testing"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/repo/store"
	"aergo/table"
	"aergo/table/value"
)

// newNetwork returns a ledger with a network that ada has founded. Ben is a server and a candidate, and cleo
// may read.
func newNetwork(t *testing.T) (w *directoryLedger, cleo Signer) {
	t.Helper()
	w, cleo = newDirectoryLedger(t), person("cleo")
	w.commitChanges(directory.Change{Found: firstNetwork()})
	ben := w.add(w.ben)
	ben.Add.Kind = directory.Server
	w.commitChanges(ben, w.add(cleo), grant("ben", directory.Read), grant("cleo", directory.Read),
		directory.Change{Allot: &directory.Allotment{Name: "ben", Amount: 50}},
		directory.Change{Allot: &directory.Allotment{Name: "cleo", Amount: 5}},
		directory.Change{Candidate: &directory.Candidate{Name: "ben", Anchor: object.Hash{2}}})
	return w, cleo
}

func firstNetwork() *directory.NetworkSpec {
	return &directory.NetworkSpec{
		Network: directory.Network{SlotMillis: 1000, ToleranceMillis: 100, Seats: 3, TermRounds: 10, WindowRounds: 2, CertifyEvery: 8},
		Anchor:  object.Hash{1}, Tokens: 100,
	}
}

// putOwnedRow returns a put into the named table of the Directory. The row's key begins with the identity
// that owns it.
func putOwnedRow(name string, who ...string) table.Spec {
	s := table.Spec{Code: table.Put, Table: name}
	for _, part := range who {
		s.Key = append(s.Key, rowkey.Text(part))
	}
	return s
}

func withFields(s table.Spec, fields ...value.Field) table.Spec {
	s.Fields = append(s.Fields, fields...)
	return s
}

// In a network, every registered identity with read access may write its own rows of the Directory, and no
// others.
func TestOwnRowsOfADirectory(t *testing.T) {
	w, cleo := newNetwork(t)
	genesis, anchor := w.Directory.Genesis, value.Field{Name: "anchor", Enc: value.AppendBytes(nil, bytes.Repeat([]byte{7}, object.HashSize))}
	addresses := value.Field{Name: "addresses", Enc: value.AppendList(nil, value.AppendText(nil, "host:1"))}
	vote := func(who string, n uint64) table.Spec {
		return withFields(putOwnedRow("votes", who), num("stake", n), text("for", "ada"))
	}
	const no = "may not change the Directory"
	for _, test := range []struct {
		name, says string
		by         Signer
		specs      []table.Spec
	}{
		{"his vote", "", cleo, []table.Spec{vote("cleo", 5)}},
		{"his candidacy", "", w.ben, []table.Spec{withFields(putOwnedRow("candidates", "ben"), anchor)}},
		{"his name", "", cleo, []table.Spec{withFields(putOwnedRow("names", "cleo", "stock"), addresses)}},
		{
			"all of them at once", "", w.ben,
			[]table.Spec{vote("ben", 5), withFields(putOwnedRow("candidates", "ben"), anchor),
				withFields(putOwnedRow("names", "ben", "x"), addresses)},
		},
		{"another's vote", "do not belong to cleo", cleo, []table.Spec{vote("ben", 5)}},
		{"another's vote beside his", "do not belong to cleo", cleo, []table.Spec{vote("cleo", 5), vote("ben", 5)}},
		{"another's candidacy", "do not belong to cleo", cleo, []table.Spec{withFields(putOwnedRow("candidates", "ben"), anchor)}},
		{"another's name", "do not belong to cleo", cleo, []table.Spec{withFields(putOwnedRow("names", "ben", "stock"), addresses)}},
		{"tokens of his own", "do not belong to cleo", cleo, []table.Spec{withFields(putOwnedRow("tokens", "cleo"), num("amount", 500))}},
		{"his own identity", "do not belong to cleo", cleo, []table.Spec{withFields(putOwnedRow("identities", "cleo"), text("kind", "server"))}},
		{"a grant to him", "do not belong to cleo", cleo, []table.Spec{withFields(putOwnedRow("grants", "cleo", "*"), text("may", "admin"))}},
		{"a setting", "do not belong to cleo", cleo, []table.Spec{withFields(putOwnedRow("settings", "seats"), num("value", 9))}},
		{"a schema", "do not belong to cleo", cleo, []table.Spec{{Code: table.Define, Table: "votes"}}},
		{"more than he has", "stakes 6 tokens, but has only 5", cleo, []table.Spec{vote("cleo", 6)}},
		{"for nobody", "not a candidate", cleo, []table.Spec{withFields(putOwnedRow("votes", "cleo"), text("for", "cleo"))}},
		{"a client's candidacy", "not a registered server", cleo, []table.Spec{withFields(putOwnedRow("candidates", "cleo"), anchor)}},
		{"a stranger's vote", no, person("mallory"), []table.Spec{vote("mallory", 0)}},
	} {
		err := w.Validate(t.Context(), w.blockWithSpecs(test.by, genesis, test.specs...))
		if test.says == "" {
			must.Do(t, err)
			continue
		}
		t.Run(test.name, func(t *testing.T) { wantRefusal(t, err, test.says) })
	}
	// An identity that has lost read access, or that signs with a replaced key, may write nothing.
	w.commitChanges(grant("cleo", directory.None))
	t.Run("without a grant", func(t *testing.T) {
		wantRefusal(t, w.Validate(t.Context(), w.blockWithSpecs(cleo, genesis, vote("cleo", 1))), no)
	})
	w.commitChanges(directory.Change{Rotate: &directory.Rotation{Name: "ben", Key: person("ben2").Identity.Key, Until: 1 << 50}})
	t.Run("with an old key", func(t *testing.T) {
		wantRefusal(t, w.Validate(t.Context(), w.blockWithSpecs(w.ben, genesis, vote("ben", 1))), no)
	})
}

// Without a network, the tables of owned rows may not be used, and only administrators can change the
// Directory.
func TestOwnedRowsNeedANetwork(t *testing.T) {
	w := newDirectoryLedger(t)
	w.commitChanges(w.add(w.ben), grant("ben", directory.Write))
	vote := withFields(putOwnedRow("votes", "ben"), num("stake", 0))
	wantRefusal(t, w.Validate(t.Context(), w.blockWithSpecs(w.ben, w.Directory.Genesis, vote)), "may not change the Directory")
	wantRefusal(t, w.Validate(t.Context(), w.blockWithSpecs(w.ada, w.Directory.Genesis, vote)), "no network")
}

// Every candidate may make blocks of branches and of the Directory, and no one else may. The blocks that the
// owner made before the network was founded stay valid.
func TestCandidatesMakeBlocks(t *testing.T) {
	w, cleo := newNetwork(t)
	at := w.commit(w.root, put("a", num("n", 1)))
	must.Do(t, w.Validate(t.Context(), at))
	must.Do(t, w.Validate(t.Context(), w.root))
	by := func(who Signer) error {
		d := w.splitBlock(at)
		d.header.Producer = who.Identity
		d.header.Delegates, d.header.NextDelegates = directory.Delegates(who.Identity), directory.Delegates(who.Identity)
		return w.Validate(t.Context(), w.sealParts(d, who))
	}
	must.Do(t, by(w.ben))
	wantRefusal(t, by(cleo), "may not make blocks here")
	wantRefusal(t, by(person("mallory")), "may not make blocks here")

	next := w.blockWithSpecs(w.ada, w.Directory.Genesis, withFields(putOwnedRow("votes", "ben"), num("stake", 1)))
	directoryBy := func(who Signer) error {
		d := w.splitBlock(next)
		d.header.Producer = who.Identity
		d.header.Delegates, d.header.NextDelegates = directory.Delegates(who.Identity), directory.Delegates(who.Identity)
		return w.Validate(t.Context(), w.sealParts(d, who))
	}
	must.Do(t, directoryBy(w.ben))
	wantRefusal(t, directoryBy(cleo), "not the Directory's delegate")
}

// A block that the owner made in another clone stays valid if it predates the network. A block made there
// after the founding is refused.
func TestOwnersForeignBlocksMustPredateNetwork(t *testing.T) {
	w := newDirectoryLedger(t)
	home := w.Directory
	elsewhere := func() Block {
		at := w.Directory
		defer func() { w.Directory = at }()
		w.write(func(s store.Writer) {
			genesis, err := PutGenesis(s, w.ada, [directory.NonceSize]byte{9}, w.tick(), home)
			must.Do(t, err)
			w.Directory, err = directory.Load(t.Context(), s, genesis.ID)
			must.Do(t, err)
		})
		return w.commit(w.root, put("a", num("n", 1)))
	}
	before := elsewhere()
	w.commitChanges(directory.Change{Found: firstNetwork()})
	must.Do(t, w.Validate(t.Context(), before))
	wantRefusal(t, w.Validate(t.Context(), elsewhere()), "may not make blocks here")
}

// SealDirectory includes each submitted batch that is allowed, and returns the reason for each batch that it
// refuses.
func TestSealDirectoryIncludesAllowedBatchesAndRefusesOthers(t *testing.T) {
	w, cleo := newNetwork(t)
	var batches []Batch
	sign := func(who Signer, changes ...directory.Change) {
		t.Helper()
		transactions, err := w.Directory.Specs(changes...)
		must.Do(t, err)
		w.write(func(s store.Writer) {
			p := NewPendingBatch(w.head)
			w.addTransactions(p, NewOverlay(t.Context(), w.Runtime, w.State(w.head)), transactions...)
			batch, err := w.SignDirectory(s, p, CommitRequest{Head: w.head, Author: who, Authored: w.tick()})
			must.Do(t, err)
			batches = append(batches, batch)
		})
	}
	sign(cleo, directory.Change{Vote: &directory.Vote{Name: "cleo", Stake: 5, For: "ben"}})
	sign(cleo, directory.Change{Vote: &directory.Vote{Name: "ben", Stake: 5, For: "ada"}})
	sign(w.ada, directory.Change{Allot: &directory.Allotment{Name: "cleo", Amount: 4}})
	sign(w.ben, directory.Change{Name: &directory.Name{Identity: "ben", Name: "stock", Addresses: []string{"host:1"}}})
	sign(cleo, directory.Change{Vote: &directory.Vote{Name: "cleo", Stake: 4, For: "ada"}}) // conflicts with the first batch
	batches = append(batches, batches[0])
	seal := func(by Signer) (block Block, refused []error) {
		w.write(func(s store.Writer) {
			var err error
			block, refused, err = w.SealDirectory(t.Context(), s, w.head, batches, w.tick(), by)
			must.Do(t, err)
		})
		return block, refused
	}
	var withExclusion Block // a block that excludes a change
	w.write(func(s store.Writer) {
		x := w.NewExecutor(s, After(w.head, w.tick()))
		must.Do(t, x.Propose(t.Context(), []Span{{Batch: batches[0], Count: 1}, {Batch: batches[4], Count: 1}}))
		var err error
		withExclusion, err = w.Seal(t.Context(), s, Draft{Run: x, next: w.ben.Identity}, w.ben)
		must.Do(t, err)
	})
	wantRefusal(t, w.Validate(t.Context(), withExclusion), "conflicts with a change made in the meantime")
	block, refused := seal(w.ben)
	must.Do(t, w.Validate(t.Context(), block))
	for i, says := range []string{
		"", "do not belong to cleo", "stakes 5 tokens, but has only 4", "", "conflicts with a change made in the meantime",
		"the Directory already has it",
	} {
		if says == "" {
			must.Do(t, refused[i])
			continue
		}
		wantRefusal(t, refused[i], says)
	}
	d, err := w.Directories.At(t.Context(), w.mem, block.ID)
	must.Do(t, err)
	if len(d.Names()) != 1 || len(d.Votes()) != 2 || d.Founding.ID == (object.Hash{}) || d.Founding != w.Directory.Founding {
		t.Errorf("the Directory is %+v", d)
	}
	w.head, w.Directory, batches = block, d, batches[:1]
	if block, refused := seal(w.ben); block.Header != nil || refused[0] == nil {
		t.Errorf("a block of nothing is %+v", block)
	}
}
