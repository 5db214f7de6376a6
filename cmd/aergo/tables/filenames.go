package tables

import (
	"cmp"
	"context"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"aergo/repo"
	"aergo/worktree"
	"aergo/worktree/filename"
)

// ReplaceFileNames lets users name a table by its working file in any command. It runs before each command,
// and rewrites in place the option --table and the arguments that the usage line calls TABLE. An existing
// table of that name takes precedence.
func (a Commands) ReplaceFileNames(c *cobra.Command, args []string) error {
	if meansFile, _ := c.Flags().GetBool("file"); meansFile || c.Flags().Changed("no-index") {
		return nil
	}
	first, last, isList := findTableArgument(c.Use)
	option := c.Flags().Lookup("table")
	hasOption := option != nil && a.mayBeFile(option.Value.String())
	if !hasOption && (first < 0 || !slices.ContainsFunc(args, a.mayBeFile)) {
		return nil
	}

	ctx := c.Context()
	r, err := a.openSilently(ctx)
	if err != nil {
		return nil //nolint:nilerr // the command reports that, unless its arguments are wrong too
	}
	defer r.Close()

	for i := first; first >= 0 && i < len(args); i++ {
		if i < last && isRevision(ctx, r, args[i]) {
			continue
		}
		args[i] = a.tableFor(ctx, r, args[i])
		if !isList {
			break
		}
	}
	if hasOption {
		return option.Value.Set(a.tableFor(ctx, r, option.Value.String()))
	}
	return nil
}

// mayBeFile reports whether an argument is worth looking up among the working files.
func (a Commands) mayBeFile(typed string) bool {
	info, err := a.Stat(typed)
	return filename.HasFormat(typed) || err == nil && !info.IsDir()
}

func (a Commands) openSilently(ctx context.Context) (repo.API, error) {
	folder, err := a.Find()
	if err != nil {
		return nil, err
	}
	user, err := a.SilentUser()
	if err != nil {
		return nil, err
	}
	return a.Open(ctx, folder, user)
}

// findTableArgument returns the first and last argument positions at which a usage line can have its table.
// They differ if optional revisions precede it, and first is -1 if there is no table. isList is true for
// "TABLE...". "TABLE|FILE" does not count, since such a command distinguishes the two itself.
func findTableArgument(use string) (first, last int, isList bool) {
	for i, word := range strings.Fields(use)[1:] {
		switch name := strings.Trim(word, "[]"); {
		case strings.HasPrefix(word, "-"):
			return -1, -1, false
		case name == "TABLE" || name == "TABLE...":
			return first, i, name != "TABLE"
		case !strings.HasPrefix(word, "["):
			first++
		}
	}
	return -1, -1, false
}

func isRevision(ctx context.Context, r repo.API, arg string) bool {
	if strings.Contains(filepath.Base(arg), "..") {
		return true
	}
	_, err := r.Resolve(ctx, arg)
	return err == nil
}

// tableFor is like TableOf, but if the typed name is that of an existing table, it returns that table. It
// ignores errors, which the command will encounter and report itself.
func (a Commands) tableFor(ctx context.Context, r repo.API, typed string) string {
	if !a.mayBeFile(typed) {
		return typed
	}
	all, _ := r.Tables(ctx, "")
	if slices.ContainsFunc(all, func(t repo.Table) bool { return t.Name == typed }) {
		return typed
	}
	name, _ := a.TableOf(ctx, r, typed)
	return cmp.Or(name, typed)
}

// RestoreName undoes the user's rename of a working file, by writing the file again under its former name.
// typed is that former name, as the user has typed it. RestoreName reports whether the file had been renamed.
func (a Commands) RestoreName(ctx context.Context, r repo.API, typed string) (restored bool, err error) {
	if !filename.HasFormat(typed) {
		return false, nil
	}
	at, err := a.Path(typed)
	if err != nil {
		return false, err
	}
	restored, err = fromFiles(a, r, func(t *worktree.Tree) (bool, error) { return t.RestoreName(ctx, at) })
	if restored && err == nil {
		a.UI.Note("restored %s; the renamed copy is unchanged", typed)
	}
	return restored, err
}
