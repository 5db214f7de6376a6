package history

import (
	"context"
	"maps"
	"slices"
	"strings"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/internal/lists"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/personname"
	"aergo/repo/words"
)

// label is the name of a branch or a tag, as a log shows it beside a commit.
type label struct {
	text  string
	style ui.Style
}

// loadLabels returns the branches, tags and remote branches by the commits that they point to, in git's
// colours. With skipsForwards, a merge passes its labels on to the commit that stands for it.
func loadLabels(ctx context.Context, r repo.API, skipsForwards bool) (map[object.Hash][]label, error) {
	branches, current, err := r.Branches(ctx)
	if err != nil {
		return nil, err
	}
	tags, err := r.Tags(ctx)
	if err != nil {
		return nil, err
	}
	remotes, err := r.Remotes(ctx)
	if err != nil {
		return nil, err
	}

	labels := map[object.Hash][]label{}
	for _, b := range branches {
		if b.Name == current {
			labels[b.Head] = slices.Insert(labels[b.Head], 0, label{"HEAD -> " + string(b.Name), ui.Cyan})
		} else {
			labels[b.Head] = append(labels[b.Head], label{string(b.Name), ui.Green})
		}
	}
	for _, t := range tags {
		labels[t.Block] = append(labels[t.Block], label{"tag: " + string(t.Name), ui.Yellow})
	}
	for _, remote := range remotes {
		for _, b := range remote.Branches {
			labels[b.Head] = append(labels[b.Head], label{string(remote.Name + "/" + b.Name), ui.Red})
		}
	}
	if skipsForwards {
		passLabelsOn(ctx, r, labels)
	}
	return labels, nil
}

func passLabelsOn(ctx context.Context, r repo.API, labels map[object.Hash][]label) {
	for _, id := range slices.SortedFunc(maps.Keys(labels), object.Hash.Compare) {
		shown, err := r.FindCommit(ctx, id)
		if err != nil || shown == id { // the tag of an erasure names no commit
			continue
		}
		if strings.HasPrefix(labels[id][0].text, "HEAD -> ") {
			labels[shown] = slices.Concat(labels[id], labels[shown])
		} else {
			labels[shown] = slices.Concat(labels[shown], labels[id])
		}
	}
}

// formatLabels formats labels as in "(master, tag: v1)". It returns "" if there are none.
func (a Commands) formatLabels(labels []label) ui.Styled {
	if len(labels) == 0 {
		return ""
	}
	names := lists.Map(labels, func(l label) string { return string(a.UI.Paint(l.style, l.text)) })
	return ui.Styled("(" + strings.Join(names, ", ") + ")")
}

// isCompact reports whether the log leaves out heights and counts, to have room for messages on a terminal.
func (a Commands) isCompact() bool { return a.UI.IsTerminal && !a.UI.Verbose }

// logColumns returns the columns of the log. If b is a block of a network, they include the column FINAL.
func (a Commands) logColumns(b repo.Block, o logOptions) []ui.Column {
	columns := []ui.Column{
		{Title: "COMMIT", Whole: true}, {Title: "#", Right: true}, {Title: "TIME", Whole: true}, {Title: "AUTHOR"},
		{Title: "CHANGES", Right: true}, {Title: "MESSAGE"},
	}
	if a.isCompact() {
		columns = []ui.Column{{Title: "COMMIT", Whole: true}, {Title: "DATE", Whole: true}, {Title: "AUTHOR"}, {Title: "MESSAGE"}}
	}
	if b.Final != nil {
		columns = slices.Insert(columns, 2, ui.Column{Title: "FINAL"})
	}
	if o.graph {
		columns = slices.Insert(columns, 0, ui.Column{Whole: true})
	}
	return columns
}

func (a Commands) logRow(b repo.Block, c repo.Commit, o logOptions) []ui.Styled {
	paint, author := a.UI.Paint, personname.Show(c.Author)
	text := paint(ui.Plain, subjectOf(b, c))
	if labels := o.takeLabels(b); len(labels) > 0 {
		text += " " + a.formatLabels(labels) // labels come last, since a narrow terminal truncates the line
	}

	id, date := paint(ui.Yellow, c.ID.Short()), paint(ui.Faint, cli.FormatTime(c.Time))
	row := []ui.Styled{id, date, paint(ui.Cyan, author), text}
	if !a.isCompact() {
		var changes uint64
		for _, x := range b.Batches {
			if c.ID == b.ID || c.ID == x.ID {
				changes += x.Transactions
			}
		}
		row = []ui.Styled{id, ui.Styled(cli.Number(b.Height)), date, paint(ui.Cyan, author), ui.Styled(cli.Number(changes)), text}
	}

	switch {
	case b.Final == nil:
		return row
	case *b.Final:
		return slices.Insert(row, 2, paint(ui.Green, "yes"))
	}
	return slices.Insert(row, 2, paint(ui.Red, "not yet"))
}

// takeLabels returns the labels of a block once, for the first of its commits.
func (o logOptions) takeLabels(b repo.Block) []label {
	labels := o.labels[b.ID]
	delete(o.labels, b.ID)
	return labels
}

// printOneline prints a block's commits as git log --oneline does, after its part of a graph.
func (a Commands) printOneline(graph string, b repo.Block, o logOptions) {
	for _, c := range b.Commits() {
		line := ui.Styled(graph) + a.UI.Paint(ui.Yellow, c.ID.Short()) + " "
		if labels := o.takeLabels(b); len(labels) > 0 {
			line += a.formatLabels(labels) + " "
		}
		a.UI.PrintCut(line + a.UI.Paint(ui.Plain, subjectOf(b, c)))
	}
}

// printHeadline prints a block's commits above its details. If apart is set, an empty line comes first.
func (a Commands) printHeadline(b repo.Block, o logOptions, apart bool) {
	if o.oneline {
		a.printOneline("", b, o)
		return
	}
	if apart {
		a.UI.Printf("\n")
	}

	paint := a.UI.Paint
	for _, c := range b.Commits() {
		id, date, subject := c.ID.Short(), cli.FormatTime(c.Time), subjectOf(b, c)
		if !a.isCompact() {
			a.UI.Printf("%s  #%s, %s, %s: %s\n", a.UI.Strong(id), cli.Number(b.Height), date, ui.Clean(personname.Show(c.Author)), ui.Clean(subject))
			continue
		}
		a.UI.PrintCut(paint(ui.Yellow, id) + "  " + paint(ui.Faint, date) + "  " + paint(ui.Cyan, personname.Show(c.Author)) + " " +
			a.formatLabels(o.takeLabels(b)))
		a.UI.PrintWrapped("", ui.Bold, subject)
	}
}

// subjectOf returns the first line of the message of one of b's commits, and the number of its changes that b
// has not applied.
func subjectOf(b repo.Block, c repo.Commit) string {
	excluded := 0
	for _, x := range b.Excluded {
		if !x.Decided && (c.ID == b.ID || c.ID == x.Transaction.Batch) {
			excluded++
		}
	}
	if excluded == 0 {
		return words.FirstLine(c.Message)
	}
	return words.FirstLine(c.Message) + " (" + cli.Count(excluded, "change", "") + " not applied)"
}
