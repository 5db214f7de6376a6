package replica

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/go-git/go-billy/v5/util"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
)

// kill crashes a node. Its disk keeps all synced data and a random part of the rest.
func (m *member) kill(rng *rand.Rand) {
	m.disk.Crash()
	m.w.mu.Lock()
	m.node = nil
	m.w.mu.Unlock()
	m.cancel()
	if err := <-m.ended; err != nil && !errors.Is(err, faultfs.ErrCrashed) {
		m.w.t.Errorf("%s: %v", m.name, err)
	}
	_ = m.repo.Close() // fails, since the disk has crashed
	m.disk = m.disk.CrashClone(rng)
}

// TestNodesSurviveCrashes crashes a node repeatedly.
func TestNodesSurviveCrashes(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) { crashNode(t, *crashes) })
}

// crashNode crashes one of four nodes at random writes while rows are being submitted. The node must never
// contradict its earlier votes after a restart, and in the end it must have the same head as the other nodes.
func crashNode(t *testing.T, crashes int) {
	rng := random.New(t)
	w := newWorld(t, 4)
	m := w.member("d2")
	m.compactBytes = 4 << 10 // condense the journal very often
	w.startAll()
	rows := 1
	for i := range crashes {
		at := m.disk.Ops() + rng.IntN(200)
		m.disk.SetPlan(faultfs.CrashAt(at))
		must.Become(t, fmt.Sprintf("crash %d, at write %d", i, at), func() bool {
			if w.member("d0").rows() == rows {
				rows++
				w.member("d1").submit(fmt.Sprintf("row %d", rows))
			}
			return m.disk.Ops() > at
		})
		m.kill(rng)
		m.start()
	}
	w.awaitAgreement(rows)
	must.Become(t, "it takes part again", func() bool { return m.node.Seated() })
	m.submit("after all that")
	w.awaitAgreement(rows + 1)
	w.checkIntact()
}

// TestNodeSurvivesLostFilesButStopsOnDamagedJournal restarts nodes without their journal, with an old backup
// of the repository, and with corrupt files.
func TestNodeSurvivesLostFilesButStopsOnDamagedJournal(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newWorld(t, 4)
		w.startAll()
		w.member("d0").submit("one")
		w.awaitAgreement(2)
		m := w.member("d2")
		m.compactBytes = 4 << 10
		m.stop()
		copied := m.disk.Clone()
		m.start()
		for i := range 3 {
			m.submit(fmt.Sprintf("later %d", i))
			w.awaitAgreement(3 + i)
		}

		t.Log("the journal is there, and the repository is older")
		m.stop()
		now := m.read(journalFile)
		m.disk = copied
		m.write(journalFile, now)
		m.start()
		m.wantParticipates("from an old copy", 6)

		t.Log("the repository is there, and the journal is lost")
		m.stop()
		must.Do(t, m.disk.Remove("network/"+journalFile))
		m.journalLost = true
		m.start()
		m.wantParticipates("without a journal", 7)

		t.Log("what others join by is damaged")
		m.stop()
		m.write(snapshotFile, []byte("damaged"))
		m.start()
		m.wantParticipates("without a snapshot", 8)
		w.checkIntact()

		t.Log("the journal is damaged")
		m.stop()
		now = m.read(journalFile)
		now[20] ^= 1
		m.write(journalFile, now)
		m.start()
		err := <-m.ended
		if !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), "/network/"+journalFile) {
			t.Errorf("%v", err)
		}
		m.ended <- nil
	})
}

// read returns the content of a file in the node's network folder.
func (m *member) read(name string) []byte {
	m.w.t.Helper()
	data, err := util.ReadFile(m.disk, "network/"+name)
	must.Do(m.w.t, err)
	return data
}

func (m *member) write(name string, data []byte) {
	m.w.t.Helper()
	must.Do(m.w.t, util.WriteFile(m.disk, "network/"+name, data, 0o600))
}

// wantParticipates waits until a restarted node has its seat again, and submits a row with the key k. It then
// waits until all nodes have the given number of rows, and this node has a proof that its head is final.
func (m *member) wantParticipates(k string, rows int) {
	t := m.w.t
	t.Helper()
	must.Become(t, "it has its seat", func() bool { return m.node.Seated() })
	m.submit(k)
	m.w.awaitAgreement(rows)
	now, err := m.repo.Resolve(t.Context(), "master")
	must.Do(t, err)
	must.Become(t, "it shows that this is final", func() bool {
		f, err := m.repo.Finality(t.Context())
		must.Do(t, err)
		if f == nil {
			return false
		}
		shown, _ := f.Tree.Branch("master")
		return shown.Head == now.ID
	})
}
