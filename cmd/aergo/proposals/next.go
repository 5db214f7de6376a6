package proposals

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/share"
	"aergo/ops/proposal"
	"aergo/repo"
	"aergo/repo/ref"
)

// place says whose proposals a command has worked on, so that the commands that it suggests do the same.
type place struct {
	flags  remoteFlags
	remote string // empty for this repository
}

// command returns a command line about proposals, with the option that has chosen the place.
func (at place) command(format string, args ...any) string {
	line := "aergo " + fmt.Sprintf(format, args...)
	switch {
	case at.flags.here:
		return line + " --here"
	case at.flags.remote != "":
		return line + " --remote " + cli.ShellWord(at.remote)
	}
	return line
}

// revision returns the revision for a branch of the repository that has the proposals.
func (at place) revision(name ref.Name) string {
	if at.remote == "" {
		return quote(name)
	}
	return cli.ShellWord(at.remote + "/" + string(name))
}

// remoteBranch names a branch of the remote as pull and push take it.
func (at place) remoteBranch(name ref.Name) string {
	return cli.ShellWord(at.remote + ":" + string(name))
}

// propose returns the command that proposes the current branch for the branch into.
func (at place) propose(into ref.Name) string { return at.command("propose --into %s", quote(into)) }

func quote(name ref.Name) string { return cli.ShellWord(string(name)) }

// nextLines returns the lines that suggest the next commands for an open proposal.
func (a Commands) nextLines(ctx context.Context, r repo.API, at place, d *proposal.Details) ([]string, error) {
	if d.State != proposal.IsOpen {
		return nil, nil
	}
	if d.Remedy != "" {
		return a.remedyLines(ctx, r, at, d)
	}
	if len(d.Commits)+len(d.Discards) == 0 {
		return nil, nil
	}

	diff := at.command("proposals diff %d", d.Number) + " shows the cells"
	switch {
	case d.Mergeable():
		return []string{diff + "; " + at.command("proposals merge %d --head %s", d.Number, d.Commit().Short()) + " merges it"}, nil
	case len(d.Approved) >= d.Needed && len(d.Lacking)+len(d.Objecting) == 0: // it waits for something else
		return []string{diff}, nil
	}
	lines := []string{diff + "; a reviewer approves it with " + at.command("proposals approve %d --head %s", d.Number, d.Commit().Short())}
	if d.Strangers {
		lines = append(lines, "Some changes are signed by unknown keys, so one extra approval is needed, also from each required team")
	}
	return lines, nil
}

// remedyLines returns the commands that get a proposal past its conflicts, for the branches that r has.
func (a Commands) remedyLines(ctx context.Context, r repo.API, at place, d *proposal.Details) ([]string, error) {
	branches, current, err := r.Branches(ctx)
	if err != nil {
		return nil, err
	}
	user, err := a.SilentUser()
	if err != nil {
		return nil, err
	}

	var own ref.Name
	if at.remote != "" && user.Identity == d.Author {
		own = findOwnBranch(ctx, r, branches, current, d)
	}

	var first, then []string
	switch {
	case d.Remedy == proposal.NewBranch:
		first = []string{
			fmt.Sprintf("aergo checkout -b %s %s", unusedName(branches, d.Number), at.revision(d.Into)),
			"aergo merge " + at.revision(d.From),
		}
		then = []string{at.propose(d.Into), at.command("proposals close %d", d.Number)}
	case at.remote == "":
		first = append(switchTo(d.From, current), "aergo merge "+quote(d.Into))
	case own != "":
		first = append(switchTo(own, current), "aergo pull "+at.remoteBranch(d.Into))
		then = []string{at.propose(d.Into)}
	default:
		first = []string{
			at.command("proposals checkout %d -b %s", d.Number, unusedName(branches, d.Number)), "aergo pull " + at.remoteBranch(d.Into),
		}
		then = []string{"aergo push " + at.remoteBranch(d.From)}
	}

	lines := append([]string{fmt.Sprintf("%s must resolve the conflicts with %s first. These commands list them:", d.Author, d.Into)},
		indent(first)...)
	if len(then) > 0 {
		lines = append(append(lines, "Once they are resolved, run:"), indent(then)...)
	}
	return lines, nil
}

// findOwnBranch returns the local branch from which a proposal was made, or "" if there is none. The name
// alone does not tell: the proposal may come from another clone, or have commits that others have added.
func findOwnBranch(ctx context.Context, r repo.API, branches []ref.Branch, current ref.Name, d *proposal.Details) (own ref.Name) {
	for _, b := range branches {
		if b.Name != d.From && !d.IsCopyOf(b.Name) || own == current {
			continue
		}
		lacking, err := r.Merge(ctx, repo.MergeRequest{Source: d.Head.String(), Into: b.Name, DryRun: true})
		if err == nil && lacking.Applied+lacking.Dropped == 0 && len(lacking.Excluded) == 0 {
			own = b.Name
		}
	}
	return own
}

func switchTo(name, current ref.Name) []string {
	if name == current {
		return nil
	}
	return []string{"aergo checkout " + quote(name)}
}

// unusedName returns a name for a new branch on which to work on a proposal.
func unusedName(branches []ref.Branch, number uint64) ref.Name {
	name := ref.Name(fmt.Sprint("proposal-", number))
	for n := 2; slices.ContainsFunc(branches, func(b ref.Branch) bool { return b.Name == name }); n++ {
		name = ref.Name(fmt.Sprint("proposal-", number, "-", n))
	}
	return name
}

func indent(lines []string) []string {
	for i := range lines {
		lines[i] = "  " + lines[i]
	}
	return lines
}

// followMerge fast-forwards the local branch that follows the remote's branch into, in which a proposal has
// been merged, so that a tag or an export has its changes. Otherwise it returns advice.
func followMerge(ctx context.Context, r repo.API, at place, into ref.Name) (advice string) {
	branches, current, _ := r.Branches(ctx) // the merge has succeeded in any case
	if !slices.ContainsFunc(branches, func(b ref.Branch) bool { return b.Name == into }) {
		return fmt.Sprintf("; run aergo checkout -b %s %s to get it", quote(into), at.revision(into))
	}

	pull := "aergo pull " + at.remoteBranch(into)
	if u, err := share.FindUpstream(ctx, r, into); err == nil && string(u.Remote) == at.remote && u.Branch == into {
		forward := repo.MergeRequest{Source: u.String(), Into: into, Forward: repo.Forwarding{Only: true}}
		if _, err := r.Merge(ctx, forward); err == nil { // otherwise the pull merges, or says why it cannot
			return ""
		}
		pull = "aergo pull"
	}
	return "; run " + strings.Join(append(switchTo(into, current), pull), ", then ") + " to get it"
}
