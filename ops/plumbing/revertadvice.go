package plumbing

import (
	"context"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// exchangeAdvice is the hint for a refused attempt to drop a block that has affected another ledger.
func exchangeAdvice(exchange string) string {
	if exchange == handsOverRows {
		return `neither this command nor aergo revert can bring the rows back; aergo ls aergo.handovers shows where they are`
	}
	return "aergo revert cannot recall a message either, so send one that reverses it; aergo messages lists them"
}

// revertAdvice returns the hint for a refused attempt to move a branch backwards. It suggests the command
// that has the same effect on the data, and keeps the history.
func (g *rewindGuard) revertAdvice(ctx context.Context, w rewind, dropped, own []branch.Block) string {
	// Leave out merge commits. A command that commits and pulls has also merged other people's work, which
	// the user wants to keep.
	commits := slices.DeleteFunc(slices.Clone(own), func(b branch.Block) bool { return !b.Absorbed.IsZero() })
	if w.undo && !w.push && len(commits) > 0 {
		dropped = commits
	}

	advice := g.revertCommand(ctx, w.from.Name, dropped)
	if g.op == "commit" {
		return "commit without --amend, or " + advice
	}
	return advice
}

// revertCommand returns advice with the command that reverts blocks, given newest first, on a branch.
func (g *rewindGuard) revertCommand(ctx context.Context, on ref.Name, blocks []branch.Block) string {
	blocks = slices.DeleteFunc(slices.Clone(blocks), func(b branch.Block) bool { return !g.appliesTransactions(ctx, b) })
	if len(blocks) == 0 {
		return "to reverse a change in a new commit, run aergo revert COMMIT; aergo log lists the commits"
	}

	var commands []string
	if head, err := g.repo.Refs.Head(ctx); err == nil && on != "" && head.Branch != on {
		commands = append(commands, "aergo checkout "+string(on))
	}
	for len(blocks) > 0 {
		n := 1
		for n < len(blocks) && blocks[n].ID == blocks[n-1].Parent {
			n++
		}
		revision := blocks[0].ID.Short()
		if n > 1 {
			revision = blocks[n-1].Parent.Short() + ".." + revision
		}
		commands = append(commands, "aergo revert "+revision)
		blocks = blocks[n:]
	}
	return "reverse the change in a new commit: " + strings.Join(commands, " && ")
}

func (g *rewindGuard) appliesTransactions(ctx context.Context, b branch.Block) bool {
	body, err := g.chain.Body(ctx, b)
	return err == nil && slices.ContainsFunc(body.Entries, func(e object.Entry) bool {
		return slices.ContainsFunc(e.Runs, func(run object.Run) bool { return run.Verdict.Applied() })
	})
}
