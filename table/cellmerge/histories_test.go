package cellmerge_test

import (
	"flag"
	"math"
	"testing"

	"aergo/internal/test/historycheck"
	"aergo/internal/test/random"
	"aergo/internal/test/tier"
)

var (
	histories = tier.Flag("histories", 6667, "how many random histories of each kind")
	shown     = flag.Int("shown", 3, "after how many histories with a fault a kind ends")
	strict    = flag.Bool("strict", false, "a question too many is a fault, which shows its history")
)

// TestMergesAgreeWithModelInRandomHistories checks the merge rules against a reference model, in random
// histories of three to five people. In every eighth history each merge is also made in the other direction.
func TestMergesAgreeWithModelInRandomHistories(t *testing.T) {
	for name, opts := range map[string]historycheck.Options{"plain": {}, "back": {Back: true}, "groups": {Groups: true}} {
		t.Run(name, func(t *testing.T) { checkHistories(t, historycheck.Play, opts, false, histories.For(t), 500) })
		// The effects of calls are not available as cell operations, so more cells stay in conflict.
		t.Run(name+" with calls", func(t *testing.T) { checkHistories(t, historycheck.Play, opts, true, histories.For(t)/20, 10) })
	}
}

// TestHistoriesOfRivals checks merge rule 10, that new rows with the same key are not mixed, against a model
// of independent rows.
func TestHistoriesOfRivals(t *testing.T) {
	for name, opts := range map[string]historycheck.Options{"plain": {}, "back": {Back: true}, "groups": {Groups: true}} {
		opts.NoRivals = true // selects edition 3
		t.Run(name, func(t *testing.T) { checkHistories(t, historycheck.PlayRivals, opts, false, histories.For(t)/4, 100) })
	}
}

// player is historycheck.Play or PlayRivals.
type player func(func() historycheck.Subject, uint64, historycheck.Options) (historycheck.Result, error)

// checkHistories checks count random histories. About one in every rare histories may have a needless
// conflict.
func checkHistories(t *testing.T, playOne player, opts historycheck.Options, calls bool, count, rare int) {
	t.Parallel()
	opts.MayDiffer = calls && opts.Back // judged by operations, a restored value is a change
	first, merges, needlessConflicts, refusals, faults := random.Seed(t), 0, 0, 0, 0
	for seed := first; seed < first+uint64(count) && faults < *shown; seed++ {
		opts.Mirrored, opts.Strict = seed%8 == 0, *strict
		opts := opts
		opts.NoRivals = opts.NoRivals || seed/8%2 == 0 // half of the histories use edition 3
		result, err := playOne(func() historycheck.Subject { return newWorld(calls, opts.NoRivals) }, seed, opts)
		merges += result.Merges
		refusals += min(1, result.Refusals)
		if result.AsksTooMuch {
			needlessConflicts++
		}
		if err != nil {
			faults++
			t.Error(err)
		}
	}
	t.Logf("%d histories with %d merges; %d have a question too many, and %d a refusal", count, merges, needlessConflicts, refusals)
	if refusals > 4+count/1000 {
		t.Error("that is more refusals than one in 1,000")
	}
	limit := 1 + count/rare
	if first != 1 { // the rate of rivals is at its bound, so allow other seeds four standard deviations
		limit += int(4 * math.Sqrt(float64(limit)))
	}
	if needlessConflicts > limit {
		t.Errorf("that is more than one in %d", rare)
	}
}

// TestRareHistoriesOfRivals replays rare histories with three rival rows under one key, in which a merge
// could mix two of them.
func TestRareHistoriesOfRivals(t *testing.T) {
	for _, seed := range []uint64{5002, 10615, 15372, 16353} {
		opts := historycheck.Options{Groups: true, NoRivals: true}
		if _, err := historycheck.PlayRivals(func() historycheck.Subject { return newWorld(false, true) }, seed, opts); err != nil {
			t.Error(err)
		}
	}

	// In the first history, two rivals continue the same row and differ only in the person who deleted them.
	// The second leaves a row that two people have deleted, each without having seen one of its edits.
	for _, seed := range []uint64{3887, 508623} {
		opts := historycheck.Options{Back: true, NoRivals: true}
		if _, err := historycheck.PlayRivals(func() historycheck.Subject { return newWorld(false, true) }, seed, opts); err != nil {
			t.Error(err)
		}
	}
}

func TestMergesThatMixRivalsAreRefused(t *testing.T) {
	for seed, opts := range historycheck.MixingSeeds() {
		result, err := historycheck.PlayRivals(func() historycheck.Subject { return newWorld(false, true) }, seed, opts)
		if err != nil || result.Refusals == 0 {
			t.Errorf("history %d has %d refusals: %v", seed, result.Refusals, err)
		}
	}
}

func TestMergeThatFlipsADeletionIsRefused(t *testing.T) {
	for _, isEdition3 := range []bool{false, true} {
		subject := func() historycheck.Subject { return newWorld(false, isEdition3) }
		result, err := historycheck.Play(subject, historycheck.FlippingSeed, historycheck.Options{NoRivals: isEdition3})
		if err != nil || result.Refusals == 0 {
			t.Errorf("edition 3 is %t: %d refusals: %v", isEdition3, result.Refusals, err)
		}
	}
}

func TestMergeThatUndoesHalfATransferIsRefused(t *testing.T) {
	for _, isEdition3 := range []bool{false, true} {
		subject := func() historycheck.Subject { return newWorld(false, isEdition3) }
		result, err := historycheck.Play(subject, historycheck.KeepingSeed, historycheck.Options{Groups: true, NoRivals: isEdition3})
		if err != nil || result.Refusals == 0 {
			t.Errorf("edition 3 is %t: %d refusals: %v", isEdition3, result.Refusals, err)
		}
	}
}

// TestRareHistoriesOfEdition3 replays histories that fail in edition 2: with calls, a deleted row is created
// again while an older edit of it waits.
func TestRareHistoriesOfEdition3(t *testing.T) {
	for _, seed := range []uint64{25982, 28330} {
		opts := historycheck.Options{Groups: true, NoRivals: true}
		if _, err := historycheck.Play(func() historycheck.Subject { return newWorld(true, true) }, seed, opts); err != nil {
			t.Error(err)
		}
	}
}

// TestRareHistories replays histories that "make stress SUITE=judge" found and the default seeds do not
// reach. They check that, with calls, a restored row keeps its fields while the transaction that restored it
// waits.
func TestRareHistories(t *testing.T) {
	for _, seed := range []uint64{1001760, 1006319} {
		opts := historycheck.Options{Groups: true, Mirrored: true}
		if _, err := historycheck.Play(func() historycheck.Subject { return newWorld(true, false) }, seed, opts); err != nil {
			t.Error(err)
		}
	}
}
