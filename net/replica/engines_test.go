package replica

import (
	"testing"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/repo"
	"aergo/repo/object"
)

// TestEveryEngineAgreesThroughCrashesAndAJoin runs the same network with each engine that a Directory can
// name. All nodes accept submissions, a delegate executes calls, every node recovers from a crash, and
// another node joins.
func TestEveryEngineAgreesThroughCrashesAndAJoin(t *testing.T) {
	for _, engine := range directory.Engines() {
		t.Run(engine, func(t *testing.T) {
			withSimulatedTime(t, func(t *testing.T) {
				w := newWorldWithEngine(t, engine, 3)
				for _, name := range w.names {
					w.member(name).start()
				}
				for i, name := range w.names {
					w.member(name).submit("from " + name)
					w.awaitAgreement(2 + i)
				}
				rng, first := random.New(t), w.member("d0")
				must.Do(t, first.node.Do(t.Context(), first.repo, func(r *repo.Repo) error {
					_, err := r.CreateTag(t.Context(), "v1", "master", "")
					return err
				}))
				for i, name := range w.names {
					m := w.member(name)
					m.kill(rng)
					m.start()
					m.submit("from " + name + ", which was away")
					w.awaitAgreement(5 + i)
				}
				must.Become(t, "a certificate", func() bool {
					f, err := first.repo.Finality(t.Context())
					must.Do(t, err)
					return f != nil
				})
				w.join("late")
				w.names = append(w.names, "late")
				w.member("d1").submit("one more")
				w.awaitAgreement(8)
				w.checkIntact()
			})
		})
	}
}

// TestLeaderIsVotedOut elects another leader in a network with a single block producer.
func TestLeaderIsVotedOut(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newWorldWithEngine(t, directory.Solo, 3)
		for _, name := range w.names {
			w.member(name).start()
		}
		before, after := w.member("d0"), w.member("d1")
		must.Become(t, "the founder leads", func() bool { return before.node.Seated() && !after.node.Seated() })
		_, err := w.member("d2").node.Govern(t.Context(), before.repo, repo.DirectoryChange{
			As: "d0", Changes: []directory.Change{{Vote: &directory.Vote{Name: "d0", Stake: 100, For: "d1"}}},
		})
		must.Do(t, err)
		must.Become(t, "another one leads", func() bool { return !before.node.Seated() && after.node.Seated() })
		before.stop()
		after.submit("without the founder")
		must.Become(t, "the others go on", func() bool { return after.rows() == 2 && w.member("d2").rows() == 2 })
		before.start()
		w.awaitAgreement(2)
		s, err := before.node.Status(t.Context())
		must.Do(t, err)
		if len(s.Seats) != 1 || s.Seats[0].Key != after.key.Public() || s.Handover {
			t.Errorf("the founder sees %+v", s.View)
		}
		var shown object.Hash
		must.Become(t, "the change of delegates is certified", func() bool {
			f, err := w.member("d2").repo.Finality(t.Context())
			must.Do(t, err)
			if f != nil {
				shown = f.Last.Certificate.Delegates
			}
			return f != nil && len(f.Changes) == 1
		})
		if shown == w.protocol.Genesis().Delegates {
			t.Error("the founder has certified what another one has made")
		}
		w.checkIntact()
	})
}
