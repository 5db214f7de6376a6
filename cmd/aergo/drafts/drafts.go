// Package drafts implements aergo drafts, which lists, commits and drops the uncommitted edits that users
// have made in browser sheets. It does not edit cells.
package drafts

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/internal/lists"
	"aergo/ops/plumbing"
	"aergo/ops/sheet"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/personname"
	"aergo/repo/ref"
)

// DroppedJSON describes a draft that was discarded.
type DroppedJSON struct {
	Name string `json:"name"`
	Rows int    `json:"rows"`
}

type commands struct {
	*cli.App
	branch, message string
	cache           sheet.Cache
}

// draftLister returns the drafts that a command may act on.
type draftLister func(*sheet.Session, context.Context) ([]sheet.Draft, error)

// Command returns aergo drafts.
func Command(app *cli.App) *cobra.Command {
	a := &commands{App: app}
	one := func(use, short string, among draftLister, run func(context.Context, *sheet.Session, sheet.Draft) error) *cobra.Command {
		return &cobra.Command{
			Use: use, Short: short, Args: cli.ExpectArgs(0, 1),
			RunE: func(c *cobra.Command, args []string) error {
				return a.withDraft(c.Context(), cli.Arg(args, 0), among, run)
			},
		}
	}
	commit := one("commit [NAME]", "Commit your draft, or NAME's draft under their name", (*sheet.Session).Drafts, a.commit)
	commit.Flags().StringVarP(&a.message, "message", "m", "", "use `TEXT` as the commit message")

	c := cli.NewGroup("drafts", "Show uncommitted edits made in the browser",
		`Show the edits that people have made in aergo web or on a daemon's pages and not
yet committed. Each person has one draft per branch. Drafts are separate from
the uncommitted changes of the command line, and aergo commit does not include
them.`,
		commit, one("drop [NAME]", "Discard your draft, or NAME's draft", (*sheet.Session).StoredDrafts, a.drop))
	c.Example = "  aergo drafts\n  aergo drafts commit -m \"Prices of March\"\n  aergo drafts drop Bo"
	c.PersistentFlags().StringVar(&a.branch, "branch", "", "use the drafts on `BRANCH` (default: the current branch)")
	c.RunE = func(c *cobra.Command, _ []string) error {
		return a.withSession(c.Context(), (*sheet.Session).Drafts, a.list)
	}
	return c
}

// withSession runs fn with the user's sheet session, and the drafts on its branch.
func (a *commands) withSession(ctx context.Context, list draftLister, fn func(d *sheet.Session, all []sheet.Draft) error) error {
	return a.WithFolder(ctx, func(r *repo.Repo) error {
		in := r.Inside()
		me, err := in.Signer(ctx, in.Opts.Identity)
		if err != nil {
			return err
		}
		viewer := sheet.Viewer{Branch: ref.Name(a.branch), Who: me.Identity, Local: true}
		if viewer.Branch == "" {
			b, err := in.CurrentBranch(ctx)
			if err != nil {
				return err
			}
			viewer.Branch = b.Name
		}

		d, err := sheet.Open(ctx, in, &a.cache, viewer)
		if err != nil {
			return err
		}
		all, err := list(d, ctx)
		if err != nil {
			return err
		}
		return fn(d, slices.DeleteFunc(all, func(f sheet.Draft) bool { return f.Who == object.Identity{} }))
	})
}

// withDraft runs fn in the session of the named author of a draft, or of the current user if the name is
// empty.
func (a *commands) withDraft(
	ctx context.Context, name string, among draftLister, fn func(context.Context, *sheet.Session, sheet.Draft) error,
) error {
	return a.withSession(ctx, among, func(d *sheet.Session, all []sheet.Draft) error {
		at := slices.IndexFunc(all, func(f sheet.Draft) bool { return name == "" && f.Mine || f.Name == personname.Show(name) })
		if at < 0 {
			err := fmt.Errorf("%w: %s has no draft on %s", repo.ErrNothing, cmp.Or(name, d.Who.Name), d.Branch)
			return cli.WithHint("run aergo drafts to list the drafts", err)
		}

		d.Who = all[at].Who
		return fn(ctx, d, all[at])
	})
}

// Mention prints one line that names the people who have a draft, if any do. In a repository without drafts
// it costs only one directory listing.
func Mention(ctx context.Context, app *cli.App) error {
	path, err := app.Find()
	if err != nil {
		return err
	}
	if files, _ := os.ReadDir(filepath.Join(path, plumbing.DraftsFolder)); len(files) == 0 {
		return nil
	}

	var who []string
	err = (&commands{App: app}).withSession(ctx, (*sheet.Session).Drafts, func(_ *sheet.Session, all []sheet.Draft) error {
		for _, f := range all {
			who = append(who, countRows(len(f.Changes))+" of "+ui.Clean(f.Name))
		}
		return nil
	})
	if err != nil {
		app.UI.Detail("the drafts cannot be read: %v", err) // for example if a tag is checked out
	}
	if len(who) == 0 {
		return nil
	}
	app.UI.Printf("Drafts in the browser: %s. To see them: aergo drafts\n", strings.Join(who, ", "))
	return nil
}

func (a *commands) list(d *sheet.Session, all []sheet.Draft) error {
	if len(all) == 0 {
		a.UI.Note("nobody has a draft on %s", d.Branch)
	}
	return lists.Each(all, a.print)
}

func (a *commands) print(f sheet.Draft) error {
	if a.UI.JSON {
		return a.UI.PrintJSON(f)
	}

	a.UI.Printf("%s, %s\n", a.UI.Strong(f.Name), countRows(len(f.Changes)))
	for _, c := range f.Changes {
		sign := map[sheet.Kind]string{sheet.Added: "+", sheet.Changed: "~", sheet.Deleted: "-"}[c.Kind]
		a.UI.Printf("  %s %s", sign, ui.Clean(c.Table+"/"+c.Name))
		if c.Problem != "" {
			a.UI.Printf(" (%s)", c.Problem)
		}
		a.UI.Printf("\n")

		for _, x := range c.Cells {
			line := x.Column + ": " + x.Now
			if c.Kind == sheet.Changed {
				line = x.Column + ": " + cmp.Or(x.Was, `""`) + " -> " + cmp.Or(x.Now, `""`)
			}
			if x.Clash {
				line += " (someone else has changed it since)"
			}
			a.UI.Printf("      %s\n", ui.Clean(line))
		}
	}
	return nil
}

func countRows(n int) string { return cli.Count(n, "row", "rows") }

func (a *commands) commit(ctx context.Context, d *sheet.Session, of sheet.Draft) error {
	return a.WithRepository(ctx, func(r repo.API) error {
		out, err := d.Commit(ctx, r, a.message)
		if len(out.Columns) > 0 {
			a.UI.Note("someone removed %s, so the edits there were skipped", ui.Clean(strings.Join(out.Columns, ", ")))
		}
		switch {
		case err != nil:
			return err
		case a.UI.JSON:
			return a.UI.PrintJSON(out)
		case out.Proposal > 0:
			a.UI.Printf("Proposed %s of %s for %s: aergo proposals show %d\n", countRows(out.Rows), ui.Clean(of.Name), d.Branch, out.Proposal)
			return nil
		case out.Excluded > 0:
			a.UI.Note("someone else changed %s first; aergo conflicts lists them", countRows(out.Excluded))
		}
		a.UI.Printf("Committed %s of %s on %s: %s\n", countRows(out.Rows), ui.Clean(of.Name), d.Branch, out.Block.Short())
		return nil
	})
}

func (a *commands) drop(ctx context.Context, d *sheet.Session, of sheet.Draft) error {
	if err := d.Drop(ctx); err != nil {
		return err
	}
	if len(of.Changes) == 0 {
		return a.UI.Result(DroppedJSON{Name: of.Name}, "Dropped the draft of %s, which no longer changed any row\n", ui.Clean(of.Name))
	}
	return a.UI.Result(DroppedJSON{of.Name, len(of.Changes)}, "Dropped %s of %s\n", countRows(len(of.Changes)), ui.Clean(of.Name))
}
