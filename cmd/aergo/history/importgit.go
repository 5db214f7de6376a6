package history

import (
	"cmp"
	"context"
	"os"
	"path"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/repo"
	"aergo/table/hiddenkey"
	"aergo/worktree/gitimport"
)

// ImportGit returns the command aergo import-git.
func (a Commands) ImportGit() *cobra.Command {
	var keys []string
	var req gitimport.Request
	c := &cobra.Command{
		Use:   "import-git PATH [FILE...]",
		Short: "Import a git repository of data files, with its history",
		Long: `Import the history of a git repository of data files into an empty repository.
Each file becomes a table and a working file, with its commits, authors, dates,
merges, branches and tags. You sign all of it. Run the command again, here or in
a clone, to add git's new commits. They are merged with any that you made here.
If the repository lies in git's own folder, the files are left to git, and
aergo never reads or writes them.

PATH is a folder, a bundle or anything that git clone accepts. Without FILE, all
data files of the newest commit are imported. Renamed files keep their history,
and files with the same name get separate tables.

A table's key comes from --key, or is detected as by aergo add. The output names
the keys and the skipped files, and says if the git history is shallow. A
revision that is not Unicode ends the run, unless you give --encoding.`,
		Example:     "  aergo init prices && cd prices\n  aergo import-git ../prices-in-git\n  aergo import-git ../codes table.csv --key table.csv=name",
		Args:        cli.ExpectArgs(1, -1),
		Annotations: cli.RefreshesFiles.Annotations(),
		RunE: func(c *cobra.Command, args []string) error {
			req.Folder, req.Files, req.Keys, req.Environment = args[0], args[1:], map[string][]string{}, os.Environ()
			for _, k := range keys {
				file, columns, found := strings.Cut(k, "=")
				if !found {
					return cli.Usagef("write it as in --key prices.csv=id", "%q is not of the form FILE=COLUMN", k)
				}
				req.Keys[file] = strings.Split(columns, "+")
			}
			if local, err := a.Path(args[0]); err == nil && !strings.Contains(args[0], ":") {
				req.Folder = local
			}
			return a.WithRepository(c.Context(), func(r repo.API) error { return a.importGit(c.Context(), r, req) })
		},
	}
	c.Flags().StringArrayVarP(&keys, "key", "k", nil, "set a file's key as `FILE=COLUMN[+COLUMN]` (repeatable)")
	c.Flags().StringVar(&req.Encoding, "encoding", "", "read the revisions that are not Unicode in `ENCODING`, such as windows-1252")
	c.Flags().StringVar((*string)(&req.Sharing.Share), "share", "",
		"say `WHAT` a workbook with hidden or other sheets gives: workbook or sheets")
	c.Flags().BoolVar(&req.Sharing.TakesHidden, "hidden", false, "with --share sheets, take hidden rows and columns too")
	c.Flags().BoolVar(&req.KeepsBoth, "keep-both", false, "count git's changes beside similar ones that were made here")
	return c
}

func (a Commands) importGit(ctx context.Context, r repo.API, req gitimport.Request) (err error) {
	if req.Repository, err = a.Find(); err != nil {
		return err
	}
	if req.Here, err = a.Path("."); err != nil {
		return err
	}
	bars := a.UI.Bars()
	req.Progress = func(done, total int) { bars.Show("importing commits", uint64(done), uint64(total)) }
	done, err := gitimport.Import(ctx, r, req)
	bars.Done()
	if err != nil {
		return err
	}
	if err := a.printImported(done); err != nil {
		return err
	}
	return done.CheckCurrent()
}

func (a Commands) printImported(done *gitimport.Result) error {
	if a.UI.JSON {
		return a.UI.PrintJSON(done)
	}
	a.noteLeftOut(done)
	if done.IsUpdate {
		a.printUpdate(done)
		return nil
	}
	a.UI.Printf("Imported %s from git: %s with %s on %s; %s, %s\n%s%s", cli.Count(done.Commits, "commit", ""),
		ui.Clean(cmp.Or(strings.Join(done.Tables, ", "), "no table")), cli.Count(done.Blocks, "commit", ""), done.Branch,
		cli.Count(done.Branches, "branch", "branches"), cli.Count(done.Tags, "tag", ""), renameLines(done), detectedKeyLines(done.Keys))
	return nil
}

// printUpdate prints the outcome of a later run.
func (a Commands) printUpdate(done *gitimport.Result) {
	switch {
	case done.Commits+len(done.Moved) > 0:
		a.UI.Printf("Imported %s from git; updated %s\n%s", cli.Count(done.Commits, "new commit", ""),
			ui.Clean(cmp.Or(strings.Join(done.Moved, ", "), "no branch")), detectedKeyLines(done.Keys))
	case done.IsCurrent():
		a.UI.Printf("Already up to date with git\n")
	default:
		a.UI.Printf("Imported nothing: git's newer data cannot be read\n")
	}
}

// leftOutLines is the maximum number of skipped files that the notes list.
const leftOutLines = 20

// noteLeftOut prints notes about the revisions and files that were not imported.
func (a Commands) noteLeftOut(done *gitimport.Result) {
	for _, s := range done.Skipped {
		a.UI.Note("%s: skipped %s that cannot be read; the first is commit %.8s: %s",
			ui.Clean(s.File), cli.Count(s.Revisions, "revision", ""), s.Commit, ui.Clean(s.Reason))
	}
	for i, l := range done.LeftOut {
		if i == leftOutLines {
			a.UI.Note("%s skipped; --json lists them all", cli.Count(len(done.LeftOut)-i, "more file is", "more files are"))
			break
		}
		a.UI.Note("skipped %s: %s", ui.Clean(l.File), ui.Clean(l.Reason))
	}
	for _, note := range done.Notes {
		a.UI.Note("%s", ui.Clean(note))
	}
	if done.Shallow && !done.IsUpdate {
		a.UI.Note("the git history is shallow, so its first commit gets the credit for older work; git fetch --unshallow fetches the rest")
	}
}

// renameLines returns the output lines for tables whose name differs from their file's, and for files that
// were renamed.
func renameLines(done *gitimport.Result) string {
	var lines strings.Builder
	for _, k := range done.Keys {
		if strings.TrimSuffix(path.Base(k.File), path.Ext(k.File)) != k.Table {
			lines.WriteString("  the table of " + ui.Clean(k.File) + " is " + ui.Clean(k.Table) + "\n")
		}
	}
	for _, r := range done.Renamed {
		lines.WriteString("  " + ui.Clean(r.File) + " used to be called " + ui.Clean(strings.Join(r.Was, ", ")) + "\n")
	}
	return lines.String()
}

const keyOption = "aergo import-git PATH --key FILE=COLUMN"

// detectedKeyLines returns the lines that name the keys that were detected, not given.
func detectedKeyLines(all []gitimport.Key) string {
	var lines strings.Builder
	for _, k := range all {
		if k.Found && hiddenkey.Is(k.Columns) {
			lines.WriteString("  the rows of " + ui.Clean(k.File) + " have hidden keys\n")
		} else if k.Found {
			lines.WriteString("  the key of " + ui.Clean(k.File) + " is " + ui.Clean(k.Columns[0]) + "\n")
		}
	}
	if lines.Len() > 0 {
		lines.WriteString("  to choose other keys, start in an empty repository and run " + keyOption + "\n")
	}
	return lines.String()
}
