package maintenancecmd

import (
	"context"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/repo"
	"aergo/repo/object"
)

// GcJSON is the size of a repository before and after gc.
type GcJSON struct {
	BytesBefore   uint64      `json:"bytes_before"`
	BytesAfter    uint64      `json:"bytes_after"`
	ObjectsBefore uint64      `json:"objects_before"`
	ObjectsAfter  uint64      `json:"objects_after"`
	Pools         uint64      `json:"pools"`
	Pruned        *PrunedJSON `json:"pruned,omitempty"` // with --keep
}

// PrunedJSON is the history that gc --keep has removed.
type PrunedJSON struct {
	Commits    uint64        `json:"commits"`
	BytesFreed uint64        `json:"bytes_freed"`
	Boundary   []object.Hash `json:"boundary"`
	Held       []HeldJSON    `json:"held"`
}

// HeldJSON describes old commits that gc --keep has not removed, because a merge of Source into Target would
// need them.
type HeldJSON struct {
	Source  string `json:"source"`
	Target  string `json:"target"`
	Commits uint64 `json:"commits"`
}

const aboutGC = `Remove all data that is not reachable from a branch, tag, remote, uncommitted
change or undoable command, and compress the rest.

--keep also removes the changes and the earlier rows of old commits, while
others go on writing. The commits' headers stay, as do the rows at every tag and
all that unmerged branches, open proposals and unpushed commits need. Earlier
commands can no longer be undone. Only a clone or a backup that has the whole
history can bring it back, with aergo fetch --unshallow.`

// GC returns the command aergo gc.
func (a Commands) GC() *cobra.Command {
	var keep string
	var req repo.PruneRequest
	c := &cobra.Command{
		Use:     "gc",
		Short:   "Remove unreachable data or old history, and compress the rest",
		Long:    aboutGC,
		Example: "  aergo gc\n  aergo gc --keep 90d --dry-run\n  aergo gc --keep 1000",
		Args:    cli.ExpectArgs(0, 0),
		RunE: func(c *cobra.Command, _ []string) (err error) {
			ctx := c.Context()
			switch {
			case c.Flags().Changed("keep"):
				if req.Keep, err = repo.ParseRetention(keep); err != nil {
					return err
				}
				return a.WithRepository(ctx, func(r repo.API) error { return a.prune(ctx, r, req) })
			case req.DryRun:
				return cli.Usagef("for example: aergo gc --keep 90d --dry-run", "gc: --dry-run needs --keep")
			}
			return a.WithRepository(ctx, func(r repo.API) error { return a.gc(ctx, r) })
		},
	}
	c.Flags().StringVar(&keep, "keep", "", "prune all history but `AMOUNT`: an age such as 12h, 90d, 4w or 7y, or a number of commits")
	c.Flags().BoolVarP(&req.DryRun, "dry-run", "n", false, "show what --keep would prune, and change nothing")
	return c
}

func gcShape(g repo.GCReport) GcJSON {
	return GcJSON{g.BytesBefore, g.BytesAfter, g.ObjectsBefore, g.ObjectsAfter, g.Pools, nil}
}

func (a Commands) gc(ctx context.Context, r repo.API) error {
	g, err := r.GC(ctx)
	if err != nil {
		return err
	}
	gone := g.ObjectsBefore - min(g.ObjectsAfter, g.ObjectsBefore)
	return a.UI.Result(gcShape(g), "Removed %s; %s before, %s now\n",
		cli.Count(gone, "object", ""), ui.Bytes(int64(g.BytesBefore)), ui.Bytes(int64(g.BytesAfter)))
}

func (a Commands) prune(ctx context.Context, r repo.API, req repo.PruneRequest) error {
	p, err := r.Prune(ctx, req)
	if err != nil {
		return err
	}
	if a.UI.JSON {
		out := gcShape(p.GCReport)
		out.Pruned = &PrunedJSON{p.Commits, p.FreedBytes(), append([]object.Hash{}, p.Boundary...), []HeldJSON{}}
		for _, h := range p.Holds {
			out.Pruned.Held = append(out.Pruned.Held, HeldJSON(h))
		}
		return a.UI.PrintJSON(out)
	}

	if req.DryRun {
		a.UI.Printf("Would prune %s\n", cli.Count(p.Commits, "commit", ""))
	} else {
		a.UI.Printf("Pruned %s and freed %s; %s before, %s now\n", cli.Count(p.Commits, "commit", ""),
			ui.Bytes(int64(p.FreedBytes())), ui.Bytes(int64(p.BytesBefore)), ui.Bytes(int64(p.BytesAfter)))
	}
	for _, h := range p.Holds {
		a.UI.Note("kept %s that a merge of %s and %s needs; merge them, or delete the branch or the remote",
			cli.Count(h.Commits, "older commit", ""), h.Source, h.Target)
	}
	return nil
}
