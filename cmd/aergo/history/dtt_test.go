package history

import (
	"bytes"
	"strings"
	"testing"
	"unicode/utf8"

	rowkey "aergo/repo/state/key"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/internal/test/trees"
	"aergo/repo"
)

// TestTreeFitsTheTerminal prints random transaction trees with arbitrary row names. The output must respect
// the terminal's width, stay short, and contain no escape or bidirectional override characters.
func TestTreeFitsTheTerminal(t *testing.T) {
	g := trees.NewRandom(t)
	for range 50 {
		s := g.Schedule(g.Rand.IntN(6))
		for _, width := range []int{80, 140} {
			text := renderSchedule(t, s, width)
			if n := strings.Count(text, "\n"); n > 100 {
				t.Errorf("%d lines:\n%s", n, text)
			}
			_, tables, _ := strings.Cut(text, "\n\n")
			for line := range strings.Lines(tables) {
				if n := utf8.RuneCountInString(strings.TrimSuffix(line, "\n")); n > width && len(s.Root.Children) > 0 {
					t.Errorf("%d columns: %s", n, line)
				}
			}
			if strings.ContainsAny(text, "\x1b\u202e") {
				t.Errorf("what strangers wrote reaches the terminal: %q", text)
			}
		}
	}
}

// TestTreeInText checks the exact output for a small tree.
func TestTreeInText(t *testing.T) {
	row := &repo.ScheduleRow{Table: "accounts", Key: []rowkey.Component{rowkey.Text("ada")}, Fields: []string{"balance"}}
	hot := func(n int) repo.HotRow { return repo.HotRow{ScheduleRow: row, Transactions: n} }
	s := repo.Schedule{
		Height: 3, Transactions: 100, Meeting: 60, Leaves: 4, Depth: 3, Cuts: 1, Work: 1000, CriticalPath: 400,
		Makespan: map[int]uint64{1: 1000, 2: 500, 4: 400, 8: 400, 16: 400}, Hot: []repo.HotRow{hot(60)},
		Root: repo.ScheduleNode{Kind: "parallel", Count: 100, Cost: 1000, Span: 400, Hot: []repo.HotRow{hot(60)}, Children: []repo.ScheduleNode{
			{Kind: "cut", Count: 60, Cost: 600, Span: 400, Hot: []repo.HotRow{hot(60)},
				Claims: []*repo.ScheduleRow{row}, Children: []repo.ScheduleNode{
					trees.Leaf(0, 20, 200, hot(20)), trees.Leaf(20, 40, 400, hot(40)),
				}},
			trees.Leaf(60, 30, 300), trees.Leaf(90, 10, 100),
		}},
	}
	trees.MarkCritical(&s.Root)
	const want = `commit         00000000 (#3)
transactions   100 (60 share rows with others)
work           1,000 units of cost, the same on every machine
tree           4 groups of transactions, 1 cut, depth 3
critical path  400 units in sequence; speed-up at most 2.50x
speed-up       2.0x with 2, 2.5x with 4, 2.5x with 8, 2.5x with 16 workers

   TRANSACTIONS  SHARED ROW    FIELD
A            60  accounts/ada  balance

SUBTREE                    SIZE   WORK  PATH  SHARED ROWS
3 in parallel               100  1,000   400  A 60
├─ 2 in parallel, by cuts    60    600   400  A 60
│  ├─ 0–19                   20    200   200  A 20
│  └─ 20–59                  40    400   400  A 40; from A
├─ 60–89                     30    300   300
└─ 90–99                     10    100   100
`
	if got := renderSchedule(t, s, 80); got != want {
		t.Errorf("it looks like this:\n%s", got)
	}
}

// TestSmallBlocksAreOneSentence checks the sentence that is printed for a block whose tree is a single leaf.
func TestSmallBlocksAreOneSentence(t *testing.T) {
	row := &repo.ScheduleRow{Table: "t", Key: []rowkey.Component{rowkey.Text("a")}, Fields: []string{"n"}}
	for want, s := range map[string]repo.Schedule{
		"There is only one transaction, so nothing runs in parallel.":      {Transactions: 1},
		"The commit runs in sequence: it is too small to run in parallel.": {Transactions: 3},
		"The commit runs in sequence: all 3 transactions touch t/a (n).": {
			Transactions: 3, Hot: []repo.HotRow{{ScheduleRow: row, Transactions: 3}},
		},
		"The commit runs in sequence: it is too small to run in parallel. 2 of 3 transactions touch t/a (n).": {
			Transactions: 3, Hot: []repo.HotRow{{ScheduleRow: row, Transactions: 2}},
		},
		"The commit runs in sequence: all 3 transactions touch the columns of t.": {
			Transactions: 3, Hot: []repo.HotRow{{ScheduleRow: &repo.ScheduleRow{Table: "t"}, Transactions: 3}},
		},
		"The commit runs in sequence: all 3 transactions touch the whole state.": {
			Transactions: 3, Hot: []repo.HotRow{{ScheduleRow: &repo.ScheduleRow{}, Transactions: 3}},
		},
	} {
		s.Root = trees.Leaf(0, s.Transactions, 10)
		if got := renderSchedule(t, s, 80); !strings.HasSuffix(got, "\n\n"+want+"\n") {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

// renderSchedule returns the text that is printed for s on a terminal of the given width.
func renderSchedule(t *testing.T, s repo.Schedule, width int) string {
	t.Helper()
	var out bytes.Buffer
	a := &cli.App{UI: &ui.Streams{Out: &out, IsTerminal: width > 0, Width: width}}
	New(a).printSchedule(s)
	return out.String()
}
