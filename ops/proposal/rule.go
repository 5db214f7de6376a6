package proposal

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/go-git/go-billy/v5/memfs"

	"aergo/branch/approval"
	"aergo/consensus/directory"
	"aergo/ops/admin"
	"aergo/ops/plumbing"
	"aergo/ops/remote"
	"aergo/repo/ref"
)

// RuleRequest asks for the protection of a branch.
type RuleRequest struct {
	Remote    string // the remote that has the branch, already fetched; empty for this repository
	As        string // identity that signs; empty for the usual one
	Branch    string
	Approvals uint64   // 0 removes the protection
	From      []string // names, and teams as @finance or role:finance
}

// Rules returns the branch protections of this repository or, if remote is not empty, of that remote. It
// contacts the remote, because a fetch does not always bring the remote's Directory: it does so only if
// this repository is a clone of the remote. If the remote does not answer, Rules returns the protections as
// of the last fetch.
func (v Service) Rules(ctx context.Context, remote string) ([]directory.Protection, error) {
	at, err := originOf(ctx, v.in, remote)
	if err != nil {
		return nil, err
	}
	if remote != "" {
		if theirs, err := v.openRemoteDirectory(ctx, remote); err == nil {
			rules, err := at.listRules(ctx, theirs.Newest)
			return rules, errors.Join(err, theirs.Close())
		}
	}
	return at.listRules(ctx, at.directory)
}

func (o *origin) listRules(ctx context.Context, d *directory.Directory) (out []directory.Protection, err error) {
	for _, p := range d.Protections() {
		rule := *p
		if rule.Statuses, err = o.readRequired(ctx, p); err != nil && !plumbing.IsLacking(err) { // a partial clone lacks the table
			return nil, err
		}
		out = append(out, rule)
	}
	return out, nil
}

func (v Service) openRemoteDirectory(ctx context.Context, name string) (*remote.Directory, error) {
	config, err := v.in.FreshConfig()
	if err != nil {
		return nil, err
	}
	address, ok := config.Remotes[ref.Name(name)]
	if !ok {
		return nil, fmt.Errorf("%q: %w", name, remote.ErrNoRemote)
	}
	return remote.OpenDirectory(ctx, memfs.New(), v.in.Opts, address)
}

// SetRule protects a branch from its current head on, or removes its protection, and returns the resulting
// rules. It returns the errors of admin.ChangeDirectory.
func (v Service) SetRule(ctx context.Context, req RuleRequest) ([]directory.Protection, error) {
	change, err := RuleChange(ctx, v.in, req)
	switch {
	case err != nil:
	case req.Remote == "":
		_, err = admin.ChangeDirectory(ctx, v.in, change)
	default:
		err = v.changeRemote(ctx, req.Remote, change)
	}
	if err != nil {
		return nil, err
	}
	return v.Rules(ctx, req.Remote)
}

// changeRemote changes the Directory of a remote, and then fetches from that remote.
func (v Service) changeRemote(ctx context.Context, name string, change admin.DirectoryChange) error {
	theirs, err := v.openRemoteDirectory(ctx, name)
	if err != nil {
		return err
	}

	if err = theirs.AssumeEdition(v.in.Config().Edition); err == nil {
		_, err = theirs.ChangeDirectory(ctx, change)
	}
	if err = errors.Join(err, theirs.Close()); err == nil {
		_, err = remote.Fetch(ctx, v.in, name, "")
	}
	return err
}

// RuleChange returns the change of the Directory that a request asks for.
func RuleChange(ctx context.Context, r *plumbing.Repository, req RuleRequest) (admin.DirectoryChange, error) {
	at, err := originOf(ctx, r, req.Remote)
	if err != nil {
		return admin.DirectoryChange{}, err
	}
	b, err := at.requireBranch(ctx, ref.Name(req.Branch))
	if err != nil {
		return admin.DirectoryChange{}, err
	}

	rule := directory.Protection{Branch: req.Branch, ID: b.ID, Head: b.Head, Approvals: req.Approvals, From: slices.Clone(req.From)}
	for i, subject := range rule.From {
		if team, isTeam := strings.CutPrefix(subject, "@"); isTeam {
			rule.From[i] = directory.RolePrefix + team
		}
	}

	message := fmt.Sprintf("Protect %s: %s", b.Name, approval.DescribeRule(&rule))
	if rule.Approvals == 0 {
		message = "Lift the protection of " + req.Branch
	}
	return admin.DirectoryChange{Changes: []directory.Change{{Protect: &rule}}, Message: message, As: req.As}, nil
}
