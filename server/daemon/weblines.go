package daemon

import (
	"context"
	"fmt"
	"io"
	"strings"

	"aergo/internal/problem"
	"aergo/ops/blobstore"
	"aergo/ops/filetable"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// SubmitLines implements gateway.LineSubmitter. The operations are signed with the key of the token's
// identity, which the daemon must hold.
func (s gatewayRepos) SubmitLines(
	ctx context.Context, who object.Identity, repository string, branch ref.Name, in io.Reader,
) (repo.SubmittedLines, error) {
	return authorTarget{s.d, who, repository, branch}.submit(ctx, in, false)
}

// HasKey implements gateway.LineSubmitter.
func (s gatewayRepos) HasKey(ctx context.Context, who object.Identity, repository string) bool {
	_, err := s.d.optionsAs(ctx, who, repository, "submit")
	return err == nil
}

// optionsAs returns the options for running an operation on a repository as an identity, whose key the daemon
// must hold. The Directory is up to date with the host's people when it returns.
func (d *Daemon) optionsAs(ctx context.Context, who object.Identity, repository, operation string) (repo.Options, error) {
	opts, err := d.optionsByName(repository, operation)
	if err != nil {
		return opts, err
	}

	if opts.Keys, err = d.keysFor(ctx, who, repository, opts.Keys); err != nil {
		err := fmt.Errorf("%s as %s: %w: the daemon has no key to sign with", operation, who.Name, repo.ErrNotPermitted)
		return opts, problem.WithHint("sign it with your own key: run aergo submit --to with the daemon's address", err)
	}
	opts.Identity, opts.Who = who.Name, who.Name
	return opts, d.syncDirectory(ctx, repository)
}

// SubmitFile implements gateway.LineSubmitter.
func (s gatewayRepos) SubmitFile(
	ctx context.Context, who object.Identity, repository string, branch ref.Name, p filetable.Placement,
) (repo.SubmitResult, error) {
	var out repo.SubmittedLines
	err := s.d.hosting.UseAs(ctx, who, repository, "file put", func(r *repo.Repo) error {
		defer blobstore.Release(r.Inside(), p.File.Ref())
		transactions, err := p.Transactions(ctx, r.Inside(), string(branch))
		if err != nil {
			return err
		}
		req := repo.SubmitRequest{Branch: branch, Message: "Put " + p.File.Path, Transactions: transactions}
		out, err = r.SubmitLines(ctx, strings.NewReader(""), req)
		return err
	})
	return out.SubmitResult, err
}
