package history

import (
	"context"
	"slices"
	"strings"

	"aergo/branch/erasure"
	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/ops/display"
	"aergo/repo"
	"aergo/repo/object"
)

// label is the name of a branch or a tag, as a log shows it beside a commit.
type label struct {
	text  string
	style ui.Style
}

// namesDataCommit reports whether a label points to a commit of table data. It is false for a tag that
// records the erasure of values, since such a tag points to a block of the Directory (the record of
// identities and permissions).
func (l label) namesDataCommit() bool { return !strings.HasPrefix(l.text, "tag: "+erasure.Prefix) }

// loadLabels returns the branches, tags and remote branches by the commits that they point to, in git's
// colours.
func loadLabels(ctx context.Context, r repo.API) (map[object.Hash][]label, error) {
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
	return labels, nil
}

// formatLabels formats labels as in "(master, tag: v1)". It returns "" if there are none.
func (a Commands) formatLabels(labels []label) ui.Styled {
	if len(labels) == 0 {
		return ""
	}
	names := make([]string, len(labels))
	for i, l := range labels {
		names[i] = string(a.UI.Paint(l.style, l.text))
	}
	return ui.Styled("(" + strings.Join(names, ", ") + ")")
}

// isCompact reports whether the log leaves out heights and counts, to have room for messages on a terminal.
func (a Commands) isCompact() bool { return a.UI.IsTerminal && !a.UI.Verbose }

// logColumns returns the columns of the log. If b is a block of a network, they include the column FINAL.
func (a Commands) logColumns(b repo.Block) []ui.Column {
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
	return columns
}

func (a Commands) logRow(b repo.Block, o logOptions) []ui.Styled {
	paint := a.UI.Paint
	author, message := o.summarize(b)
	text := paint(ui.Plain, message)
	if labels := o.labels[b.ID]; len(labels) > 0 {
		text += " " + a.formatLabels(labels) // labels come last, since a narrow terminal truncates the line
	}

	id, date := paint(ui.Yellow, b.ID.Short()), paint(ui.Faint, cli.FormatTime(b.Authored()))
	row := []ui.Styled{id, date, paint(ui.Cyan, author), text}
	if !a.isCompact() {
		var changes uint64
		for _, x := range b.Batches {
			changes += x.Transactions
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

// printOneline prints a commit as git log --oneline does, after its part of a graph.
func (a Commands) printOneline(graph string, b repo.Block, o logOptions) {
	line := ui.Styled(graph) + a.UI.Paint(ui.Yellow, b.ID.Short()) + " "
	if labels := o.labels[b.ID]; len(labels) > 0 {
		line += a.formatLabels(labels) + " "
	}
	_, message := o.summarize(b)
	a.UI.PrintCut(line + a.UI.Paint(ui.Plain, message))
}

// printHeadline prints a commit above its details. If apart is set, an empty line comes first.
func (a Commands) printHeadline(b repo.Block, o logOptions, apart bool) {
	if o.oneline {
		a.printOneline("", b, o)
		return
	}
	if apart {
		a.UI.Printf("\n")
	}

	author, message := o.summarize(b)
	date := cli.FormatTime(b.Authored())
	if !a.isCompact() {
		a.UI.Printf("%s  #%s, %s, %s: %s\n", a.UI.Strong(b.ID.Short()), cli.Number(b.Height), date, ui.Clean(author), ui.Clean(message))
		return
	}
	paint := a.UI.Paint
	a.UI.PrintCut(paint(ui.Yellow, b.ID.Short()) + "  " + paint(ui.Faint, date) + "  " + paint(ui.Cyan, author) + " " +
		a.formatLabels(o.labels[b.ID]))
	a.UI.PrintWrapped("", ui.Bold, message)
}

// summarize returns the author and the message of a commit. If the commit has excluded changes, their number
// is appended to the message.
func (o *logOptions) summarize(b repo.Block) (author, message string) {
	author, message = display.Summarize(b, o.showsMerged())
	if len(b.Excluded) > 0 {
		message += " (" + cli.Count(len(b.Excluded), "change", "") + " not applied)"
	}
	return author, message
}
