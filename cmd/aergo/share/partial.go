package share

import (
	"strings"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/internal/lists"
	"aergo/ops/query"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/words"
)

// PrintLacking describes the limits of a pruned, shallow or filtered clone. It prints nothing if p is nil.
func (a Commands) PrintLacking(p *repo.Partial) {
	if p == nil {
		return
	}
	if p.Pruned {
		a.UI.Printf("Pruned: gc has removed the history up to %s\n", formatBlocks(p.Boundary))
	} else if len(p.Boundary) > 0 {
		a.UI.Printf("Shallow clone: the history up to %s is missing; run aergo fetch --unshallow\n", formatBlocks(p.Boundary))
	}
	if len(p.Tables) > 0 {
		var titles []string
		for _, name := range p.Tables {
			if !query.IsHidden(name) {
				titles = append(titles, cli.TableTitle(name))
			}
		}
		a.UI.Printf("Filtered clone: it has %s and is read-only: %s\n", cli.Count(len(titles), "table", ""), ui.Clean(strings.Join(titles, ", ")))
	}
}

// PrintUnexecuted says that a clone has not executed its history yet, and names the source that it trusts
// meanwhile. It prints nothing if u is nil.
func (a Commands) PrintUnexecuted(u *repo.UnexecutedBlocks) {
	if u == nil {
		return
	}
	word := "trust in " + string(u.Remote)
	if u.Certified {
		word = "the signatures of its delegates"
	}
	a.UI.Printf("Not verified yet: the history of this clone relies on %s; run aergo verify\n", word)
}

// formatBlocks lists the first three blocks by their short hashes, and counts the rest.
func formatBlocks(all []object.Hash) string {
	const most = 3
	if len(all) == 1 {
		return "commit " + all[0].Short()
	}
	return "commits " + words.Some(lists.Map(all, object.Hash.Short), most)
}

// Boundary tracks the blocks that a log has listed, to detect a log that ends before the root block, as in a
// shallow clone.
type Boundary struct {
	last   repo.Block
	listed int
}

// Pass records a block that the log has listed.
func (b *Boundary) Pass(at repo.Block) {
	b.last = at
	b.listed++
}

// NoteBoundary prints a note if a log has ended before the root block. limit is the number of blocks that
// were requested, or 0 for all.
func (a Commands) NoteBoundary(b Boundary, limit int) {
	if b.listed == 0 || len(b.last.Parents) == 0 || limit > 0 && b.listed >= limit {
		return
	}
	a.UI.Note("older commits are not in this clone; aergo fetch --unshallow fetches them")
}
