package dpos

import (
	"bytes"
	"slices"
	"testing"

	"aergo/consensus"
	"aergo/consensus/hashchain"
	"aergo/repo/key"
	"aergo/repo/object"
)

// singleDelegate drives the engine of a chain with one delegate, whose disk never fails.
type singleDelegate struct {
	*testing.T
	*Engine
	cfg       Config
	records   []consensus.Record
	hasWork   bool // whether blocks have content
	requested int  // number of Produce outputs
	produced  int
	renew     object.Hash // anchor of the last Renew
}

func newSingleDelegate(t *testing.T) *singleDelegate {
	c, _ := newChain(t, 1, 2)
	k := c.Candidates[0].Key
	c.chains[k] = hashchain.New(object.Sum([]byte("core")), 100_000)
	c.Candidates[0].Anchor = c.chains[k].Anchor()
	cfg := Config{
		Genesis: c.Genesis, Verifier: key.NewCache(4),
		Signer: c.keys[k], Chains: hashchain.FixedChains(c.chains[k]),
	}
	s := &singleDelegate{T: t, cfg: cfg, hasWork: true}
	s.start()
	return s
}

func (s *singleDelegate) start() {
	s.Helper()
	e, err := New(s.cfg, s.records)
	if err != nil {
		s.Fatal(err)
	}
	s.Engine = e
}

// tickSlots ticks once in each slot in [from, to].
func (s *singleDelegate) tickSlots(from, to uint64) {
	for slot := from; slot <= to; slot++ {
		s.step(consensus.Tick{NowMillis: s.Genesis.StartOf(slot)})
	}
}

func (s *singleDelegate) step(in consensus.Input) {
	for _, out := range s.Step(in) {
		switch out := out.(type) {
		case consensus.Write:
			s.records = append(s.records, out.Record)
			s.step(consensus.SyncResult{Write: out.Number})
		case consensus.Renew:
			s.renew = out.Anchor
		case consensus.Produce:
			s.requested++
			if s.hasWork {
				out.Header.Content = object.Sum([]byte("work"))
			} else if out.Rests {
				continue
			}
			s.produced++
			s.step(consensus.BuildResult{Raw: out.Header.Encode()})
		}
	}
}

// TestRecordsStayShort compacts the records of a long chain several times, and restarts from them each time.
func TestRecordsStayShort(t *testing.T) {
	s := newSingleDelegate(t)
	slot := uint64(1)
	for range 4 {
		s.tickSlots(slot, slot+1499)
		slot += 1500
		was, promise := s.Status(), s.voteState
		state, _ := s.State(was.Final)
		s.records = s.Records()
		if n := len(s.records); n < maxArchive/2 || n > maxArchive+8 {
			t.Errorf("%d records at height %d", n, was.HeadHeight)
		}
		s.start()
		if again, _ := s.State(was.Final); s.Status() != was || !bytes.Equal(again, state) {
			t.Fatalf("from its records %+v, was %+v", s.Status(), was)
		}
		if s.voteState.Slot != promise.Slot || s.voteState.rank() != promise.rank() {
			t.Errorf("promise of slot %d became one of slot %d", promise.Slot, s.voteState.Slot)
		}
	}
	was := s.Status()
	s.archive = newArchive() // as after finalizing more blocks than the archive holds
	s.records = s.Records()
	if len(s.records) > 8 {
		t.Errorf("%d records without an archive", len(s.records))
	}
	s.start()
	if s.Status() != was {
		t.Errorf("from its state %+v, was %+v", s.Status(), was)
	}
	if s.Status().FinalHeight < 5000 {
		t.Errorf("final at height %d", s.Status().FinalHeight)
	}
}

// TestEngineStartsFromStateSnapshotAlone starts an engine from nothing but another engine's state, once as a
// follower and once as the delegate after it has lost its disk.
func TestEngineStartsFromStateSnapshotAlone(t *testing.T) {
	s := newSingleDelegate(t)
	s.tickSlots(1, 50)
	state, _ := s.State(s.Status().Final)
	snapshot := consensus.Record{Kind: consensus.RecordState, Data: state}
	follower, err := New(Config{Genesis: s.Genesis, Verifier: s.Verifier}, []consensus.Record{snapshot})
	if err != nil || follower.Status().Final != s.Status().Final || follower.Status().Head != s.Status().Final {
		t.Fatalf("%v, %v", follower, err)
	}
	if _, known := follower.State(s.Genesis.ID); known {
		t.Error("a state after a block that is not in the tree")
	}
	if n := len(follower.Records()); n != 1 {
		t.Errorf("%d records of a node that has a state and nothing else", n)
	}
	s.records = []consensus.Record{snapshot}
	s.start()
	if s.voteState.Slot != s.Status().HeadSlot {
		t.Errorf("promised up to slot %d, with a state of slot %d", s.voteState.Slot, s.Status().HeadSlot)
	}
	s.tickSlots(51, 60)
	if s.Status().FinalHeight < 55 {
		t.Errorf("goes on to %+v", s.Status())
	}
	other := *s.Genesis
	other.Lineage[0] ^= 1
	cfg := s.cfg
	cfg.Genesis = &other
	for name, records := range map[string][]consensus.Record{
		"a state that is not the first": {s.records[1], snapshot},
		"a state cut short":             {{Kind: consensus.RecordState, Data: snapshot.Data[:100]}},
	} {
		if _, err := New(s.cfg, records); err == nil {
			t.Errorf("%s: accepted", name)
		}
	}
	if _, err := New(cfg, []consensus.Record{snapshot}); err == nil {
		t.Error("a state of another chain: accepted")
	}
}

// TestYearOfRest checks that a chain makes no blocks while it is idle, and resumes after 2^40 idle slots.
func TestYearOfRest(t *testing.T) {
	s := newSingleDelegate(t)
	s.tickSlots(1, 10)
	s.hasWork = false
	s.tickSlots(11, 20)
	made := s.produced
	s.tickSlots(21, 100)
	if s.produced != made || s.requested != 100 {
		t.Errorf("%d blocks in a rest, of %d asked for", s.produced-made, s.requested)
	}
	later := uint64(1) << 40
	if all := s.Producers(later, 2); len(all) != 2 || all[0] != s.self {
		t.Errorf("upcoming: %v", all)
	}
	s.hasWork = true
	s.tickSlots(later, later+1)
	if got := s.Status(); got.HeadSlot != later+1 || got.FinalHeight != got.HeadHeight-1 {
		t.Errorf("after the rest: %+v", got)
	}
	if v := s.View(); v.Seats[0].Lost > 0 || v.Now != later+1 {
		t.Errorf("after the rest: %+v", v)
	}
}

// TestNextHashChain registers the next hash chain when the engine asks for it, and then uses up the first
// chain.
func TestNextHashChain(t *testing.T) {
	s := newSingleDelegate(t)
	s.Genesis.Params.TermRounds = 4
	short, next := hashchain.New(object.Sum([]byte("short")), 20), hashchain.New(object.Sum([]byte("next")), 1000)
	s.Genesis.Candidates[0].Anchor = short.Anchor()
	s.cfg.Chains = hashchain.FixedChains(short, next)
	s.start()
	s.tickSlots(1, 10)
	ops := []Operation{{Kind: OpRegister, Key: s.self, Anchor: s.renew}}
	for _, out := range s.Step(consensus.Tick{NowMillis: s.Genesis.StartOf(11)}) {
		if p, ok := out.(consensus.Produce); ok {
			body := EncodeOperations(ops)
			p.Header.Operations = consensus.HashBody(body)
			s.step(consensus.BuildResult{Raw: p.Header.Encode(), Body: body})
		}
	}
	s.tickSlots(12, 100)
	if v := s.View(); s.Status().HeadSlot != 100 || next.Remaining(v.Seats[0].In) < 0 || v.Era != 1 {
		t.Errorf("%+v, %+v", s.Status(), v)
	}
}

func TestFilterAdmissibleDropsInvalidAndExcessOperations(t *testing.T) {
	s := newSingleDelegate(t)
	s.tickSlots(1, 5)
	a, who := s.Genesis.Candidates[0].Key, key.Public{9}
	bad := Convict(a, consensus.Evidence{})
	ops := []Operation{
		{Kind: OpUnstake, Key: who, Amount: 1}, {Kind: OpStake, Key: who, Amount: 5},
		{Kind: OpUnstake, Key: who, Amount: 5}, {Kind: OpUnstake, Key: who, Amount: 1},
		{Kind: OpVote, Key: who, Candidate: who}, {Kind: OpRegister, Key: who}, {Kind: OpVote, Key: who, Candidate: who},
		{Kind: OpConvict, Key: a}, bad, {Kind: 99, Key: a},
	}
	var got []int
	for _, op := range s.head.state.ledger.filterAdmissible(ops, consensus.MaxBodyBytes, s.judge) {
		got = append(got, slices.Index(ops, op))
	}
	if want := []int{1, 2, 5, 4}; !slices.Equal(got, want) { // 4 and 6 are the same operation
		t.Errorf("admitted %v, want %v", got, want)
	}
	if s.Body(object.Hash{1}, nil, consensus.Change{Seated: []key.Public{a}}) != nil {
		t.Error("operations on a block that is not in the tree")
	}
	many := slices.Repeat([]Operation{{Kind: OpStake, Key: who, Amount: 1}}, 2*MaxOperations)
	body := EncodeOperations(s.head.state.ledger.filterAdmissible(many, consensus.MaxBodyBytes, s.judge))
	if len(body) > consensus.MaxBodyBytes {
		t.Errorf("a body of %d bytes", len(body))
	} else if _, err := DecodeOperations(body); err != nil {
		t.Error(err)
	}
}

// TestViewReportsSeatsDuringHandover checks the seats, next delegates and producers that the engine reports
// during a handover.
func TestViewReportsSeatsDuringHandover(t *testing.T) {
	s := newSingleDelegate(t)
	s.Genesis.Params.TermRounds = 4
	s.start()
	s.tickSlots(1, 3)
	other := s.Genesis.Candidates[1].Key
	v := s.View()
	if len(v.Candidates) != 2 || !v.Candidates[0].Sits || v.Candidates[1].Sits ||
		v.Candidates[1].Stake != 999 || v.Next != nil || v.Seats[0].Place != 0 {
		t.Errorf("%+v", v)
	}
	body := EncodeOperations([]Operation{{Kind: OpVote, Key: s.self, Candidate: other}})
	for _, out := range s.Step(consensus.Tick{NowMillis: s.Genesis.StartOf(4)}) {
		if p, ok := out.(consensus.Produce); ok {
			p.Header.Operations = consensus.HashBody(body)
			s.step(consensus.BuildResult{Raw: p.Header.Encode(), Body: body})
		}
	}
	v = s.View()
	if v.Candidates[0].Key != other || v.Candidates[0].Weight != 1999 || v.Handover {
		t.Errorf("%+v", v)
	}
	s.tickSlots(5, 9)
	v = s.View()
	if !v.Handover || !slices.Equal(v.Next, []key.Public{other}) {
		t.Errorf("%+v", v)
	}
	s.tickSlots(10, 12)
	v = s.View()
	if v.Handover || v.Seats[0].Key != other || !v.Candidates[0].Sits || v.Era != 1 {
		t.Errorf("%+v", v)
	}
	if next := s.Producers(13, 2); !slices.Equal(next, []key.Public{other, other}) {
		t.Errorf("upcoming: %v", next)
	}
}

// TestTallyListAgreesWithSlices compares a tallyList and its clones with plain slices.
func TestTallyListAgreesWithSlices(t *testing.T) {
	var list tallyList
	var plain []tally
	for i := range uint64(1000) {
		before, was := list, slices.Clone(plain)
		list = list.clone()
		list.add(tally{slot: i})
		plain = append(plain, tally{slot: i})
		for j := 0; j < list.count; j += 1 + int(i%37) {
			list.edit(j).prevotes[0] += i
			plain[j].prevotes[0] += i
		}
		if i%50 == 49 {
			list.cut(int(i % 41))
			plain = plain[i%41:]
		}
		for _, c := range []struct {
			list  tallyList
			plain []tally
		}{{before, was}, {list, plain}} {
			if c.list.count != len(c.plain) {
				t.Fatalf("%d tallies, want %d", c.list.count, len(c.plain))
			}
			for j := range c.plain {
				if *c.list.at(j) != c.plain[j] {
					t.Fatalf("tally %d after %d steps: %+v, want %+v", j, i, *c.list.at(j), c.plain[j])
				}
			}
		}
	}
}
