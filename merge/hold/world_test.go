package hold_test

import (
	"errors"
	"maps"
	"slices"
	"testing"

	"aergo/branch"
	"aergo/branch/conflicts"
	"aergo/branch/runset"
	"aergo/consensus/directory"
	"aergo/contract/lang"
	"aergo/contract/relation"
	"aergo/contract/rule"
	"aergo/contract/vm"
	"aergo/dtt"
	"aergo/internal/test/exempt"
	"aergo/internal/test/memstore"
	"aergo/internal/test/must"
	"aergo/internal/test/totals"
	"aergo/internal/test/unchecked"
	"aergo/merge"
	"aergo/merge/cellwise"
	"aergo/merge/hold"
	"aergo/repo/key"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/repo/store"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/value"
)

// world is a ledger in memory with three branches. It implements totals.World.
type world struct {
	*branch.Ledger
	t      testing.TB
	writer store.Writer
	owner  branch.Signer
	now    uint64
	heads  [3]branch.Block
	last   *merge.Result
	exempt *exempt.Counter
}

func newWorld(t testing.TB, edition uint64, start totals.Rows) *world {
	t.Helper()
	private, pool := key.FromSeed([key.SeedSize]byte{1}), dtt.NewPool(1)
	t.Cleanup(pool.Close)
	writer, err := memstore.New().Begin(t.Context())
	must.Do(t, err)
	w := &world{t: t, writer: writer, owner: branch.Signer{Identity: object.Identity{Key: private.Public(), Name: "ada"}, Private: private}}
	w.Ledger = &branch.Ledger{
		Chain: branch.Chain{Objects: writer}, Edition: edition, Runtime: vm.Of(edition), Mergers: merge.Mergers,
		Workers: pool, Keys: key.NewCache(16), Directories: directory.NewSet(),
	}
	genesis, err := branch.PutGenesis(writer, w.owner, [directory.NonceSize]byte{1}, w.tick(), nil)
	must.Do(t, err)
	w.Directory, err = directory.Load(t.Context(), writer, genesis.ID)
	must.Do(t, err)
	w.heads[0], err = w.PutRoot(t.Context(), writer, branchOf(0), w.tick(), w.owner)
	must.Do(t, err)

	for _, name := range totals.Tables() {
		schema := &table.Schema{Key: []string{"id"}, Columns: []table.Column{
			{Name: "id", Type: value.TypeText},
			{Name: "n", Type: value.TypeInteger, Position: 1},
			{Name: "who", Type: value.TypeInteger, Position: 2},
			{Name: "paid", Type: value.TypeInteger, Position: 3},
		}}
		check, err := rule.New(relation.Of(name, schema), lang.Rule{Kind: lang.RuleCheck, Check: "n >= 0"})
		must.Do(t, err)
		schema.Rules = []value.Field{check.Field()}
		must.Do(t, w.Commit(0, []table.Spec{{Code: table.Define, Table: name, Fields: schema.Fields()}}))
	}
	must.Do(t, w.Commit(0, totals.Trade{Start: start}.Setup()))
	w.heads[1], w.heads[2] = w.heads[0], w.heads[0]
	return w
}

func branchOf(person int) object.Hash { return object.Hash{byte(person + 1)} }

func (w *world) tick() uint64 {
	w.now += 1000
	return w.now
}

// save lets all further objects go to a layer of the store that its result discards.
func (w *world) save(person int) func() {
	head, below := w.heads[person], w.writer
	restore := func() {
		layer, err := store.NewScratch(w.t.Context(), below)
		must.Do(w.t, err)
		w.heads[person], w.writer, w.Objects = head, layer, layer
	}
	restore()
	return restore
}

func (w *world) fork() totals.World {
	copied := *w
	copied.Ledger = new(*w.Ledger)
	copied.save(0)
	return &copied
}

func (w *world) Rows(person int) totals.Rows {
	rows, prefix := totals.Rows{}, []byte{byte(rowkey.KindRow)}
	must.Do(w.t, w.State(w.heads[person]).Range(w.t.Context(), prefix, rowkey.PrefixEnd(prefix), func(k, row []byte) error {
		w.addRow(rows, k, row)
		return nil
	}))
	return rows
}

func (w *world) addRow(rows totals.Rows, k, row []byte) {
	_, name, tuple, err := rowkey.Split(k)
	must.Do(w.t, err)
	components, err := rowkey.Decode(tuple)
	must.Do(w.t, err)
	rows.Add(name, components, table.FieldList(row))
}

func (w *world) Commit(person int, tx []table.Spec) error {
	w.commit(person, tx)
	return nil
}

// commit commits transactions in one batch, and returns the first.
func (w *world) commit(person int, txs ...[]table.Spec) cellmerge.Tx {
	head := w.heads[person]
	p, overlay := branch.NewPendingBatch(head), branch.NewOverlay(w.t.Context(), w.Runtime, w.State(head))
	for _, specs := range txs {
		payload, err := table.NewAuthor(p.Open).Follow(w.Edition).AppendPayload(nil, overlay, specs)
		must.Do(w.t, err)
		tx := &object.Transaction{Payload: payload}
		_, _, err = overlay.Try(tx, w.Runtime.Prepare(p.Open.Names()))
		must.Do(w.t, err)
		p.Open.Add(tx)
		must.Do(w.t, p.CloseChunk(w.writer, false))
	}
	head, batch, err := w.Ledger.Commit(w.t.Context(), w.writer, p, branch.CommitRequest{
		Branch: branchOf(person), Head: head, Author: w.owner, Sealer: w.owner, Now: w.tick(), Authored: w.now,
	})
	must.Do(w.t, err)
	w.heads[person] = head
	return cellmerge.Tx{Batch: batch.ID}
}

func (w *world) Actions() []totals.Action {
	merges := func(mode object.Mode, policy hold.Policy) func(int, int) (bool, error) {
		return func(person, other int) (bool, error) { return w.merge(person, other, mode, policy) }
	}
	return []totals.Action{
		{Name: "merges", NeedsOther: true, Weight: 6, Do: merges(object.ModeExclude, hold.Policy{})},
		{Name: "discards", Weight: 4, Do: func(person, _ int) (bool, error) { return w.decide(person, object.OrderDrop) }},
		{Name: "takes", Weight: 4, Do: func(person, _ int) (bool, error) { return w.decide(person, object.OrderReplay) }},
		{Name: "gets a push from", NeedsOther: true, Weight: 3, Do: merges(object.ModeExclude, push)},
		{Name: "merges --ours", NeedsOther: true, Weight: 1, Do: merges(object.ModeOurs, hold.Policy{})},
		{Name: "merges --theirs", NeedsOther: true, Weight: 1, Do: merges(object.ModeTheirs, hold.Policy{})},
	}
}

var push = hold.Policy{Retry: hold.RetryNone, KeepsTarget: true}

func (w *world) merge(person, other int, mode object.Mode, policy hold.Policy) (bool, error) {
	plan, err := merge.NewPlan(w.t.Context(), w.Chain, w.heads[person], w.heads[other])
	if err != nil {
		return false, err
	}
	req := merge.Request{Branch: branchOf(person), Mode: mode, Signer: w.owner, Now: w.tick(), Policy: policy}
	w.last, err = merge.Merge(w.t.Context(), w.Ledger, w.writer, plan, req)
	return w.advance(person, err)
}

// advance moves a branch to the block of the last order, and validates it if the order has holds.
func (w *world) advance(person int, err error) (bool, error) {
	if errors.Is(err, merge.ErrNothing) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	w.heads[person] = w.last.Block
	if w.last.Holds == nil {
		return true, nil
	}
	return true, w.Validate(w.t.Context(), w.last.Block)
}

// runUnchecked carries out an order without the policy, and validates its block.
func (w *world) runUnchecked(person int, o object.Order) (err error) {
	o.Branch, o.TimeMillis = branchOf(person), w.tick()
	if w.heads[person], err = unchecked.Run(w.t.Context(), w.Ledger, w.writer, w.heads[person], o, w.owner); err != nil {
		return err
	}
	return w.Validate(w.t.Context(), w.heads[person])
}

// waiting returns the groups that wait on a branch.
func (w *world) waiting(person int) [][]cellmerge.Tx {
	statuses, err := conflicts.Statuses(w.t.Context(), w.State(w.heads[person]))
	must.Do(w.t, err)
	maps.DeleteFunc(statuses, func(_ cellmerge.Tx, s conflicts.Status) bool { return !s.Waits() })
	if len(statuses) == 0 {
		return nil
	}
	txs := slices.SortedFunc(maps.Keys(statuses), cellmerge.Tx.Compare)
	absent, err := hold.ReadAbsent(w.t.Context(), w.Ledger, w.heads[person], txs)
	must.Do(w.t, err)
	groups, err := absent.Groups(txs...)
	must.Do(w.t, err)
	w.checkEachGroup(absent, txs, groups[:min(len(groups), 8)])
	return groups
}

// checkEachGroup compares a search around one member of each group with that among all transactions.
func (w *world) checkEachGroup(absent *hold.Absent, all []cellmerge.Tx, groups [][]cellmerge.Tx) {
	for _, group := range groups {
		around, err := absent.Groups(group[len(group)-1])
		must.Do(w.t, err)
		if !slices.ContainsFunc(around, func(found []cellmerge.Tx) bool { return slices.Equal(found, group) }) {
			w.t.Fatalf("the search around a member of %v finds %v", group, around)
		}
		isLeader := func(tx cellmerge.Tx) bool { return tx == group[0] }
		got, err := absent.Dependents(group[:1], isLeader)
		must.Do(w.t, err)
		want, err := absent.Dependents(all, isLeader)
		must.Do(w.t, err)
		if !slices.Equal(got, want) {
			w.t.Fatalf("the search around %v finds the dependents %v, want %v", group[0], got, want)
		}
	}
}

// decide drops or replays a waiting group. Unlike a merge, a replay may be refused.
func (w *world) decide(person int, kind object.OrderKind) (bool, error) {
	groups := w.waiting(person)
	if len(groups) == 0 {
		return false, nil
	}
	hasChanged, err := w.order(person, kind, groups[int(w.heads[person].Height)%len(groups)]...)
	if w.exempt.Allows("a refused choice", 8, errors.As(err, new(*cellwise.UndoError)) || errors.Is(err, merge.ErrFlaw)) {
		return false, nil
	}
	return hasChanged, err
}

func (w *world) order(person int, kind object.OrderKind, txs ...cellmerge.Tx) (_ bool, err error) {
	s := merge.Selection{Target: w.heads[person], Kind: kind, Items: selectAll(txs...)}
	w.last, err = merge.Select(w.t.Context(), w.Ledger, w.writer, s, merge.Request{Branch: branchOf(person), Signer: w.owner, Now: w.tick()})
	return w.advance(person, err)
}

func selectAll(txs ...cellmerge.Tx) (items []object.Selection) {
	for _, tx := range txs {
		items = runset.Extend(items, object.Selection{Batch: tx.Batch, First: tx.Index, Count: 1})
	}
	return items
}

func accounts() totals.Rows { return totals.Trades()[0].Start }

func put(row, field string, n int64) []table.Spec {
	return []table.Spec{totals.Op(table.Put, row, totals.Fields{field: n})}
}

func add(account string, n int64) table.Spec {
	return totals.Op(table.Incr, "account/"+account, totals.Fields{"n": n})
}

// transfer saves the balances of two accounts.
func transfer(from string, rest int64, to string, sum int64) []table.Spec {
	return append(put("account/"+from, "n", rest), put("account/"+to, "n", sum)...)
}

// sale moves n from account a to a new row.
func sale(k string, n, who int64) []table.Spec {
	return []table.Spec{totals.Op(table.Insert, "sale/"+k, totals.Fields{"n": n, "who": who}), add("a", -n)}
}
