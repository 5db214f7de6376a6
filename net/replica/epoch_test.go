package replica

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"aergo/consensus/directory"
	"aergo/consensus/directorytree"
	"aergo/consensus/lightclient"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/repo"
)

// newGoverned founds and starts a network in which anyone may write, so that its delegates can propose
// amendments and vote on them.
func newGoverned(t *testing.T, engine string, n int) *world {
	t.Helper()
	w := newWorldWithEngine(t, engine, n, directory.Change{Grant: &directory.Grant{Subject: directory.Anyone, Pattern: "*",
		May: directory.Write}})
	for _, name := range w.names {
		w.member(name).start()
	}
	return w
}

// govern changes the Directory, signing as the member.
func (m *member) govern(c directory.Change) error {
	_, err := m.node.Govern(m.w.t.Context(), m.repo, repo.DirectoryChange{As: m.name, Changes: []directory.Change{c}})
	return err
}

// directory returns the member's final Directory.
func (m *member) directory() repo.DirectoryInfo {
	d, err := m.repo.Directory(m.w.t.Context())
	must.Do(m.w.t, err)
	return d
}

// propose has d0 propose an amendment of the settings that takes effect at the height at, and returns the
// amendment's number.
func (w *world) propose(at uint64, settings ...string) uint64 {
	w.t.Helper()
	p := &directory.Amendment{At: at, Until: math.MaxInt64}
	for _, text := range settings {
		s, err := directory.ParseSetting(text)
		must.Do(w.t, err)
		p.Settings = append(p.Settings, s)
	}
	must.Do(w.t, w.member("d0").govern(directory.Change{Propose: p}))
	return uint64(len(w.member("d0").directory().Amendments))
}

// adopt has just enough other delegates vote for an amendment that d0 proposed.
func (w *world) adopt(number uint64) {
	w.t.Helper()
	a := w.member("d0").directory().Amendments[number-1]
	for _, name := range slices.DeleteFunc(slices.Clone(a.Voters), func(name string) bool { return name == "d0" })[:a.Needs()-len(a.Yes)] {
		m := w.member(name)
		must.Become(w.t, name+" knows of it", func() bool { return len(m.directory().Amendments) >= int(number) })
		must.Do(w.t, m.govern(directory.Change{Ballot: &directory.Ballot{Number: number, Yes: true}}))
	}
}

// amend proposes and adopts settings with immediate effect, and waits until they are in force at all running
// nodes.
func (w *world) amend(settings ...string) {
	w.t.Helper()
	number := w.propose(0, settings...)
	w.adopt(number)
	w.awaitEpoch(number)
}

func (w *world) awaitEpoch(number uint64) {
	w.t.Helper()
	for _, name := range w.names {
		if m := w.member(name); m.node != nil {
			must.Become(w.t, fmt.Sprintf("amendment %d is in force at %s", number, name), func() bool {
				all := m.directory().Amendments
				return len(all) >= int(number) && all[number-1].Enacted != 0 && m.node.rules.Load().amended == all[number-1].Enacted
			})
		}
	}
}

// awaitProof waits until the member has a finality proof for its head, and returns the proof after verifying
// it as a light client that trusts only the founding delegates.
func (m *member) awaitProof() *lightclient.Finality {
	t := m.w.t
	t.Helper()

	var f *lightclient.Finality
	must.Become(t, m.name+" proves its head", func() bool {
		// An election can still move the head, and a node keeps only its newest proof.
		head, err := m.repo.Resolve(t.Context(), "master")
		must.Do(t, err)
		f, err = m.repo.Finality(t.Context())
		must.Do(t, err)
		if f == nil {
			return false
		}
		b, _ := f.Tree.Branch("master")
		return b.Head == head.ID
	})
	founded := m.w.protocol.Genesis()
	_, err := f.Verify(lightclient.Trust{Lineage: founded.Lineage, Delegates: founded.Delegates})
	must.Do(t, err)
	return f
}

// TestChangeAtAHeight adopts an amendment that reduces the number of seats at a later height. One node is
// offline when it takes effect, and the other nodes crash afterwards.
func TestChangeAtAHeight(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newGoverned(t, directory.DPoS, 4)
		first, away := w.member("d0"), w.member("d3")
		must.Do(t, first.govern(directory.Change{Allot: &directory.Allotment{Name: "d3", Amount: 1}}))
		number := w.propose(3, "seats=3")
		w.adopt(number)

		first.submit("at height 2")
		w.awaitAgreement(2)
		if n := first.directory().Network; n.Seats != 4 {
			t.Fatalf("below the height it has %d seats", n.Seats)
		}
		away.stop()
		first.submit("at height 3")
		w.awaitEpoch(number)

		rng := random.New(t)
		for _, name := range w.names[:3] {
			w.member(name).kill(rng)
			w.member(name).start()
		}
		away.start()
		w.awaitAgreement(3)
		w.awaitEpoch(number)
		away.awaitProof()

		away.submit("from the node that has lost its seat")
		w.awaitAgreement(4)
		if f := away.awaitProof(); len(f.Last.Keys) != 3 || away.node.Seated() {
			t.Errorf("%d delegates have certified it", len(f.Last.Keys))
		}
		w.checkIntact()
	})
}

// TestCrashesDuringAChange crashes nodes repeatedly between the last vote for an amendment and the start of
// the next epoch.
func TestCrashesDuringAChange(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) { crashDuringChanges(t, 1) })
}

func crashDuringChanges(t *testing.T, changes int) {
	w, rng, engines := newGoverned(t, directory.DPoS, 4), random.New(t), directory.Engines()
	for i := range changes {
		number := w.propose(0, "engine="+engines[rng.IntN(len(engines))])
		w.adopt(number)
		for range 6 {
			<-time.After(time.Duration(rng.IntN(3*slotMillis)) * time.Millisecond)
			m := w.member(w.names[rng.IntN(len(w.names))])
			m.kill(rng)
			m.start()
		}

		w.awaitEpoch(number)
		w.member("d2").submit(fmt.Sprint("after change ", number))
		w.awaitAgreement(2 + i)
	}
	for _, name := range w.names {
		w.member(name).awaitProof()
	}
	w.checkIntact()
}

// TestUnknownChangeStops adopts a setting that no node supports. Each node must stop at the amendment's
// height with an error that gives the reason, and must stop again after a restart.
func TestUnknownChangeStops(t *testing.T) {
	for _, setting := range []string{"engine=later", "colour=blue"} {
		t.Run(setting, func(t *testing.T) {
			withSimulatedTime(t, func(t *testing.T) {
				w := newGoverned(t, directory.DPoS, 2)
				w.adopt(w.propose(2, setting))
				w.member("d0").submit("the last row")

				for _, name := range []string{"d0", "d1", "d1"} {
					m := w.member(name)
					if m.node == nil {
						m.start()
					}
					err := <-m.ended
					if !errors.Is(err, directory.ErrUnknownSetting) || !strings.Contains(err.Error(), "adopted change 1") || m.rows() != 2 {
						t.Errorf("%s ends with %d rows: %v", name, m.rows(), err)
					}
					m.ended <- nil
					if name == "d1" {
						m.stop()
					}
				}
			})
		})
	}
}

// TestNobodyEnactsEarly checks that a delegate cannot enact an amendment before it is due, whether it submits
// the enactment to a node, proposes it in a block or broadcasts it.
func TestNobodyEnactsEarly(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newGoverned(t, directory.DPoS, 2)
		w.adopt(w.propose(100, "seats=5"))
		m := w.member("d1")
		early := repo.DirectoryChange{As: "d1", Changes: []directory.Change{{Enact: 1}}}
		signed, err := m.repo.SignDirectory(t.Context(), early)
		must.Do(t, err)

		if _, err := m.node.GovernSigned(t.Context(), signed); !errors.Is(err, repo.ErrNotPermitted) {
			t.Errorf("sent to a node: %v", err)
		}

		machine := m.node.opts.Repo
		tree, err := machine.Tree(t.Context())
		must.Do(t, err)
		own, err := machine.Sandbox(t.Context(), tree)
		must.Do(t, err)
		next, err := own.Enact(t.Context(), 1)
		must.Do(t, err)
		must.Do(t, own.MoveTo(t.Context(), tree))
		err = own.ProcessProposal(t.Context(), next, m.key.Public(), repo.AsRemote(m.repo).Objects())
		if !errors.Is(err, directorytree.ErrInvalid) || !strings.Contains(err.Error(), "none is due") {
			t.Errorf("in its own turn: %v", err)
		}

		m.node.broadcastSubmissions([]repo.Submission{signed})
		m.submit("it goes on")
		w.awaitAgreement(2)
		if n := m.directory().Network; n.Seats != 2 {
			t.Errorf("%d seats", n.Seats)
		}
	})
}

// TestVoteAfterExpiryIsRefused lets a proposed amendment expire. A vote that was signed before the deadline
// but arrives after it must be refused.
func TestVoteAfterExpiryIsRefused(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newGoverned(t, directory.Instant, 2)
		first, until := w.member("d0"), time.Now().Add(2*time.Second)
		p := &directory.Amendment{Settings: []directory.Setting{{Name: directory.SettingSeats, Value: "5"}}, Until: uint64(until.UnixMilli())}
		must.Do(t, first.govern(directory.Change{Propose: p}))
		yes := directory.Change{Ballot: &directory.Ballot{Number: 1, Yes: true}}
		signed, err := first.repo.SignDirectory(t.Context(), repo.DirectoryChange{As: "d1", Changes: []directory.Change{yes}})
		must.Do(t, err)

		<-time.After(time.Until(until) + time.Millisecond)
		if _, err := first.node.GovernSigned(t.Context(), signed); !errors.Is(err, directory.ErrInvalid) {
			t.Errorf("a late vote: %v", err)
		}
		if a := first.directory().Amendments[0]; a.Stage(uint64(time.Now().UnixMilli())) != directory.Expired {
			t.Errorf("it is %+v", a)
		}
	})
}
