package api_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/ref"
	"aergo/table"
	"aergo/table/value"
)

// setBell installs the given version of the contract bell, whose function ring emits two events with its
// argument.
func setBell(t *testing.T, r *repo.Repo, version int) {
	t.Helper()
	_, err := r.SetContract(t.Context(), "bell", fmt.Appendf(nil, `
CREATE FUNCTION ring(n INTEGER) AS
  REQUIRE n <> -%d ELSE 'not this one';
  EMIT ding(n);
  EMIT dong(n);
END;`, version))
	must.Do(t, err)
}

// ring calls bell.ring with n, and returns the emitted events as text.
func ring(t *testing.T, r *repo.Repo, n int) (emitted []string) {
	t.Helper()
	did, err := r.Call(t.Context(), repo.CallRequest{Call: table.Call{Contract: "bell", Function: "ring", Args: [][]byte{number(n)}}})
	must.Do(t, err)
	for _, e := range did.Events {
		emitted = append(emitted, eventText(e))
	}
	return emitted
}

func eventText(e repo.Event) string { return e.Name + string(value.AppendPlain(nil, e.Values[0])) }

// eventsAfter returns the events after a position, and the position of each.
func eventsAfter(t *testing.T, r *repo.Repo, place string) (emitted, positions []string) {
	t.Helper()
	must.Do(t, r.Events(t.Context(), repo.EventsRequest{After: place}, func(e repo.TracedEvent) error {
		emitted, positions = append(emitted, eventText(e.Event)), append(positions, e.Place)
		return nil
	}))
	return emitted, positions
}

// TestEventsLeaveOutNone builds a random history and compares the listed events with the events that the
// calls emitted. It lists them all at once, from a random position, and one at a time as a follower of the
// branch would.
func TestEventsLeaveOutNone(t *testing.T) {
	t.Parallel()
	rng, r, ctx := random.New(t), repotest.New(t), t.Context()
	var emitted, followed []string
	n, version, place := 0, 1, ""
	rings := func() {
		for range 1 + rng.IntN(2) {
			n++
			emitted = append(emitted, ring(t, r, n)...)
		}
		repotest.Commit(t, r, "Rings")
	}
	aside := func(round int) ref.Name {
		name := ref.Name(fmt.Sprint("side", round))
		repotest.CheckoutNew(t, r, name)
		rings()
		repotest.Checkout(t, r, "master")
		return name
	}
	merge := func(source ref.Name) {
		_, err := r.Merge(ctx, repo.MergeRequest{Source: string(source)})
		must.Do(t, err)
	}
	follow := func(most int) {
		for range most {
			next, positions := eventsAfter(t, r, place)
			if len(next) == 0 {
				return
			}
			followed, place = append(followed, next[0]), positions[0]
		}
	}

	setBell(t, r, version)
	rings() // these calls share the block that sets the first contract
	for round, kind := range slices.Concat(rng.Perm(5), rng.Perm(5)) {
		switch kind {
		case 0: // a merge
			side := aside(round)
			rings()
			merge(side)
		case 1: // a replay that signs the calls again
			side := aside(round)
			version++
			setBell(t, r, version)
			repotest.Commit(t, r, "Mended")
			merge(side)
			_, err := r.ReplayExcluded(ctx, "", "")
			must.Do(t, err)
		case 2: // a period without any contract
			_, err := r.Apply(ctx, "del", [][]table.Spec{{{Code: table.Del, Table: "aergo.contracts", Key: repotest.RowKey("bell")}}})
			must.Do(t, err)
			repotest.Commit(t, r, "None")
			setBell(t, r, version)
			rings()
		case 3: // a revert
			_, err := r.Revert(ctx, repotest.Put(t, r, "k", "n", round).String(), "")
			must.Do(t, err)
		case 4: // a fast-forward to a merge that has the old head as its source
			side := aside(round)
			rings()
			follow(len(emitted) - len(followed) - 4 - rng.IntN(2))
			repotest.Checkout(t, r, side)
			merge("master")
			repotest.Checkout(t, r, "master")
			merge(side)
		}
		follow(2 + rng.IntN(8))
	}
	follow(len(emitted))

	all, positions := eventsAfter(t, r, "")
	slices.Sort(emitted)
	for what, got := range map[string][]string{"listed": all, "followed": followed} {
		if got := slices.Sorted(slices.Values(got)); !slices.Equal(got, emitted) {
			t.Errorf("%s: %v\nemitted: %v", what, got, emitted)
		}
	}
	at := rng.IntN(len(all))
	if rest, _ := eventsAfter(t, r, positions[at]); !slices.Equal(rest, all[at+1:]) {
		t.Errorf("behind event %d: %v, of %v", at, rest, all)
	}
	repotest.Verify(t, r)
}

func TestAShallowCloneSaysThatItLacksEvents(t *testing.T) {
	t.Parallel()
	w := repotest.NewWorld(t)
	r := w.Init("town", "ada")
	setBell(t, r, 1)
	ring(t, r, 1)
	boundary := repotest.Commit(t, r, "One").Block
	want := ring(t, r, 2)
	repotest.Commit(t, r, "Two")

	shallow, _ := w.CloneOf("shallow", "ada", repo.CloneRequest{From: "town", Depth: 1})
	err := shallow.Events(t.Context(), repo.EventsRequest{}, func(repo.TracedEvent) error { return nil })
	if !errors.Is(err, repo.ErrBeyond) {
		t.Errorf("error is %v", err)
	}
	known := 0
	must.Do(t, shallow.Events(t.Context(), repo.EventsRequest{Partly: true}, func(repo.TracedEvent) error { known++; return nil }))
	if known != len(want) {
		t.Errorf("it tells %d events as far as it knows them, want %d", known, len(want))
	}
	if got, _ := eventsAfter(t, shallow, boundary.String()); !slices.Equal(got, want) {
		t.Errorf("behind the boundary: %v, want %v", got, want)
	}
}
