package main

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"aergo/repo"
	"aergo/repo/diagram"
	"aergo/repo/shape"
)

// TestDrawnLanesEndAtMakespan checks that, for each number of workers, the drawn lanes end at the makespan
// that the transaction tree reports.
func TestDrawnLanesEndAtMakespan(t *testing.T) {
	d := newRunner(t)
	d.must("init")
	var lines strings.Builder
	rng := rand.New(rand.NewPCG(1, 2))
	for i := range 6000 {
		fmt.Fprintf(&lines, `{"op":"put","table":"t","key":"k%d","fields":{"n":%d},"force":true}`+"\n", rng.IntN(20_000), i)
	}
	if err := os.WriteFile(filepath.Join(d.folder, "ops.jsonl"), []byte(lines.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	d.must("apply", "ops.jsonl")
	d.must("commit", "-m", "ops")
	var s shape.Schedule
	if err := json.Unmarshal([]byte(d.must("dtt", "--json")), &s); err != nil {
		t.Fatal(err)
	}
	root := nodeOf(s.Root)
	if s.Leaves < 4 {
		t.Errorf("the tree has %d leaves", s.Leaves)
	}
	for workers, want := range s.Makespan {
		span := uint64(0)
		for _, sh := range diagram.Shifts(&root, workers) {
			span = max(span, sh.End)
		}
		if span != want {
			t.Errorf("%d workers take %d, want %d", workers, span, want)
		}
	}
}

func nodeOf(j shape.ScheduleNode) repo.ScheduleNode {
	n := repo.ScheduleNode{Kind: j.Kind, First: j.First, Count: j.Count, Cost: j.Cost, Span: j.Span}
	for _, c := range j.Children {
		n.Children = append(n.Children, nodeOf(c))
	}
	return n
}
