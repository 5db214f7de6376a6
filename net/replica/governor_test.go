package replica

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"aergo/consensus/directory"
	"aergo/consensus/directorytree"
	"aergo/contract/templates"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/net/statemachine"
	"aergo/ops/governance"
	"aergo/repo"
)

// commit runs fn and commits its changes as d0, during the member's turn to make a block.
func (m *member) commit(fn func(r *repo.Repo) error) error {
	ctx := m.w.t.Context()
	opts := m.options()
	opts.Identity = "d0"
	by, err := m.repo.As(ctx, opts)
	must.Do(m.w.t, err)

	return m.node.Do(ctx, by, func(r *repo.Repo) error {
		if err := fn(r); err != nil {
			return err
		}
		_, err := r.Commit(ctx, repo.CommitRequest{Message: "Govern"})
		return err
	})
}

// setGovernor sets the contract council in d0's turn.
func (w *world) setGovernor(source string) {
	w.t.Helper()
	must.Do(w.t, w.member("d0").commit(func(r *repo.Repo) error {
		_, err := r.SetContract(w.t.Context(), "council", []byte(source))
		return err
	}))
}

// callCouncil calls a function of the contract council during the member's turn to make a block.
func (m *member) callCouncil(function string, words ...string) error {
	return m.commit(func(r *repo.Repo) error {
		req := repo.CallRequest{Words: words}
		req.Contract, req.Function = "council", function
		_, err := r.Call(m.w.t.Context(), req)
		return err
	})
}

// newCouncil starts a network of three delegates whose governor is the contract template council.
func newCouncil(t *testing.T, engine string) *world {
	t.Helper()
	w := newGoverned(t, engine, 3)
	source, _ := templates.Source("council", "council")
	must.Become(t, "the founder has a seat", w.member("d0").node.Seated)
	w.setGovernor(source)
	w.amend("governor=council")
	return w
}

// head returns the height and the producer of the member's newest final block on master.
func (m *member) head() (height uint64, producer string) {
	b, err := m.repo.Resolve(m.w.t.Context(), "master")
	must.Do(m.w.t, err)
	l, err := m.repo.Inside().Ledger(m.w.t.Context())
	must.Do(m.w.t, err)
	block, err := l.Block(m.w.t.Context(), b.ID)
	must.Do(m.w.t, err)
	return block.Height, block.Producer.Name
}

// TestGovernorNamesProducers has the governor contract assign heights to delegates, and checks who produces
// each block. It runs with every engine in which delegates take turns.
func TestGovernorNamesProducers(t *testing.T) {
	for _, engine := range directory.Engines() {
		if (directory.Network{Engine: engine}).HasLeader() {
			continue
		}
		t.Run(engine, func(t *testing.T) {
			withSimulatedTime(t, func(t *testing.T) {
				w := newCouncil(t, engine)
				first, turns := w.member("d0"), []string{"d2", "d2", "d1"}
				height, _ := first.head()
				for i, name := range turns {
					must.Do(t, first.callCouncil("assign", fmt.Sprint(int(height)+len(turns)+1+i), name))
				}

				if err := first.callCouncil("prefer", "d0", "1"); !errors.Is(err, governance.ErrDenied) {
					t.Errorf("in the turn of another: %v", err)
				}
				if s, err := first.node.Status(t.Context()); err != nil || !slices.Equal(s.Producers, turns[:1]) {
					t.Errorf("the status names the producers %v: %v", s.Producers, err)
				}
				first.wantBlockRefused()
				must.Do(t, first.node.Do(t.Context(), first.repo, func(r *repo.Repo) error { // tags are not restricted
					_, err := r.CreateTag(t.Context(), "meanwhile", "master", "")
					return err
				}))

				for i, want := range turns {
					first.submit(fmt.Sprint("row ", i))
					w.awaitAgreement(2 + i)
					if _, got := first.head(); got != want {
						t.Errorf("%s has made block %d, want %s", got, i, want)
					}
				}
			})
		})
	}
}

// wantBlockRefused makes a block on master that the governor does not allow the member to produce, and checks
// that every node refuses it.
func (m *member) wantBlockRefused() {
	t, machine := m.w.t, m.node.opts.Repo
	before, err := machine.Tree(t.Context())
	must.Do(t, err)
	own, err := machine.Sandbox(t.Context(), before)
	must.Do(t, err)

	next := before
	_, err = own.Execute(t.Context(), m.repo, func(r *repo.Repo) error {
		repotest.Put(t, r, "against the contract", "n", 1)
		b, err := r.Inside().Refs.Branch(t.Context(), "master")
		change := directorytree.Change{}
		change.Branches = append(change.Branches, b)
		next = before.With(change)
		return err
	})
	must.Do(t, err)

	for _, name := range m.w.names {
		other := m.w.member(name).node.opts.Repo
		must.Become(t, name+" has the parent", func() bool {
			tree, err := other.Tree(t.Context())
			return err == nil && tree.Hash() == before.Hash()
		})
		sandbox, err := other.Sandbox(t.Context(), before)
		must.Do(t, err)
		err = sandbox.ProcessProposal(t.Context(), next, m.key.Public(), repo.AsRemote(m.repo).Objects())
		if !errors.Is(err, directorytree.ErrInvalid) || !errors.Is(err, governance.ErrDenied) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestGovernorOrdersPreferredSubmissionFirst has the contract put the later of two waiting submissions first.
func TestGovernorOrdersPreferredSubmissionFirst(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newCouncil(t, directory.Solo)
		leader := w.member("d0")
		must.Do(t, leader.callCouncil("prefer", "d2", "5"))

		// Queue both submissions at the stopped leader, because submissions relayed by other nodes could
		// arrive in different turns.
		leader.stop()
		stopped, err := repo.Open(leader.disk, leader.options())
		must.Do(t, err)
		rest := (statemachine.Machine{Repo: stopped}).SuspendSealing()
		for n, author := range []string{"d1", "d2"} {
			_, err := stopped.SubmitLines(t.Context(), strings.NewReader(repotest.PutLine(author, n)),
				repo.SubmitRequest{As: author, Branch: "master", Wait: repo.UntilNow})
			must.Do(t, err)
		}
		rest()
		must.Do(t, stopped.Close())
		leader.start()
		w.awaitAgreement(3)

		l, err := leader.repo.Inside().Ledger(t.Context())
		must.Do(t, err)
		b, err := leader.repo.Resolve(t.Context(), "master")
		must.Do(t, err)
		block, err := l.Block(t.Context(), b.ID)
		must.Do(t, err)
		body, err := l.Body(t.Context(), block)
		must.Do(t, err)

		var authors []string
		for _, e := range body.Entries {
			batch, err := l.Batch(t.Context(), e.Batch)
			must.Do(t, err)
			authors = append(authors, batch.Author.Name)
		}
		if !slices.Equal(authors, []string{"d2", "d1"}) {
			t.Errorf("the block has the batches of %v", authors)
		}
	})
}

func TestAnOpenGovernorIsNotProposed(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newGoverned(t, directory.Solo, 1)
		settings := []directory.Setting{{Name: directory.SettingGovernor, Value: "council"}}
		err := w.member("d0").govern(directory.Change{Propose: &directory.Amendment{Settings: settings, Until: math.MaxInt64}})
		if !errors.Is(err, governance.ErrOpenGovernor) {
			t.Errorf("got %v, want ErrOpenGovernor", err)
		}
	})
}
