package lineage_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/contract/vm"
	"aergo/dtt"
	"aergo/internal/test/memstore"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/tier"
	"aergo/merge"
	"aergo/merge/cellwise"
	"aergo/merge/lineage"
	"aergo/repo/editions"
	"aergo/repo/key"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/repo/store"
	"aergo/table"
	"aergo/table/keyguess"
	"aergo/table/operation"
	"aergo/table/value"
)

// club is a chain of blocks in memory, with one table.
type club struct {
	*branch.Ledger
	t          *testing.T
	writer     store.Writer
	owner      branch.Signer
	base, head branch.Block
	now        uint64
}

// newClub returns a club whose base has Ash, Birch and Cedar under the keys 1 to 3.
func newClub(t *testing.T, isGuessed bool) *club {
	private, pool := key.FromSeed([key.SeedSize]byte{1}), dtt.NewPool(1)
	t.Cleanup(pool.Close)
	w, err := memstore.New().Begin(t.Context())
	must.Do(t, err)
	c := &club{t: t, writer: w, owner: branch.Signer{Identity: object.Identity{Key: private.Public(), Name: "ada"}, Private: private}}
	c.Ledger = &branch.Ledger{
		Chain: branch.Chain{Objects: w}, Edition: editions.Latest, Runtime: vm.Of(editions.Latest), Mergers: merge.Mergers,
		Workers: pool, Keys: key.NewCache(16), Directories: directory.NewSet(),
	}
	genesis, err := branch.PutGenesis(w, c.owner, [directory.NonceSize]byte{1}, c.tick(), nil)
	must.Do(t, err)
	c.Directory, err = directory.Load(t.Context(), w, genesis.ID)
	must.Do(t, err)
	c.head, err = c.PutRoot(t.Context(), w, object.Hash{1}, c.tick(), c.owner)
	must.Do(t, err)

	schema := &table.Schema{Key: []string{"id"}}
	for i, name := range []string{"id", "fee", "name", "phone"} {
		schema.Columns = append(schema.Columns, table.Column{Name: name, Type: value.TypeText, Position: uint64(i)})
	}
	fields := schema.Fields()
	if isGuessed {
		fields = append(fields, text(table.NoteField(keyguess.Note), "id"))
	}
	c.run(false, []table.Spec{{Code: table.Define, Table: "club", Fields: fields}})
	c.commit("add 1 Ash; add 2 Birch; add 3 Cedar")
	c.base = c.head
	return c
}

func (c *club) tick() uint64 {
	c.now += 1000
	return c.now
}

func text(name, s string) value.Field { return value.Field{Name: name, Enc: value.AppendText(nil, s)} }

// parse reads "add KEY NAME", "type KEY NAME", "pay KEY" or "delete KEY".
func parse(op string) table.Spec {
	words := strings.Fields(op)
	s := table.Spec{Code: table.Put, Table: "club", Key: []rowkey.Component{rowkey.Text(words[1])}}
	switch words[0] {
	case "add":
		s.Code, s.Fields = table.Insert, []value.Field{text("fee", "due"), text("name", words[2]), text("phone", "of "+words[2])}
	case "type":
		s.Fields = []value.Field{text("name", words[2]), text("phone", "of "+words[2])}
	case "pay":
		s.Fields = []value.Field{text("fee", "paid")}
	case "delete":
		s.Code = table.Del
	}
	return s
}

// commit makes a block of transactions that are separated by semicolons, and their operations by plus signs.
// They come from a saved file if the text begins with "save: ".
func (c *club) commit(script string) {
	script, isSaved := strings.CutPrefix(script, "save: ")
	var txs [][]table.Spec
	for tx := range strings.SplitSeq(script, ";") {
		var specs []table.Spec
		for op := range strings.SplitSeq(tx, "+") {
			specs = append(specs, parse(op))
		}
		txs = append(txs, specs)
	}
	c.run(isSaved, txs...)
}

func (c *club) run(isSaved bool, txs ...[]table.Spec) {
	ctx := c.t.Context()
	p, overlay := branch.NewPendingBatch(c.head), branch.NewOverlay(ctx, c.Runtime, c.State(c.head))
	for _, specs := range txs {
		payload, err := table.NewAuthor(p.Open).Follow(c.Edition).AppendPayload(nil, overlay, specs)
		must.Do(c.t, err)
		tx := &object.Transaction{Payload: payload}
		if isSaved {
			tx.Extensions = []object.Extension{{ID: object.ExtensionSaved}}
		}
		_, _, err = overlay.Try(tx, c.Runtime.Prepare(p.Open.Names()))
		must.Do(c.t, err)
		p.Open.Add(tx)
	}
	var err error
	req := branch.CommitRequest{Branch: object.Hash{1}, Head: c.head, Author: c.owner, Sealer: c.owner, Now: c.tick(), Authored: c.now}
	c.head, _, err = c.Ledger.Commit(ctx, c.writer, p, req)
	must.Do(c.t, err)
}

func keyOf(id string) []byte {
	return rowkey.RowFromEncoded("club", rowkey.Append(nil, rowkey.Text(id)))
}

// trace returns the line of the key 3 since the base.
func (c *club) trace() lineage.Line {
	sides, err := cellwise.TryForward(c.t.Context(), c.Ledger, c.head, c.base)
	must.Do(c.t, err)
	lines := lineage.NewTracer(c.t.Context(), sides).TraceSides(func(*operation.Op) bool { return true })
	must.Do(c.t, sides.Err())
	return lines[string(keyOf("3"))][0]
}

// isReplaced reports whether the key 3 has another row than at the base.
func (c *club) isReplaced() bool {
	found, err := lineage.FindReplaced(c.t.Context(), c.Ledger, c.base, c.head, [][]byte{keyOf("3")}, func(branch.TxID) bool { return false })
	must.Do(c.t, err)
	return found[string(keyOf("3"))]
}

// describe names the events of a line, each with a letter for its row. The row of the base is a.
func describe(l lineage.Line) string {
	names := map[lineage.Event]string{
		lineage.Edits: "edits", lineage.Creates: "creates", lineage.Deletes: "deletes", lineage.Restores: "restores",
		lineage.Reloads: "reloads", lineage.Moves: "moves", lineage.Chooses: "chooses",
	}
	rows, steps := []lineage.Row{{}}, []string{}
	for _, s := range l {
		if !slices.Contains(rows, s.Row) {
			rows = append(rows, s.Row)
		}
		steps = append(steps, fmt.Sprintf("%s %c", names[s.Event], 'a'+slices.Index(rows, s.Row)))
	}
	return strings.Join(steps, ", ")
}

func TestTraceGivesEachOperationItsEventAndRow(t *testing.T) {
	const reload = "delete 1; delete 2; delete 3; add 1 Ash; add 2 Birch; add 3 Cedric"
	const renumber = "type 1 Birch; type 2 Cedar; delete 3"
	for _, c := range []struct {
		name, commits string
		isGuessed     bool
		want, direct  string
	}{
		{"an edit", "pay 3", false, "edits a", "edits a"},
		{"a key is used again", "delete 3 | add 3 Dove | pay 3", false, "deletes a, creates b, edits b", "deletes a, creates b, edits b"},
		{"a row returns", "delete 3 | add 3 Cedar | pay 3", false, "deletes a, restores a, edits a", "edits a"},
		{"it returns after another", "delete 3 + add 3 Dove | delete 3; add 3 Cedar", false, "deletes a, creates b, deletes b, restores a", ""},
		{"the other one returns", "delete 3; add 3 Dove; delete 3; add 3 Cedar | delete 3; add 3 Dove", false,
			"deletes a, creates b, deletes b, restores a, deletes a, restores b", "deletes a, creates b"},
		{"the key stays empty", "delete 3 | add 3 Dove | delete 3", false, "deletes a, creates b, deletes b", "deletes a, creates b, deletes b"},
		{"a table is loaded again", reload, false, "reloads a, restores a", "reloads a, restores a"},
		{"a statement sets all cells", "type 3 Dove", false, "edits a", "edits a"},
		{"a row is typed over", "save: type 3 Dove", false, "creates b", "creates b"},
		{"under a guessed key", "type 3 Dove", true, "creates b", "creates b"},
		{"it is typed back", "save: type 3 Dove | save: type 3 Cedar", false, "creates b, restores a", "creates b, restores a"},
		{"a name is corrected", "save: type 3 Cedars", false, "edits a", "edits a"},
		{"a key is corrected", "save: delete 3 + add 33 Cedar", true, "moves a", "moves a"},
		{"a statement changes the key", "delete 3 + add 33 Cedar", false, "moves a", "moves a"},
		{"it adds another row", "delete 3 + add 33 Dove", false, "deletes a", "deletes a"},
		{"a list is numbered again", renumber, true, "moves a", "moves a"},
		{"a stated key is not", renumber, false, "deletes a", "deletes a"},
	} {
		t.Run(c.name, func(t *testing.T) {
			club := newClub(t, c.isGuessed)
			for script := range strings.SplitSeq(c.commits, " | ") {
				club.commit(script)
			}
			line := club.trace()
			if got, direct := describe(line), describe(line.WithoutDetours(nil)); got != c.want || direct != c.direct {
				t.Errorf("got %q, and without detours %q; want %q and %q", got, direct, c.want, c.direct)
			}
		})
	}
}

func TestARowThatCameAndWentInOneCommitIsAnotherWhenItReturns(t *testing.T) {
	c := newClub(t, false)
	for _, script := range []string{"delete 3", "add 3 Fir; delete 3; add 3 Cedar", "delete 3; add 3 Fir"} {
		c.commit(script)
	}
	if !c.isReplaced() {
		t.Error("Fir is taken for Cedar")
	}
}

// The model gives each row a serial number, which the product never sees: the index of its name.
func TestRowsAgreeWithTheirSerialNumbers(t *testing.T) {
	names, first := []string{"Cedar", "Dove", "Elm", "Fir"}, random.Seed(t)
	for n := range uint64(tier.Rounds(t, 700)) {
		r, c, serial := rand.New(rand.NewPCG(first+n, 1)), newClub(t, false), 0
		var meant []int
		var script []string
		for range 1 + r.IntN(10) {
			op := "delete 3"
			if serial < 0 {
				serial = r.IntN(len(names))
				op = "add 3 " + names[serial]
			}
			meant = append(meant, serial)
			if op == "delete 3" {
				serial = -1
			}
			script = append(script, op, []string{"+", ";", "|"}[r.IntN(3)])
		}
		history := strings.Join(script[:len(script)-1], " ")
		for commit := range strings.SplitSeq(history, "|") {
			c.commit(commit)
		}

		rows := map[int]lineage.Row{0: {}}
		for i, s := range c.trace() {
			if _, isKnown := rows[meant[i]]; !isKnown {
				rows[meant[i]] = s.Row
			}
			for other, row := range rows {
				if (other == meant[i]) != (row == s.Row) {
					t.Fatalf("seed %d: %s: step %d meant %s, and the line is %s", first+n, history, i, names[meant[i]], describe(c.trace()))
				}
			}
		}
		if got := c.isReplaced(); got != (serial > 0) {
			t.Fatalf("seed %d: %s: FindReplaced says %v", first+n, history, got)
		}
	}
}
