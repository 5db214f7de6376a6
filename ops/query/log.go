package query

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"aergo/branch"
	"aergo/branch/erasure"
	"aergo/internal/lists"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
)

// LogRequest selects blocks. Its zero value selects the whole chain of the checked out branch.
type LogRequest struct {
	Rev     string    // the newest block
	Without string    // excludes the blocks that are reachable from this revision
	Limit   int       // 0 for all
	Table   string    // only blocks that changed this table
	Key     string    // only blocks that changed this row of Table; the row need not exist any more
	Author  string    // only blocks with an author whose name contains this text, ignoring case
	Since   time.Time // only blocks of this time or later
	Until   time.Time // only blocks of this time or earlier

	// Merged selects the blocks that merges have brought too. A merge then matches a filter only by its own
	// author, and by rows that differ from both parents.
	Merged bool `json:",omitempty"`
	// AllRefs starts at every branch, tag and remote branch too.
	AllRefs bool `json:",omitempty"`

	// Text selects the blocks that changed how often a table has this text, as git log -S does. With Merged,
	// no merge matches.
	Text        string `json:",omitempty"`
	IgnoresCase bool   `json:",omitempty"` // applies to Text
}

// errStopWalk ends a walk early. It is not a failure.
var errStopWalk = errors.New("enough")

// Log calls fn for the blocks of a chain from rev back to the root, at most limit of them if limit is
// positive. Merged blocks are not part of the chain. In a shallow clone the log ends at the boundary, with a
// block whose parent is not stored.
func (v Service) Log(ctx context.Context, rev string, limit int, fn func(Block) error) error {
	return v.SearchLog(ctx, LogRequest{Rev: rev, Limit: limit}, fn)
}

// SearchLog calls fn for the blocks that match a request, newest first.
func (v Service) SearchLog(ctx context.Context, req LogRequest, fn func(Block) error) error {
	s, err := newLogSearch(ctx, v.repo, req)
	if err != nil {
		return err
	}
	listed := 0
	for a := s.next(); a != nil && !exchange.TimeOf(a.TimeMillis).Before(req.Since); a = s.next() {
		b, matches, err := s.visit(ctx, a)
		if err != nil {
			return err
		}
		if !matches {
			continue
		}
		if err := fn(b); err != nil {
			return err
		}
		listed++
		if listed == req.Limit {
			break
		}
	}
	return nil
}

// CommitsBetween returns the newest blocks that a history shows for head and not for without, which may be
// empty. It returns at most DistanceBlocks.
func CommitsBetween(ctx context.Context, r *plumbing.Repository, without, head string) (commits []Block, err error) {
	err = Of(r).SearchLog(ctx, LogRequest{Rev: head, Without: without, Merged: true}, func(b Block) error {
		if b.StandsFor.IsZero() {
			commits = append(commits, b)
		}
		if len(commits) == DistanceBlocks {
			return errStopWalk
		}
		return nil
	})
	return commits, plumbing.Ignore(err, errStopWalk)
}

// logSearch is the state of SearchLog.
type logSearch struct {
	LogRequest
	frontier
	repo    *plumbing.Repository
	head    object.Hash
	without object.Hash // zero for none
	scope   *scope      // nil for all tables
	pickaxe *pickaxe    // nil without a text
}

func newLogSearch(ctx context.Context, r *plumbing.Repository, req LogRequest) (*logSearch, error) {
	s := &logSearch{LogRequest: req, repo: r}
	if req.Table != "" {
		filter, err := scopeOf(ctx, r, req)
		if err != nil {
			return nil, err
		}
		s.scope = &filter
	}
	if req.Text != "" {
		s.pickaxe, s.scope = newPickaxe(r, req, s.scope), nil
	}
	if req.Without != "" {
		without, err := r.Resolve(ctx, req.Without)
		if err != nil {
			return nil, err
		}
		s.without = without.ID
	}

	head, err := r.Resolve(ctx, req.Rev)
	if err != nil {
		return nil, err
	}
	s.head, s.chain = head.ID, r.Loaded().Chain
	s.addHead(head)
	if !req.AllRefs {
		return s, nil
	}
	heads, err := allHeads(ctx, r)
	for _, b := range heads {
		s.addHead(b)
	}
	return s, err
}

// allHeads returns the blocks of all branches, tags and remote branches.
func allHeads(ctx context.Context, r *plumbing.Repository) (blocks []branch.Block, err error) {
	refs := r.Refs
	branches, branchesErr := refs.Branches(ctx)
	tags, tagsErr := refs.Tags(ctx)
	tracked, trackedErr := refs.AllRemoteBranches(ctx)
	if err := errors.Join(branchesErr, tagsErr, trackedErr); err != nil {
		return nil, err
	}

	heads := lists.Map(branches, func(b ref.Branch) object.Hash { return b.Head })
	for _, t := range tags {
		if !strings.HasPrefix(string(t.Name), erasure.Prefix) { // such a tag names a block of the Directory
			heads = append(heads, t.Block)
		}
	}
	for _, b := range tracked {
		heads = append(heads, b.Head)
	}
	for _, id := range heads {
		b, err := r.Loaded().Block(ctx, id)
		if err != nil {
			return nil, err
		}
		blocks = append(blocks, b)
	}
	return blocks, nil
}

// visit queues the parents of a, and describes it if it matches the request.
func (s *logSearch) visit(ctx context.Context, a *ancestor) (b Block, matches bool, err error) {
	if ends, err := s.endsAt(ctx, a); err != nil || ends {
		return b, false, err
	}
	final := new(true)
	if !a.isFinal {
		if final, err = finalityOf(ctx, s.repo, a.Block); err != nil {
			return b, false, err
		}
		a.isFinal = final != nil && *final
	}

	matches = true
	for _, id := range [...]object.Hash{a.Parent, a.Absorbed} {
		if id.IsZero() || id != a.Parent && !s.Merged {
			continue
		}
		parent, err := s.addParent(ctx, a, id)
		if err != nil {
			return b, false, err
		}
		if matches && s.scope != nil {
			if matches, err = s.differsFrom(ctx, a, parent); err != nil {
				return b, false, err
			}
		}
	}
	if !matches || s.scope != nil && a.Parent.IsZero() {
		return b, false, nil
	}

	var foundIn []string
	if s.pickaxe != nil {
		if foundIn, err = s.pickaxe.findTables(ctx, a); err != nil || len(foundIn) == 0 {
			return b, false, err
		}
	}

	b, err = describeBlock(ctx, s.repo, a.Block)
	if a.ID != s.head && plumbing.IsLacking(err) {
		return b, false, nil // as in a filtered clone
	}
	b.Final, b.FoundIn = final, foundIn
	at := b.Authored()
	return b, !at.Before(s.Since) && (s.Until.IsZero() || !at.After(s.Until)) && s.hasAuthor(b), err
}

// endsAt reports whether a and its history are left out, by the request or by a shallow clone.
func (s *logSearch) endsAt(ctx context.Context, a *ancestor) (bool, error) {
	if cuts := s.repo.Boundary(); cuts != nil && a.ID != s.head {
		if lacks, err := plumbing.LacksBody(ctx, s.repo.Loaded(), a.ID); err != nil || lacks || cuts[a.ID] && a.isOnChain() {
			return true, err
		}
	}
	if s.without.IsZero() {
		return false, nil
	}
	return s.repo.IsAncestor(ctx, a.ID, s.without)
}

// differsFrom reports whether the requested table or row differs between a and one of its parents, or may do
// so in states that a shallow clone lacks.
func (s *logSearch) differsFrom(ctx context.Context, a *ancestor, parent branch.Block) (bool, error) {
	l := s.repo.Loaded()
	differs, err := s.scope.differs(ctx, l.State(parent), l.State(a.Block))
	return differs || err != nil, plumbing.IgnoreLacking(err)
}

// hasAuthor reports whether the name of one of b's authors contains the requested text, ignoring case.
func (s *logSearch) hasAuthor(b Block) bool {
	has := func(name string) bool { return strings.Contains(strings.ToLower(name), strings.ToLower(s.Author)) }
	switch {
	case s.Author == "":
		return true
	case len(b.Batches) == 0 || s.Merged && len(b.Parents) > 1:
		return slices.ContainsFunc(b.Commits(), func(c Commit) bool { return has(c.Author) })
	}
	return slices.ContainsFunc(b.Batches, func(x Batch) bool { return has(x.Author.Name) })
}

// Authored returns the time of the block's batch, as stated by its author, if the block has exactly one batch
// and no orders. Otherwise it returns the time of the block.
func (b Block) Authored() time.Time {
	if len(b.Batches) == 1 && len(b.Orders) == 0 {
		return b.Batches[0].Time
	}
	return b.Time
}

// scopeOf returns the scope of a request: one row if req.Key is set, and otherwise the table's rows and its
// schema.
func scopeOf(ctx context.Context, r *plumbing.Repository, req LogRequest) (scope, error) {
	if err := CheckCanRead(ctx, r, req.Table, ""); err != nil {
		return scope{}, err
	}
	s, err := StateAt(ctx, r, plumbing.RevisionOrHead(req.Rev))
	if err != nil {
		return scope{}, err
	}
	id, err := s.TableID(ctx, req.Table)
	if err != nil {
		return scope{}, err
	}
	if req.Key != "" {
		k, _, err := ParseKeyAt(ctx, s, id, req.Key)
		return rowScope(k), err
	}

	out := tableScope(id)
	columns, err := rowkey.Schema(id)
	out.spans = append(out.spans, state.Span{From: columns, To: append(slices.Clip(columns), 0)})
	return out, err
}
