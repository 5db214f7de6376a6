package branch

import (
	"fmt"
	"testing"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/repo/store"
	"aergo/table"
	"aergo/table/value"
)

// directoryLedger is a test ledger whose Directory can be changed.
type directoryLedger struct {
	*testLedger
	ben  Signer
	head Block // the Directory's newest block
}

func newDirectoryLedger(t *testing.T) *directoryLedger {
	t.Helper()
	w := &directoryLedger{testLedger: newTestLedger(t, 2), ben: person("ben")}
	var err error
	w.head, err = w.Block(t.Context(), w.Directory.Genesis)
	must.Do(t, err)
	return w
}

// commitChanges commits changes as a new block of the Directory, which the ledger's later blocks cite.
func (w *directoryLedger) commitChanges(changes ...directory.Change) Block {
	w.t.Helper()
	block, err := w.tryCommitChanges(w.ada, changes...)
	must.Do(w.t, err)
	return block
}

func (w *directoryLedger) tryCommitChanges(by Signer, changes ...directory.Change) (block Block, err error) {
	w.t.Helper()
	transactions, err := w.Directory.Specs(changes...)
	must.Do(w.t, err)
	w.write(func(s store.Writer) {
		p := NewPendingBatch(w.head)
		w.addTransactions(p, NewOverlay(w.t.Context(), w.Runtime, w.State(w.head)), transactions...)
		block, _, err = w.CommitDirectory(w.t.Context(), s, p, CommitRequest{Head: w.head, Author: by, Sealer: w.ada, Now: w.tick()})
	})
	if err == nil {
		w.head = block
		w.Directory, err = w.Directories.At(w.t.Context(), w.mem, block.ID)
	}
	return block, err
}

func (w *directoryLedger) add(who Signer, roles ...string) directory.Change {
	return directory.Change{Add: &directory.Identity{Name: who.Identity.Name, Kind: directory.Client, Key: who.Identity.Key, Roles: roles}}
}

func grant(subject string, may directory.Permission) directory.Change {
	return directory.Change{Grant: &directory.Grant{Subject: subject, Pattern: "*", May: may}}
}

func TestValidDirectoryBlocksLoadAgain(t *testing.T) {
	w := newDirectoryLedger(t)
	for _, changes := range [][]directory.Change{
		{w.add(w.ben, "staff"), grant("role:staff", directory.Write)},
		{grant(directory.Anyone, directory.Read)},
		{{Rotate: &directory.Rotation{Name: "ben", Key: person("ben2").Identity.Key, Until: w.timeMillis + 99_000}}},
		{{Revoke: "ben"}},
		{grant(directory.Anyone, directory.None)},
		{{Rotate: &directory.Rotation{Name: "ada", Key: person("ada2").Identity.Key}}},
	} {
		block := w.commitChanges(changes...)
		must.Do(t, w.Validate(t.Context(), block))
	}
	if w.Directory.Height != 6 || w.Directory.Owner.Key != person("ada2").Identity.Key ||
		w.Directory.KeyState(w.ben.Identity.Key) != directory.Revoked {
		t.Errorf("the Directory is %+v", w.Directory)
	}
	// The Directory must be the same when it is loaded from its blocks alone.
	again, err := directory.Load(t.Context(), w.mem, w.head.ID)
	must.Do(t, err)
	if len(again.Identities()) != 2 || len(again.Grants()) != 1 || again.Owner != w.Directory.Owner || again.Lineage != w.Directory.Lineage {
		t.Errorf("read again it is %+v", again)
	}
}

func TestDirectoryBlocksAreSmall(t *testing.T) {
	w := newDirectoryLedger(t)
	var changes []directory.Change
	for i := range MaxDirectoryTransactions + 1 {
		changes = append(changes,
			directory.Change{Grant: &directory.Grant{Subject: directory.Anyone, Pattern: fmt.Sprint("b", i), May: directory.Read}})
	}

	if _, err := w.tryCommitChanges(w.ada, changes...); FaultOf(err) != FaultDirectorySize {
		t.Errorf("one too many is committed: %v", err)
	}
	specs, err := w.Directory.Specs(changes...)
	must.Do(t, err)
	batch := w.newBatch(w.ada, w.head, func(b *object.Batch) { b.Scope = w.Directory.Genesis }, specs...)
	if err := w.Validate(t.Context(), w.blockOf(batch)); FaultOf(err) != FaultDirectorySize {
		t.Errorf("one too many is valid: %v", err)
	}

	must.Do(t, w.Validate(t.Context(), w.commitChanges(changes[1:]...)))
}

func TestValidateRejectsInvalidDirectoryBlocks(t *testing.T) {
	w := newDirectoryLedger(t)
	block := w.commitChanges(w.add(w.ben))
	next := func() *blockParts { return w.splitBlock(block) }
	other := object.Hash{9}
	for _, test := range []struct {
		name, says string
		by         Signer
		do         func(d *blockParts)
	}{
		{"cites something else", "neither a branch nor a Directory", w.ada, func(d *blockParts) { d.header.Directory = other }},
		{"parent that is not there", "not found", w.ada, func(d *blockParts) { d.header.Parent, d.header.Directory = other, other }},
		{"parent on a branch", "belongs to a branch", w.ada, func(d *blockParts) { d.header.Parent, d.header.Directory = w.root.ID, w.root.ID }},
		{"absorbs", "can only merge the Directory", w.ada, func(d *blockParts) { d.header.Absorbed = w.root.ID }},
		{"producer", "not the Directory's delegate", w.ben, func(d *blockParts) { d.header.Producer = w.ben.Identity }},
		{"delegates", "delegates", w.ada, func(d *blockParts) { d.header.Delegates = other }},
		{"next delegates", "next delegates", w.ada, func(d *blockParts) { d.header.NextDelegates = directory.Delegates(w.ben.Identity) }},
		{"height", "height", w.ada, func(d *blockParts) { d.header.Height++ }},
		{"extension", "neither a branch nor a Directory", w.ada, func(d *blockParts) { d.header.Extensions = []object.Extension{{ID: 7}} }},
		{"nothing wrong", "", w.ada, func(*blockParts) {}},
	} {
		d := next()
		test.do(d)
		err := w.Validate(t.Context(), w.sealParts(d, test.by))
		if test.says == "" {
			must.Do(t, err)
			continue
		}
		t.Run(test.name, func(t *testing.T) { wantRefusal(t, err, test.says) })
	}
}

// blockWithSpecs returns a Directory block whose batch has the given author, scope and operations. It does
// not check that they are allowed.
func (w *directoryLedger) blockWithSpecs(by Signer, scope object.Hash, specs ...table.Spec) Block {
	w.t.Helper()
	return w.blockOf(w.newBatch(by, w.head, func(b *object.Batch) { b.Scope = scope }, specs))
}

func (w *directoryLedger) blockOf(batch Batch) Block {
	w.t.Helper()
	var block Block
	w.write(func(s store.Writer) {
		x := w.NewExecutor(s, After(w.head, w.tick()))
		must.Do(w.t, x.Propose(w.t.Context(), []Span{{Batch: batch, Count: batch.Count}}))
		var err error
		block, err = w.Seal(w.t.Context(), s, Draft{Run: x, next: w.ada.Identity}, w.ada)
		must.Do(w.t, err)
	})
	return block
}

func TestValidateRejectsInvalidDirectoryTransactions(t *testing.T) {
	w := newDirectoryLedger(t)
	w.commitChanges(w.add(w.ben), grant("ben", directory.Write))
	genesis := w.Directory.Genesis
	sound := table.Spec{
		Code: table.Put, Table: "grants", Key: []rowkey.Component{rowkey.Text("ben"), rowkey.Text("x*")},
		Fields: []value.Field{text("may", "read")},
	}
	change := func(fn func(s *table.Spec)) table.Spec {
		s := sound
		fn(&s)
		return s
	}
	for _, test := range []struct {
		name, says string
		block      Block
	}{
		{"sound", "", w.blockWithSpecs(w.ada, genesis, sound)},
		{"of any scope", "not scoped", w.blockWithSpecs(w.ada, object.Hash{}, sound)},
		{"for a branch", "signed for another branch", w.blockWithSpecs(w.ada, w.branch, sound)},
		{"by who may write branches only", "may not change the Directory", w.blockWithSpecs(w.ben, genesis, sound)},
		{"by a stranger", "may not change the Directory", w.blockWithSpecs(person("mallory"), genesis, sound)},
		{"another table", "no such table", w.blockWithSpecs(w.ada, genesis, change(func(s *table.Spec) { s.Table = "t" }))},
		{"a schema", "not a row", w.blockWithSpecs(w.ada, genesis, table.Spec{Code: table.Define, Table: "grants"})},
		{"another field", "unknown field", w.blockWithSpecs(w.ada, genesis, change(func(s *table.Spec) { s.Fields = append(s.Fields, num("n", 1)) }))},
		{
			"no permission", "unknown permission",
			w.blockWithSpecs(w.ada, genesis, change(func(s *table.Spec) { s.Fields = []value.Field{text("may", "fly")} })),
		},
		{"a key of another shape", "parts", w.blockWithSpecs(w.ada, genesis, change(func(s *table.Spec) { s.Key = s.Key[:1] }))},
		{
			"a key that is no text",
			"not text", w.blockWithSpecs(w.ada, genesis,
				change(func(s *table.Spec) { s.Key = []rowkey.Component{rowkey.Int(1), rowkey.Int(2)} })),
		},
		{
			"a field of another type",
			"wrong type", w.blockWithSpecs(w.ada, genesis, change(func(s *table.Spec) { s.Fields = []value.Field{num("may", 1)} })),
		},
	} {
		err := w.Validate(t.Context(), test.block)
		if test.says == "" {
			must.Do(t, err)
			continue
		}
		t.Run(test.name, func(t *testing.T) { wantRefusal(t, err, test.says) })
	}
}

// A grant takes effect with the first block that cites a Directory containing it.
func TestWritersEnterDirectly(t *testing.T) {
	w := newDirectoryLedger(t)
	at := w.Directory
	early := w.makeBlock(blockPlan{parent: &w.root, spans: []Span{{Batch: w.newBatch(w.ben, w.root, nil, put("a", num("n", 1))), Count: 1}}})
	wantRefusal(t, w.Validate(t.Context(), early), "author has no write access")
	w.commitChanges(w.add(w.ben), grant("ben", directory.Write))
	block, batch := w.commitOn(w.branch, w.root, w.ben, put("a", num("n", 1)))
	must.Do(t, w.Validate(t.Context(), block))
	if body, err := w.Body(t.Context(), block); err != nil || len(body.Orders) != 0 || body.Entries[0].Batch != batch.ID {
		t.Errorf("the block has %d orders, %v", len(body.Orders), err)
	}
	// A later block cannot cite an earlier Directory.
	w.Directory = at
	back := w.commit(block, put("b", num("n", 1)))
	wantRefusal(t, w.Validate(t.Context(), back), "cites the Directory at height 0")
}

func TestRotatedAndRevokedKeys(t *testing.T) {
	w := newDirectoryLedger(t)
	w.commitChanges(w.add(w.ben), grant("ben", directory.Write))
	head, _ := w.commitOn(w.branch, w.root, w.ben, put("a", num("n", 1)))
	direct := func(mark Block) Block {
		return w.makeBlock(blockPlan{parent: &head, spans: []Span{{Batch: w.newBatch(w.ben, mark, nil, put("new", num("n", 1))), Count: 1}}})
	}
	w.commitChanges(directory.Change{Rotate: &directory.Rotation{Name: "ben", Key: person("ben2").Identity.Key, Until: w.timeMillis + 50_000}})
	must.Do(t, w.Validate(t.Context(), direct(head))) // the batch's mark predates the rotation
	after := w.commit(head, put("c", num("n", 1)))
	head = after
	wantRefusal(t, w.Validate(t.Context(), direct(after)), "has no write access")
	w.timeMillis += 60_000
	wantRefusal(t, w.Validate(t.Context(), direct(w.root)), "has no write access")

	// After the key is revoked, not even an order can bring its transactions in. The block must exclude them
	// with that reason.
	w.commitChanges(directory.Change{Revoke: "ben"})
	batch := w.newBatch(w.ben, head, nil, put("d", num("n", 1)))
	pick := blockPlan{
		parent: &head, orders: []object.Hash{w.signOrder(head, object.OrderPick, w.ada, withItems(object.Selection{Batch: batch.ID, Count: 1}))},
		spans: []Span{{Batch: batch, Order: 1, Count: 1}},
	}
	wantRefusal(t, w.Validate(t.Context(), w.makeBlock(pick)), "its author's key is revoked")
	w.ExcludeRevoked(pick.spans)
	out := w.makeBlock(pick)
	must.Do(t, w.Validate(t.Context(), out))
	body, err := w.Body(t.Context(), out)
	must.Do(t, err)
	if x := body.Entries[0].Excluded; len(x) != 1 || x[0].Reason != object.ReasonRevoked {
		t.Errorf("excluded are %+v", x)
	}
	// Blocks from before the revocation stay valid.
	must.Do(t, w.Validate(t.Context(), after))
}
