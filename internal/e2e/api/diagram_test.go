package api_test

import (
	"bytes"
	"encoding/xml"
	"errors"
	"io"
	"strings"
	"testing"
	"unicode/utf8"

	"aergo/internal/test/trees"
	"aergo/repo"
	"aergo/repo/diagram"
)

// TestShiftsFormValidGreedySchedule checks that the shifts form a valid greedy schedule: each leaf runs once,
// a worker runs one leaf at a time, no leaf starts before its predecessors end, and no worker idles while a
// leaf is ready.
func TestShiftsFormValidGreedySchedule(t *testing.T) {
	g := trees.NewRandom(t)
	for range 50 {
		s := g.Schedule(1 + g.Rand.IntN(4))
		workers := 1 + g.Rand.IntN(9)
		shifts := diagram.Shifts(&s.Root, workers)
		times := map[*repo.ScheduleNode]diagram.Shift{}
		free := make([]uint64, workers)
		work := uint64(0)
		for _, sh := range shifts {
			if sh.Start < free[sh.Worker] || sh.End-sh.Start != sh.Leaf.Cost {
				t.Errorf("a leaf runs from %d to %d on a worker that is free at %d", sh.Start, sh.End, free[sh.Worker])
			}
			free[sh.Worker] = sh.End
			times[sh.Leaf] = sh
			work += sh.Leaf.Cost
		}
		var walk func(n *repo.ScheduleNode) (from, to uint64)
		walk = func(n *repo.ScheduleNode) (from, to uint64) {
			if len(n.Children) == 0 {
				sh, ran := times[n]
				if !ran {
					t.Error("a leaf does not run")
				}
				return sh.Start, sh.End
			}
			for i := range n.Children {
				a, b := walk(&n.Children[i])
				if i > 0 && n.Kind == "series" && a < to {
					t.Errorf("a branch begins at %d, before the one before it ends at %d", a, to)
				}
				if i == 0 || a < from {
					from = a
				}
				to = max(to, b)
			}
			return from, to
		}
		_, span := walk(&s.Root)
		if work != s.Work || span < s.CriticalPath || span > s.Work/uint64(workers)+s.CriticalPath {
			t.Errorf("%d workers take %d, for %d of work and a critical path of %d", workers, span, s.Work, s.CriticalPath)
		}
	}
}

// TestDrawnTreeCountsFoldedTransactions checks that the root's children, whether drawn or folded into a
// count, add up to all the transactions.
func TestDrawnTreeCountsFoldedTransactions(t *testing.T) {
	g := trees.NewRandom(t)
	for range 50 {
		s := g.Schedule(3)
		v := diagram.NewView(s)
		sum := uint64(0)
		for _, l := range v.Lines[1:] {
			if utf8.RuneCountInString(l.Prefix) == 3 {
				sum += l.Count
			}
		}
		if len(s.Root.Children) > 0 && sum != uint64(s.Transactions) {
			t.Errorf("%d transactions in the branches of %d:\n%v", sum, s.Transactions, v.Lines)
		}
	}
}

// drawXML returns the drawing of a schedule, and fails the test unless it is well-formed XML.
func drawXML(t *testing.T, s repo.Schedule, workers int) string {
	t.Helper()
	var out bytes.Buffer
	if err := diagram.Draw(&out, s, workers); err != nil {
		t.Fatal(err)
	}
	for dec := xml.NewDecoder(bytes.NewReader(out.Bytes())); ; {
		if _, err := dec.Token(); errors.Is(err, io.EOF) {
			return out.String()
		} else if err != nil {
			t.Fatalf("%v in\n%s", err, out.String())
		}
	}
}

func TestDrawingsAreSound(t *testing.T) {
	g := trees.NewRandom(t)
	drawXML(t, repo.Schedule{}, 8)
	for range 30 {
		s := g.Schedule(g.Rand.IntN(5))
		out := drawXML(t, s, 1+g.Rand.IntN(diagram.WorkersMax))
		for _, part := range []string{"critical path", "units", "worker 1<", "#d2493a"} {
			if !strings.Contains(out, part) {
				t.Errorf("no %s in\n%s", part, out)
			}
		}
		if strings.ContainsAny(out, "\x1b\u202e") || strings.Contains(out, "style") || strings.Contains(out, "NaN") ||
			strings.Contains(out, "Inf") || strings.Contains(out, `width="-`) {
			t.Errorf("%s", out)
		}
	}
}

// The drawing of a tree with very many leaves has a bounded size, even if workers pause between leaves.
func TestDrawingsAreBounded(t *testing.T) {
	s := repo.Schedule{Transactions: 300_000, Leaves: 300_000, Work: 300_000, CriticalPath: 1}
	s.Root = repo.ScheduleNode{Kind: "parallel", Count: 300_000, Cost: 300_000, Span: 1}
	for i := range 300_000 {
		s.Root.Children = append(s.Root.Children, trees.Leaf(i, 1, 1))
	}
	trees.MarkCritical(&s.Root)
	pauses := s
	pauses.Root = repo.ScheduleNode{Kind: "series", Count: 300_000, Cost: 300_000, Span: 200_000}
	for i := 0; i < len(s.Root.Children); i += 3 {
		pauses.Root.Children = append(pauses.Root.Children,
			repo.ScheduleNode{Kind: "parallel", First: i, Count: 2, Cost: 2, Span: 1, Children: s.Root.Children[i : i+2]}, s.Root.Children[i+2])
	}
	for _, s := range []repo.Schedule{s, pauses} {
		if out := drawXML(t, s, 4); len(out) > 1_000_000 {
			t.Errorf("%d bytes", len(out))
		}
		if lines := diagram.NewView(s).Lines; len(lines) > 80 {
			t.Errorf("%d lines", len(lines))
		}
	}
}
