package gateway

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// scope is the part of a repository that the caller may read.
type scope struct {
	readsAll   bool // the caller may read every branch, and so everything
	branches   []ref.Branch
	tags       []ref.Tag
	home       string   // the default revision
	homeName   ref.Name // the branch that home refers to; empty if a tag or a commit is checked out
	refsDigest string   // changes whenever a branch or tag does
}

// isHome reports whether b is the branch that is used when no revision is named.
func (s *scope) isHome(b ref.Branch) bool { return b.Name == s.homeName }

// scopeOf returns the part of a repository that who may read, or an error that wraps ErrDenied if they may
// read nothing. r is nil if there is no such repository.
func (g *Gateway) scopeOf(ctx context.Context, who object.Identity, name string, r Repository) (scope, error) {
	denied := g.opts.Access.Allow(ctx, who, name, Read, "")
	if denied != nil && !errors.Is(denied, ErrDenied) || r == nil {
		return scope{}, denied
	}
	branches, current, err := r.Branches(ctx)
	if err != nil {
		return scope{}, err
	}
	tags, err := r.Tags(ctx)
	if err != nil {
		return scope{}, err
	}
	s := scope{readsAll: denied == nil, branches: branches, tags: tags, home: "HEAD", homeName: current}
	if !s.readsAll {
		if err := g.narrowScope(ctx, who, name, r, &s); err != nil {
			return scope{}, err
		}
		if len(s.branches) == 0 {
			return scope{}, denied
		}
	}
	sum := sha256.New()
	for _, b := range s.branches {
		fmt.Fprintf(sum, "%q %s %v\n", b.Name, b.Head, b.Name == current)
	}
	for _, t := range s.tags {
		fmt.Fprintf(sum, "%q %s\n", t.Name, t.Block)
	}
	s.refsDigest = hex.EncodeToString(sum.Sum(nil)[:16])
	return s, nil
}

// narrowScope reduces s to the branches that who may read, and the tags in their history.
func (g *Gateway) narrowScope(ctx context.Context, who object.Identity, name string, r Repository, s *scope) error {
	var readable []ref.Branch
	for _, b := range s.branches {
		switch err := g.opts.Access.Allow(ctx, who, name, Read, b.Name); {
		case err == nil:
			readable = append(readable, b)
		case !errors.Is(err, ErrDenied):
			return err
		}
	}
	s.branches = readable
	if len(readable) == 0 {
		return nil
	}
	if !slices.ContainsFunc(readable, s.isHome) {
		s.homeName = readable[0].Name
	}
	s.home = string(s.homeName)
	blocks, err := g.reachable(ctx, r, readable)
	if err != nil {
		return err
	}
	s.tags = slices.DeleteFunc(slices.Clone(s.tags), func(t ref.Tag) bool { return !blocks[t.Block] })
	return nil
}

// Block returns the block of a revision; the empty revision means the default of [Visit.Branch]. A block that
// the caller may not read is reported as missing, and so are revisions that refer to the operation log or to
// remotes.
func (v *Visit) Block(rev string) (branch.Block, error) {
	rev = cmp.Or(rev, string(v.Seen().Branch))
	missing := fmt.Errorf("%s: %w", quoteUntrusted(rev), repo.ErrNoRevision)
	if strings.Contains(rev, "@{") {
		return branch.Block{}, missing
	}
	resolvable, base, rest := rev, rev, ""
	if end := strings.IndexAny(rev, "~^@"); end >= 0 {
		base, rest = rev[:end], rev[end:]
	}
	if rest == "@" {
		rest = ""
	}
	if (!v.readsAll || rev == "") && (base == "" || base == "HEAD") {
		base = v.home
		resolvable = base + rest
	}
	if strings.Contains(base, "/") { // Resolve would also accept a remote's branch
		head, known := v.headOf(ref.Name(base))
		if !known {
			return branch.Block{}, missing
		}
		resolvable = plumbing.ExtendHead(head.String(), rest)
	}
	b, err := v.repo.Resolve(v.ctx, resolvable)
	if v.readsAll || err != nil && !errors.Is(err, repo.ErrNoRevision) && !errors.Is(err, repo.ErrAmbiguous) {
		return b, err
	}
	if err != nil {
		return branch.Block{}, missing
	}
	blocks, err := v.g.reachable(v.ctx, v.repo, v.branches)
	if err != nil {
		return branch.Block{}, err
	}
	if !blocks[b.ID] {
		return branch.Block{}, missing
	}
	return b, nil
}

// headOf returns the block of a readable branch or tag, and reports whether there is one.
func (v *Visit) headOf(name ref.Name) (object.Hash, bool) {
	if b, known := v.branchNamed(name); known {
		return b.Head, true
	}
	for _, t := range v.tags {
		if t.Name == name {
			return t.Block, true
		}
	}
	return object.Hash{}, false
}

// resolveAt resolves the revision in the parameter param, and returns the block's ID as a hash and as a
// string.
func (v *Visit) resolveAt(param string) (object.Hash, string, error) {
	b, err := v.Block(v.query[param])
	return b.ID, b.ID.String(), err
}

// visibleStory returns a transaction with its verdicts (whether it was applied or excluded) on the branches
// that the caller may read. A transaction without such a verdict is reported as missing, unless the caller
// may read everything.
func (v *Visit) visibleStory(tx string) (repo.Story, error) {
	missing := fmt.Errorf("%s: %w", quoteUntrusted(tx), repo.ErrNoRevision)
	// Require the form BATCH.INDEX, although the repository would also accept a batch or block that has one
	// transaction.
	if prefix, _, found := strings.Cut(tx, "."); !found || strings.Trim(prefix, "0123456789abcdef") != "" {
		return repo.Story{}, missing
	}
	s, err := v.repo.Why(v.ctx, tx)
	if v.readsAll {
		return s, err
	}
	if errors.Is(err, repo.ErrNoRevision) || errors.Is(err, repo.ErrAmbiguous) {
		return repo.Story{}, missing
	}
	if err != nil {
		return repo.Story{}, err
	}
	s.Fates = slices.DeleteFunc(s.Fates, func(f repo.Fate) bool {
		_, readable := v.branchNamed(f.Branch)
		return !readable
	})
	if len(s.Fates) == 0 {
		return repo.Story{}, missing
	}
	return s, nil
}

// reachable returns the set of blocks that are reachable from the heads of branches.
func (g *Gateway) reachable(ctx context.Context, r Repository, branches []ref.Branch) (map[object.Hash]bool, error) {
	var key strings.Builder
	var open []object.Hash
	for _, b := range branches {
		key.Write(b.Head[:])
		open = append(open, b.Head)
	}
	if blocks, ok := g.reach.Get(key.String()); ok {
		return blocks, nil
	}

	blocks := map[object.Hash]bool{}
	for len(open) > 0 {
		id := open[len(open)-1]
		open = open[:len(open)-1]
		if id.IsZero() || blocks[id] {
			continue
		}
		b, err := r.Resolve(ctx, id.String())
		if plumbing.IsLacking(err) {
			continue
		}
		if err != nil {
			return nil, err
		}
		blocks[id] = true
		open = append(open, b.Parent, b.Absorbed)
	}
	g.reach.Add(key.String(), blocks)
	return blocks, nil
}
