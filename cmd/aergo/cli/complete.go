package cli

import (
	"context"
	"errors"
	"slices"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/ui"
	"aergo/internal/lists"
	"aergo/repo"
	"aergo/repo/ref"
	"aergo/sql/builtin"
	"aergo/sql/lexer"
)

// completer lists the possible values of an argument. A nil completer offers none.
type completer func(ctx context.Context, r repo.API) []string

// Complete makes a shell complete the arguments of a command, with one completer for each position. The last
// one serves all further positions.
func (a *App) Complete(completers ...completer) cobra.CompletionFunc {
	return func(c *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
		var words []string
		if at := completers[min(len(args), len(completers)-1)]; at != nil {
			// Completion cannot report errors.
			_ = a.WithRepository(c.Context(), func(r repo.API) error {
				words = at(c.Context(), r)
				return nil
			})
		}
		return words, cobra.ShellCompDirectiveNoFileComp
	}
}

// BranchNames completes the names of branches.
func BranchNames(ctx context.Context, r repo.API) []string {
	all, _, _ := r.Branches(ctx)
	return lists.Map(all, func(b ref.Branch) string { return string(b.Name) })
}

// TagNames completes the names of tags.
func TagNames(ctx context.Context, r repo.API) []string {
	all, _ := r.Tags(ctx)
	return lists.Map(all, func(t ref.Tag) string { return string(t.Name) })
}

// RevisionNames completes the names of branches and tags.
func RevisionNames(ctx context.Context, r repo.API) []string {
	return append(BranchNames(ctx, r), TagNames(ctx, r)...)
}

// TableNames completes the names of tables.
func TableNames(ctx context.Context, r repo.API) []string {
	all, _ := r.Tables(ctx, "")
	return lists.Map(all, func(t repo.Table) string { return t.Name })
}

// SuggestName suggests a similar name as the hint of an error about an unknown revision or table.
func SuggestName(ctx context.Context, r repo.API, name string, names completer, err error) error {
	if !errors.Is(err, repo.ErrNoRevision) && !errors.Is(err, ref.ErrNotFound) && !errors.Is(err, repo.ErrNoTable) {
		return err
	}
	candidates := names(ctx, r)
	if slices.Contains(candidates, name) {
		return err
	}
	if _, absent := r.Get(ctx, builtin.ViewTable, name, ""); absent == nil && errors.Is(err, repo.ErrNoTable) {
		return WithHint("it is a view; read it with aergo sql "+ShellWord("SELECT * FROM "+lexer.Quote(name))+" --format csv", err)
	}
	if meant, ok := ui.Suggest(name, candidates); ok {
		return WithHint("did you mean "+meant+"?", err)
	}
	return err
}
