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

// GatherLines implements gateway.LineGatherer.
func (s shown) GatherLines(ctx context.Context, who object.Identity, repository string, branch ref.Name, in io.Reader) (*gather.Ticket, error) {
	lines, err := mempool.ReadEach(in)
	if err != nil {
		return nil, err
	}
	return s.d.gatherer.Add(ctx, author{s.d, who, repository, branch}, lines...), nil
}

// author is somebody for whom the daemon signs, at a branch.
type author struct {
	d          *Daemon
	who        object.Identity
	repository string
	branch     ref.Name
}

// Submit implements gather.Target.
func (a author) Submit(ctx context.Context, lines io.Reader) (repo.SubmittedLines, error) {
	return a.submit(ctx, lines, true)
}

func (a author) submit(ctx context.Context, lines io.Reader, each bool) (out repo.SubmittedLines, err error) {
	err = a.d.hosting.UseAs(ctx, a.who, a.repository, "submit", func(r *repo.Repo) error {
		out, err = r.SubmitLines(ctx, lines, repo.SubmitRequest{Branch: a.branch, Each: each})
		return err
	})
	return out, err
}

// Follow implements gather.Target.
func (a author) Follow(ctx context.Context, batch object.Hash, until repo.Until) (repo.Submitted, error) {
	return served{a.d, a.repository}.Submission(ctx, a.branch, batch, until)
}
