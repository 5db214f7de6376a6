package database

import (
	"context"
	"fmt"
	"strings"
	"time"

	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/ref"
)

// revisionResolver resolves revisions for one transaction. A revision keeps the block that it first resolved
// to, and HEAD is the block that the database name selects.
type revisionResolver struct {
	repo   *repo.Repo
	isOwn  bool
	head   string            // empty until it is known
	blocks map[string]string // by revision
}

// resolve returns the block of a revision. The empty revision is HEAD here.
func (s *revisionResolver) resolve(ctx context.Context, rev string) (string, error) {
	if block, ok := s.blocks[rev]; ok {
		return block, nil
	}

	name, rest := rev, ""
	if end := strings.IndexAny(rev, "~^@"); end >= 0 {
		name, rest = rev[:end], rev[end:]
	}
	isOperation := strings.Contains(rest, "@{")
	switch {
	case isOperation && !s.isOwn:
		return "", fmt.Errorf("%q: %w", rev, repo.ErrNoRevision)
	case (name == "" || name == "HEAD") && s.head != "" && !isOperation:
		name, rest = plumbing.ExtendHead(s.head, rest), ""
	case beginsWithDate(name) && s.head != "" && !s.hasRef(ctx, ref.Name(name)): // a date is relative to the database's branch
		name = s.head + "@" + name
	case strings.Contains(name, "/") && !s.isOwn && !s.hasRef(ctx, ref.Name(name)): // hide the branches of remotes
		return "", fmt.Errorf("%q: %w", rev, repo.ErrNoRevision)
	}

	b, err := s.repo.Resolve(ctx, name+rest)
	if err != nil {
		return "", err
	}
	s.blocks[rev] = b.ID.String()
	return s.blocks[rev], nil
}

func beginsWithDate(text string) bool {
	const month = "2006-01"
	_, err := time.Parse(month, text[:min(len(text), len(month))])
	return err == nil
}

// hasRef reports whether a name is that of a branch or a tag.
func (s *revisionResolver) hasRef(ctx context.Context, name ref.Name) bool {
	if name.Check() != nil {
		return false
	}
	refs := s.repo.Inside().Refs
	if _, err := refs.Branch(ctx, name); err == nil {
		return true
	}
	_, err := refs.Tag(ctx, name)
	return err == nil
}

// state is like resolve, but does not turn the empty revision into HEAD. It returns "", which stands for the
// data as the transaction itself sees it.
func (s *revisionResolver) state(ctx context.Context, rev string) (string, error) {
	if rev == "" {
		return "", nil
	}
	return s.resolve(ctx, rev)
}
