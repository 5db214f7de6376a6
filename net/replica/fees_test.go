package replica

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"aergo/consensus/directory"
	"aergo/contract/templates"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/governance"
	"aergo/repo"
	"aergo/table/value"
)

// newTreasury starts four delegates and installs the contracts treasury, stake and governor, without making
// the governor active. It mints tokens for d0 and for the given users. Anyone may write, including the
// identity "poor", which has no tokens.
func newTreasury(t testing.TB, engine string, users ...string) *world {
	t.Helper()
	changes := []directory.Change{repotest.Granted(directory.Anyone, "*", directory.Write), repotest.Added("poor")}
	for _, name := range users {
		changes = append(changes, repotest.Added(name))
	}
	w := newWorldWithEngine(t, engine, 4, changes...)
	w.ring = repotest.Keyring(t, append(append([]string{"poor"}, w.names...), users...)...)
	for _, name := range w.names {
		w.member(name).start()
	}
	must.Become(t, "the founder has a seat", w.member("d0").node.Seated)

	must.Do(t, w.member("d0").commit(func(r *repo.Repo) error {
		for _, name := range []string{"treasury", "stake", "governor"} {
			source, _ := templates.Source(name, name)
			if _, err := r.SetContract(t.Context(), name, []byte(source)); err != nil {
				return err
			}
		}
		var mints []string
		for _, name := range append([]string{"d0"}, users...) {
			mints = append(mints, fmt.Sprintf(`{"call":"treasury.mint","args":[%q,1000000000]}`, name))
		}
		repotest.Apply(t, r, mints...)
		return nil
	}))
	return w
}

func (m *member) balance(holder string) uint64 {
	n, _ := strconv.ParseUint(repotest.Field(m.w.t, m.repo, "treasury_balances", holder, "balance"), 10, 64) // 0 without a row
	return n
}

func TestFeesOnWholeNodes(t *testing.T) {
	for _, engine := range []string{directory.DPoS, directory.Instant} {
		t.Run(engine, func(t *testing.T) {
			withSimulatedTime(t, func(t *testing.T) {
				ctx, w := t.Context(), newTreasury(t, engine, "ann")
				w.amend("governor=governor", "term_rounds=1")
				w.awaitSameHead()
				first, other := w.member("d0"), w.member("d2")
				pays := func(what string, do func()) {
					before := first.balance("ann")
					do()
					must.Become(t, "a fee for "+what, func() bool { return first.balance("ann") < before })
					w.awaitSameHead()
				}

				pays("a submission", func() { other.submitFinal("ann", repotest.PutLine("submitted", 1)) })
				pays("a transaction", func() {
					_, err := other.node.Commit(ctx, "master", 0, other.signLines("ann", repotest.PutLine("committed", 1)))
					must.Do(t, err)
				})
				_, err := other.node.Commit(ctx, "master", 0, other.signLines("poor", repotest.PutLine("free", 1)))
				if !errors.Is(err, governance.ErrFunds) {
					t.Errorf("a transaction without funds: %v", err)
				}
				pays("a push", func() {
					clone := other.clone("ann")
					repotest.Put(t, clone, "pushed", "n", 1)
					must.Do(t, other.push(clone))
				})
				_, err = other.repo.SubmitLines(ctx, strings.NewReader(repotest.PutLine("free", 1)),
					repo.SubmitRequest{As: "poor", Wait: repo.UntilNow})
				if !errors.Is(err, governance.ErrFunds) {
					t.Errorf("a submission without funds: %v", err)
				}
				name := directory.Change{Name: &directory.Name{Name: "stock", Addresses: []string{"host:1"}}}
				_, err = other.node.Govern(ctx, other.repo, repo.DirectoryChange{As: "poor", Changes: []directory.Change{name}})
				if !errors.Is(err, governance.ErrFunds) {
					t.Errorf("a change of the Directory without funds: %v", err)
				}

				first.writeUntil("the fees of a term", func() bool { return len(first.table("treasury_terms")) > 1 })
				req := repo.CallRequest{DryRun: true}
				req.Contract, req.Function = "treasury", "check_supply"
				out, err := first.repo.Call(ctx, req)
				if holds, _ := value.AsBool(out.Result); err != nil || !holds {
					t.Errorf("the supply does not add up: %v", err)
				}

				w.amend("governor=")
				other.submitFinal("poor", repotest.PutLine("free", 1))
			})
		})
	}
}
