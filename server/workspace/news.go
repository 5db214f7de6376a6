package workspace

import (
	"context"
	"slices"
	"time"

	"aergo/ops/remote"
	"aergo/repo"
	"aergo/repo/ref"
	"aergo/server/gateway"
)

// newsTimeout is how long a page waits for origin to list its branches.
const newsTimeout = 10 * time.Second

// originNews reports whether origin has commits that the current branch lacks. It fetches nothing, so it
// takes no lock and leaves nothing for aergo undo to take back.
func (s *server) originNews(v *gateway.Visit) (gateway.Answer, error) {
	if err := s.checkOwner(v); err != nil {
		return gateway.Answer{}, err
	}
	ctx, cancel := context.WithTimeout(v.Context(), newsTimeout)
	defer cancel()

	r := v.Repository().Inside()
	current, err := r.CurrentBranch(ctx)
	if err != nil {
		return gateway.Answer{}, err
	}
	origin, _, err := remote.Dial(ctx, r, string(repo.DefaultRemote))
	if err != nil {
		return gateway.Answer{}, err
	}
	defer origin.Close()
	refs, err := origin.Refs(ctx)
	if err != nil {
		return gateway.Answer{}, err
	}

	hasNews := false
	if i := slices.IndexFunc(refs.Branches, func(b ref.Branch) bool { return b.Name == current.Name }); i >= 0 {
		incoming, err := commitsBetween(v, current.Head, refs.Branches[i].Head)
		hasNews = err != nil || len(incoming) > 0 // a commit that has not been fetched cannot be read
	}
	return gateway.JSON(map[string]bool{"news": hasNews}), nil
}
