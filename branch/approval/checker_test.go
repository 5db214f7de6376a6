package approval_test

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"

	"aergo/branch/approval"
	"aergo/branch/chain"
	"aergo/consensus/directory"
	"aergo/internal/test/memstore"
	"aergo/internal/test/must"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/repo/store"
	"aergo/table"
	"aergo/table/value"
)

// protectedBranch is a ledger that ada owns, in which master needs one approval. Ben may write.
type protectedBranch struct {
	approval.Checker
	t       *testing.T
	objects store.Writer
	ada     object.Identity
	before  *directory.Directory // the Directory without the rule
	current *directory.Directory
	rule    *directory.Protection
	start   chain.Block // the head of master when the rule was added
}

func newProtectedBranch(t *testing.T) *protectedBranch {
	t.Helper()
	objects, err := memstore.New().Begin(t.Context())
	must.Do(t, err)
	p := &protectedBranch{
		Checker: approval.Checker{Chain: chain.Chain{Objects: objects}, Directories: directory.NewSet(), Keys: key.NewCache(4)},
		t:       t, objects: objects, ada: object.Identity{Name: "ada", Key: keyOf("ada").Public()},
	}
	p.before = p.putGenesis(1)
	p.start = p.putHeader(&object.Header{Lineage: p.before.Lineage, Branch: object.Hash{1}, Directory: p.before.ID, Producer: p.ada})
	p.current = p.putRule(p.before, 1)
	p.rule = p.current.ProtectionOf(p.start.Branch)
	return p
}

func (p *protectedBranch) put(kind object.Kind, data []byte) object.Hash {
	p.t.Helper()
	id := object.Sum(data)
	seal := keyOf("ada").Sign(key.DomainBlock, id, id) // only the seal of a genesis is verified
	must.Do(p.t, p.objects.PutSealed(kind, id, data, seal[:]))
	return id
}

func (p *protectedBranch) putHeader(h *object.Header) chain.Block {
	return chain.Block{ID: p.put(object.KindHeader, h.Encode()), Header: h}
}

func (p *protectedBranch) putDirectory(h *object.Header) *directory.Directory {
	p.t.Helper()
	d, err := p.Directories.At(p.t.Context(), p.objects, p.putHeader(h).ID)
	must.Do(p.t, err)
	return d
}

func (p *protectedBranch) putGenesis(nonce byte) *directory.Directory {
	p.t.Helper()
	empty, err := state.WriteEmpty(p.objects)
	must.Do(p.t, err)
	return p.putDirectory(directory.Genesis(p.ada, [directory.NonceSize]byte{nonce}, 1, nil, directory.Roots{State: empty}))
}

// putRule stores a child of the Directory parent in which master needs the given number of approvals, and
// returns it.
func (p *protectedBranch) putRule(parent *directory.Directory, approvals uint64) *directory.Directory {
	p.t.Helper()
	specs, err := p.before.Specs(
		directory.Change{Add: &directory.Identity{Name: "ben", Kind: directory.Client, Key: keyOf("ben").Public()}},
		directory.Change{Grant: &directory.Grant{Subject: directory.Anyone, Pattern: "*", May: directory.Write}},
		directory.Change{Protect: &directory.Protection{Branch: "master", ID: p.start.Branch, Head: p.start.ID, Approvals: approvals}},
	)
	must.Do(p.t, err)

	var edits []state.Edit
	for _, s := range slices.Concat(specs...) {
		k, err := rowkey.Row(s.Table, s.Key...)
		must.Do(p.t, err)
		slices.SortFunc(s.Fields, func(a, b value.Field) int { return strings.Compare(a.Name, b.Name) })
		row, err := table.AppendRow(nil, s.Fields)
		must.Do(p.t, err)
		edits = append(edits, state.Edit{Key: k, Value: row})
	}
	slices.SortFunc(edits, func(a, b state.Edit) int { return bytes.Compare(a.Key, b.Key) })
	tree, err := state.New(p.objects, state.EmptyRoot()).Update(p.t.Context(), p.objects, edits, 1)
	must.Do(p.t, err)

	return p.putDirectory(&object.Header{
		Lineage: parent.Lineage, Parent: parent.ID, Directory: parent.ID, Height: parent.Height + 1, State: tree.Root(), Producer: p.ada,
	})
}

// child returns the header of a block of master that follows parent and cites d.
func (p *protectedBranch) child(parent chain.Block, d *directory.Directory) *object.Header {
	return &object.Header{
		Lineage: p.current.Lineage, Branch: p.rule.ID, Parent: parent.ID, Height: parent.Height + 1, Directory: d.ID, Producer: p.ada,
		Entries: p.put(object.KindBody, (&object.Body{}).Encode()),
	}
}

// wantFault checks that err has the given fault, and that its message contains says. The empty fault means
// that err must be nil.
func wantFault(t *testing.T, name string, err error, fault chain.Fault, says string) {
	t.Helper()
	switch got := chain.FaultOf(err); {
	case fault == "" && err != nil:
		t.Errorf("%s: %v", name, err)
	case fault != "" && (got != fault || !strings.Contains(err.Error(), says)):
		t.Errorf("%s: error is %v with fault %q, want fault %q and %q", name, err, string(got), string(fault), says)
	}
}

// mergeParts holds the records of a merge block before they are stored.
type mergeParts struct {
	*object.Header
	order  object.Order
	orders int // how often the body lists the order
	body   object.Body
}

func TestProtectedBranchesTakeOnlyApprovedMerges(t *testing.T) {
	p := newProtectedBranch(t)
	source, other := object.Hash{7}, object.Hash{8}
	ben := object.Identity{Name: "ben", Key: keyOf("ben").Public()}
	batch := p.put(object.KindBatch, (&object.Batch{Author: ben, Count: 1, Chunks: []object.ChunkRef{{Hash: other, Count: 1}}}).Encode())
	approve := func(name string, head object.Hash) []object.Extension {
		subject := approval.Subject{Lineage: p.current.Lineage, Branch: p.rule.ID, Head: head}
		return approval.Extensions([]approval.Approval{subject.Sign(keyOf(name))})
	}
	empty := func(m *mergeParts) { m.Absorbed, m.orders, m.body.Entries = object.Hash{}, 0, nil }
	underRule, beforeRule := p.putHeader(p.child(p.start, p.current)), p.putHeader(p.child(p.start, p.before))

	const protected, unapproved, onlyMerges = chain.FaultProtected, chain.FaultUnapproved, "accepts only approved merges"
	for _, test := range []struct {
		name   string
		fault  chain.Fault
		says   string
		change func(*mergeParts)
	}{
		{"approved", "", "", func(*mergeParts) {}},
		{"after a block under the rule", "", "", func(m *mergeParts) { m.Parent = underRule.ID }},
		{"empty", "", "", empty},
		{"unprotected branch", "", "", func(m *mergeParts) { m.Branch, m.order.Extensions = other, nil }},
		{"root", protected, "restarts the protected branch", func(m *mergeParts) { m.Parent, m.Height = object.Hash{}, 0 }},
		{"after a block that ignores the rule", protected, "does not satisfy the protection rule",
			func(m *mergeParts) { m.Parent = beforeRule.ID }},
		{"empty with another state", unapproved, onlyMerges, func(m *mergeParts) { empty(m); m.State = other }},
		{"empty with other verdicts", unapproved, onlyMerges, func(m *mergeParts) { empty(m); m.Account = other }},
		{"two orders", unapproved, onlyMerges, func(m *mergeParts) { m.orders = 2 }},
		{"absorbs nothing", unapproved, onlyMerges, func(m *mergeParts) { m.Absorbed = object.Hash{} }},
		{"entry beside the merge", unapproved, onlyMerges, func(m *mergeParts) { m.body.Entries[0].Order = 0 }},
		{"ours", unapproved, "with --keep-local or --take-other", func(m *mergeParts) { m.MergeMode = object.ModeOurs }},
		{"theirs", unapproved, "with --keep-local or --take-other", func(m *mergeParts) { m.MergeMode = object.ModeTheirs }},
		{"holds", unapproved, "holds changes back", func(m *mergeParts) {
			cause := object.HoldCause{Reason: object.ReasonHeld}
			m.order.Holds = []object.Hold{{HoldCause: cause, Items: []object.Selection{{Batch: batch, Count: 1}}}}
		}},
		{"order of another source", unapproved, "does not match its second parent", func(m *mergeParts) { m.order.Source = other }},
		{"malformed approvals", unapproved, "approvals: ", func(m *mergeParts) { m.order.Extensions[0].Data = []byte{1} }},
		{"approval of another head", unapproved, "has not approved", func(m *mergeParts) { m.order.Extensions = approve("ada", other) }},
		{"no approval", unapproved, "0 of 1 approval", func(m *mergeParts) { m.order.Extensions = nil }},
		{"approval by the author", unapproved, "0 of 1 approval", func(m *mergeParts) { m.order.Extensions = approve("ben", source) }},
	} {
		m := mergeParts{
			Header: p.child(p.start, p.current),
			order:  object.Order{Kind: object.OrderMerge, Branch: p.rule.ID, Source: source, Signer: p.ada},
			orders: 1,
			body:   object.Body{Entries: []object.Entry{{Batch: batch, Order: 1, Runs: []object.Run{{Count: 1}}}}},
		}
		m.Absorbed = source
		m.order.Extensions = approve("ada", source)
		test.change(&m)

		m.body.Orders = slices.Repeat([]object.Hash{p.put(object.KindOrder, m.order.Encode())}, m.orders)
		m.Entries = p.put(object.KindBody, m.body.Encode())
		wantFault(t, test.name, p.Checker.CheckBlock(t.Context(), chain.Block{Header: m.Header}, p.current), test.fault, test.says)
	}
}

func TestHeadsOfProtectedBranchesAreMadeUnderTheRule(t *testing.T) {
	p := newProtectedBranch(t)
	citing := func(d *directory.Directory) object.Hash { return p.putHeader(p.child(p.start, d)).ID }
	const protected, notUnderRule = chain.FaultProtected, "does not satisfy the protection rule"
	for _, test := range []struct {
		name, says       string
		id, head         object.Hash
		held, advertised chain.Fault
	}{
		{"where the rule began", "", p.rule.ID, p.start.ID, "", ""},
		{"under the rule", "", p.rule.ID, citing(p.current), "", ""},
		{"under a later rule", notUnderRule, p.rule.ID, citing(p.putRule(p.current, 2)), protected, ""},
		{"before the rule", notUnderRule, p.rule.ID, citing(p.before), protected, protected},
		{"under the rule of another Directory", notUnderRule, p.rule.ID, citing(p.putRule(p.putGenesis(2), 1)), protected, protected},
		{"another branch has the name", "deleted or replaced", object.Hash{9}, p.start.ID, protected, protected},
	} {
		wantFault(t, test.name, p.CheckHead(t.Context(), p.current, p.rule, test.id, test.head), test.held, test.says)
		wantFault(t, test.name+", advertised", p.CheckAdvertised(t.Context(), p.current, "master", test.id, test.head), test.advertised,
			test.says)
	}
}

func TestApprovalsHaveWholeSignatures(t *testing.T) {
	for size, want := range map[int]error{object.SealSize: nil, object.SealSize - 1: object.ErrMalformed} {
		data := object.AppendArray(object.AppendArray(nil, 1), 2)
		data = object.AppendBytes(object.AppendHash(data, object.Hash{1}), make([]byte, size))
		order := &object.Order{Extensions: []object.Extension{{ID: object.ExtensionApprovals, Data: data}}}
		if _, err := approval.Of(order); !errors.Is(err, want) {
			t.Errorf("%d bytes: error is %v, want %v", size, err, want)
		}
	}
}

func TestSystemCallsAloneNeedNoApproval(t *testing.T) {
	p := newProtectedBranch(t)
	entry := func(extensions ...object.Extension) object.Entry {
		batch := &object.Batch{Author: p.ada, Count: 1, Chunks: []object.ChunkRef{{Hash: object.Hash{8}, Count: 1}}, Extensions: extensions}
		return object.Entry{Batch: p.put(object.KindBatch, batch.Encode()), Runs: []object.Run{{Count: 1}}}
	}
	block := func(parent chain.Block, d *directory.Directory, entries ...object.Entry) chain.Block {
		h := p.child(parent, d)
		h.Entries = p.put(object.KindBody, (&object.Body{Entries: entries}).Encode())
		return p.putHeader(h)
	}
	system, own := entry(object.Extension{ID: object.ExtensionSystem, Critical: true}), entry()

	wantFault(t, "alone", p.Checker.CheckBlock(t.Context(), block(p.start, p.current, system), p.current), "", "")
	wantFault(t, "beside a batch", p.Checker.CheckBlock(t.Context(), block(p.start, p.current, system, own), p.current), chain.FaultUnapproved, "only approved")

	// The block that charges the fee for the rule still cites the Directory without the rule, but no later
	// block may.
	charging := block(p.start, p.before, system)
	checkHead := func(b chain.Block) error { return p.CheckHead(t.Context(), p.current, p.rule, p.rule.ID, b.ID) }
	wantFault(t, "the fee of the rule", checkHead(charging), "", "")
	wantFault(t, "with a batch", checkHead(block(p.start, p.before, system, own)), chain.FaultProtected, "does not satisfy")
	wantFault(t, "a second block", checkHead(block(charging, p.before, system)), chain.FaultProtected, "does not satisfy")
}
