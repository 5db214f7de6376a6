package merges

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// EditedBranchJSON is a branch of a remote that was deleted or renamed.
type EditedBranchJSON struct {
	Branch  string      `json:"branch"`
	NewName string      `json:"new_name,omitempty"` // empty if the branch was deleted
	Head    object.Hash `json:"head"`
}

// branchEditFlags are the options with which push deletes or renames a branch instead.
type branchEditFlags struct {
	deletes, force bool
	newName        string
}

func (f *branchEditFlags) add(c *cobra.Command) {
	c.Flags().BoolVarP(&f.deletes, "delete", "d", false, "delete the remote's BRANCH if it is merged there")
	c.Flags().BoolVarP(&f.force, "delete-anyway", "D", false, "delete the remote's BRANCH even if it is not merged")
	c.Flags().StringVar(&f.newName, "rename", "", "rename the remote's BRANCH to `NAME`")
}

// parse returns the request, or nil if the command is an ordinary push.
func (f *branchEditFlags) parse(c *cobra.Command, branch ref.Name) (*repo.BranchEdit, error) {
	count := func(names ...string) (n int) {
		for _, name := range names {
			if c.Flags().Changed(name) {
				n++
			}
		}
		return n
	}
	const example = "for example: aergo push --delete origin:feature, or aergo push origin:feature --rename prices"
	switch edits := count("delete", "delete-anyway", "rename"); {
	case !f.deletes && !f.force && !c.Flags().Changed("rename"):
		return nil, nil
	case edits > 1 || count("dry-run", "message", keepLocal, takeOther, "ours", "theirs", "strict", "hold-failed", "all", "tags") > 0:
		return nil, cli.Usagef(example, "push: --delete, --delete-anyway and --rename take no other option")
	case branch == "":
		return nil, cli.Usagef(example, "push: name the remote's branch")
	case c.Flags().Changed("rename") && f.newName == "":
		return nil, cli.Usagef(example, "push: the new name is empty")
	}
	return &repo.BranchEdit{Branch: branch, NewName: ref.Name(f.newName), Force: f.force}, nil
}

func (a Commands) editRemoteBranch(ctx context.Context, r repo.API, remote string, req repo.BranchEdit) error {
	b, err := r.EditRemoteBranch(ctx, remote, req)
	switch {
	case errors.Is(err, repo.ErrUnmerged):
		return cli.WithHint("merge it there first, or delete it anyway with aergo push --delete-anyway", err)
	case errors.Is(err, repo.ErrShared):
		return cli.WithHint("nothing was changed; aergo proposals lists the open proposals, which must be merged or closed first", err)
	case err != nil:
		return hintOrigin(remote, err)
	}

	out := EditedBranchJSON{string(req.Branch), string(req.NewName), b.Head}
	if req.NewName != "" {
		return a.UI.Result(out, "Renamed the remote's branch %s to %s\n", req.Branch, req.NewName)
	}
	return a.UI.Result(out, "Deleted the remote's branch %s (was %s)\n", req.Branch, b.Head.Short())
}
