package branch

import (
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"

	"aergo/branch/runset"
	"aergo/consensus/directory"
	"aergo/dtt"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/repo/object"
	"aergo/repo/store"
	"aergo/table"
	"aergo/table/execution"
)

// twoBranches holds a branch with merge logic, and another branch that is to be merged into it.
type twoBranches struct {
	*testLedger
	logic        MergeLogic
	base         Block // the founding block, which both share
	ours, theirs Block
}

// newTwoBranches commits base, founds a branch whose merge logic is source, and then commits ours on that
// branch and theirs on another.
func newTwoBranches(t testing.TB, source string, base, ours, theirs []([]table.Spec)) *twoBranches {
	t.Helper()
	b := newLogicLedger(t, 2)
	m := &twoBranches{testLedger: b, logic: mergeLogicOf(source)}
	m.base = b.foundBranch(b.commit(b.root, base...), "shop", m.logic)
	m.ours, _ = b.commitOn(m.base.Branch, m.base, b.ada, ours...)
	m.theirs, _ = b.commitOn(object.Hash{3}, m.base, person("ben"), theirs...)
	return m
}

// resolve merges source into target with the merge logic, and seals the resulting block.
func (m *twoBranches) resolve(target, source Block, bases ...Block) (block Block, err error) {
	m.t.Helper()
	order := m.signOrder(target, object.OrderMerge, m.ada, func(o *object.Order) {
		o.Source, o.Branch, o.Mode = source.ID, m.base.Branch, object.ModeResolve
	})
	m.write(func(w store.Writer) {
		spans := m.mergeSpans(target, source)
		for i := range spans {
			spans[i].Mode = object.ModeResolve
		}
		x := m.NewExecutor(w, NextBlock{Parent: &target, Absorbed: &source, Now: m.tick()})
		must.Do(m.t, SettleSpans(m.t.Context(), Chain{Objects: w}, m.Runtime, x.State(), spans, 2))
		var r *ResolverSession
		r, err = m.OpenResolver(m.t.Context(),
			ResolverInput{Logic: &m.logic, Owner: m.ada.Identity, Target: target, Source: source, ResolverBases: bases}, spans)
		must.Do(m.t, err)
		defer func() { must.Do(m.t, r.Close()) }()
		if err = x.Propose(m.t.Context(), spans); err != nil {
			return
		}
		block, err = m.Seal(m.t.Context(), w, Draft{
			Branch: m.base.Branch, Mode: object.ModeResolve, Orders: []object.Hash{order}, Run: x,
			Resolver: m.logic.Hash(), Extensions: []object.Extension{encodeResolverBases(bases)},
		}, m.ada)
	})
	return block, err
}

func (m *twoBranches) mustResolve(t testing.TB) Block {
	t.Helper()
	block, err := m.resolve(m.ours, m.theirs, m.base)
	must.Do(t, err)
	return block
}

func simpleConflict(t testing.TB, source string) *twoBranches {
	return newTwoBranches(t, source, [][]table.Spec{put("a", num("n", 10)), put("b", num("n", 10))},
		[][]table.Spec{put("a", num("n", 8)), put("c", num("n", 5))},
		[][]table.Spec{put("a", num("n", 13)), put("b", num("n", 11)), put("c", num("n", 4)), put("a", num("n", 14))})
}

func TestResolvedBlockHasResolvedValuesAndVerdicts(t *testing.T) {
	m := simpleConflict(t, "on *: sum;")
	block := m.mustResolve(t)
	must.Do(t, m.Validate(t.Context(), block))
	for k, want := range map[string]uint64{"a": 12, "b": 11, "c": 9} {
		if n, _ := m.field(block, k, "n"); n != want {
			t.Errorf("%s is %d, want %d", k, n, want)
		}
	}
	body := m.splitBlock(block).body
	want := []object.Run{
		{First: 0, Count: 1, Verdict: object.VerdictResolved}, {First: 1, Count: 1}, {First: 2, Count: 2, Verdict: object.VerdictResolved},
	}
	if len(body.Entries) != 1 || fmt.Sprint(body.Entries[0].Runs) != fmt.Sprint(want) {
		t.Errorf("the entries are %+v", body.Entries)
	}
	runs, err := m.Verdicts(block).Runs(t.Context(), m.base.Height, body.Entries[0].Batch)
	must.Do(t, err)
	for i := range uint64(4) {
		if v, ok := runset.VerdictOf(runs, i); !ok || !v.Applied() {
			t.Errorf("the account says %v of transaction %d", v, i)
		}
	}
}

// The header holds all the inputs of a resolver, and validation checks each of them.
func TestHeadersOfResolvedBlocks(t *testing.T) {
	m := simpleConflict(t, "on *: sum;")
	block := m.mustResolve(t)
	next, _ := m.commitOn(m.base.Branch, m.ours, m.ada, put("z", num("n", 1)))
	// Another branch with the same blocks has no merge logic.
	bare := m.signOrder(m.ours, object.OrderMerge, m.ada, func(o *object.Order) { o.Source, o.Mode = m.theirs.ID, object.ModeResolve })
	plain := m.makeBlock(blockPlan{parent: &m.ours, branch: m.base.Branch, absorbed: &m.theirs, spans: m.mergeSpans(m.ours, m.theirs),
		orders: []object.Hash{
			m.signOrder(m.ours, object.OrderMerge, m.ada, func(o *object.Order) { o.Source, o.Branch = m.theirs.ID, m.base.Branch }),
		}})
	must.Do(t, m.Validate(t.Context(), plain)) // a merge without the resolver is still valid
	grounds := func(data []byte) func(*blockParts) { return func(d *blockParts) { d.header.Extensions[0].Data = data } }
	for _, test := range []struct {
		name, says string
		of         Block
		do         func(*blockParts)
	}{
		{"nothing", "", block, func(*blockParts) {}},
		{"another resolver", "its branch has", block, func(d *blockParts) { d.header.Resolver = mergeLogicOf("ours").Hash() }},
		{"no resolver", "merge mode and its merge logic do not match", block, func(d *blockParts) { d.header.Resolver = object.Hash{} }},
		{"resolver of a plain merge", "merge mode and its merge logic do not match", plain,
			func(d *blockParts) { d.header.Resolver = m.logic.Hash() }},
		{"another mode", "its merge mode is", block, func(d *blockParts) {
			d.header.MergeMode, d.header.Resolver, d.header.Extensions = object.ModeExclude, object.Hash{}, nil
		}},
		{"a branch without logic", "no merge logic", block, func(d *blockParts) {
			d.header.Branch, d.body.Orders = m.branch, []object.Hash{bare}
		}},
		{"unknown grounds", "not found", block, grounds(encodeHashes([]object.Hash{{9}}))},
		{"grounds on the source", "not a block of its branch", block, grounds(encodeHashes([]object.Hash{m.theirs.ID}))},
		{"later grounds", "not a block of its branch", block, grounds(encodeHashes([]object.Hash{next.ID}))},
		{"one of the grounds elsewhere", "not a block of its branch", block, grounds(encodeHashes([]object.Hash{m.base.ID, m.theirs.ID}))},
		{"too many grounds", "inputs of the merge logic", block, grounds(encodeHashes([]object.Hash{m.base.ID, m.ours.ID, m.base.Parent}))},
		{"grounds that are none", "inputs of the merge logic", block, grounds([]byte{0x81})},
		{"more than grounds", "inputs of the merge logic", block, grounds(append(encodeHashes([]object.Hash{m.base.ID}), 0))},
		{"grounds twice", "", block, grounds(encodeHashes([]object.Hash{m.base.ID, m.base.ID}))},
		{"other grounds", "execution gives a different verdict", block, grounds(encodeHashes([]object.Hash{m.ours.ID}))},
		{"no grounds", "execution gives a different verdict", block, func(d *blockParts) { d.header.Extensions = nil }},
		{"grounds that are not critical", "not critical", block, func(d *blockParts) { d.header.Extensions[0].Critical = false }},
		{"grounds of a plain merge", "lists inputs for merge logic", plain, func(d *blockParts) {
			d.header.Extensions = []object.Extension{encodeResolverBases([]Block{m.base})}
		}},
		{"another answer", "state root", block, func(d *blockParts) { d.header.State = plain.Header.State }},
		{"plain verdicts", "execution gives a different verdict", block, func(d *blockParts) {
			d.body.Entries = m.splitBlock(plain).body.Entries
		}},
	} {
		t.Run(test.name, func(t *testing.T) {
			d := m.splitBlock(test.of)
			test.do(d)
			err := m.Validate(t.Context(), m.sealParts(d, m.ada))
			if test.says == "" {
				must.Do(t, err)
				return
			}
			wantRefusal(t, err, test.says)
		})
	}
}

// If a resolver gives no valid answer, the merge fails, and a block that claims such a merge is refused. Both
// errors give the position in the resolver's source.
func TestResolversThatGiveNoAnswer(t *testing.T) {
	for _, test := range []struct{ name, source, says string }{
		{"fails", "\non t.n: fail('ask');", "line 2, column 9: on t.n: the rule reported a failure: ask"},
		{
			"loops", "\non *: WITH RECURSIVE c(x) AS (SELECT 1 UNION ALL SELECT x + 1 FROM c) SELECT count(*) FROM c;",
			"line 2, column 7: on *: too many steps",
		},
		{"answers nonsense", "\non *: 'x';", `line 2, column 7: on *: invalid result: got text "x"`},
		{"answers what the column does not take", "\non t.n: decimal_add(ours, '0.5');", "line 2, column 9: on t.n: invalid result"},
	} {
		t.Run(test.name, func(t *testing.T) {
			m := simpleConflict(t, test.source)
			_, err := m.resolve(m.ours, m.theirs, m.base)
			if !errors.Is(err, execution.ErrResolver) || !strings.Contains(err.Error(), test.says) ||
				!strings.Contains(err.Error(), "transaction ") {
				t.Errorf("the merge says %v", err)
			}
			// Make the same merge with another logic, and claim in the header that the branch's logic made
			// it.
			own := m.logic
			m.logic = mergeLogicOf("on *: theirs;")
			d := m.splitBlock(m.mustResolve(t))
			d.header.Resolver = own.Hash()
			err = m.Validate(t.Context(), m.sealParts(d, m.ada))
			wantRefusal(t, err, test.says)
			if !errors.Is(err, execution.ErrResolver) {
				t.Errorf("the block is refused with %v", err)
			}
		})
	}
}

// Validation runs the resolver again, so it refuses a block if the resolver's answers differ.
func TestResolversAreExecutedAgain(t *testing.T) {
	m := simpleConflict(t, "on *: sum;")
	block := m.mustResolve(t)
	liar := *m.Ledger
	liar.Logics = func(MergeLogic) (Logic, error) { return sqlLogic(mergeLogicOf("on *: theirs;")) }
	wantRefusal(t, liar.Validate(t.Context(), block), "execution gives")
	none := *m.Ledger
	none.Logics = nil
	if err := none.Validate(t.Context(), block); !errors.Is(err, ErrNoLogic) {
		t.Errorf("a ledger that runs no logics says %v", err)
	}
}

// A resolver sees the owner of the repository in which the merge was made in the role "owner", no matter who
// executes the block again.
func TestTheOwnerIsWhoMadeTheBlock(t *testing.T) {
	source := "CASE WHEN has_role('owner') THEN theirs ELSE exclude('not you') END"
	b := newLogicLedger(t, 1)
	m := &twoBranches{testLedger: b, logic: mergeLogicOf(source)}
	m.base = b.foundBranch(b.commit(b.root, put("a", num("n", 1)), put("b", num("n", 1))), "shop", m.logic)
	m.ours, _ = b.commitOn(m.base.Branch, m.base, b.ada, put("a", num("n", 2)), put("b", num("n", 2)))
	m.theirs, _ = b.commitOn(object.Hash{3}, m.base, b.ada, put("a", num("n", 3)))
	m.theirs, _ = b.commitOn(object.Hash{3}, m.theirs, person("ben"), put("b", num("n", 3)))
	block := m.mustResolve(t)
	must.Do(t, m.Validate(t.Context(), block))
	a, _ := m.field(block, "a", "n")
	if n, _ := m.field(block, "b", "n"); a != 3 || n != 2 {
		t.Errorf("a is %d and b %d", a, n)
	}
	x := m.splitBlock(block).body.Entries[1].Excluded
	if len(x) != 1 || x[0].Reason != object.ReasonResolver || string(x[0].Found) != "not you" || x[0].Field != "n" {
		t.Errorf("excluded are %+v", x)
	}
	// A clone with another owner still treats ada as the owner when it executes the block.
	clone := *m.Ledger
	clone.Directory = &directory.Directory{
		ID: m.Directory.ID, Genesis: m.Directory.Genesis, Height: m.Directory.Height, Lineage: m.Directory.Lineage,
		Founder: m.Directory.Founder, Owner: person("cleo").Identity, View: m.Directory.View,
	}
	if got, err := clone.resolverOwner(t, block); err != nil || got != m.ada.Identity.Key {
		t.Errorf("to a clone the owner is %x, %v", got[:4], err)
	}
}

// resolverOwner returns the key that the ledger treats as the owner when it runs the resolver of block b.
func (l *Ledger) resolverOwner(t *testing.T, b Block) ([object.PublicSize]byte, error) {
	t.Helper()
	parent, err := l.Block(t.Context(), b.Parent)
	must.Do(t, err)
	body, err := l.Body(t.Context(), b)
	must.Do(t, err)
	order, err := l.Order(t.Context(), body.Orders[0])
	must.Do(t, err)
	_, r, err := l.prepareMerge(t.Context(), &preparedBlock{
		Block: b, cited: l.Directory, parent: &parent, body: body, orders: []*object.Order{order},
	}, l.State(parent), l.Objects, nil)
	if err != nil {
		return [object.PublicSize]byte{}, err
	}
	return r.owner, r.Close()
}

// In random histories, a merge gives the same block with any number of workers. That block is valid with any
// number of workers too, both with its own tree and with a serial tree.
func TestResolvedHistoriesAreTheSameForAll(t *testing.T) {
	rng := random.New(t)
	decided := 0
	for i, source := range []string{
		"on *: theirs;", "on *: ours;", "on *: newest;",
		"on t.a: ours; on *: CASE WHEN cell.row_key LIKE '%hot%' THEN theirs ELSE exclude('cold') END;",
	} {
		b := newLogicLedger(t, 1+i)
		m := &twoBranches{testLedger: b, logic: mergeLogicOf(source)}
		c := &txGenerator{rng: rng, rows: 12, hotTenths: 6}
		m.base = b.foundBranch(m.randomBlock(c, b.branch, b.root, 40), "shop", m.logic)
		m.ours = m.randomBlock(c, m.base.Branch, m.base, 120)
		m.theirs = m.randomBlock(c, object.Hash{3}, m.base, 200)
		block, err := m.resolve(m.ours, m.theirs, m.base)
		must.Do(t, err)
		for _, v := range verdicts(m.splitBlock(block).body.Entries) {
			if v == object.VerdictResolved {
				decided++
			}
		}
		serial := m.splitBlock(block)
		serial.tree = dtt.Serial(serial.tree.Len())
		alone := m.sealParts(serial, m.ada)
		for _, workers := range []int{1, 2, 5} {
			pool := dtt.NewPool(workers)
			t.Cleanup(pool.Close)
			l := *m.Ledger
			l.Workers = pool
			must.Do(t, l.Validate(t.Context(), block))
			must.Do(t, l.Validate(t.Context(), alone))
			other := *m
			other.testLedger = &testLedger{Ledger: &l, t: t, mem: m.mem, ada: m.ada, branch: m.branch, timeMillis: m.timeMillis}
			again, err := other.resolve(m.ours, m.theirs, m.base)
			must.Do(t, err)
			if again.Header.State != block.Header.State || again.Header.Account != block.Header.Account || again.Receipts != block.Receipts ||
				fmt.Sprint(m.splitBlock(again).body.Entries) != fmt.Sprint(m.splitBlock(block).body.Entries) {
				t.Errorf("%d workers come to something else", workers)
			}
		}
	}
	if decided < 10 {
		t.Errorf("%d resolved only", decided)
	}
}

// randomBlock returns a child of head with n random transactions.
func (m *twoBranches) randomBlock(c *txGenerator, branch object.Hash, head Block, n int) (block Block) {
	m.t.Helper()
	m.write(func(w store.Writer) {
		p := NewPendingBatch(head)
		c.fill(m.testLedger, w, p, head, n)
		must.Do(m.t, p.CloseChunk(w, true))
		batch, err := PutBatch(w, &object.Batch{
			Lineage: m.Directory.Lineage, TimeMillis: m.tick(), Mark: object.Mark{Block: head.ID, Height: head.Height},
			Count: p.Count(), Chunks: p.Closed,
		}, m.ada)
		must.Do(m.t, err)
		x := m.NewExecutor(w, After(head, m.tick()))
		must.Do(m.t, x.Propose(m.t.Context(), []Span{{Batch: batch, Count: batch.Count}}))
		block, err = m.Seal(m.t.Context(), w, Draft{Branch: branch, Run: x}, m.ada)
		must.Do(m.t, err)
	})
	return block
}

// The resolver is called exactly once for each conflict, whichever tree runs the merge, so the total cost of
// the calls is the same for every validator.
func TestEachConflictIsAskedAboutOnce(t *testing.T) {
	const n = 600
	var ours, theirs [][]table.Spec
	for i := range n {
		theirs = append(theirs, put("hot", num("n", uint64(100+i))))
	}
	ours = append(ours, put("hot", num("n", 7)))
	m := newTwoBranches(t, "on *: sum;", [][]table.Spec{put("hot", num("n", 1))}, ours, theirs)
	for _, workers := range []int{1, 4} {
		pool := dtt.NewPool(workers)
		t.Cleanup(pool.Close)
		l := *m.Ledger
		l.Workers = pool
		counted := &resolveCounter{}
		l.Logics = func(m MergeLogic) (Logic, error) {
			logic, err := sqlLogic(m)
			counted.Logic = logic
			return counted, err
		}
		other := *m
		other.testLedger = &testLedger{Ledger: &l, t: t, mem: m.mem, ada: m.ada, branch: m.branch, timeMillis: m.timeMillis}
		block, err := other.resolve(m.ours, m.theirs, m.base)
		must.Do(t, err)
		if got, _ := m.field(block, "hot", "n"); got != 7+100+n-1-1 || counted.calls.Load() != n {
			t.Errorf("%d after %d questions", got, counted.calls.Load())
		}
		counted.calls.Store(0)
		must.Do(t, l.Validate(t.Context(), block))
		if counted.calls.Load() != n {
			t.Errorf("%d questions to check it", counted.calls.Load())
		}
	}
}

// resolveCounter counts the calls of a merge logic's Resolve.
type resolveCounter struct {
	Logic
	calls atomic.Int64
}

func (c *resolveCounter) Resolve(conflict *execution.Conflict) (execution.Resolution, error) {
	c.calls.Add(1)
	return c.Logic.Resolve(conflict)
}

// encodeResolverBases returns the header extension that lists bases: the blocks whose states a merge with a
// resolver reads to learn which values its source branch had.
func encodeResolverBases(bases []Block) object.Extension {
	ids := make([]object.Hash, len(bases))
	for i := range bases {
		ids[i] = bases[i].ID
	}
	return object.Extension{ID: object.ExtensionResolverBases, Critical: true, Data: encodeHashes(ids)}
}

func encodeHashes(ids []object.Hash) []byte {
	b := object.AppendArray(nil, len(ids))
	for _, id := range ids {
		b = object.AppendHash(b, id)
	}
	return b
}
