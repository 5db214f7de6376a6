package diagram

import (
	"cmp"
	"slices"
	"strings"

	"aergo/repo"
	"aergo/repo/words"
	"aergo/table/keytext"
)

// Limits of the tree in text: what is beyond them is counted.
const (
	treeLines    = 40  // after these no branch is opened any more
	treeBranches = 8   // of one branch
	treeShareMin = 12  // a branch is opened if it has at least 1/n of the work
	hotShareMin  = 10  // a branch is said to meet at a row if at least 1/n of its transactions do
	hotListed    = 100 // a row is listed if at least 1/n of all transactions meet there
	nameMax      = 32  // characters of a row's short name
)

// View is a tree in text: its costliest branches, and how many others there are.
type View struct {
	Lines   []Line
	Hot     []repo.HotRow                // the rows that have letters, most transactions first
	Letters map[*repo.ScheduleRow]string // what notes call them
	work    uint64
}

// Line is a branch, or what is left of one.
type Line struct {
	Prefix string // lines that lead to it
	Label  string // what it is: a leaf by the positions of its transactions
	Note   string // where its transactions meet, and which rows it starts from by the tree's claims
	Count  uint64 // transactions
	Cost   uint64 // units
	Span   uint64 // units that any number of workers needs
}

// NewView chooses what of a tree is shown.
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

// part is a branch below a node.
type part struct {
	node   *repo.ScheduleNode
	claims []*repo.ScheduleRow // which it starts from
}

// partsOf returns the branches of a node. Cuts inside a cut are cuts of the whole.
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

// cutParts appends what cuts make of a node that starts from claims.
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

// addBranch adds the lines of a branch. prefix stands before it, below before what it consists of.
func (v *View) addBranch(p part, prefix, below string) {
	n, parts := p.node, partsOf(p.node)
	v.Lines = append(v.Lines, Line{prefix, label(n, len(parts)), v.note(p), uint64(n.Count), n.Cost, n.Span})
	if len(parts) == 0 || n.Cost*treeShareMin < v.work || len(v.Lines) > treeLines {
		return
	}
	var rest []part
	if len(parts) > treeBranches+1 { // one that is left over takes as much room as saying so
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

// label says what a branch is: a leaf by the positions of its transactions.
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

// note says where many transactions of a branch meet others, and what it starts from.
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

// name is the letter of a row, or else its name.
func (v *View) name(row *repo.ScheduleRow) string { return cmp.Or(v.Letters[row], ShortRowName(row)) }

func formatNumber(n int) string { return words.Number(int64(n)) }

// RowName is a row as people write it.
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

// HotName is a row with the fields at which transactions meet.
func HotName(row *repo.ScheduleRow) string {
	if len(row.Fields) == 0 {
		return RowName(row)
	}
	return RowName(row) + " (" + strings.Join(row.Fields, ", ") + ")"
}
