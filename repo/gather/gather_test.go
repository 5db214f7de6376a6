package gather

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"aergo/branch"
	"aergo/internal/test/must"
	"aergo/ops/mempool"
	"aergo/ops/plumbing"
	"aergo/repo/object"
)

// fakeTarget is a target that records its batches and takes a millisecond for each. Each line counts as one
// transaction.
type fakeTarget struct {
	batches  []string
	followed int
	block    mempool.SubmitResult
}

func (s *fakeTarget) Submit(ctx context.Context, in io.Reader) (out mempool.SubmittedLines, err error) {
	text, _ := io.ReadAll(in)
	lines := strings.Fields(string(text))
	elapse(time.Millisecond)

	switch {
	case slices.Contains(lines, "huge"):
		return out, plumbing.ErrTooLarge
	case slices.Contains(lines, "bug"):
		panic("a bug")
	case slices.Contains(lines, "hangs"):
		<-ctx.Done()
		return out, ctx.Err()
	}

	s.batches = append(s.batches, strings.Join(lines, ""))
	out.State = mempool.SubmissionAccepted
	out.Receipt = &branch.PoolReceipt{PoolReceipt: &object.PoolReceipt{Runs: []object.Run{{Count: uint64(len(lines))}}}}
	for i := range lines {
		out.Lines = append(out.Lines, mempool.Line{First: uint64(i), Count: 1})
	}
	return out, nil
}

func (s *fakeTarget) Follow(context.Context, object.Hash, mempool.Until) (mempool.SubmitResult, error) {
	s.followed++
	return s.block, nil
}

// elapse advances the synctest clock by d, which takes no real time.
func elapse(d time.Duration) { <-time.After(d) }

// withGatherer runs test with a Gatherer in a synctest bubble. The function add adds each word as a line, and
// adds the later words while the batch of the first is being submitted.
func withGatherer(t *testing.T, test func(t *testing.T, s *fakeTarget, add func(ctx context.Context, words string) []*Ticket)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		var g Gatherer
		s := &fakeTarget{}
		test(t, s, func(ctx context.Context, words string) (all []*Ticket) {
			for word := range strings.FieldsSeq(words) {
				all = append(all, g.Add(ctx, s, []byte(word)))
				if len(all) == 1 {
					synctest.Wait()
				}
			}
			return all
		})

		elapse(time.Second)
		synctest.Wait()
		if len(g.queues) > 0 {
			t.Error("a queue is left")
		}
	})
}

func outcome(t *testing.T, ticket *Ticket, until mempool.Until) Outcome {
	t.Helper()
	out, err := ticket.Wait(t.Context(), until)
	must.Do(t, err)
	return out[0]
}

func TestALoneLineDoesNotWait(t *testing.T) {
	withGatherer(t, func(t *testing.T, _ *fakeTarget, add func(context.Context, string) []*Ticket) {
		began := time.Now()
		for range 10 {
			outcome(t, add(t.Context(), "a")[0], mempool.UntilNow)
		}
		if took := time.Since(began); took != 10*time.Millisecond {
			t.Errorf("ten batches of a millisecond took %s", took)
		}
	})
}

func TestLinesAreGatheredInOrder(t *testing.T) {
	withGatherer(t, func(t *testing.T, s *fakeTarget, add func(context.Context, string) []*Ticket) {
		add(t.Context(), "a b c")
		elapse(pause)
		last := outcome(t, add(t.Context(), "d")[0], mempool.UntilNow)

		if got := fmt.Sprint(s.batches); got != "[a bcd]" || last.First != 2 || last.Applied != 1 {
			t.Errorf("batches %s, and the last line is %+v", got, last)
		}
	})
}

func TestAFullBatchDoesNotPause(t *testing.T) {
	withGatherer(t, func(t *testing.T, s *fakeTarget, add func(context.Context, string) []*Ticket) {
		began, all := time.Now(), add(t.Context(), strings.Repeat("a ", mempool.MaxEachLines+2))
		outcome(t, all[mempool.MaxEachLines], mempool.UntilNow)
		took := time.Since(began)

		outcome(t, all[len(all)-1], mempool.UntilNow) // the target appends to s.batches until this returns
		if len(s.batches[1]) != mempool.MaxEachLines || took != 2*time.Millisecond {
			t.Errorf("%d lines after %s", len(s.batches[1]), took)
		}
	})
}

func TestALineThatIsTooMuchFailsAlone(t *testing.T) {
	withGatherer(t, func(t *testing.T, s *fakeTarget, add func(context.Context, string) []*Ticket) {
		all := add(t.Context(), "a b c d huge e")
		outcome(t, all[5], mempool.UntilNow)

		if got := fmt.Sprint(s.batches); got != "[a bc d e]" || outcome(t, all[4], mempool.UntilFinal).State != mempool.SubmissionRefused {
			t.Errorf("batches %s", got)
		}
	})
}

func TestEachLineHasItsShareOfTheBlock(t *testing.T) {
	withGatherer(t, func(t *testing.T, s *fakeTarget, add func(context.Context, string) []*Ticket) {
		s.block = mempool.SubmitResult{
			State: mempool.SubmissionSealed, Excluded: []object.Exclusion{{Index: 1, Reason: object.ReasonFieldChanged}},
			Runs: []object.Run{{Count: 1}, {First: 1, Count: 1, Verdict: object.VerdictExcluded}, {First: 2, Count: 1}},
		}

		var got []string
		for _, ticket := range add(t.Context(), "first a b c")[1:] {
			o := outcome(t, ticket, mempool.UntilFinal)
			got = append(got, fmt.Sprint(o.Applied, len(o.Excluded), o.Changed))
		}
		if want := []string{"1 0 false", "0 1 true", "1 0 false"}; !slices.Equal(got, want) || s.followed != 1 {
			t.Errorf("%q after %d questions", got, s.followed)
		}
	})
}

func TestCanceledCallerBlocksNoOther(t *testing.T) {
	withGatherer(t, func(t *testing.T, s *fakeTarget, add func(context.Context, string) []*Ticket) {
		ctx, cancel := context.WithCancel(t.Context())
		gone := add(ctx, "hangs never")
		stays := add(t.Context(), "a")[0]
		cancel()

		outcome(t, stays, mempool.UntilNow)
		if _, err := gone[1].Wait(t.Context(), mempool.UntilNow); !errors.Is(err, context.Canceled) || fmt.Sprint(s.batches) != "[a]" {
			t.Errorf("batches %s, %v", s.batches, err)
		}
	})
}

func TestPanicReachesCaller(t *testing.T) {
	withGatherer(t, func(t *testing.T, _ *fakeTarget, add func(context.Context, string) []*Ticket) {
		defer func() {
			if got := recover(); got != "a bug" {
				t.Errorf("recovered %v", got)
			}
		}()
		outcome(t, add(t.Context(), "bug")[0], mempool.UntilNow)
	})
}

func TestALineHoldsNoLineFeed(t *testing.T) {
	var g Gatherer
	if _, err := g.Add(t.Context(), &fakeTarget{}, []byte("a\nb")).Wait(t.Context(), mempool.UntilNow); !errors.Is(err, errNoLines) {
		t.Error(err)
	}
}
