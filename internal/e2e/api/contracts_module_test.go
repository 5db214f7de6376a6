package api_test

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"aergo/internal/test/modules"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/ops/contracts"
	"aergo/ops/edit"
	"aergo/repo"
	"aergo/table"
	"aergo/table/value"
)

// newModuleRepo creates a repository in which module is installed as the contract "a".
func newModuleRepo(t *testing.T, w *repotest.World, module string) *repo.Repo {
	t.Helper()
	r := w.Init("firm", "ada")
	_, err := r.SetContract(t.Context(), "a", []byte(module))
	must.Do(t, err)
	repotest.Commit(t, r, "A module")
	return r
}

// callModule calls a function of the module, and returns its answer.
func callModule(t *testing.T, r *repo.Repo, function, message string) string {
	t.Helper()
	done, err := r.Call(t.Context(), repo.CallRequest{Call: table.Call{Contract: "a", Function: function}, Words: []string{message}})
	must.Do(t, err)
	text, _ := value.AsText(done.Result)
	return string(text)
}

func wantAnswer(t *testing.T, r *repo.Repo, message, want string) {
	t.Helper()
	if got := callModule(t, r, "query", message); got != want {
		t.Errorf("%s answers %q, want %q", message, got, want)
	}
}

// Module calls that touch disjoint keys get access lists and run in parallel, even if they scan ranges.
func TestCallsOfAModuleRunInParallel(t *testing.T) {
	t.Parallel()
	w := repotest.NewWorld(t)
	r := newModuleRepo(t, w, modules.Puppet)
	repotest.Apply(t, r, numberedLines(`{"call":"a.execute","args":["inc #/n;back #/a #/z;keep #/seen"]}`, 0, staff)...)
	repotest.Commit(t, r, "Strangers")
	wantAccessLists(t, r, staff)
	other := w.Clone("firm", "other", "bob")
	repotest.Sound(t, other)
	wantAnswer(t, other, "get 17/seen", "17/n=x,")
}

// A merge runs module calls again, excludes the calls that are then refused, and still merges edits of other
// tables cell by cell.
func TestCallsOfAModuleMerge(t *testing.T) {
	t.Parallel()
	r := newModuleRepo(t, repotest.NewWorld(t), modules.Puppet)
	_, err := r.SetContract(t.Context(), "seats", []byte(`CREATE TABLE seats (id INTEGER PRIMARY KEY) CLOSED;
		CREATE FUNCTION take(seat INTEGER) AS INSERT INTO seats (id) VALUES (seat); END;`))
	must.Do(t, err)
	repotest.Put(t, r, "x", "ours", 0)
	booking := "inc booked;" + modules.Send(modules.Execute("seats", `{"take":{"seat":1}}`, "never", ""))

	repotest.CheckoutNew(t, r, "side")
	callModule(t, r, "execute", "inc n")
	callModule(t, r, "execute", booking)
	repotest.Put(t, r, "x", "theirs", 1)
	repotest.Checkout(t, r, "master")
	callModule(t, r, "execute", "inc n")
	callModule(t, r, "execute", booking)
	repotest.Put(t, r, "x", "ours", 2)

	merged, err := r.Merge(t.Context(), repo.MergeRequest{Source: "side"})
	must.Do(t, err)
	if len(merged.Excluded) != 1 {
		t.Errorf("the merge leaves out %+v", merged.Excluded)
	}
	wantAnswer(t, r, "get n;get booked", "xxx")
	repotest.WantField(t, r, "x", "theirs", "1")
	repotest.WantField(t, r, "x", "ours", "2")
	repotest.Sound(t, r)
}

func TestAModuleIsMigratedOnce(t *testing.T) {
	t.Parallel()
	r := newModuleRepo(t, repotest.NewWorld(t), modules.Puppet)
	set := func(module, message string) error {
		_, err := r.SetContractWith(t.Context(), "a", []byte(module), message)
		return err
	}
	second := modules.Version(modules.Puppet, "2")
	if err := set(second, "fail too old"); !errors.Is(err, edit.ErrRefused) {
		t.Fatalf("a migration that is refused: %v", err)
	}
	if err := set(modules.Puppet, "inc n"); !errors.Is(err, contracts.ErrArguments) {
		t.Fatalf("a message for nothing: %v", err)
	}

	repotest.CheckoutNew(t, r, "side")
	must.Do(t, set(second, "inc n"))
	repotest.Commit(t, r, "Theirs")
	repotest.Checkout(t, r, "master")
	must.Do(t, set(second, "inc n"))
	repotest.Commit(t, r, "Ours")
	_, err := r.Merge(t.Context(), repo.MergeRequest{Source: "side"})
	must.Do(t, err)
	wantAnswer(t, r, "get n", "x")

	must.Do(t, set(modules.Puppet, "inc n"))
	wantAnswer(t, r, "get n", "xx")
	repotest.Commit(t, r, "Back")
	repotest.Sound(t, r)
}

// A module that is larger than a row is stored whole, and comes back when its replacement is reverted.
func TestALargeModule(t *testing.T) {
	t.Parallel()
	noise, rng := make([]byte, 800_000), random.New(t)
	for i := range noise {
		noise[i] = 'a' + byte(rng.UintN(8))
	}
	large := modules.Version(modules.Puppet, string(noise))
	w := repotest.NewWorld(t)
	r := newModuleRepo(t, w, large)
	callModule(t, r, "execute", "inc n")
	repotest.Commit(t, r, "A call")
	_, err := r.SetContract(t.Context(), "a", []byte(modules.Puppet))
	must.Do(t, err)
	repotest.Commit(t, r, "A small one")
	_, err = r.Revert(t.Context(), "HEAD", "")
	must.Do(t, err)

	other := w.Clone("firm", "other", "bob")
	wantAnswer(t, other, "get n", "x")
	if c, err := other.Contract(t.Context(), "a", ""); err != nil || string(c.Source) != large {
		t.Errorf("a clone has %d bytes of it: %v", len(c.Source), err)
	}
}

// A module's range scans must agree with a sorted map, whether the keys are committed, uncommitted, or
// changed by the scanning call itself.
func TestScansOfAModuleAgreeWithAMap(t *testing.T) {
	t.Parallel()
	r, rng, model := newModuleRepo(t, repotest.NewWorld(t), modules.Puppet), random.New(t), map[string]int{}
	key := func() (k string) {
		for range 1 + rng.IntN(3) {
			k += []string{"\x01", "%", "&", "a", "}", "~", "é"}[rng.IntN(7)]
		}
		return k
	}

	for round := range 60 {
		var commands []string
		var want strings.Builder
		for range 12 {
			switch k, other := key(), key(); rng.IntN(4) {
			case 0:
				delete(model, k)
				commands = append(commands, "del "+k)
			case 1:
				found, way := slices.Sorted(maps.Keys(model)), "up"
				if rng.IntN(2) == 0 {
					slices.Reverse(found)
					way = "back"
				}
				for _, f := range slices.DeleteFunc(found, func(f string) bool { return f < k || f >= other }) {
					fmt.Fprintf(&want, "%s=%d,", f, model[f])
				}
				commands = append(commands, way+" "+k+" "+other)
			default:
				model[k] = round
				commands = append(commands, fmt.Sprint("put ", k, " ", round))
			}
		}
		if got := callModule(t, r, "execute", strings.Join(commands, ";")); got != want.String() {
			t.Fatalf("%q finds %q, want %q", commands, got, want.String())
		}
		if round%6 == 5 {
			repotest.Commit(t, r, "Some rounds")
		}
	}
	repotest.Sound(t, r)
}
