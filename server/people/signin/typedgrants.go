package signin

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"aergo/consensus/directory"
	"aergo/internal/hint"
	"aergo/internal/spelling"
	"aergo/net/invite"
	"aergo/ops/access"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/ref"
	"aergo/server/people"
)

// CompleteGrants prepares changes that a person has typed, on a page, to the API or as a command. It refuses
// a new grant with a mistyped team or branch, and adds the host's people whom the grants name.
func (s *Service) CompleteGrants(ctx context.Context, r *repo.Repo, changes []directory.Change) ([]directory.Change, error) {
	d, err := r.Inside().CurrentDirectory(ctx)
	if err != nil {
		return nil, err
	}
	for _, c := range changes {
		isGranted := func(old directory.Grant) bool {
			return old.Subject == c.Grant.Subject && old.Pattern == c.Grant.Pattern
		}
		if c.Grant == nil || c.Grant.May == directory.None || slices.ContainsFunc(d.Grants(), isGranted) {
			continue
		}
		if err := s.checkTeam(d, *c.Grant); err != nil {
			return nil, err
		}
		if err := checkBranch(ctx, r, c.Grant.Pattern); err != nil {
			return nil, err
		}
	}
	return s.follower.Introduce(ctx, r, changes)
}

// lacksTeam returns the team that a grant names, if neither the host nor the repository has it.
func (s *Service) lacksTeam(d *directory.Directory, g directory.Grant) (team string, lacks bool) {
	team, isTeam := strings.CutPrefix(g.Subject, directory.RolePrefix)
	isMember := func(who *directory.Identity) bool { return access.Reaches(g, who) }
	return team, isTeam && !s.registry.IsTeam(team) && !slices.ContainsFunc(d.Identities(), isMember)
}

// checkTeam refuses an unknown team whose name is a slip away from a known one. Any other may yet come, since
// scripts grant a right before they add its holders.
func (s *Service) checkTeam(d *directory.Directory, g directory.Grant) error {
	team, lacks := s.lacksTeam(d, g)
	if !lacks || key.CheckName(team) != nil { // the Directory refuses a bad name
		return nil
	}
	snapshot, err := s.registry.Snapshot()
	for _, known := range snapshot.Teams {
		isNumbered := strings.TrimRight(team, "0123456789") == strings.TrimRight(known, "0123456789")
		if !isNumbered && spelling.Distance([]rune(strings.ToLower(team)), []rune(strings.ToLower(known))) <= 1+len(team)/9 {
			return hint.With(fmt.Errorf("%w: there is no team @%s", directory.ErrBadChange, team),
				"write @"+known+"; or if it is another team, give that a member first")
		}
	}
	return err
}

// checkBranch refuses a pattern that names one branch, which does not exist.
func checkBranch(ctx context.Context, r *repo.Repo, pattern string) error {
	branches, _, err := r.Branches(ctx)
	if err != nil {
		return err
	}
	if strings.ContainsAny(pattern, "*?[") || slices.ContainsFunc(branches, func(b ref.Branch) bool { return string(b.Name) == pattern }) {
		return nil
	}
	return hint.With(fmt.Errorf("%w: there is no branch %.80s", directory.ErrBadChange, pattern),
		"correct the name; for a branch that is yet to come, end it with *")
}

// prepareGrant answers [invite.Prepare] for the holder of k, who needs no account.
func (s *Service) prepareGrant(ctx context.Context, k key.Public, req invite.Request) (out invite.Answer, err error) {
	g := directory.Grant{Subject: req.Name, Pattern: req.Branches, May: directory.Read} // any permission is checked alike
	err = s.useAsAdmin(ctx, &people.Person{Name: k.Short(), Key: k}, req.Repository, func(r *repo.Repo, d *directory.Directory) error {
		changes, err := s.CompleteGrants(ctx, r, []directory.Change{{Grant: &g}})
		if len(changes) > 1 {
			out.Key, out.IsKept = key.Public(changes[0].Add.Key).String(), changes[0].Kept
		}
		_, out.LacksTeam = s.lacksTeam(d, g)
		return err
	})
	return out, err
}
