package maintenancecmd

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/internal/lists"
	"aergo/repo"
	"aergo/repo/ref"
	"aergo/repo/words"
)

// UpgradedJSON is an upgrade, or a vote for one.
type UpgradedJSON struct {
	From     uint64              `json:"from"`
	To       uint64              `json:"to"`
	Already  bool                `json:"already"`
	DryRun   bool                `json:"dry_run"`
	Branches []ref.Name          `json:"branches"` // branches that received an upgrade block
	Voter    string              `json:"voter,omitempty"`
	Missing  []string            `json:"votes_missing,omitempty"`
	Origin   *UpgradedOriginJSON `json:"origin,omitempty"`
}

// UpgradedOriginJSON says what the upgrade of a clone has done to its origin.
type UpgradedOriginJSON struct {
	From     uint64 `json:"from,omitempty"`
	Upgraded bool   `json:"upgraded"`
	Advice   string `json:"advice,omitempty"`
}

// Upgrade returns the command aergo upgrade.
func (a Commands) Upgrade() *cobra.Command {
	var req repo.UpgradeRequest
	c := &cobra.Command{
		Use:   "upgrade",
		Short: "Upgrade a repository that an earlier version has made",
		Long: `Upgrade a repository to edition 4 of the merge rules. One of an earlier edition
can be read, verified, cloned and backed up, but must be upgraded before it
changes. Rows, history, branches, conflicts, stashes and uncommitted changes are
kept. You need the owner's key. If nobody else uses the repository, its first
change upgrades it.

In a clone, origin is upgraded too if it is a shared folder, an object store or
a git remote that you own, or a repository on a host that you administer. For
any other origin, the command says who must upgrade it. Everyone else runs it in
their own clone.

Versions up to 0.5 cannot read an upgraded repository. aergo undo reverses the
upgrade of the repository in which you run it.

In a network, this command casts the vote of the node in whose folder you run
it, and cannot be undone. The network upgrades once all candidates have voted.`,
		Example: "  aergo upgrade --dry-run\n  aergo upgrade",
		Args:    cli.ExpectArgs(0, 0),
		RunE:    a.InRepository(func(ctx context.Context, r repo.API, _ []string) error { return a.upgrade(ctx, r, req) }),
	}
	c.Flags().BoolVarP(&req.DryRun, "dry-run", "n", false, "show what would happen, and change nothing")
	c.Flags().BoolVar(&req.Here, "here", false, "upgrade only this clone, and leave origin as it is")
	return c
}

func (a Commands) upgrade(ctx context.Context, r repo.API, req repo.UpgradeRequest) error {
	u, err := r.Upgrade(ctx, req)
	if err != nil {
		return err
	}
	defer a.warnOfOrigin(u)
	if a.UI.JSON {
		return a.UI.PrintJSON(UpgradedJSON{
			u.From, u.To, u.Already, u.DryRun, append([]ref.Name{}, u.Branches...), u.Voter, u.Missing, (*UpgradedOriginJSON)(u.Origin),
		})
	}
	lines := describeUpgrade(u)
	switch {
	case u.From == u.To:
		lines = []string{fmt.Sprintf("This repository already uses edition %d", u.To)}
	case u.Network:
		lines = describeVote(u)
	}
	for _, line := range append(lines, describeOrigin(u)...) {
		a.UI.Printf("%s\n", ui.Clean(line))
	}
	return nil
}

// describeOrigin returns the output lines for the upgrade of a clone's origin, or for its dry run.
func describeOrigin(u repo.UpgradeResult) []string {
	switch {
	case u.Origin == nil || !u.Origin.Upgraded:
		return nil
	case u.DryRun:
		return []string{fmt.Sprintf("Would upgrade origin from edition %d to %d; --here leaves it as it is", u.Origin.From, u.To)}
	}
	return []string{
		fmt.Sprintf("Upgraded origin from edition %d to %d", u.Origin.From, u.To),
		"Everyone else now runs aergo upgrade in their clone",
	}
}

// warnOfOrigin warns if the origin does not accept the commits of an upgraded clone, or may not.
func (a Commands) warnOfOrigin(u repo.UpgradeResult) {
	switch {
	case u.Origin == nil || u.Origin.Advice == "":
		return
	case u.Origin.From == 0:
		a.UI.Warn("origin may need an upgrade too, but %s", ui.Clean(u.Origin.Advice))
	default:
		a.UI.Warn("origin still uses edition %d, and refuses commits of edition %d; %s", u.Origin.From, u.To, ui.Clean(u.Origin.Advice))
	}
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
	if u.Origin != nil && !u.DryRun { // a clone, whose origin has a line of its own
		reads = "Versions up to 0.5 can no longer read this repository"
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
	return words.Some(lists.Map(names, ref.Name.String), 5)
}
