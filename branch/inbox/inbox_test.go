package inbox

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/go-git/go-billy/v5/memfs"
	"github.com/go-git/go-billy/v5/util"

	"aergo/branch"
	"aergo/branch/wal"
	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/repo/key"
	"aergo/repo/object"
)

func inboxOf(t testing.TB, b *Inbox) *Contents {
	t.Helper()
	c, err := b.Load()
	must.Do(t, err)
	return c
}

// sameInbox reports whether two inboxes have the same contents.
func sameInbox(a, b *Contents) bool {
	return slices.EqualFunc(a.Open, b.Open, func(x, y *branch.AcceptedBatch) bool {
		return bytes.Equal(appendAccepted(nil, x), appendAccepted(nil, y))
	}) && slices.EqualFunc(a.Settled, b.Settled, func(x, y Outcome) bool {
		return bytes.Equal(appendOutcome(nil, &x), appendOutcome(nil, &y))
	}) && a.OpenBytes == b.OpenBytes && a.outcomeBytes == b.outcomeBytes
}

// sampleSubmissions returns n small batches with receipts.
func sampleSubmissions(t testing.TB, n int) []*branch.AcceptedBatch {
	t.Helper()
	private := key.FromSeed([32]byte{1})
	ada := branch.Signer{Identity: object.Identity{Key: private.Public()}, Private: private}

	all := make([]*branch.AcceptedBatch, n)
	for i := range all {
		chunk := object.NewChunkBuilder()
		for j := range i + 1 {
			chunk.Add(&object.Transaction{Payload: []byte{byte(j)}})
		}
		data, count := chunk.Encode(), uint64(chunk.Count())

		batch, record, seal, err := branch.SignBatch(&object.Batch{
			Lineage: object.Hash{1}, Mark: object.Mark{Block: object.Hash{2}}, Count: count,
			Chunks: []object.ChunkRef{{Hash: object.Sum(data), Count: count}},
		}, ada)
		must.Do(t, err)
		all[i], err = branch.ReadAcceptedBatch(record, seal[:], [][]byte{data})
		must.Do(t, err)

		all[i].Receipt, err = branch.SignPoolReceipt(&object.PoolReceipt{
			Lineage: batch.Lineage, Branch: object.Hash{1}, Position: uint64(i), Batch: batch.ID, Runs: []object.Run{{Count: count}},
		}, ada)
		must.Do(t, err)
	}
	return all
}

func TestInboxesKeepWhatIsAccepted(t *testing.T) {
	all := sampleSubmissions(t, 6)
	fs := memfs.New()
	b := New(fs, "inboxes/master")
	c := inboxOf(t, b)
	must.Do(t, b.Accept(c, all[:2]))
	must.Do(t, b.Accept(c, all[2:5]))
	must.Do(t, b.RecordOutcomes(c, []Outcome{
		{Receipt: all[1].Receipt, Block: object.Hash{5}, Height: 3},
		{Receipt: all[3].Receipt, Block: object.Hash{5}, Height: 3, Runs: []object.Run{{Count: 1, Verdict: object.VerdictNoop}}},
		{Receipt: all[4].Receipt, Refusal: "too late"},
	}, false))
	must.Do(t, b.Accept(c, all[5:]))
	if len(c.Open) != 3 || c.Open[0] != all[0] || c.Open[1] != all[2] || c.Open[2] != all[5] || len(c.Settled) != 3 {
		t.Fatalf("it holds %+v", c)
	}
	if s := c.Settled; s[0].Changed() || !s[1].Changed() || !s[2].Changed() {
		t.Error("what has changed is told wrong")
	}
	if !sameInbox(inboxOf(t, b), c) {
		t.Error("loaded, it holds something else")
	}
	must.Do(t, b.Compact(c))
	if !sameInbox(inboxOf(t, b), c) {
		t.Error("written anew, it holds something else")
	}
	if files, err := b.files.Files(); err != nil || len(files) != 1 {
		t.Errorf("files %v, %v", files, err)
	}
}

// TestInboxesOfManyProcesses checks that a process that has loaded an inbox can detect the writes of another
// process.
func TestInboxesOfManyProcesses(t *testing.T) {
	all := sampleSubmissions(t, 3)
	fs := memfs.New()
	ours, theirs := New(fs, "inboxes/master"), New(fs, "inboxes/master")
	before := inboxOf(t, ours)
	current := func(c *Contents) bool {
		yes, err := ours.IsCurrent(c)
		must.Do(t, err)
		return yes
	}
	if !current(before) {
		t.Error("without files, nothing is not current")
	}
	c := inboxOf(t, theirs)
	must.Do(t, theirs.Accept(c, all[:1]))
	if current(before) || !current(c) {
		t.Error("the first file is not seen")
	}
	before = inboxOf(t, ours)
	must.Do(t, theirs.Accept(c, all[1:2]))
	if current(before) || !current(c) {
		t.Error("another frame is not seen")
	}
	before = inboxOf(t, ours)
	must.Do(t, theirs.Compact(c))
	if current(before) || !current(c) {
		t.Error("another file is not seen")
	}
}

func TestInboxesForgetWhatIsSettled(t *testing.T) {
	all := sampleSubmissions(t, 1)
	c := &Contents{}
	for i := range maxOutcomes + 10 {
		s := Outcome{Receipt: all[0].Receipt, Height: uint64(i), Block: object.Hash{1}}
		c.applyOutcomes([]Outcome{s})
	}
	if len(c.Settled) != maxOutcomes || c.Settled[0].Height != 10 {
		t.Errorf("%d are kept, from %d on", len(c.Settled), c.Settled[0].Height)
	}
	sum := 0
	for i := range c.Settled {
		sum += len(appendOutcome(nil, &c.Settled[i]))
	}
	if sum != c.outcomeBytes {
		t.Errorf("%d bytes are kept, counted %d", sum, c.outcomeBytes)
	}
}

// TestInboxesKnowReceipts looks up receipts while batches are accepted, settled, forgotten and accepted
// again, and compares each result with a linear search.
func TestInboxesKnowReceipts(t *testing.T) {
	random, c := random.New(t), &Contents{}
	batch := func() object.Hash { return object.Hash{1, byte(random.IntN(2)), byte(random.IntN(256))} }
	receipt := func(of object.Hash, n int) branch.PoolReceipt {
		return branch.PoolReceipt{PoolReceipt: &object.PoolReceipt{Batch: of, Position: uint64(n)}}
	}
	isOpen := func(id object.Hash) bool {
		return slices.ContainsFunc(c.Open, func(a *branch.AcceptedBatch) bool { return a.Batch.ID == id })
	}
	for n := range 20_000 {
		if id := batch(); random.IntN(2) == 0 && !isOpen(id) {
			c.accept(&branch.AcceptedBatch{Batch: branch.Batch{ID: id}, Receipt: receipt(id, n)})
		}
		if random.IntN(20) == 0 {
			var settled []Outcome
			for _, a := range c.Open[:random.IntN(len(c.Open)+1)] {
				settled = append(settled, Outcome{Receipt: a.Receipt})
			}
			c.applyOutcomes(settled)
		}
		id := batch()
		var want *object.PoolReceipt
		for i := range c.Settled {
			if c.Settled[i].Receipt.Batch == id {
				want = c.Settled[i].Receipt.PoolReceipt
			}
		}
		for _, a := range c.Open {
			if a.Batch.ID == id {
				want = a.Receipt.PoolReceipt
			}
		}
		switch got := c.Receipt(id); {
		case got == nil && want != nil, got != nil && got.PoolReceipt != want:
			t.Fatalf("after %d steps the receipt of %s is %v, not %v", n, id.Short(), got, want)
		}
	}
	if len(c.Settled) != maxOutcomes {
		t.Errorf("%d are kept: nothing was forgotten", len(c.Settled))
	}
}

// TestDamagedInboxesAreReported truncates and corrupts a file at many offsets. A truncated last frame is a
// torn write that was never acknowledged, unless it was recorded as durable. Any other change must be
// reported as damage.
func TestDamagedInboxesAreReported(t *testing.T) {
	all := sampleSubmissions(t, 3)
	fs := memfs.New()
	b := New(fs, "inboxes/master")
	c := inboxOf(t, b)
	must.Do(t, b.Accept(c, all[:1]))
	must.Do(t, b.RecordOutcomes(c, []Outcome{{Receipt: all[0].Receipt, Block: object.Hash{5}, Height: 3}}, true))
	last := c.position.LengthBytes
	must.Do(t, b.Accept(c, all[1:]))
	name := b.files.Name(1)
	data, err := util.ReadFile(fs, name)
	must.Do(t, err)
	for n := last; n < int64(len(data)); n += 7 {
		must.Do(t, util.WriteFile(fs, name, data[:n], 0o644))
		b.files.NoteDurable(1, c.position.LengthBytes)
		if _, err := b.Load(); !errors.Is(err, wal.ErrDamaged) {
			t.Fatalf("cut at byte %d, after it was durable: %v", n, err)
		}
		b.files.NoteDurable(1, last)
		if torn := inboxOf(t, b); len(torn.Open) != 0 || len(torn.Settled) != 1 || torn.position.LengthBytes != last {
			t.Fatalf("cut at byte %d it holds %+v", n, torn)
		}
	}
	b.files.NoteDurable(1, c.position.LengthBytes) // so damage to the last frame cannot pass for a torn write
	for n := range data {
		bad := bytes.Clone(data)
		bad[n] ^= 0x21
		must.Do(t, util.WriteFile(fs, name, bad, 0o644))
		if _, err := b.Load(); !errors.Is(err, wal.ErrDamaged) {
			t.Fatalf("spoilt at byte %d: %v", n, err)
		}
	}
}

// TestInboxesSurviveCrashes crashes an inbox at every write. After the crash it must hold every batch that
// was acknowledged, and only batches that were submitted.
func TestInboxesSurviveCrashes(t *testing.T) {
	all := sampleSubmissions(t, 5)
	rng := random.New(t)
	for name, between := range map[string]step{
		"one file":        func(_ *Inbox, c *Contents) (*Contents, error) { return c, nil },
		"compacted":       func(b *Inbox, c *Contents) (*Contents, error) { return c, b.Compact(c) },
		"another process": func(b *Inbox, _ *Contents) (*Contents, error) { return b.Load() },
	} {
		t.Run(name, func(t *testing.T) { crashAtEveryWrite(t, rng, all, between) })
	}
}

// A step is what happens to an inbox between the outcomes of a block and the next submissions.
type step func(*Inbox, *Contents) (*Contents, error)

func crashAtEveryWrite(t *testing.T, rng *rand.Rand, all []*branch.AcceptedBatch, between step) {
	for n, done := 0, false; !done; n++ {
		fs := faultfs.New()
		fs.SetPlan(faultfs.CrashAt(n))
		confirmed, attempted := acceptUntilFailure(fs, all, between)
		done = fs.Ops() <= n
		clones := []*faultfs.FS{fs.SyncedClone()}
		for range 20 {
			clones = append(clones, fs.CrashClone(rng))
		}
		for _, crashed := range clones {
			b := New(crashed, "inboxes/master")
			c := inboxOf(t, b)
			if held := len(c.Open) + len(c.Settled); held < confirmed || held > attempted {
				t.Fatalf("crash at %d: %d of %d to %d batches are there", n, held, confirmed, attempted)
			}
			must.Do(t, b.Accept(c, all[4:]))
			if again := inboxOf(t, b); !sameInbox(again, c) {
				t.Fatalf("crash at %d: then it holds something else", n)
			}
		}
	}
}

// acceptUntilFailure accepts and settles batches until an operation fails. It returns the number of batches
// whose acceptance was confirmed, and the number for which it was attempted.
func acceptUntilFailure(fs *faultfs.FS, all []*branch.AcceptedBatch, between step) (confirmed, attempted int) {
	b := New(fs, "inboxes/master")
	c, err := b.Load()
	if err != nil {
		return 0, 0
	}
	for _, group := range [][]*branch.AcceptedBatch{all[:1], all[1:3], all[3:4]} {
		attempted += len(group)
		if b.Accept(c, group) != nil {
			return confirmed, attempted
		}
		confirmed = attempted
		for _, a := range group { // the next write replaces each of these frames
			if b.RecordOutcomes(c, []Outcome{{Receipt: a.Receipt, Block: object.Hash{5}, Height: 3}}, false) != nil {
				return confirmed, attempted
			}
		}
		if c, err = between(b, c); err != nil {
			return confirmed, attempted
		}
	}
	return confirmed, attempted
}

func FuzzInbox(f *testing.F) {
	all := sampleSubmissions(f, 3)
	payload := object.AppendArray(nil, 4)
	for _, a := range all {
		payload = append(payload, appendAccepted(nil, a)...)
	}
	payload = append(payload,
		appendOutcome(nil, &Outcome{Receipt: all[1].Receipt, Block: object.Hash{5}, Height: 3, Runs: []object.Run{{Count: 1}}})...)
	f.Add(payload)
	f.Add(append(object.AppendArray(nil, 1), appendOutcome(nil, &Outcome{Receipt: all[0].Receipt, Refusal: "late"})...))
	f.Add(append(object.AppendArray(nil, 1), wal.VersionRecord(48)...))
	f.Fuzz(func(t *testing.T, payload []byte) {
		c, err := parseInbox(1, wal.Append(nil, payload))
		if err != nil {
			if !errors.Is(err, wal.ErrDamaged) && !errors.Is(err, object.ErrLater) {
				t.Errorf("error is %v", err)
			}
			return
		}
		b := New(memfs.New(), "inboxes/master")
		if len(c.Open)+len(c.Settled) == 0 {
			return
		}
		must.Do(t, b.Compact(c))
		if !sameInbox(inboxOf(t, b), c) {
			t.Error("written anew it holds something else")
		}
	})
}
