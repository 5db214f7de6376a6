package history

import (
	"cmp"
	"context"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/repo"
	"aergo/repo/ref"
	"aergo/repo/shape"
)

// Tag returns the command aergo tag.
func (a Commands) Tag() *cobra.Command {
	var block, message, remove string
	var filter nameFilter
	c := &cobra.Command{
		Use:     "tag [NAME [REV]]",
		Short:   "List, create or delete tags",
		Long:    "List the tags, or tag a commit. A tag is signed, and never moves.",
		Example: "  aergo tag\n  aergo tag v1 -m \"As reported to the board\"\n  aergo tag old 1f3a9c2e\n  aergo tag -d old",
		Args:    cli.ExpectArgs(0, 2),
		RunE: func(c *cobra.Command, args []string) error {
			switch {
			case filter.isSet():
				if remove+block+message != "" {
					return cli.Usagef("usage: aergo tag --list [PATTERN]", "tag: a list takes no other option")
				}
			case remove != "":
				if len(args) > 0 || block != "" || message != "" {
					return cli.Usagef("usage: aergo tag -d NAME", "tag: delete one tag at a time")
				}
				return a.deleteTag(c.Context(), remove)
			case len(args) == 2 && block != "":
				return cli.Usagef("usage: aergo tag NAME [REV]", "tag: %q and --block both name a commit", args[1])
			case len(args) > 0:
				return a.createTag(c.Context(), args[0], cmp.Or(block, cli.Arg(args, 1)), message)
			case block != "" || message != "":
				return cli.Usagef("usage: aergo tag NAME --block=HASH", "tag: the name is missing")
			}
			return a.WithRepository(c.Context(), func(r repo.API) error { return a.listTags(c.Context(), r, filter, args) })
		},
	}
	f := c.Flags()
	f.StringVar(&block, "block", "", "tag the revision `HASH`")
	f.StringVarP(&message, "message", "m", "", "describe the tag with `MESSAGE`")
	f.StringVarP(&remove, "delete", "d", "", "delete the tag `NAME`")
	filter.add(c)
	_ = c.RegisterFlagCompletionFunc("delete", a.Complete(cli.TagNames))
	_ = c.RegisterFlagCompletionFunc("block", a.Complete(cli.RevisionNames))
	return c
}

func (a Commands) createTag(ctx context.Context, name, at, message string) error {
	return a.withName(ctx, name, func(r repo.API, parsed ref.Name) error {
		t, err := r.CreateTag(ctx, parsed, at, message)
		if err != nil {
			return err
		}
		return a.UI.Result(shape.Name{Name: name, Block: t.Block}, "Tagged %s as %s\n", cli.CommitName(ctx, r, t.Block), t.Name)
	})
}

func (a Commands) deleteTag(ctx context.Context, name string) error {
	return a.withName(ctx, name, func(r repo.API, parsed ref.Name) error {
		t, err := r.DeleteTag(ctx, parsed)
		if err != nil {
			return cli.SuggestName(ctx, r, name, cli.TagNames, err)
		}
		return a.UI.Result(shape.Name{Name: name, Block: t.Block, Deleted: true},
			"Deleted tag %s (was %s)\n", t.Name, cli.CommitName(ctx, r, t.Block))
	})
}

func (a Commands) listTags(ctx context.Context, r repo.API, filter nameFilter, args []string) error {
	all, err := r.Tags(ctx)
	if err != nil {
		return err
	}
	st, err := r.Status(ctx)
	if err != nil {
		return err
	}
	var list []shape.Name
	for _, t := range all {
		list = append(list, shape.Name{Name: string(t.Name), Block: t.Block, Current: t.Name == st.Tag})
	}
	list, err = filter.apply(ctx, r, list, args)
	a.printNames(ctx, r, list)
	return err
}
