package daemon

import (
	"context"
	"io"

	"aergo/ops/mempool"
	"aergo/repo"
	"aergo/repo/gather"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// GatherLines implements gateway.LineSubmitter.
func (s gatewayRepos) GatherLines(
	ctx context.Context, who object.Identity, repository string, branch ref.Name, in io.Reader,
) (*gather.Ticket, error) {
	lines, err := mempool.ReadEach(in)
	if err != nil {
		return nil, err
	}
	return s.d.gatherer.Add(ctx, authorTarget{s.d, who, repository, branch}, lines...), nil
}

// authorTarget is a gather.Target that submits to one branch, signed by the daemon with an author's key.
type authorTarget struct {
	d          *Daemon
	who        object.Identity
	repository string
	branch     ref.Name
}

// Submit implements gather.Target.
func (a authorTarget) Submit(ctx context.Context, lines io.Reader) (repo.SubmittedLines, error) {
	return a.submit(ctx, lines, true)
}

func (a authorTarget) submit(ctx context.Context, lines io.Reader, each bool) (out repo.SubmittedLines, err error) {
	err = a.d.hosting.UseAs(ctx, a.who, a.repository, "submit", func(r *repo.Repo) error {
		out, err = r.SubmitLines(ctx, lines, repo.SubmitRequest{Branch: a.branch, Each: each, Wait: repo.UntilNow})
		return err
	})
	return out, err
}

// Follow implements gather.Target.
func (a authorTarget) Follow(ctx context.Context, batch object.Hash, until repo.Until) (repo.SubmitResult, error) {
	return servedRepo{d: a.d, name: a.repository}.Submission(ctx, a.branch, batch, until)
}
