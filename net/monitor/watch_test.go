package monitor

import (
	"log/slog"
	"slices"
	"strings"
	"testing"

	"aergo/consensus"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/net/replica"
	"aergo/ops/admin"
	"aergo/repo"
	"aergo/repo/key"
)

// A governor drops a delegate that was down for too long. The restarted node must tell its operator.
func TestSampleWarnsADismissedDelegate(t *testing.T) {
	world := repotest.NewWorld(t)
	r := world.Init("books", "ada")
	world.Change(r, repotest.Added("dee"))
	node := Node{Repo: r, Peers: func() []repo.NetworkPeer { return nil }}
	self := repotest.Key("dee").Public()
	for _, step := range []struct {
		name                               string
		sits, isRanked, hasResigned, warns bool
	}{
		{name: "never seated"},
		{name: "seated", sits: true, isRanked: true},
		{name: "dropped", warns: true},
		{name: "nominated again", isRanked: true},
		{name: "resigned", hasResigned: true},
	} {
		s := replica.Status{Self: self, IsSeated: step.sits, Election: &replica.Election{IsRanked: true}}
		s.Candidates = []consensus.Candidate{{Key: self, Resigned: step.hasResigned}}
		if step.sits {
			s.Seats = []consensus.Seat{{Key: self}}
		}
		if step.isRanked {
			s.Election.Ranking = []key.Public{self}
		}

		w, err := newWatcher(node, slog.New(slog.DiscardHandler)) // each step is a restart
		must.Do(t, err)
		health := admin.HealthOf(withNode(repo.NetworkInfo{}, w.sample(t.Context(), s, true).Info))
		warns := slices.ContainsFunc(health.Warnings, func(w admin.Warning) bool { return w.Code == "dismissed" })
		if warns != step.warns || strings.Contains(health.OwnFault("dee"), "aergo call stake.nominate") != step.warns {
			t.Errorf("%s: the health is %+v", step.name, health)
		}
	}
}
