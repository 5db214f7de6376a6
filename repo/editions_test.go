package repo_test

import (
	"flag"
	"fmt"
	"testing"

	"aergo/branch"
	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/repo"
)

var editionSeed = flag.Uint64("edition-seed", 6, "of the history that -write-edition makes")

var corpora = flag.Int("corpora", 3, "histories of TestRandomWork")

var writeEdition = flag.Bool("write-edition", false, "write the blocks that hold the newest edition anew, which nobody may do once it has been released")

// storedEdition is the last edition whose blocks testdata/editions holds: those of a release.
const storedEdition = 1

// The blocks of each edition are what execution makes of them, for ever: testdata/editions holds
// some with their roots, made by a program of the time. A change that fails here changes the past;
// it belongs in a new edition.
func TestEditions(t *testing.T) {
	if *writeEdition {
		w := repotest.NewWorld(t)
		newest := uint64(branch.Edition)
		w.Opts.Edition = &newest
		packCorpus(t, makeCorpus(w, *editionSeed), corpusFile(branch.Edition))
	}
	for edition := range uint64(storedEdition) + 1 {
		t.Run(fmt.Sprint(edition), func(t *testing.T) {
			folder := faultfs.New()
			unpackCorpus(t, corpusFile(edition), folder)
			r, err := repo.Open(folder, repotest.Options(t))
			must.Do(t, err)
			t.Cleanup(func() { _ = r.Close() })
			v := repotest.Sound(t, r)
			if v.Blocks < 50 || v.Transactions < 200 || v.Foreign > 0 {
				t.Errorf("only this was executed: %+v", v)
			}
			seen := kinds(t, r)
			if edition > 0 && (seen["reason rule"] == 0 || seen["reason contract"] == 0) {
				t.Error("no block has left anything out for a rule, or for a contract's words")
			}
			for _, kind := range []string{
				"verdict applied", "verdict no-op", "verdict resolved", "verdict excluded", "verdict dropped", "mode exclude", "mode ours", "mode theirs", "mode resolve",
				"order merge", "order pick", "order replay", "order drop", "reason field-changed", "reason inherited", "reason resolver",
			} {
				if seen[kind] == 0 {
					t.Errorf("no block has %s", kind)
				}
			}
			if seen[fmt.Sprint("edition ", edition)] == 0 {
				t.Error("no block is of the edition")
			}
		})
	}
}

// TestRandomWork does work of every kind, from other numbers than the corpus. Whatever comes of it can be read, merged and
// executed again.
func TestRandomWork(t *testing.T) {
	random.Each(t, *corpora, func(t *testing.T, seed uint64) {
		t.Parallel()
		sinceEdition(t, 1, func(t *testing.T, edition uint64) {
			w := repotest.NewWorld(t)
			w.Opts.Edition = &edition
			r, err := repo.Open(makeCorpus(w, seed), repotest.Options(t))
			must.Do(t, err)
			defer r.Close()
			repotest.Sound(t, r)
			if report, err := r.Fsck(t.Context()); err != nil || len(report.Problems) > 0 {
				t.Errorf("%v, %+v", err, report.Problems)
			}
		})
	})
}

func corpusFile(edition uint64) string { return fmt.Sprintf("../testdata/editions/%d.tar.gz", edition) }
