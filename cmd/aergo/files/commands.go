// Package files implements aergo file put, get, ls, rm and cp, which store files in tables.
//
// It never writes outside the destination folder, whatever paths a repository contains, and overwrites a file
// with different content only with --force.
package files

import (
	"context"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/ops/filetable"
	"aergo/repo"
	"aergo/repo/shape"
)

// Commands are the commands of this package, for one process.
type Commands struct{ *cli.App }

// New returns the commands of this package for an app.
func New(a *cli.App) Commands { return Commands{a} }

// ChangedJSON is what has become of files.
type ChangedJSON struct {
	shape.PendingSummary
	Files   uint64 `json:"files"`
	Bytes   uint64 `json:"bytes"`
	Removed uint64 `json:"removed"`
}

// FileJSON is a file, and whether this repository has its content.
type FileJSON struct {
	shape.File
	Here bool `json:"here"`
}

// File returns the family of commands.
func (a Commands) File() *cobra.Command {
	c := cli.NewGroup("file",
		"Keep files beside tables", `Pictures, documents and whatever else belongs to the data live in the same branches, and arrive
with the same commits. They are rows of the table files: the path is the key, and what a file
holds stands apart, so that it is stored once however often it is named.`, a.put(), a.get(), a.ls(), a.rm(), a.cp())
	c.Example = "  aergo file put pictures\n  aergo commit -m \"Add pictures\"\n  aergo file ls pictures\n  aergo file get pictures --to /tmp/pictures"
	return c
}

func (a Commands) tableFlag(c *cobra.Command, table *string) {
	c.Flags().StringVar(table, "table", filetable.DefaultTable, "the `TABLE` of the files; one with a column of type file")
	_ = c.RegisterFlagCompletionFunc("table", a.Complete(cli.TableNames))
}

func (a Commands) ls() *cobra.Command {
	var req filetable.ListRequest
	c := &cobra.Command{
		Use:   "ls [PATH]",
		Short: "List the files, or those of a folder",
		Long: `List the files, or those that PATH names: a file, a folder, or a pattern such as '*.png'. Files
whose content is not in this repository are marked.`,
		Example: "  aergo file ls\n  aergo file ls pictures --at v1\n  aergo file ls '*.pdf' --json",
		Args:    cli.ExpectArgs(0, 1),
		RunE: a.InRepository(func(ctx context.Context, r repo.API, args []string) error {
			req.Here, req.Path = true, cli.Arg(args, 0)
			return a.list(ctx, r, req)
		}),
	}
	a.tableFlag(c, &req.Table)
	a.RevisionFlag(c, &req.At, cli.AtUsage)
	return c
}

func (a Commands) list(ctx context.Context, r repo.API, req filetable.ListRequest) error {
	return a.Paged(ctx, func() error {
		out := a.UI.Table(ui.Column{Title: "BYTES", Right: true}, ui.Column{Title: "TYPE"}, ui.Column{Title: "PATH"}, ui.Column{})
		found := false
		err := r.ListFiles(ctx, req, func(f filetable.File) error {
			found = true
			mark := ""
			if !f.Here {
				mark = "not here"
			}
			out.Item(FileJSON{shape.OfFile(&f), f.Here}, cli.Number(f.SizeBytes), f.Type, f.Path, mark)
			return a.UI.Failed()
		})
		out.Close()
		if err == nil && !found && !a.UI.JSON {
			a.UI.Note("no files yet: aergo file put FILE")
		}
		return err
	})
}

func (a Commands) rm() *cobra.Command {
	var req filetable.Selection
	c := &cobra.Command{
		Use:   "rm PATH...",
		Short: "Remove files or whole folders",
		Long: `Remove files from the next block on. PATH is a file, a folder with all that is in it, or a pattern
such as '*.tmp'. Earlier blocks still have them.`,
		Example: "  aergo file rm pictures/old.png\n  aergo file rm drafts '*.tmp'",
		Args:    cli.ExpectArgs(1, -1),
		RunE: a.InRepository(func(ctx context.Context, r repo.API, args []string) error {
			req.Paths = args
			done, err := r.RemoveFiles(ctx, req)
			if err != nil {
				return err
			}
			return a.printChanged(done, "Removed "+cli.Count(done.Removed, "file", "files"))
		}),
	}
	a.tableFlag(c, &req.Table)
	return c
}

func (a Commands) cp() *cobra.Command {
	var req filetable.CopyRequest
	c := &cobra.Command{
		Use:   "cp FROM TO",
		Short: "Copy a file or a folder within the repository",
		Long: `Copy a file or a whole folder to another path. A file goes into TO if that is a folder or ends in
a slash. The contents are not stored a second time. With --at an earlier version comes back.`,
		Example: "  aergo file cp pictures archive/pictures\n  aergo file cp report.pdf report.pdf --at v1",
		Args:    cli.ExpectArgs(2, 2),
		RunE: a.InRepository(func(ctx context.Context, r repo.API, args []string) error {
			req.From, req.To = args[0], args[1]
			done, err := r.CopyFiles(ctx, req)
			if err != nil {
				return err
			}
			return a.printChanged(done, "Copied "+cli.Count(done.Files, "file", "files"))
		}),
	}
	a.tableFlag(c, &req.Table)
	a.RevisionFlag(c, &req.At, cli.AtUsage)
	return c
}

// printChanged says what has become of files.
func (a Commands) printChanged(done filetable.ChangeResult, what string) error {
	out := ChangedJSON{shape.OfPendingSummary(done.Prepared), done.Files, done.SizeBytes, done.Removed}
	if done.Transactions == 0 {
		return a.UI.Result(out, "%s, nothing changed\n", what)
	}
	return a.UI.Result(out, "%s on %s, %s pending\n", what, done.Branch, cli.Number(done.Pending))
}
