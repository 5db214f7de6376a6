package maintenancecmd

import (
	"context"
	"errors"
	"fmt"
	"path"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/internal/problem"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/shape"
	"aergo/repo/store"
)

// VerifiedJSON is the result of aergo verify.
type VerifiedJSON struct {
	Blocks       uint64 `json:"blocks"`
	Foreign      uint64 `json:"foreign"`
	Transactions uint64 `json:"transactions"`
	Signatures   uint64 `json:"signatures"`
	Excluded     uint64 `json:"excluded"`
	Tags         uint64 `json:"tags"`
	// Beyond counts the blocks before a shallow boundary, and Proved the blocks that were checked by proofs.
	// Both are omitted in a full clone.
	Beyond uint64 `json:"beyond,omitempty"`
	Proved uint64 `json:"proved,omitempty"`
	// Erased counts the blocks that contained values that have since been erased.
	Erased uint64 `json:"erased,omitempty"`
}

// Verify returns the command aergo verify.
func (a Commands) Verify() *cobra.Command {
	var req repo.VerifyRequest
	c := &cobra.Command{
		Use:   "verify [REV]",
		Short: "Replay the history and check every signature",
		Long: `Replay every commit that leads to a revision, and check that its signatures,
outcomes and resulting data match what it records. With --all, verify all
branches and tags.

A shallow clone is replayed from its oldest complete commits, and only the
headers of older commits are checked. In a filtered clone nothing is replayed,
and the rows are checked by proofs.`,
		Example:           "  aergo verify\n  aergo verify v1\n  aergo verify --all",
		Args:              cli.ExpectArgs(0, 1),
		ValidArgsFunction: a.Complete(cli.RevisionNames),
		RunE: func(c *cobra.Command, args []string) error {
			req.Rev = cli.Arg(args, 0)
			if req.All && req.Rev != "" {
				return cli.Usagef("run either aergo verify --all or aergo verify REV", "verify: --all takes no revision")
			}
			a.CollectSteadily() // little outlives a block
			return a.WithRepository(c.Context(), func(r repo.API) error { return a.verifyIn(c.Context(), r, req) })
		},
	}
	c.Flags().BoolVar(&req.All, "all", false, "verify all branches and tags")
	return c
}

func (a Commands) verifyIn(ctx context.Context, r repo.API, req repo.VerifyRequest) error {
	v, err := r.Verify(ctx, req)
	if err != nil {
		return err
	}
	line := fmt.Sprintf("Verified %s: %s replayed, %s checked",
		cli.Count(v.Blocks, "commit", ""), cli.Changes(v.Transactions), cli.Count(v.Signatures, "signature", ""))
	if v.Foreign > 0 {
		line += fmt.Sprintf("; %s of other repositories checked by hash and signature only", cli.Count(v.Foreign, "commit", ""))
	}
	if v.Erased > 0 {
		line += fmt.Sprintf("; %s with erased values checked against signed erasures", cli.Count(v.Erased, "commit", ""))
	}
	if v.Proved > 0 {
		line = fmt.Sprintf("Verified %s by proof: nothing replayed, %s checked",
			cli.Count(v.Proved, "commit", ""), cli.Count(v.Signatures, "signature", ""))
	}
	if v.Beyond > 0 {
		line += fmt.Sprintf("; %s before the shallow boundary checked by header only", cli.Count(v.Beyond, "commit", ""))
	}
	out := VerifiedJSON{v.Blocks, v.Foreign, v.Transactions, v.Signatures, v.Excluded, v.Tags, v.Beyond, v.Proved, v.Erased}
	return a.UI.Result(out, "%s\n", line)
}

// ProblemJSON is damage that fsck has found.
type ProblemJSON struct {
	File   string       `json:"file"`
	Offset int64        `json:"offset"` // in bytes; -1 for the whole file
	What   string       `json:"what"`
	Object *object.Hash `json:"object,omitempty"`
}

// FsckJSON is the report of fsck.
type FsckJSON struct {
	Packs      uint64        `json:"packs"`
	Objects    uint64        `json:"objects"`
	Bytes      uint64        `json:"bytes"`
	TornBytes  uint64        `json:"torn_bytes"`
	Reachable  uint64        `json:"reachable"`
	Refs       uint64        `json:"refs"`
	Pools      uint64        `json:"pools"`
	Operations uint64        `json:"operations"`
	Files      uint64        `json:"files"`
	Elsewhere  uint64        `json:"files_elsewhere,omitempty"`
	Problems   []ProblemJSON `json:"problems"`
	Foreign    []string      `json:"foreign,omitempty"`
}

// Fsck returns the command aergo fsck.
func (a Commands) Fsck() *cobra.Command {
	var repair bool
	var from []string
	c := &cobra.Command{
		Use:   "fsck",
		Short: "Check the stored data for damage, and repair it",
		Long: `Read all stored data, and report anything damaged or missing by file and offset.
Exit with 5 if there is damage. Without --repair, nothing is changed.

--repair corrects flipped bits, restores lost branches and tags from the
operation log, and fetches missing objects from the remotes or from --from.
Everything it fetches is checked. A backup can also restore lost uncommitted
changes and stashes, unless newer ones have replaced them. Partly unreadable
files are kept with the extension .damaged.

fsck also checks the schemas on every branch. If a merge by an earlier version
damaged one, --repair adds a commit that makes the table readable again.`,
		Example: "  aergo fsck\n  aergo fsck --repair\n  aergo fsck --repair --from /media/usb/ledger.backup",
		Args:    cli.ExpectArgs(0, 0),
		RunE: func(c *cobra.Command, _ []string) error {
			if repair {
				return a.repair(c.Context(), from)
			}
			if len(from) > 0 {
				return cli.Usagef("for example: aergo fsck --repair --from "+from[0], "fsck: --from needs --repair")
			}
			return a.WithRepository(c.Context(), func(r repo.API) error { return a.fsck(c.Context(), r) })
		},
	}
	c.Flags().BoolVar(&repair, "repair", false, "repair the damage")
	c.Flags().StringArrayVar(&from, "from", nil,
		"fetch missing objects from `REPOSITORY`: a remote, address, path, backup or bundle")
	return c
}

func (a Commands) fsck(ctx context.Context, r repo.API) error {
	f, err := a.fsckWithCopies(ctx, r)
	if err != nil {
		return err
	}
	if err := a.printFsck(f); err != nil {
		return err
	}
	if len(f.Problems) == 0 {
		return nil
	}
	return cli.WithHint("aergo fsck --repair repairs what it can, and fetches the rest from the remotes", damagedError(len(f.Problems)))
}

// damagedError is the error of a check that found damage.
func damagedError(problems int) error {
	return problem.Mark(errors.New(cli.Count(problems, "problem", "")+" found"), store.ErrCorrupt)
}

func fsckShape(f repo.FsckReport) FsckJSON {
	out := FsckJSON{
		f.Packs, f.Objects, f.Bytes, f.TornBytes, f.Reachable, f.Refs, f.Pools, f.Operations, f.Files, f.FilesElsewhere, []ProblemJSON{},
		f.Foreign,
	}
	for _, p := range f.Problems {
		out.Problems = append(out.Problems, ProblemJSON{p.File, p.Offset, p.What, shape.Optional(p.Object)})
	}
	return out
}

func (a Commands) printFsck(f repo.FsckReport) error {
	if a.UI.JSON {
		return a.UI.PrintJSON(fsckShape(f))
	}
	t := a.UI.Table(ui.Column{Title: "FILE"}, ui.Column{Title: "OFFSET", Right: true}, ui.Column{Title: "PROBLEM"})
	for _, p := range f.Problems {
		offset := ""
		if p.Offset >= 0 {
			offset = fmt.Sprint(p.Offset)
		}
		t.Row(p.File, offset, p.What)
	}
	t.Close()
	if f.TornBytes > 0 {
		a.UI.Note("%s at the end of a file are left from an interrupted command, and do no harm", ui.Bytes(int64(f.TornBytes)))
	}
	if f.FilesElsewhere > 0 {
		a.UI.Note("%s of %s not downloaded; aergo file get fetches those that you may read",
			cli.Number(f.FilesElsewhere), cli.Count(f.Files, "file is", "files are"))
	}
	for _, line := range describeForeign(f) {
		a.UI.Note("%s", line)
	}
	word := "No damage"
	if len(f.Problems) > 0 {
		word = "Checked"
	} else {
		a.UI.MuteIfQuiet()
	}
	a.UI.Printf("%s: %s in %s, %s; %s, %s\n", word, cli.Count(f.Objects, "object", ""), cli.Count(f.Packs, "pack", ""),
		ui.Bytes(int64(f.Bytes)), cli.Count(f.Refs, "ref", ""), cli.Count(f.Operations, "operation", ""))
	return nil
}

func describeForeign(f repo.FsckReport) (lines []string) {
	for _, name := range f.Foreign {
		lines = append(lines, ui.Clean(path.Join(cli.RepositoryFolder, name))+" was not made by aergo, which ignores it")
	}
	return lines
}
