package maintenancecmd

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/repo"
	"aergo/repo/ref"
)

// UpgradedJSON is an upgrade, or a vote for one.
type UpgradedJSON struct {
	From     uint64     `json:"from"`
	To       uint64     `json:"to"`
	Already  bool       `json:"already"`
	DryRun   bool       `json:"dry_run"`
	Branches []ref.Name `json:"branches"` // branches that received an upgrade block
	Voter    string     `json:"voter,omitempty"`
	Missing  []string   `json:"votes_missing,omitempty"`
}

// Upgrade returns the command aergo upgrade.
func (a Commands) Upgrade() *cobra.Command {
	var req repo.UpgradeRequest
	c := &cobra.Command{
		Use:   "upgrade",
		Short: "Upgrade the repository to the newest merge rules",
		Long: `Upgrade a repository from an earlier version to edition 4 of the merge rules, in
which a merge keeps every total and a conflict never stops it.
Rows, history, conflicts and uncommitted changes are kept. You need the owner's
key.

Versions up to 0.5 cannot read the repository afterwards. Start with the
repository that everyone pushes to; each clone is asked to upgrade when it next
pulls. aergo undo reverses the upgrade.

In a network, this command casts the vote of the node in whose folder you run
it, and cannot be undone. The network upgrades once all candidates have voted.`,
		Example: "  aergo upgrade --dry-run\n  aergo upgrade",
		Args:    cli.ExpectArgs(0, 0),
		RunE:    func(c *cobra.Command, _ []string) error { return a.upgrade(c.Context(), req) },
	}
	c.Flags().BoolVarP(&req.DryRun, "dry-run", "n", false, "show what would happen, and change nothing")
	return c
}

func (a Commands) upgrade(ctx context.Context, req repo.UpgradeRequest) error {
	return a.WithRepository(ctx, func(r repo.API) error {
		u, err := r.Upgrade(ctx, req)
		if err != nil {
			return err
		}
		if a.UI.JSON {
			return a.UI.PrintJSON(UpgradedJSON{u.From, u.To, u.Already, u.DryRun, append([]ref.Name{}, u.Branches...), u.Voter, u.Missing})
		}
		lines := describeUpgrade(u)
		switch {
		case u.From == u.To:
			lines = []string{fmt.Sprintf("This repository already uses edition %d", u.To)}
		case u.Network:
			lines = describeVote(u)
		}
		for _, line := range lines {
			a.UI.Printf("%s\n", ui.Clean(line))
		}
		return nil
	})
}

// editionBenefits describes the advantages of the newest edition.
const editionBenefits = "a merge keeps every total and a conflict never stops it"

// describeUpgrade returns the output lines for an upgrade by the owner, or for its dry run.
func describeUpgrade(u repo.UpgradeResult) []string {
	did, has, reads := "Upgraded",
		"Recorded it with an empty commit on ", "Versions up to 0.5 can no longer read this repository; its clones must upgrade before they pull again"
	if u.DryRun {
		did, has, reads = "Would upgrade",
			"Would record it with an empty commit on ", "Versions up to 0.5 could no longer read this repository; nothing was changed"
	}
	lines := []string{fmt.Sprintf("%s from edition %d to %d, in which %s", did, u.From, u.To, editionBenefits)}
	if len(u.Branches) > 0 {
		lines = append(lines, has+listFirstFew(u.Branches))
	}
	if len(u.Remotes) > 0 {
		lines = append(lines, "Upgrade these remotes too, before you push to them: "+listFirstFew(u.Remotes))
	}
	return append(lines, reads)
}

// describeVote returns the output lines for a node's vote to upgrade, or for its dry run.
func describeVote(u repo.UpgradeResult) []string {
	did, goes := "has voted", "That was the last vote: new commits use that edition"
	switch {
	case u.Already:
		did = "has voted already"
	case u.DryRun:
		did, goes = "would vote", "That would be the last vote; nothing was changed"
	}
	if len(u.Missing) > 0 {
		goes = "The network upgrades once these have run aergo upgrade, too: " + strings.Join(u.Missing, ", ")
	}
	return []string{
		fmt.Sprintf("%s %s for edition %d, in which %s", u.Voter, did, u.To, editionBenefits), goes,
		"From then on versions up to 0.5 cannot read this repository, nor follow the network",
	}
}

// listFirstFew joins the first five names, and adds the number of the remaining ones.
func listFirstFew(names []ref.Name) string {
	const few = 5
	var words []string
	for _, name := range names[:min(len(names), few)] {
		words = append(words, string(name))
	}
	if len(names) > few {
		return strings.Join(words, ", ") + " and " + cli.Number(len(names)-few) + " more"
	}
	return strings.Join(words, ", ")
}
