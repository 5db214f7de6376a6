package repo_test

import (
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"aergo/internal/test/oracle"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/internal/test/tier"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// These flags set the size of a long run, for example:
//
//	go test ./repo -run Oracle -histories 100 -steps 2000 -timeout 2h
var (
	oracleHistories = tier.Flag("histories", 4, "random histories to compare with the oracle")
	oracleSteps     = flag.Int("steps", 90, "operations in each of them")
)

// oracleRepo pairs a repository with the oracle's model of it.
type oracleRepo struct {
	r       *repo.Repo
	path    string
	owner   string
	writers map[string]bool // identities whose blocks may join its chains
	heads   map[ref.Name]*oracle.Block
	names   []ref.Name // the keys of heads, in order of creation
	at      ref.Name
}

func (tw *oracleRepo) head() *oracle.Block { return tw.heads[tw.at] }

func (tw *oracleRepo) set(name ref.Name, b *oracle.Block) {
	if tw.heads[name] == nil {
		tw.names = append(tw.names, name)
	}
	tw.heads[name] = b
}

// acceptsProducer reports whether blocks made by producer may join the repository's chains.
func (tw *oracleRepo) acceptsProducer(producer string) bool { return tw.writers[producer] }

// oracleRun plays one random history twice: in real repositories, through the API, and in the oracle. It
// compares the two after every operation.
type oracleRun struct {
	t           testing.TB
	rng         *rand.Rand
	w           *repotest.World
	repos       []*oracleRepo
	blocks      map[object.Hash]*oracle.Block
	batch       map[string][]*oracle.Tx
	keys        int // number of rows that operations choose from
	maxBranches int // per repository
	step        int
	log         []string
	seen        map[string]int // counts of the outcomes that occurred, by kind
}

func newOracleRun(t testing.TB, seed uint64) *oracleRun {
	tr := &oracleRun{
		t: t, rng: rand.New(rand.NewPCG(seed, 7)), w: repotest.NewWorld(t), blocks: map[object.Hash]*oracle.Block{},
		batch: map[string][]*oracle.Tx{}, seen: map[string]int{},
	}
	tr.w.Opts.Edition = new(uint64) // the oracle knows the rules of the first edition
	tr.keys, tr.maxBranches = 3+tr.rng.IntN(20), 2+tr.rng.IntN(24)
	r := tr.w.Init("up", "ada")
	up := &oracleRepo{
		r: r, path: "up", owner: "ada", writers: map[string]bool{"ada": true}, heads: map[ref.Name]*oracle.Block{}, at: repo.DefaultBranch,
	}
	root := oracle.Root(tr.headHash(up).String(), "ada")
	tr.blocks[tr.headHash(up)] = root
	up.set(repo.DefaultBranch, root)
	tr.repos = append(tr.repos, up)
	return tr
}

// headHash returns the hash of the repository's checked-out head.
func (tr *oracleRun) headHash(tw *oracleRepo) object.Hash {
	tr.t.Helper()
	return repotest.Head(tr.t, tw.r)
}

func (tr *oracleRun) note(format string, args ...any) {
	tr.log = append(tr.log, fmt.Sprintf("%3d  ", tr.step)+fmt.Sprintf(format, args...))
}

// fail stops the test, and prints the log of the steps that led to the failure.
func (tr *oracleRun) fail(format string, args ...any) {
	tr.t.Helper()
	from := max(0, len(tr.log)-4000)
	tr.t.Fatalf("step %d: %s\n%s", tr.step, fmt.Sprintf(format, args...), strings.Join(tr.log[from:], "\n"))
}

func (tr *oracleRun) must(err error) {
	tr.t.Helper()
	if err != nil {
		tr.fail("%v", err)
	}
}

// run performs the given number of random steps.
func (tr *oracleRun) run(steps int) {
	tr.t.Helper()
	for tr.step = 1; tr.step <= steps; tr.step++ {
		tw := tr.repos[tr.rng.IntN(len(tr.repos))]
		tr.checkout(tw, tw.names[tr.rng.IntN(len(tw.names))])
		switch n := tr.rng.IntN(100); {
		case n < 44 || tr.step < 3:
			tr.work(tw)
		case n < 52:
			tr.newBranch(tw)
		case n < 76:
			tr.mergeLocal(tw)
		case n < 81:
			tr.pick(tw)
		case n < 86:
			tr.revert(tw)
		case n < 89:
			tr.replay(tw)
		case n < 91:
			tr.drop(tw)
		case n < 93:
			tr.mergeAndUndo(tw)
		default:
			tr.exchange(tw)
		}
	}
}

func (tr *oracleRun) checkout(tw *oracleRepo, name ref.Name) {
	tr.t.Helper()
	if tw.at != name {
		_, err := tw.r.Checkout(tr.t.Context(), name)
		tr.must(err)
		tw.at = name
	}
}

// work commits a few random transactions.
func (tr *oracleRun) work(tw *oracleRepo) {
	tr.t.Helper()
	d := oracle.NewDraft(tw.head().State)
	for range 1 + tr.rng.IntN(5) {
		wants := tr.randomOps()
		tr.apply(tw, d, wants)
	}
	tr.commit(tw, d)
}

// apply adds one uncommitted transaction to the repository and to the oracle's draft, and checks that both
// accept or refuse it alike.
func (tr *oracleRun) apply(tw *oracleRepo, d *oracle.Draft, wants []oracle.Op) {
	tr.t.Helper()
	line := lineOf(wants)
	kept, refused := d.Do(wants)
	got, err := tw.r.ApplyLines(tr.t.Context(), strings.NewReader(line))
	if err != nil && !isRefusal(err) {
		tr.fail("apply %s: %v", line, err)
	}
	note := line
	switch {
	case refused != nil:
		note += "  (refused)"
	case !kept:
		note += "  (changes nothing)"
	}
	tr.note("%s:%s  %s", tw.path, tw.at, note)
	if (err != nil) != (refused != nil) || err == nil && (got.Transactions == 1) != kept {
		tr.fail("apply answers %+v, %v; the oracle keeps it: %v, %v", got, err, kept, refused)
	}
}

// commit commits the uncommitted transactions as a random author, in the repository and in the oracle.
func (tr *oracleRun) commit(tw *oracleRepo, d *oracle.Draft) {
	tr.t.Helper()
	author := []string{"", "ada", "bob", "mallory"}[tr.rng.IntN(4)]
	got, err := tw.r.Commit(tr.t.Context(), repo.CommitRequest{Message: "work", AllowEmpty: true, As: author})
	tr.must(err)
	if int(got.Transactions) != len(d.Txs) {
		tr.fail("committed %d transactions, the oracle %d", got.Transactions, len(d.Txs))
	}
	tr.note("%s:%s  commit %s as %s", tw.path, tw.at, got.Batch.Short(), got.Block.Short())
	tr.nameBatch(got.Batch, d.Txs)
	tr.recordMove(tw, tw.at, oracle.Commit(tw.head(), tw.owner, d.Txs))
}

// nameBatch gives the oracle's transactions the ID of the batch in which the repository signed them.
func (tr *oracleRun) nameBatch(batch object.Hash, txs []*oracle.Tx) {
	for _, tx := range txs {
		tx.ID.Batch = batch.String()
	}
	if len(txs) > 0 {
		tr.batch[batch.String()] = txs
	}
}

func (tr *oracleRun) newBranch(tw *oracleRepo) {
	tr.t.Helper()
	if len(tw.names) >= tr.maxBranches {
		tr.work(tw)
		return
	}
	name := ref.Name(fmt.Sprintf("b%d", tr.step))
	// Sometimes start the branch at an older block.
	at, from := "", tw.head()
	if chain := from.Chain(); tr.rng.IntN(3) == 0 {
		from = chain[tr.rng.IntN(len(chain))]
		at = from.Name
	}
	_, err := tw.r.CheckoutNew(tr.t.Context(), name, at)
	tr.must(err)
	tr.note("%s:%s  branch %s at %.8s", tw.path, tw.at, name, from.Name)
	tw.set(name, from)
	tw.at = name
	tr.compare(tw, name)
}

// otherBranch returns a random branch that is not checked out, or false if there is only one branch.
func (tr *oracleRun) otherBranch(tw *oracleRepo) (ref.Name, bool) {
	if len(tw.names) < 2 {
		return "", false
	}
	for {
		if name := tw.names[tr.rng.IntN(len(tw.names))]; name != tw.at {
			return name, true
		}
	}
}

func (tr *oracleRun) randomMode() (object.Mode, oracle.Mode) {
	switch tr.rng.IntN(8) {
	case 0:
		return object.ModeOurs, oracle.Ours
	case 1:
		return object.ModeTheirs, oracle.Theirs
	}
	return object.ModeExclude, oracle.Exclude
}

// mergeLocal merges another branch of the same repository.
func (tr *oracleRun) mergeLocal(tw *oracleRepo) {
	tr.t.Helper()
	from, ok := tr.otherBranch(tw)
	if !ok {
		tr.newBranch(tw)
		return
	}
	mode, how := tr.randomMode()
	want := oracle.Merge(tw.head(), tw.heads[from], oracle.MergeOptions{Mode: how, Producer: tw.owner, MayStand: tw.acceptsProducer})
	req := repo.MergeRequest{Source: string(from), Mode: mode}
	before := tr.headHash(tw)
	tr.note("%s:%s  merge %s (%s)", tw.path, tw.at, from, how)
	switch tr.rng.IntN(6) {
	case 0:
		dry := req
		dry.DryRun = true
		got, err := tw.r.Merge(tr.t.Context(), dry)
		tr.must(err)
		tr.compareResult(got, want)
		if tr.headHash(tw) != before {
			tr.fail("the dry run moved the branch")
		}
	case 1:
		req.Strict = true
	}
	got, err := tw.r.Merge(tr.t.Context(), req)
	if req.Strict && want.LeavesOut() {
		if !errors.Is(err, repo.ErrConflict) || tr.headHash(tw) != before {
			tr.fail("a strict merge with conflicts gives %v, and moves: %v", err, tr.headHash(tw) != before)
		}
		tr.compareResult(got, want)
		return
	}
	tr.must(err)
	tr.compareResult(got, want)
	tr.nameForcedBatch(tw, got.Block, want)
	tr.recordMove(tw, tw.at, want.Block)
	again, err := tw.r.Merge(tr.t.Context(), repo.MergeRequest{Source: string(from), Mode: mode})
	tr.must(err)
	if !again.UpToDate {
		tr.fail("merging again does something")
	}
	tr.seen["merge "+string(how)]++
	switch {
	case want.FastForward:
		tr.seen["fast-forward"]++
	case want.Block.Parent != nil && want.Block.Absorbed != nil && want.Block.Absorbed.Contains(want.Block.Parent) && how == oracle.Exclude:
		tr.seen["merge instead of a fast-forward"]++
	}
	if len(want.Overruled) > 0 {
		tr.seen["merge with something overruled"]++
	}
}

// mergeAndUndo merges another branch and undoes the merge.
func (tr *oracleRun) mergeAndUndo(tw *oracleRepo) {
	tr.t.Helper()
	name, before := tw.at, tw.head()
	if len(tw.names) < 2 {
		return
	}
	tr.mergeLocal(tw)
	if tw.head() == before {
		return
	}
	_, err := tw.r.Undo(tr.t.Context())
	tr.must(err)
	tr.note("%s:%s  undo", tw.path, name)
	tw.set(name, before)
	tr.compare(tw, name)
}

// TestHistoriesAgainstTheOracle does random work in several repositories, and compares rows, verdicts and
// results with the oracle's after every operation. Finally it executes every block of every repository again.
func TestHistoriesAgainstTheOracle(t *testing.T) {
	random.Each(t, oracleHistories.For(t), func(t *testing.T, seed uint64) {
		t.Logf("with -steps %d", *oracleSteps)
		tr := newOracleRun(t, seed)
		tr.run(*oracleSteps)
		for _, tw := range tr.repos {
			for _, name := range tw.names {
				tr.compare(tw, name)
			}
			repotest.Sound(t, tw.r)
		}
		var came []string
		for what, n := range tr.seen {
			came = append(came, fmt.Sprintf("%s %d", what, n))
		}
		slices.Sort(came)
		t.Logf("%d blocks, %d batches in %d repositories: %s", len(tr.blocks), len(tr.batch), len(tr.repos), strings.Join(came, ", "))
	})
}
