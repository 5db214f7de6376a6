package main

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"aergo/internal/problem"
	"aergo/internal/test/must"
)

// These tests are here because only the program links every package that declares an error.

// TestErrorKindsArePinned pins the error kinds, which scripts and clients rely on. Their order matters too:
// an error has the first kind that it matches.
func TestErrorKindsArePinned(t *testing.T) {
	const file = "../../testdata/errors.tsv"
	got := []string{"id\tcode\texit\tstatus\tsummary\thint"}
	for _, k := range problem.Kinds() {
		got = append(got, fmt.Sprintf("%s\t%s\t%d\t%d\t%s\t%s", k.ID, k.Code, k.Exit, k.HTTP(), k.Summary, k.Hint))
	}
	if *update {
		must.Do(t, os.WriteFile(file, []byte(strings.Join(got, "\n")+"\n"), 0o666))
	}

	text, err := os.ReadFile(file)
	must.Do(t, err)
	want := strings.Split(strings.TrimSuffix(string(text), "\n"), "\n")
	for i := range min(len(got), len(want)) {
		if got[i] != want[i] {
			t.Fatalf("line %d of %s is\n%s\nand the program has\n%s\n-update accepts a new kind or hint", i+1, file, want[i], got[i])
		}
	}
	if len(got) != len(want) {
		t.Errorf("the program has %d kinds, and %s has %d", len(got)-1, file, len(want)-1)
	}
}

func TestEverySentinelLeadsToItsKind(t *testing.T) {
	for _, k := range problem.Kinds() {
		if slices.Contains([]string{"table.refused", "transfer.remote", "interrupted", "bug"}, k.ID) {
			continue
		}
		if k.Sentinel == nil {
			t.Errorf("%s: no package declares it with problem.New", k.ID)
		} else if got := problem.Of(t.Context(), fmt.Errorf("wrapped: %w", k.Sentinel)); got.ID != k.ID {
			t.Errorf("%s: recognized as %s", k.ID, got.ID)
		}
	}
}
