package database

import (
	"context"
	"fmt"
	"strings"
	"time"

	"aergo/repo"
	"aergo/repo/query"
	"aergo/repo/ref"
)

// source is a repository as the queries of one transaction read it. A revision stays the block that it was when it was
// named first, and HEAD is the block of the database. It implements sqlquery.Source.
type source struct {
	*repo.Repo
	isOwn  bool
	branch ref.Name
	head   string            // empty until it is known
	blocks map[string]string // by revision
}

// resolve returns the block of a revision. The empty revision is HEAD here.
func (s *source) resolve(ctx context.Context, rev string) (string, error) {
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
		name = s.head
	case beginsWithDate(name) && s.head != "" && !s.hasRef(ctx, ref.Name(name)): // on the branch of the database
		name = s.head + "@" + name
	case strings.Contains(name, "/") && !s.isOwn && !s.hasRef(ctx, ref.Name(name)): // it may be a branch of a remote
		return "", fmt.Errorf("%q: %w", rev, repo.ErrNoRevision)
	}

	b, err := s.Resolve(ctx, name+rest)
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

// hasRef says whether a name is that of a branch or a tag.
func (s *source) hasRef(ctx context.Context, name ref.Name) bool {
	if name.Check() != nil {
		return false
	}
	refs := s.Inside().Refs
	if _, err := refs.Branch(ctx, name); err == nil {
		return true
	}
	_, err := refs.Tag(ctx, name)
	return err == nil
}

// state is resolve, but the empty revision stays: it is what the transaction sees.
func (s *source) state(ctx context.Context, rev string) (string, error) {
	if rev == "" {
		return "", nil
	}
	return s.resolve(ctx, rev)
}

// Reader implements sqlquery.Source.
func (s *source) Reader() *query.Reader { return query.NewReader(s.Inside()).Resolving(s.state) }

// Tables implements sqlquery.Source.
func (s *source) Tables(ctx context.Context, at string) ([]repo.Table, error) {
	at, err := s.state(ctx, at)
	if err != nil {
		return nil, err
	}
	return s.Repo.Tables(ctx, at)
}

// Log implements sqlquery.Source.
func (s *source) Log(ctx context.Context, rev string, limit int, fn func(repo.Block) error) error {
	rev, err := s.resolve(ctx, rev)
	if err != nil {
		return err
	}
	return s.Repo.Log(ctx, rev, limit, fn)
}

// Diff implements sqlquery.Source.
func (s *source) Diff(ctx context.Context, from, to, tableName string, fn func(repo.Difference) error) error {
	from, err := s.resolve(ctx, from)
	if err != nil {
		return err
	}
	if to, err = s.state(ctx, to); err != nil {
		return err
	}
	return s.Repo.Diff(ctx, from, to, tableName, fn)
}

// History implements sqlquery.Source.
func (s *source) History(ctx context.Context, tableName, key, at string, fn func(query.Change) error) error {
	at, err := s.resolve(ctx, at)
	if err != nil {
		return err
	}
	return query.History(ctx, s.Inside(), tableName, key, at, fn)
}

// Blame implements sqlquery.Source.
func (s *source) Blame(ctx context.Context, tableName, key, at string) ([]repo.Blamed, error) {
	at, err := s.resolve(ctx, at)
	if err != nil {
		return nil, err
	}
	return s.Repo.Blame(ctx, tableName, key, at)
}

// Excluded implements sqlquery.Source.
func (s *source) Excluded(ctx context.Context, rev string, fn func(repo.Exclusion) error) error {
	rev, err := s.resolve(ctx, rev)
	if err != nil {
		return err
	}
	return s.Repo.Excluded(ctx, rev, fn)
}

// Branches implements sqlquery.Source.
func (s *source) Branches(ctx context.Context) ([]ref.Branch, ref.Name, error) {
	all, _, err := s.Repo.Branches(ctx)
	return all, s.branch, err
}
