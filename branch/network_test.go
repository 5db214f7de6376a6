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

// newNetwork is a town with a network: ada has founded it, ben is a server that is a candidate,
// and cleo may read.
func newNetwork(t *testing.T) (w *town, cleo Signer) {
	t.Helper()
	w, cleo = newTown(t), person("cleo")
	w.change(directory.Change{Found: firstNetwork()})
	ben := w.add(w.ben)
	ben.Add.Kind = directory.Server
	w.change(ben, w.add(cleo), grant("ben", directory.Read), grant("cleo", directory.Read),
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

// own makes the row of a table that is somebody's.
func own(name string, who ...string) table.Spec {
	s := table.Spec{Code: table.Put, Table: name}
	for _, part := range who {
		s.Key = append(s.Key, rowkey.Text(part))
	}
	return s
}

func with(s table.Spec, fields ...value.Field) table.Spec {
	s.Fields = append(s.Fields, fields...)
	return s
}

// Whoever is known and may read writes his own rows in a network, and no others.
func TestOwnRowsOfADirectory(t *testing.T) {
	w, cleo := newNetwork(t)
	genesis, anchor := w.Directory.Genesis, value.Field{Name: "anchor", Enc: value.AppendBytes(nil, bytes.Repeat([]byte{7}, object.HashSize))}
	addresses := value.Field{Name: "addresses", Enc: value.AppendList(nil, value.AppendText(nil, "host:1"))}
	vote := func(who string, n uint64) table.Spec {
		return with(own("votes", who), num("stake", n), text("for", "ada"))
	}
	const no = "may not change the Directory"
	for _, test := range []struct {
		name, says string
		by         Signer
		specs      []table.Spec
	}{
		{"his vote", "", cleo, []table.Spec{vote("cleo", 5)}},
		{"his candidacy", "", w.ben, []table.Spec{with(own("candidates", "ben"), anchor)}},
		{"his name", "", cleo, []table.Spec{with(own("names", "cleo", "stock"), addresses)}},
		{
			"all of them at once", "", w.ben,
			[]table.Spec{vote("ben", 5), with(own("candidates", "ben"), anchor), with(own("names", "ben", "x"), addresses)},
		},
		{"another's vote", "do not belong to cleo", cleo, []table.Spec{vote("ben", 5)}},
		{"another's vote beside his", "do not belong to cleo", cleo, []table.Spec{vote("cleo", 5), vote("ben", 5)}},
		{"another's candidacy", "do not belong to cleo", cleo, []table.Spec{with(own("candidates", "ben"), anchor)}},
		{"another's name", "do not belong to cleo", cleo, []table.Spec{with(own("names", "ben", "stock"), addresses)}},
		{"tokens of his own", "do not belong to cleo", cleo, []table.Spec{with(own("tokens", "cleo"), num("amount", 500))}},
		{"his own identity", "do not belong to cleo", cleo, []table.Spec{with(own("identities", "cleo"), text("kind", "server"))}},
		{"a grant to him", "do not belong to cleo", cleo, []table.Spec{with(own("grants", "cleo", "*"), text("may", "admin"))}},
		{"a setting", "do not belong to cleo", cleo, []table.Spec{with(own("settings", "seats"), num("value", 9))}},
		{"a schema", "do not belong to cleo", cleo, []table.Spec{{Code: table.Define, Table: "votes"}}},
		{"more than he has", "stakes 6 tokens, but has only 5", cleo, []table.Spec{vote("cleo", 6)}},
		{"for nobody", "not a candidate", cleo, []table.Spec{with(own("votes", "cleo"), text("for", "cleo"))}},
		{"a client's candidacy", "not a registered server", cleo, []table.Spec{with(own("candidates", "cleo"), anchor)}},
		{"a stranger's vote", no, person("mallory"), []table.Spec{vote("mallory", 0)}},
	} {
		err := w.Validate(t.Context(), w.onDirectory(test.by, genesis, test.specs...))
		if test.says == "" {
			must.Do(t, err)
			continue
		}
		t.Run(test.name, func(t *testing.T) { wantRefusal(t, err, test.says) })
	}
	// Who may not read any more, or has another key, writes nothing.
	w.change(grant("cleo", directory.None))
	t.Run("without a grant", func(t *testing.T) {
		wantRefusal(t, w.Validate(t.Context(), w.onDirectory(cleo, genesis, vote("cleo", 1))), no)
	})
	w.change(directory.Change{Rotate: &directory.Rotation{Name: "ben", Key: person("ben2").Identity.Key, Until: 1 << 50}})
	t.Run("with an old key", func(t *testing.T) {
		wantRefusal(t, w.Validate(t.Context(), w.onDirectory(w.ben, genesis, vote("ben", 1))), no)
	})
}

// Without a network the tables are not there, and only administrators change the Directory.
func TestNoNetworkNoOwnRows(t *testing.T) {
	w := newTown(t)
	w.change(w.add(w.ben), grant("ben", directory.Write))
	vote := with(own("votes", "ben"), num("stake", 0))
	wantRefusal(t, w.Validate(t.Context(), w.onDirectory(w.ben, w.Directory.Genesis, vote)), "may not change the Directory")
	wantRefusal(t, w.Validate(t.Context(), w.onDirectory(w.ada, w.Directory.Genesis, vote)), "no network")
}

// Every candidate makes blocks of branches and of the Directory, and nobody else does. What the
// owner made before there was a network stays.
func TestCandidatesMakeBlocks(t *testing.T) {
	w, cleo := newNetwork(t)
	at := w.commit(w.root, put("a", num("n", 1)))
	must.Do(t, w.Validate(t.Context(), at))
	must.Do(t, w.Validate(t.Context(), w.root))
	by := func(who Signer) error {
		d := w.open(at)
		d.header.Producer = who.Identity
		d.header.Delegates, d.header.NextDelegates = directory.Delegates(who.Identity), directory.Delegates(who.Identity)
		return w.Validate(t.Context(), w.seal(d, who))
	}
	must.Do(t, by(w.ben))
	wantRefusal(t, by(cleo), "may not make blocks here")
	wantRefusal(t, by(person("mallory")), "may not make blocks here")

	next := w.onDirectory(w.ada, w.Directory.Genesis, with(own("votes", "ben"), num("stake", 1)))
	directoryBy := func(who Signer) error {
		d := w.open(next)
		d.header.Producer = who.Identity
		d.header.Delegates, d.header.NextDelegates = directory.Delegates(who.Identity), directory.Delegates(who.Identity)
		return w.Validate(t.Context(), w.seal(d, who))
	}
	must.Do(t, directoryBy(w.ben))
	wantRefusal(t, directoryBy(cleo), "not the Directory's delegate")
}

// What the owner made in another clone before there was a network stays the repository's own, and
// nothing that he makes there later is.
func TestOwnersBlocksFromElsewhere(t *testing.T) {
	w := newTown(t)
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
	w.change(directory.Change{Found: firstNetwork()})
	must.Do(t, w.Validate(t.Context(), before))
	wantRefusal(t, w.Validate(t.Context(), elsewhere()), "may not make blocks here")
}

// What others have signed enters a block of the Directory as far as it may.
func TestSealDirectory(t *testing.T) {
	w, cleo := newNetwork(t)
	var batches []Batch
	sign := func(who Signer, changes ...directory.Change) {
		t.Helper()
		transactions, err := w.Directory.Specs(changes...)
		must.Do(t, err)
		w.write(func(s store.Writer) {
			p := NewPendingBatch(w.head)
			w.author(p, NewOverlay(t.Context(), w.Runtime, w.State(w.head)), transactions...)
			batch, err := w.SignDirectory(s, p, CommitRequest{Head: w.head, Author: who, Authored: w.tick()})
			must.Do(t, err)
			batches = append(batches, batch)
		})
	}
	sign(cleo, directory.Change{Vote: &directory.Vote{Name: "cleo", Stake: 5, For: "ben"}})
	sign(cleo, directory.Change{Vote: &directory.Vote{Name: "ben", Stake: 5, For: "ada"}})
	sign(w.ada, directory.Change{Allot: &directory.Allotment{Name: "cleo", Amount: 4}})
	sign(w.ben, directory.Change{Name: &directory.Name{Identity: "ben", Name: "stock", Addresses: []string{"host:1"}}})
	sign(cleo, directory.Change{Vote: &directory.Vote{Name: "cleo", Stake: 4, For: "ada"}}) // not on top of the first
	batches = append(batches, batches[0])
	seal := func(by Signer) (block Block, refused []error) {
		w.write(func(s store.Writer) {
			var err error
			block, refused, err = w.SealDirectory(t.Context(), s, w.head, batches, w.tick(), by)
			must.Do(t, err)
		})
		return block, refused
	}
	var unkept Block // leaves a change out
	w.write(func(s store.Writer) {
		x := w.NewExecutor(s, After(w.head, w.tick()))
		must.Do(t, x.Propose(t.Context(), []Span{{Batch: batches[0], Count: 1}, {Batch: batches[4], Count: 1}}))
		var err error
		unkept, err = w.Seal(t.Context(), s, Draft{Run: x, next: w.ben.Identity}, w.ben)
		must.Do(t, err)
	})
	wantRefusal(t, w.Validate(t.Context(), unkept), "conflicts with a change made in the meantime")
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
