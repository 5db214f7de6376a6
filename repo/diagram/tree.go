package diagram

import (
	"cmp"
	"slices"
	"strings"

	"aergo/repo"
	"aergo/repo/words"
	"aergo/table/keytext"
)

// Limits of the text view. Branches beyond them are only counted.
const (
	treeLines    = 40  // no branch is expanded after this many lines
	treeBranches = 8   // children shown per branch
	treeShareMin = 12  // a branch is expanded if it has at least 1/n of the work
	hotShareMin  = 10  // a branch's note names a row if at least 1/n of its transactions conflict there
	hotListed    = 100 // a row is listed if at least 1/n of all transactions conflict there
	nameMax      = 32  // characters of a row's short name
)

// View is the text form of a transaction tree: its costliest branches, and a count of the others.
type View struct {
	Lines   []Line
	Hot     []repo.HotRow                // the rows that have letters, most transactions first
	Letters map[*repo.ScheduleRow]string // the letters by which notes refer to rows
	work    uint64
}

// Line is one line in the text diagram of a transaction tree. It describes one subtree, or summarizes the
// children of a node that are not shown.
type Line struct {
	Prefix string // the box-drawing characters before the label
	Label  string // the kind of branch, or the positions of a leaf's transactions
	Note   string // the row with the most conflicts, and the claimed rows that the branch starts from
	Count  uint64 // number of transactions
	Cost   uint64 // total work, in cost units
	Span   uint64 // running time with unlimited workers, in cost units
}

// NewView selects the parts of a block's schedule to show: the branches of its transaction tree, and the rows
// on which many of its transactions conflict.
func NewView(s repo.Schedule) *View {
	v := &View{Letters: map[*repo.ScheduleRow]string{}, work: s.Work}
	for i, row := range s.Hot {
		if row.Transactions*hotListed >= s.Transactions && i < 26 {
			v.Letters[row.ScheduleRow] = string(rune('A' + len(v.Hot)))
			v.Hot = append(v.Hot, row)
		}
	}
	v.addBranch(part{node: &s.Root}, "", "")
	return v
}

// part is a subtree that is drawn as one branch below a node of the transaction tree.
type part struct {
	node   *repo.ScheduleNode
	claims []*repo.ScheduleRow // the claimed rows that the branch starts from
}

// partsOf returns the subtrees to draw below a node. Nested cut nodes (see package dtt) are flattened into
// one list.
func partsOf(n *repo.ScheduleNode) []part {
	if n.Kind == "cut" {
		return cutParts(nil, n, nil)
	}
	parts := make([]part, len(n.Children))
	for i := range n.Children {
		parts[i].node = &n.Children[i]
	}
	return parts
}

// cutParts splits the transaction tree n at its cut nodes (see package dtt), and appends the resulting
// subtrees to the slice to. claims lists the rows for which the block states the values that they have when n
// begins to run.
func cutParts(to []part, n *repo.ScheduleNode, claims []*repo.ScheduleRow) []part {
	if n.Kind != "cut" {
		return append(to, part{n, claims})
	}
	for i := range n.Children {
		to = cutParts(to, &n.Children[i], claims)
		claims = n.Claims
	}
	return to
}

// addBranch adds the lines of a branch. prefix precedes the branch's own line, and below precedes the lines
// of its children.
func (v *View) addBranch(p part, prefix, below string) {
	n, parts := p.node, partsOf(p.node)
	v.Lines = append(v.Lines, Line{prefix, label(n, len(parts)), v.note(p), uint64(n.Count), n.Cost, n.Span})
	if len(parts) == 0 || n.Cost*treeShareMin < v.work || len(v.Lines) > treeLines {
		return
	}
	var rest []part
	if len(parts) > treeBranches+1 { // a single leftover branch takes no more room than "and 1 more"
		slices.SortStableFunc(parts, func(a, b part) int { return cmp.Compare(b.node.Cost, a.node.Cost) })
		parts, rest = parts[:treeBranches], parts[treeBranches:]
		slices.SortFunc(parts, func(a, b part) int { return cmp.Compare(a.node.First, b.node.First) })
	}
	for i, part := range parts {
		if i+1 < len(parts) || len(rest) > 0 {
			v.addBranch(part, below+"├─ ", below+"│  ")
		} else {
			v.addBranch(part, below+"└─ ", below+"   ")
		}
	}
	if len(rest) == 0 {
		return
	}
	more := Line{Prefix: below + "└─ ", Label: "and " + formatNumber(len(rest)) + " more"}
	for _, p := range rest {
		more.Count += uint64(p.node.Count)
		more.Cost += p.node.Cost
		if n.Kind == "series" {
			more.Span += p.node.Span
		} else {
			more.Span = max(more.Span, p.node.Span)
		}
	}
	v.Lines = append(v.Lines, more)
}

// label returns the text for a node of a transaction tree. For an inner node, that is the number of its
// children and whether they run in sequence or in parallel. For a leaf, it is the positions of its
// transactions.
func label(n *repo.ScheduleNode, parts int) string {
	switch {
	case n.Kind == "series":
		return formatNumber(parts) + " in sequence"
	case n.Kind == "parallel":
		return formatNumber(parts) + " in parallel"
	case n.Kind == "cut":
		return formatNumber(parts) + " in parallel, by cuts"
	case n.Count == 1:
		return formatNumber(n.First)
	}
	return formatNumber(n.First) + "–" + formatNumber(n.First+n.Count-1)
}

// note returns the annotation of a subtree. It names the row on which many of the subtree's transactions
// conflict, and the rows whose values are stated in advance so that the subtree can start early (see
// dtt.Halves).
func (v *View) note(p part) string {
	var notes []string
	if hot := p.node.Hot; len(hot) > 0 && hot[0].Transactions*hotShareMin >= p.node.Count {
		notes = append(notes, v.name(hot[0].ScheduleRow)+" "+formatNumber(hot[0].Transactions))
	}
	if len(p.claims) > 0 {
		from := "from " + v.name(p.claims[0])
		if more := len(p.claims) - 1; more > 0 {
			from += " +" + formatNumber(more)
		}
		notes = append(notes, from)
	}
	return strings.Join(notes, "; ")
}

// name returns the letter that stands for a row in the view, or the row's short name if it has no letter.
func (v *View) name(row *repo.ScheduleRow) string { return cmp.Or(v.Letters[row], ShortRowName(row)) }

func formatNumber(n int) string { return words.Number(int64(n)) }

// RowName returns the name of a row for display, such as TABLE/KEY.
func RowName(row *repo.ScheduleRow) string {
	switch {
	case row.IsOfRule:
		return "an entry of UNIQUE or REFERENCES"
	case row.Table == "":
		return "the whole state"
	case len(row.Key) == 0:
		return "the columns of " + row.Table
	}
	return row.Table + "/" + keytext.Format(row.Key)
}

// ShortRowName is RowName, with the middle of a long name left out.
func ShortRowName(row *repo.ScheduleRow) string {
	name := []rune(RowName(row))
	if len(name) <= nameMax {
		return string(name)
	}
	return string(name[:nameMax*2/3]) + "…" + string(name[len(name)-nameMax/4:])
}

// HotName returns the name of a row, followed by the fields on which transactions conflict.
func HotName(row *repo.ScheduleRow) string {
	if len(row.Fields) == 0 {
		return RowName(row)
	}
	return RowName(row) + " (" + strings.Join(row.Fields, ", ") + ")"
}
