package replica

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"aergo/consensus"
	"aergo/consensus/directory"
	"aergo/consensus/dpos"
	"aergo/consensus/term"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/internal/test/tier"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// recorder is a governor contract that returns the ranking set by its function choose, and records the
// reports and convictions that it receives.
const recorder = `
CREATE TABLE ranks (id INTEGER PRIMARY KEY, names LIST) CLOSED;
CREATE TABLE reports (term INTEGER, name TEXT, made INTEGER, missed INTEGER, convicted BOOLEAN, originated INTEGER,
  PRIMARY KEY (term, name)) CLOSED;
CREATE TABLE convicts (name TEXT PRIMARY KEY) CLOSED;

CREATE FUNCTION choose(chosen LIST) AS
  DELETE FROM ranks WHERE id = 1;
  INSERT INTO ranks (id, names) VALUES (1, chosen);
END;

CREATE FUNCTION delegates() RETURNS LIST AS
  RETURN coalesce((SELECT names FROM ranks WHERE id = 1), []);
END;

CREATE FUNCTION expel(expelled LIST) AS
  INSERT INTO ranks (id, names) VALUES (2, expelled);
END;

CREATE FUNCTION unseat(_report LIST) RETURNS LIST AS
  RETURN coalesce((SELECT names FROM ranks WHERE id = 2), []);
END;

CREATE FUNCTION end_term(ended INTEGER, report LIST, seed BYTES) AS
  FOR line IN report LOOP
    INSERT INTO reports (term, name, made, missed, convicted, originated) VALUES (ended, line[1], line[2], line[3], line[4], line[5]);
  END LOOP;
END;

CREATE FUNCTION convict(who TEXT) AS
  INSERT INTO convicts (name) VALUES (who);
END;
`

// newElecting starts a network of five candidates, in which d4 has no votes.
func newElecting(t *testing.T, engine string) *world {
	t.Helper()
	w := newWorldWithEngine(t, engine, 5,
		directory.Change{Grant: &directory.Grant{Subject: directory.Anyone, Pattern: "*", May: directory.Write}},
		directory.Change{Vote: &directory.Vote{Name: "d4", For: "d4"}})
	for _, name := range w.names {
		w.member(name).compactBytes = 16 << 10
		w.member(name).start()
	}
	must.Become(t, "the founder has a seat", w.member("d0").node.Seated)
	return w
}

// newRecorded is like newElecting, but the network has recorder as its governor, four seats, and terms of one
// round.
func newRecorded(t *testing.T, engine string) *world {
	t.Helper()
	w := newElecting(t, engine)
	w.setGovernor(recorder)
	w.amend("governor=council", "seats=4", "term_rounds=1")
	return w
}

// call submits a call to the member's node, and waits until it is final.
func (m *member) call(author, function string, args ...any) {
	t := m.w.t
	t.Helper()
	line, err := json.Marshal(map[string]any{"call": function, "args": append([]any{}, args...)})
	must.Do(t, err)
	m.submitFinal(author, string(line))
}

func (m *member) submitFinal(author, line string) {
	t := m.w.t
	t.Helper()
	out, err := m.repo.SubmitLines(t.Context(), strings.NewReader(line),
		repo.SubmitRequest{As: author, Branch: "master", Wait: repo.UntilNow})
	must.Do(t, err)
	must.Become(t, line+" is final", func() bool {
		status, err := m.repo.Submission(t.Context(), "master", out.Batch, repo.UntilNow)
		must.Do(t, err)
		return status.State == repo.SubmissionFinal
	})
}

// maxWrites bounds writeUntil.
const maxWrites = 300

// writeUntil submits one row after another until holds returns true. The writes are needed because terms end
// only in blocks with content.
func (m *member) writeUntil(what string, holds func() bool) {
	m.w.t.Helper()
	for i := 0; !holds(); i++ {
		if i == maxWrites {
			m.w.t.Fatalf("not within %d writes: %s", maxWrites, what)
		}
		m.submitFinal("d0", repotest.PutLine(fmt.Sprint("row ", m.rows()), 1))
	}
}

func (m *member) status() Status {
	s, err := m.node.Status(m.w.t.Context())
	must.Do(m.w.t, err)
	return s
}

// delegates returns the names of the delegates at the member's head, such as "d0 d1". It is empty during a
// handover.
func (m *member) delegates() string {
	s := m.status()
	var names []string
	for _, name := range m.w.names {
		if s.Next == nil && s.HasSeat(repotest.Key(name).Public()) {
			names = append(names, name)
		}
	}
	return strings.Join(names, " ")
}

func (m *member) writeUntilSeated(names string) {
	m.w.t.Helper()
	m.writeUntil(names+" sit", func() bool { return m.delegates() == names })
}

// table returns the final rows of a table. Each row maps the names of its fields to JSON values, and "key" to
// the last component of its key.
func (m *member) table(name string) []map[string]string {
	var all []map[string]string
	must.Do(m.w.t, m.repo.Rows(m.w.t.Context(), name, "master", func(r repo.Row) error {
		parts, err := rowkey.Decode(r.Tuple)
		must.Do(m.w.t, err)
		row := map[string]string{}
		row["key"], _ = parts[len(parts)-1].Text()
		for _, f := range table.FieldList(r.Data) {
			row[f.Name] = string(value.AppendJSON(nil, f.Enc))
		}
		all = append(all, row)
		return nil
	}))
	return all
}

// hasRow reports whether the table in has a final row whose key ends with name, and whose column has the
// value want. If want begins with !, the column must have a value other than the rest of want.
func (m *member) hasRow(in, name, column, want string) bool {
	unwanted, isNegated := strings.CutPrefix(want, "!")
	return slices.ContainsFunc(m.table(in), func(row map[string]string) bool {
		return row["key"] == name && row[column] != "" && (row[column] == unwanted) != isNegated
	})
}

// awaitSameHead waits until all running nodes have the same final master.
func (w *world) awaitSameHead() {
	w.t.Helper()
	must.Become(w.t, "all nodes agree", func() bool {
		heads := map[object.Hash]bool{}
		for _, name := range w.names {
			if m := w.member(name); m.node != nil {
				b, err := m.repo.Resolve(w.t.Context(), "master")
				must.Do(w.t, err)
				heads[b.ID] = true
			}
		}
		return len(heads) == 1
	})
}

// signTwice sends the member's node evidence that a delegate has signed two contradictory statements.
func (m *member) signTwice(delegate string) {
	rules, signer := m.node.rules.Load(), repotest.Key(delegate)
	g := rules.Genesis()
	sign := func(content byte) consensus.SealedHeader {
		h := consensus.Header{Lineage: g.Lineage, Parent: g.ID, Height: 1, Slot: 1, Content: object.Hash{content}, Producer: signer.Public()}
		domain := key.DomainBlock
		h.Extra = (&dpos.Extra{}).Encode()
		if g.Prompt {
			const prevote = 4
			domain, h.Extra = consensus.DomainNote, []byte{prevote}
		}
		return consensus.SealedHeader{Raw: h.Encode(), Seal: signer.Sign(domain, g.Lineage, object.Sum(h.Encode()))}
	}
	accuse := consensus.Accuse{Evidence: consensus.Evidence{A: sign(1), B: sign(2)}}
	m.node.Receive(m.w.member(delegate).id, wrapInEpoch(rules.height, consensusMessage(accuse, nil)))
}

// forEngines runs test with each of the engines in the long tier, and with only the first engine in other
// tiers.
func forEngines(t *testing.T, test func(t *testing.T, engine string), engines ...string) {
	for _, engine := range engines[:tier.Rounds(t, len(engines))] {
		t.Run(engine, func(t *testing.T) {
			withSimulatedTime(t, func(t *testing.T) { test(t, engine) })
		})
	}
}

// TestGovernorElectsDelegatesWhoStayAcrossEpochs has a governor seat a candidate that has no votes, with each
// engine. The elected set of delegates must survive crashes, a join from a snapshot, and a change of epoch.
func TestGovernorElectsDelegatesWhoStayAcrossEpochs(t *testing.T) {
	forEngines(t, func(t *testing.T, engine string) {
		w, rng := newRecorded(t, engine), random.New(t)
		first, newcomer, want := w.member("d0"), w.member("d4"), "d0 d1 d2 d4"
		if engine == directory.Solo {
			want = "d4"
		}
		first.call("d0", "council.choose", []string{"d4", "d0", "d1", "d2", "d3"})
		first.writeUntilSeated(want)

		for _, name := range []string{"d1", "d4"} {
			w.member(name).kill(rng)
			w.member(name).start()
		}
		must.Become(t, "the newcomer is back", newcomer.node.Seated)
		must.Do(t, newcomer.callCouncil("choose", `["d4","d0","d1","d2"]`))
		newcomer.writeUntil("a report names the newcomer", func() bool { return newcomer.hasRow("reports", "d4", "made", "!0") })
		newcomer.writeUntil("its submissions count", func() bool { return newcomer.hasRow("reports", "d4", "originated", "!0") })
		if first.hasRow("reports", "d2", "originated", "!0") {
			t.Errorf("a delegate without submissions is credited: %v", first.table("reports"))
		}
		if f := newcomer.awaitProof(); len(f.Changes) == 0 {
			t.Error("a light client sees no change of delegates")
		}

		w.amend("term_rounds=2")
		if voters := strings.Join(first.directory().Amendments[1].Voters, " "); voters != want {
			t.Errorf("%s have voted, want %s", voters, want)
		}
		late := w.join("late")
		w.names = append(w.names, "late")
		reports := len(first.table("reports"))
		first.writeUntil("a late node follows the next report", func() bool { return len(late.table("reports")) > reports })
		if got := late.delegates(); got != want {
			t.Errorf("in the next epoch %s sit, want %s", got, want)
		}
		w.awaitSameHead()
	}, directory.Instant, directory.DPoS, directory.Raft, directory.Solo)
}

// lastHandover returns the height of the last block of the previous delegates, as a light client sees it.
func (m *member) lastHandover() uint64 {
	m.submitFinal("d0", repotest.PutLine(fmt.Sprint("row ", m.rows()), 1)) // a proof ends with a block that has content
	changes := m.awaitProof().Changes
	h, err := consensus.DecodeHeader(changes[len(changes)-1].Raw)
	must.Do(m.w.t, err)
	return h.Height
}

// awaitPresences waits until every node counts every candidate as present. A node drops the presences that
// arrive before it has opened the current epoch, and a leader seats only candidates that it knows as present.
func (w *world) awaitPresences() {
	w.t.Helper()
	for _, name := range w.names {
		n := w.member(name).node
		must.Become(w.t, name+" has all presences", func() (hasAll bool) {
			must.Do(w.t, n.awaitInLoop(w.t.Context(), func() {
				hasAll = len(n.elections.pool.Present(n.nowMillis())) == len(w.names)
			}))
			return hasAll
		})
	}
}

// TestSeatsChangeAtExactBlocks checks that the engine instant hands over to new delegates in the block after
// an election. For a new ranking that is the second block of a term. If the governor unseats a delegate, the
// handover happens within the term.
func TestSeatsChangeAtExactBlocks(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newRecorded(t, directory.Instant)
		w.amend("term_rounds=3")
		w.awaitPresences()
		first := w.member("d0")
		first.submitFinal("d0", repotest.PutLine("the term begins", 1))
		first.call("d0", "council.choose", []string{"d4", "d0", "d1", "d2", "d3"})
		ending := first.status().Election

		first.writeUntilSeated("d0 d1 d2 d4")
		if got := first.lastHandover(); got != ending.End+2 {
			t.Errorf("the term has ended with block %d, and its delegates with %d", ending.End, got)
		}

		first.call("d0", "council.expel", []string{"d1"})
		expelled := first.status().FinalWork
		must.Become(t, "the backup sits", func() bool { return first.delegates() == "d0 d2 d3 d4" })
		if got, now := first.lastHandover(), first.status().Election.Term; got != expelled+1 || now != ending.Term+1 {
			t.Errorf("block %d has unseated a delegate, who has left after block %d, in term %d", expelled, got, now)
		}
	})
}

// TestAbsentNodeProvesAHandover restarts a node long after a handover that it has missed. The node catches up
// block by block, and must then be able to prove its head.
func TestAbsentNodeProvesAHandover(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newRecorded(t, directory.DPoS)
		first, absent := w.member("d0"), w.member("d3")
		absent.stop()
		first.call("d0", "council.choose", []string{"d4", "d0", "d1", "d2"})
		first.writeUntilSeated("d0 d1 d2 d4")
		later := first.status().HeadHeight + 16
		first.writeUntil("the attestations are forgotten", func() bool { return first.status().Status.FinalHeight > later })

		absent.start()
		first.call("d0", "council.choose", []string{})
		w.awaitSameHead()
		absent.awaitProof()
	})
}

// TestDoubleSigningCostsTheSeat convicts a delegate of double signing in an idle network. The first backup
// must take over the seat although nothing is written.
func TestDoubleSigningCostsTheSeat(t *testing.T) {
	forEngines(t, func(t *testing.T, engine string) {
		w := newRecorded(t, engine)
		first := w.member("d0")
		first.call("d0", "council.choose", w.names)
		first.writeUntil("the ranking counts", func() bool { return first.status().Election.IsRanked })

		first.signTwice("d1")
		must.Become(t, "the backup sits", func() bool { return first.delegates() == "d0 d2 d3 d4" })
		must.Become(t, "the governor is told", func() bool { return len(first.table("convicts")) == 1 })
		first.writeUntil("the report repeats it", func() bool { return first.hasRow("reports", "d1", "convicted", "true") })

		// Once all nodes have seen that their submissions are final, the network is idle, and the end of a
		// term must not produce a block.
		<-time.After(30 * slot)
		before := first.status().FinalWork
		<-time.After(30 * slot)
		if after := first.status().FinalWork; after != before {
			t.Errorf("a resting network has gone from block %d to %d", before, after)
		}
		w.awaitSameHead()
	}, directory.Instant, directory.DPoS)
}

// TestNoGovernorStalls installs several governors that would halt the network if it obeyed them, and checks
// that terms keep ending. The delegates then vote to remove the last governor.
func TestNoGovernorStalls(t *testing.T) {
	const spin = "FOR i IN 1..1000000000 LOOP LET x = i; END LOOP;"
	governors := []string{
		`CREATE FUNCTION delegates() RETURNS LIST AS RETURN ['d4', 'nobody', 'd4']; END;
		 CREATE FUNCTION seats() RETURNS INTEGER AS RETURN 1; END;
		 CREATE FUNCTION unseat(_report LIST) RETURNS LIST AS RETURN ['d0', 'd1', 'd2', 'd3', 'd4']; END;`,
		`CREATE FUNCTION may_sit(who TEXT) RETURNS BOOLEAN AS RETURN who = 'd4'; END;`,
		`CREATE FUNCTION delegates() RETURNS LIST AS RETURN [1, NULL]; END;
		 CREATE FUNCTION seats() RETURNS INTEGER AS RETURN -1; END;
		 CREATE FUNCTION unseat(_report LIST) RETURNS INTEGER AS RETURN 1; END;
		 CREATE FUNCTION end_term(only TEXT) AS DELETE FROM ranks WHERE id = 1; END;`,
		`CREATE FUNCTION delegates() RETURNS LIST AS ` + spin + ` RETURN []; END;
		 CREATE FUNCTION end_term(n INTEGER, report LIST, seed BYTES) AS REQUIRE n < 0 ELSE 'never'; END;
		 CREATE FUNCTION may_sit(who TEXT) RETURNS BOOLEAN AS RETURN who = 'd0'; END;
		 CREATE FUNCTION may_produce(who TEXT, height INTEGER) RETURNS BOOLEAN AS RETURN FALSE; END;
		 CREATE FUNCTION may_change(setting TEXT, wanted TEXT) RETURNS BOOLEAN AS RETURN FALSE; END;`,
	}

	forEngines(t, func(t *testing.T, engine string) {
		w := newRecorded(t, engine)
		first := w.member("d0")
		must.Do(t, first.govern(directory.Change{Vote: &directory.Vote{Name: "d4", Stake: 1, For: "d4"}}))
		w.member("d4").stop()
		<-time.After(20 * slot) // wait until d4 no longer counts as present
		for i, source := range governors {
			w.setGovernor("CREATE TABLE ranks (id INTEGER PRIMARY KEY, names LIST) CLOSED;\n" + source)
			last := first.status().Election.Term + 2
			first.writeUntil("two terms end", func() bool { return first.status().Election.Term >= last })
			if info, err := first.repo.Network(t.Context()); err != nil || (len(info.Notices) == 0) != (i < 2) {
				t.Errorf("governor %d has the notices %q: %v", i, info.Notices, err)
			}
		}

		w.amend("governor=")
		first.writeUntilSeated("d0 d1 d2 d3")
		w.awaitSameHead()
	}, directory.Instant, directory.DPoS)
}

// TestGovernorIsVotedOutWithoutVotes removes a governor after all founders have lost their voting tokens in
// the Directory. The current delegates must keep their seats.
func TestGovernorIsVotedOutWithoutVotes(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newRecorded(t, directory.Instant)
		first := w.member("d0")
		first.call("d0", "council.choose", []string{"d4", "d0", "d1", "d2"})
		first.writeUntilSeated("d0 d1 d2 d4")
		for _, name := range w.names[:4] {
			must.Do(t, first.govern(directory.Change{Allot: &directory.Allotment{Name: name}}))
		}

		w.amend("governor=")
		first.submitFinal("d0", repotest.PutLine("without a governor", 1))
		if got := first.delegates(); got != "d0 d1 d2 d4" {
			t.Errorf("%s sit", got)
		}
	})
}

// TestFalseRollIsRefused has a delegate appoint itself in a block, and then inflate its own figures in a
// term's report. The other delegates must refuse both.
func TestFalseRollIsRefused(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newRecorded(t, directory.DPoS)
		first, bad := w.member("d0"), w.member("d3")
		first.writeUntil("a report", func() bool { return len(first.table("reports")) > 0 })

		bad.lies.setLie(func(x *blockDraft) { x.body = []dpos.Operation{{Kind: dpos.OpSeat, Key: x.by}} }, nil)
		done := make(chan error, 1)
		w.spawn(func() { done <- bad.callCouncil("choose", "[]") })
		must.Become(t, "a false appointment", func() bool { return bad.lies.lies() > 0 })
		first.submitFinal("d0", repotest.PutLine("after the appointment", 1))
		bad.lies.setLie(nil, nil)
		must.Do(t, <-done)
		if got := first.delegates(); got != "d0 d1 d2 d3" {
			t.Fatalf("%s sit", got)
		}

		must.Become(t, "the network rests", func() bool { return bad.status().Rests })
		must.Do(t, bad.node.awaitInLoop(t.Context(), func() {
			roll := *bad.node.head.roll
			roll.Ended = term.Report{Term: roll.Term, Records: []term.Record{{Key: bad.key.Public(), Originated: 1000}}}
			bad.node.head.roll = &roll
		}))
		height := bad.status().HeadHeight
		w.spawn(func() { done <- bad.callCouncil("choose", `["d3"]`) })
		must.Become(t, "a false report", func() bool { return bad.status().HeadHeight > height })
		first.submitFinal("d0", repotest.PutLine("after the report", 1))
		if first.hasRow("reports", "d3", "originated", "1000") || first.hasRow("ranks", "", "names", `["d3"]`) {
			t.Errorf("the others have accepted the report: %v", first.table("reports"))
		}
		bad.stop()
		<-done
	})
}

func TestOnlyAnElectionHasARider(t *testing.T) {
	b := &consensus.Block{Body: consensus.JoinBody([]byte("rider"), nil)}
	for name, err := range map[string]error{
		"an idle block":         new(Node).applyRider(b, &blockState{roll: &term.Roll{}}, nil),
		"a chain without terms": new(Node).applyRider(b, &blockState{}, &blockEffect{}),
	} {
		if !errors.Is(err, consensus.ErrInvalid) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestSnapshotCommitsToTheRoll checks that a snapshot is invalid if its election state has been altered. It
// tries snapshots of an ordinary block, of the start of an epoch, and of the genesis.
func TestSnapshotCommitsToTheRoll(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newRecorded(t, directory.Instant)
		first := w.member("d0")
		fetch := func(isOpening bool) (s *snapshot) {
			must.Become(t, "a snapshot with a roll", func() bool {
				var err error
				s, err = w.member("d1").node.fetchSnapshot(t.Context(), first.id)
				must.Do(t, err)
				return s.roll != nil && s.isOpening() == isOpening
			})
			return s
		}

		first.writeUntil("a report", func() bool { return len(first.table("reports")) > 0 })
		ordinary := fetch(false)
		w.amend("term_rounds=2")
		genesis := &snapshot{journalBase: journalBase{tree: w.first, roll: ordinary.roll}}
		for i, s := range []*snapshot{ordinary, fetch(true), genesis} {
			s.roll.Term++
			if err := s.check(w.protocol.Genesis()); !errors.Is(err, consensus.ErrInvalid) {
				t.Errorf("snapshot %d: %v", i, err)
			}
		}
	})
}
