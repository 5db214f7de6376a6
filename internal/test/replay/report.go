package replay

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"

	"aergo/repo"
	"aergo/repo/object"
	"aergo/table/value"
)

// Report is the result of replaying a history.
type Report struct {
	Name         string
	Commits      int
	Branches     int // in addition to the default branch
	Transactions uint64
	Merges       []Merge
	Head         object.Hash // the block of the last commit
}

// Merge is the result of one merge.
type Merge struct {
	Commit     int
	Account    repo.MergeResult
	KnownAs    MergeFacts // the history's facts about the merge
	BasesAgree bool       // the repository found the same merge bases as the history
	Cells      Cells
	HandEdits  []string // a description of each manual change beyond the automatic merge
}

// Cells is the result of comparing aergo's merge with a reference three-way merge that works cell by cell.
type Cells struct {
	Conflicts int      // rows that the three-way merge cannot decide
	Differ    []string // table and key of each row that both merged, but differently
}

// Clean reports whether the merge excluded no transaction. Exclusions inherited from the source do not count.
func (m *Merge) Clean() bool { return len(m.Account.Excluded) == 0 }

// Totals sums up the merges of a report.
type Totals struct {
	Merges, Clean, FastForward int
	LinesClash                 int // merges with conflicts in git's merge by lines
	CellsClash                 int // merges with conflicts in a merge by cell
	Applied, Noop, Inherited   uint64
	Excluded, HandEdits        int
}

// Totals sums up the merges.
func (r *Report) Totals() Totals {
	t := Totals{Merges: len(r.Merges)}
	for i := range r.Merges {
		m := &r.Merges[i]
		if m.Clean() {
			t.Clean++
		}
		if m.Account.FastForward {
			t.FastForward++
		}
		if m.KnownAs.LinesClash {
			t.LinesClash++
		}
		if m.KnownAs.Conflicts > 0 {
			t.CellsClash++
		}
		t.Applied += m.Account.Applied
		t.Noop += m.Account.Noop
		t.Inherited += m.Account.Inherited
		t.Excluded += len(m.Account.Excluded)
		t.HandEdits += len(m.HandEdits)
	}
	return t
}

// String returns a table of the totals, followed by the merges that were not clean, had manual changes, or
// conflict by lines.
func (r *Report) String() string {
	var b strings.Builder
	w := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	t := r.Totals()
	fmt.Fprintln(w, "case\tcommits\tbranches\ttransactions\tmerges\tclash by lines\tclash by cell\tclean\tfast-forward\tapplied\tno-op\texcluded\tinherited\thand edits")
	fmt.Fprintf(w, "%s\t%d\t%d\t%d\t%d\t%d\t%d\t%d\t%d\t%d\t%d\t%d\t%d\t%d\n", r.Name, r.Commits, r.Branches, r.Transactions,
		t.Merges, t.LinesClash, t.CellsClash, t.Clean, t.FastForward, t.Applied, t.Noop, t.Excluded, t.Inherited, t.HandEdits)
	_ = w.Flush() // writing to memory cannot fail
	for i := range r.Merges {
		r.Merges[i].describe(&b)
	}
	return strings.TrimRight(b.String(), "\n")
}

// maxEdits is the maximum number of manual edits that a report lists for one merge.
const maxEdits = 8

// describeEdit describes the change from the row now to the row want.
func describeEdit(t *Table, now, want *Row) string {
	at := t.Name + " " + want.Key.String()
	switch {
	case !now.Exists:
		return at + " is added"
	case !want.Exists:
		return at + " is taken out"
	}
	names := map[string]bool{}
	for _, f := range append(slices.Clip(now.Fields), want.Fields...) {
		names[f.Name] = true
	}
	for _, name := range slices.Sorted(maps.Keys(names)) {
		if from, to := now.field(name), want.field(name); !bytes.Equal(from, to) {
			at += fmt.Sprintf(", %s: %s -> %s", name, formatValue(from), formatValue(to))
		}
	}
	return at
}

func formatValue(v []byte) string {
	if len(v) == 0 {
		return "nothing"
	}
	return string(value.AppendJSON(nil, v))
}

// describe writes the details of m to b, unless the merge was unremarkable.
func (m *Merge) describe(b *strings.Builder) {
	if m.Clean() && len(m.HandEdits) == 0 && len(m.Cells.Differ) == 0 && m.BasesAgree && !m.KnownAs.LinesClash {
		return
	}
	lines := "clean by lines"
	if m.KnownAs.LinesClash {
		lines = "clashes by lines"
	}
	fmt.Fprintf(b, "merge %d: %s; %d applied, %d of them no-ops, %d excluded, %d hand edits, %d rows in conflict by cell",
		m.Commit, lines, m.Account.Applied, m.Account.Noop, len(m.Account.Excluded), len(m.HandEdits), m.Cells.Conflicts)
	for _, x := range m.Account.Excluded {
		fmt.Fprintf(b, "\n  excluded %s: %s, %s %v %s", x.Transaction, x.Reason, x.Table, x.Key, x.Field)
	}
	for _, d := range m.Cells.Differ {
		fmt.Fprintf(b, "\n  differs from the merge by cell: %s", d)
	}
	for i, e := range m.HandEdits {
		if i == maxEdits {
			fmt.Fprintf(b, "\n  and %d more by hand", len(m.HandEdits)-i)
			break
		}
		fmt.Fprintf(b, "\n  by hand: %s", e)
	}
	if !m.BasesAgree {
		fmt.Fprintf(b, "\n  its bases are not those of the history")
	}
	b.WriteByte('\n')
}
