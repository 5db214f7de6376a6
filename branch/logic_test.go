package branch

import (
	"errors"
	"strings"
	"testing"

	"aergo/branch/founding"
	"aergo/contract/resolver"
	"aergo/internal/test/must"
	"aergo/repo/object"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/repo/store"
	"aergo/table"
)

// sqlLogic compiles a merge logic in the same way as a repository does.
func sqlLogic(m MergeLogic) (Logic, error) {
	r, err := resolver.CompileIn(m.Language, m.Source)
	if err != nil {
		return nil, err
	}
	return r.ForMerge(), nil
}

// newLogicLedger returns a test ledger that can run merge logic.
func newLogicLedger(t testing.TB, workers int) *testLedger {
	t.Helper()
	b := newTestLedger(t, workers)
	b.Logics = sqlLogic
	return b
}

func mergeLogicOf(source string) MergeLogic { return MergeLogic{Name: "rules", Source: []byte(source)} }

// foundBranch writes the founding block of a branch, and returns it.
func (b *testLedger) foundBranch(parent Block, name string, logic MergeLogic) (block Block) {
	b.t.Helper()
	b.write(func(w store.Writer) {
		var err error
		block, err = b.FoundBranch(b.t.Context(), w, parent, FoundingRecord{Name: name, Nonce: 7, Logic: logic}, b.tick(), b.ada)
		must.Do(b.t, err)
	})
	return block
}

// logicOf returns the name and source of a branch's merge logic at a block, or "" if the branch has none.
func (b *testLedger) logicOf(at Block, branch object.Hash) string {
	b.t.Helper()
	m, err := b.MergeLogic(b.t.Context(), at, branch)
	must.Do(b.t, err)
	if m == nil {
		return ""
	}
	return m.Name + ": " + string(m.Source)
}

func TestFoundingFixesTheLogicOfItsBranch(t *testing.T) {
	b := newLogicLedger(t, 2)
	base := b.commit(b.root, put("a", num("n", 1)))
	first := b.foundBranch(base, "shop", mergeLogicOf("on *: sum;"))
	must.Do(t, b.Validate(t.Context(), first))
	if first.Branch != object.BranchID(b.Directory.ID, base.ID, "shop", 7) || first.Header.Account != base.Header.Account {
		t.Error("wrong branch or account")
	}
	var changed [][]byte
	must.Do(t, state.Diff(t.Context(), b.State(base), b.State(first), func(k, _, _ []byte) error {
		changed = append(changed, k)
		return nil
	}))
	if len(changed) != 1 || string(changed[0]) != string(founding.Key(first.Branch)) {
		t.Errorf("it changes %q", changed)
	}
	// Later blocks of the branch keep the logic, whichever tables they write. Another branch that starts from
	// them has no logic.
	next, _ := b.commitOn(first.Branch, first, b.ada, put("a", num("n", 2)), putInTable("merge", first.Branch.String()))
	must.Do(t, b.Validate(t.Context(), next))
	for _, test := range []struct {
		at     Block
		branch object.Hash
		want   string
	}{
		{first, first.Branch, "rules: on *: sum;"}, {next, first.Branch, "rules: on *: sum;"}, {base, first.Branch, ""},
		{first, b.branch, ""}, {next, b.branch, ""}, {next, object.Hash{}, ""},
	} {
		if got := b.logicOf(test.at, test.branch); got != test.want {
			t.Errorf("branch %s has %q at height %d, want %q", test.branch.Short(), got, test.at.Height, test.want)
		}
	}
	// A branch that is founded on top of this one has the logic of its own founding.
	second := b.foundBranch(next, "shop", mergeLogicOf("on *: ours;"))
	must.Do(t, b.Validate(t.Context(), second))
	if b.logicOf(second, first.Branch) != "rules: on *: sum;" || b.logicOf(second, second.Branch) != "rules: on *: ours;" {
		t.Error("two branches do not keep their logics apart")
	}
}

// putInTable returns a transaction that puts row k into the named table.
func putInTable(name, k string) []table.Spec {
	s := spec(table.Put, k, 0, num("n", 1))
	s.Table = name
	return []table.Spec{s}
}

// No table name yields a system key, so no operation can reach the data under system keys.
func TestNoRowIsASystemKey(t *testing.T) {
	for _, name := range []string{"merge", "\x00", strings.Repeat("m", 64)} {
		if k, err := rowkey.Row(name, rowkey.Text("x")); err == nil && k[0] == byte(rowkey.KindSystem) {
			t.Errorf("table %q", name)
		}
		if k, err := rowkey.Schema(name); err == nil && k[0] == byte(rowkey.KindSystem) {
			t.Errorf("schema of %q", name)
		}
	}
}

func TestFoundingRejectsInvalidMergeLogic(t *testing.T) {
	b := newLogicLedger(t, 1)
	bare := *b.Ledger
	bare.Logics = nil
	for _, test := range []struct {
		name   string
		ledger *Ledger
		logic  MergeLogic
		kind   error
	}{
		{"does not compile", b.Ledger, mergeLogicOf("on *: nonsense("), resolver.ErrProgram},
		{"no name", b.Ledger, MergeLogic{Source: []byte("ours")}, object.ErrMalformed},
		{"too long", b.Ledger, mergeLogicOf("ours" + strings.Repeat(" ", MaxLogicBytes)), object.ErrMalformed},
		{"name too long", b.Ledger, MergeLogic{Name: strings.Repeat("n", founding.MaxNameBytes+1), Source: []byte("ours")}, object.ErrMalformed},
		{"a ledger that runs none", &bare, mergeLogicOf("ours"), ErrNoLogic},
	} {
		s := b.scratch()
		if _, err := test.ledger.FoundBranch(t.Context(), s, b.root, FoundingRecord{Name: "shop", Nonce: 1, Logic: test.logic},
			b.tick(), b.ada); !errors.Is(err, test.kind) {
			t.Errorf("%s: %v", test.name, err)
		}
	}
	b.foundBranch(b.root, "longest",
		MergeLogic{Name: strings.Repeat("n", founding.MaxNameBytes), Source: []byte("ours" + strings.Repeat(" ", MaxLogicBytes-4))})
}

// A founding block must found its own branch, be the first block of that branch, and do nothing else.
func TestFoundingsThatBreakARuleAreRefused(t *testing.T) {
	b := newLogicLedger(t, 2)
	base := b.commit(b.root, put("a", num("n", 1)))
	first := b.foundBranch(base, "shop", mergeLogicOf("ours"))
	next, _ := b.commitOn(first.Branch, first, b.ada, put("a", num("n", 2)))
	work, _ := b.commitOn(first.Branch, base, b.ada, put("a", num("n", 2)))
	order := b.signOrder(base, object.OrderMerge, b.ada, func(o *object.Order) { o.Source, o.Branch = base.ID, first.Branch })
	says := func(f FoundingRecord) func(*blockParts) {
		return func(d *blockParts) { d.header.Extensions[0].Data = f.Encode() }
	}
	own := FoundingRecord{Name: "shop", Nonce: 7, Logic: mergeLogicOf("ours")}
	but := func(change func(*FoundingRecord)) func(*blockParts) {
		f := own
		change(&f)
		return says(f)
	}
	for _, test := range []struct {
		name, says string
		of         Block
		do         func(*blockParts)
	}{
		{"nothing", "", first, func(*blockParts) {}},
		{"another name", "a branch other than its own", first, but(func(f *FoundingRecord) { f.Name = "shap" })},
		{"another nonce", "a branch other than its own", first, but(func(f *FoundingRecord) { f.Nonce++ })},
		{"a branch other than its own", "a branch other than its own", first, func(d *blockParts) { d.header.Branch = object.Hash{9} }},
		{"another parent", "a branch other than its own", first, func(d *blockParts) { d.header.Parent, d.header.Height = b.root.ID, 1 }},
		{"a second time", "a branch other than its own", next, func(d *blockParts) {
			d.header.Extensions, d.body, d.tree = b.splitBlock(first).header.Extensions, b.splitBlock(first).body, b.splitBlock(first).tree
		}},
		{"a root block", "a branch other than its own", first, func(d *blockParts) {
			d.header.Parent, d.header.Height, d.header.Branch = object.Hash{}, 0, object.BranchID(b.Directory.ID, object.Hash{}, "shop", 7)
		}},
		{"with transactions", "cannot have transactions", work, func(d *blockParts) {
			d.header.Extensions = b.splitBlock(first).header.Extensions
		}},
		{"with an order", "cannot have transactions", first, func(d *blockParts) { d.body.Orders = []object.Hash{order} }},
		{"does not compile", "invalid resolver", first, but(func(f *FoundingRecord) { f.Logic.Source = []byte("ours +") })},
		{"too long", "founding", first, but(func(f *FoundingRecord) { f.Logic.Source = []byte("ours" + strings.Repeat(" ", MaxLogicBytes)) })},
		{"name too long", "founding", first, but(func(f *FoundingRecord) { f.Logic.Name = strings.Repeat("n", founding.MaxNameBytes+1) })},
		{"branch name too long", "founding", first, but(func(f *FoundingRecord) { f.Name = strings.Repeat("n", object.MaxNameBytes+1) })},
		{"no name", "without a name", first, but(func(f *FoundingRecord) { f.Logic.Name = "" })},
		{"no source", "without a name or a source", first, but(func(f *FoundingRecord) { f.Logic.Source = nil })},
		{"more than a founding", "founding", first, func(d *blockParts) { d.header.Extensions[0].Data = append(own.Encode(), 0) }},
		{"nothing in it", "founding", first, func(d *blockParts) { d.header.Extensions[0].Data = nil }},
		{"not critical", "not critical", first, func(d *blockParts) { d.header.Extensions[0].Critical = false }},
		{"grounds", "lists inputs for merge logic", first,
			func(d *blockParts) { d.header.Extensions = append(d.header.Extensions, encodeResolverBases(nil)) }},
		{"another logic in the state", "state root", first, but(func(f *FoundingRecord) { f.Logic = mergeLogicOf("theirs") })},
		{"no logic in the state", "state root", first, func(d *blockParts) { d.header.State = base.Header.State }},
		{"a logic in the state alone", "state root", first, func(d *blockParts) { d.header.Extensions = nil }},
	} {
		t.Run(test.name, func(t *testing.T) {
			d := b.splitBlock(test.of)
			test.do(d)
			err := b.Validate(t.Context(), b.sealParts(d, b.ada))
			if test.says == "" {
				must.Do(t, err)
				return
			}
			wantRefusal(t, err, test.says)
		})
	}
	bare := *b.Ledger
	bare.Logics = nil
	if err := bare.Validate(t.Context(), first); !errors.Is(err, ErrNoLogic) {
		t.Errorf("a ledger that runs no logics says %v", err)
	}
}

// Only an identity that may make blocks can found a branch.
func TestFoundingNeedsAProducer(t *testing.T) {
	b := newLogicLedger(t, 1)
	first := b.foundBranch(b.root, "shop", mergeLogicOf("ours"))
	d := b.splitBlock(first)
	d.header.Producer = person("mallory").Identity
	wantRefusal(t, b.Validate(t.Context(), b.sealParts(d, person("mallory"))), "may not make blocks")
}

func FuzzFounding(f *testing.F) {
	f.Add((&FoundingRecord{Name: "shop", Nonce: 7, Logic: mergeLogicOf("on *: ours")}).Encode())
	f.Add((&FoundingRecord{Nonce: 1 << 60, Logic: mergeLogicOf("x")}).Encode())
	f.Add([]byte{0x84})
	f.Fuzz(func(t *testing.T, data []byte) {
		got, err := founding.Decode(data)
		if err != nil {
			return
		}
		if string(got.Encode()) != string(data) {
			t.Error("what was accepted is encoded otherwise")
		}
		if got.Logic.Name == "" || len(got.Logic.Source) == 0 || len(got.Logic.Source) > MaxLogicBytes {
			t.Errorf("accepted %+v", got)
		}
	})
}

func FuzzGrounds(f *testing.F) {
	f.Add(encodeHashes(nil))
	f.Add(encodeHashes([]object.Hash{{1}}))
	f.Add(encodeHashes([]object.Hash{{1}, {2}}))
	f.Add(encodeHashes([]object.Hash{{1}, {2}, {3}}))
	f.Fuzz(func(t *testing.T, data []byte) {
		ids, err := decodeHashes(data, maxResolverBases)
		if err == nil && (string(encodeHashes(ids)) != string(data) || len(ids) > maxResolverBases) {
			t.Error("what was accepted is encoded otherwise")
		}
	})
}
