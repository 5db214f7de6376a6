package tables

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/ops/importer"
	"aergo/ops/importer/copies"
	"aergo/repo"
	"aergo/worktree"
)

// baseOptions are the options of aergo add that say which version a file was edited from.
type baseOptions struct {
	both      bool
	generated *bool // nil unless it is given
}

const generatedUsage = "declare, for all clones, that a job writes the file anew, and may overwrite people's edits"

func (o *baseOptions) add(c *cobra.Command, req *worktree.Request) {
	f := c.Flags()
	f.StringVar((*string)(&req.Answer), "edited", "", "say `WHEN` the file was edited: before or after the changes that aergo asks about")
	f.BoolVar(&o.both, "both", false, "like --edited before, and give your new row a free key if another new row has its key")
	f.StringVar(&req.Base, "base", "", "add only the edits made since the file had the rows of `REV`")
	f.Bool("generated", false, generatedUsage)
	c.MarkFlagsMutuallyExclusive("edited", "both", "base", "generated", "untrack")
	c.MarkFlagsMutuallyExclusive("edited", "both", "base", "as-is")
}

func (o *baseOptions) read(c *cobra.Command, req *worktree.Request) error {
	if req.Answer != "" && req.Answer != copies.Before && req.Answer != copies.After {
		return cli.Usagef("write --edited before or --edited after", "add: --edited takes before or after, not %q", req.Answer)
	}
	o.generated = readGenerated(c)
	switch {
	case o.both:
		req.Answer = copies.Both
	case o.generated != nil && *o.generated:
		req.Answer, req.IsGenerated = copies.After, true
	}
	return nil
}

// readGenerated returns the value of --generated, or nil if it is not given.
func readGenerated(c *cobra.Command) *bool {
	if !c.Flags().Changed("generated") {
		return nil
	}
	is, _ := c.Flags().GetBool("generated") // the command has that option
	return &is
}

// questionAdvice returns the commands that answer a question about a working file.
func questionAdvice(q *copies.Question) string {
	file := ui.Clean(cli.ShellWord(q.File))
	yes := "run aergo add --edited before " + file
	if !q.Offers(copies.Before) {
		yes = "copy it, run aergo restore " + file + " and repeat your edits"
	}
	advice := "if yes, " + yes + "; if no, run aergo add --edited after " + file
	if q.Offers(copies.Both) {
		advice += "; to keep both new rows, run aergo add --both " + file
	}
	return advice
}

// Asker returns what puts questions about files to the user, or nil if nobody is at the terminal.
func (a Commands) Asker() worktree.Asker {
	if !a.UI.InIsTerminal || !a.UI.ErrIsTerminal || a.UI.JSON {
		return nil
	}
	return terminal{bufio.NewScanner(a.UI.In), a.UI.Err}
}

// terminal is the worktree.Asker of a person at the terminal.
type terminal struct {
	lines *bufio.Scanner
	out   io.Writer
}

// Outdated implements worktree.Asker.
func (t terminal) Outdated(q *copies.Question) copies.Answer {
	if !q.Offers(copies.Before) { // the error says what else to do
		return ""
	}
	choices := "y: take only my edits, n: take the file as it is"
	if q.Offers(copies.Both) {
		choices += ", b: keep both new rows"
	}
	fmt.Fprintf(t.out, "%s\nIt matters because %s.\n%s, Enter: decide later: ", ui.Clean(q.Sentence()), ui.Clean(q.Reason()), choices)
	t.lines.Scan()
	switch strings.ToLower(strings.TrimSpace(t.lines.Text())) {
	case "y", "yes":
		return copies.Before
	case "n", "no":
		return copies.After
	case "b", "both":
		return copies.Both
	}
	return ""
}

// Share implements worktree.Asker.
func (t terminal) Share(q *worktree.ShareQuestion) worktree.Share {
	fmt.Fprintf(t.out, "%s.\ns: share only the sheets that are tables, w: the whole workbook, Enter: neither: ", ui.Clean(q.Error()))
	t.lines.Scan()
	return map[string]worktree.Share{
		"s": worktree.ShareSheets, "sheets": worktree.ShareSheets, "w": worktree.ShareWorkbook, "workbook": worktree.ShareWorkbook,
	}[strings.ToLower(strings.TrimSpace(t.lines.Text()))]
}

// declareGenerated records whether a job writes the file of a table anew each time.
func declareGenerated(ctx context.Context, r repo.API, tableName string, isGenerated bool) error {
	schema, err := r.Schema(ctx, tableName, "")
	if err != nil {
		return err
	}
	if importer.IsGenerated(schema) == isGenerated {
		return nil
	}
	notes := map[string]string{importer.GeneratedNote: ""}
	if isGenerated {
		notes[importer.GeneratedNote] = "a job writes its file"
	}
	_, err = r.ChangeSchema(ctx, repo.SchemaChange{Table: tableName, Notes: notes})
	return err
}
