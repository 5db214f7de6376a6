package gateway

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/shape"
)

// repositoryJSON is one entry in the list of repositories that the gateway returns.
type repositoryJSON struct {
	Name string `json:"name"`
}

// listRepositories lists the repositories that are visible to the caller.
func (v *Visit) listRepositories() (Answer, error) {
	l, err := v.newListPage()
	if err != nil {
		return Answer{}, err
	}
	place, err := v.resume()
	if err != nil {
		return Answer{}, err
	}
	err = v.eachRepository(place, func(name string) error { return l.add(encodeLine(repositoryJSON{name}), name) })
	return v.answerList(Answer{Type: jsonType}, l, err)
}

// eachRepository calls fn, in sorted order, for each repository that is visible to the caller. It starts with
// the first name that is greater than the argument after.
func (v *Visit) eachRepository(after string, fn func(name string) error) error {
	names, err := v.g.opts.Repositories.Names(v.ctx)
	if err != nil {
		return err
	}
	at, found := slices.BinarySearch(names, after)
	if found {
		at++
	}
	for _, name := range names[at:] {
		switch err := v.checkVisible(name); {
		case errors.Is(err, ErrDenied), errors.Is(err, repo.ErrNoRepository):
		case err != nil:
			return err
		default:
			if err := fn(name); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkVisible returns nil if the caller may read at least one branch of a repository. It opens the
// repository only if the caller may not read all of it.
func (v *Visit) checkVisible(name string) error {
	if v.g.opts.Visible != nil {
		isVisible, err := v.g.opts.Visible(v.ctx, v.who, name)
		if err == nil && !isVisible {
			return ErrDenied
		}
		return err
	}
	if err := v.g.opts.Access.Allow(v.ctx, v.who, name, Read, ""); !errors.Is(err, ErrDenied) {
		return err
	}
	r, release, err := v.g.opts.Repositories.Open(v.ctx, v.who, name)
	if err != nil {
		return err
	}
	defer release()
	_, err = v.g.scopeOf(v.ctx, v.who, name, r)
	return err
}

func (v *Visit) showStatus() (Answer, error) {
	st, err := v.repo.Status(v.ctx)
	if err != nil {
		return Answer{}, err
	}
	if !v.readsAll {
		b, _ := v.branchNamed(v.homeName)
		head, err := v.Block(b.Head.String())
		if err != nil {
			return Answer{}, err
		}
		st = repo.Status{Branch: b.Name, Head: head.ID, Height: head.Height}
	}
	st.Pending, st.Others = 0, nil // uncommitted changes are private to the folder's users
	a, err := v.beginAtRefs()
	out := shape.OfStatus(st)
	out.Commit = shape.StandIn(v.ctx, v.repo, st.Head)
	a.Body = encode(out)
	return a, err
}

func (v *Visit) listBranches() (Answer, error) {
	a, err := v.beginAtRefs()
	if err != nil {
		return a, err
	}
	l := &listPage{}
	for _, b := range v.branches {
		logic, err := shape.LogicOf(v.ctx, v.repo, b)
		if err != nil {
			return Answer{}, err
		}
		item := shape.Name{Name: string(b.Name), Block: b.Head, Current: v.isHome(b), Logic: logic}
		item.Commit = shape.StandIn(v.ctx, v.repo, b.Head)
		l.items = append(l.items, encodeLine(item))
	}
	return v.answerList(a, l, nil)
}

func (v *Visit) listTags() (Answer, error) {
	a, err := v.beginAtRefs()
	if err != nil {
		return a, err
	}
	return answerAll(v, a, v.tags, nil, func(t ref.Tag) shape.Name {
		return shape.Name{Name: string(t.Name), Block: t.Block, Commit: shape.StandIn(v.ctx, v.repo, t.Block)}
	})
}

// resolvedJSON is the block that a revision names.
type resolvedJSON struct {
	Block  object.Hash `json:"block"`
	Height uint64      `json:"height"`
}

func (v *Visit) resolveRevision() (Answer, error) {
	b, err := v.Block(v.query["rev"])
	if err != nil {
		return Answer{}, err
	}
	a, err := v.beginAnswer(isHash(v.query["rev"]), b.ID.String())
	a.Body = encode(resolvedJSON{b.ID, b.Height})
	return a, err
}

func (v *Visit) listLog() (Answer, error) {
	if !slices.Contains([]string{"", "false", "true"}, v.query["excluded"]) {
		return Answer{}, UsageError("the parameter excluded must be true or false")
	}
	onlyExcluded := v.query["excluded"] == "true"
	a, l, at, place, err := v.beginList("rev")
	if err != nil {
		return a, err
	}
	from := at
	if place != "" {
		if !isHash(place) {
			return Answer{}, errBadCursor
		}
		b, err := v.Block(place)
		if err != nil {
			return Answer{}, err
		}
		if b.Parent.IsZero() {
			return v.answerList(a, l, nil)
		}
		from = b.Parent.String()
	}
	err = v.repo.Log(v.ctx, from, 0, func(b repo.Block) error {
		switch {
		case !onlyExcluded:
			return l.add(encodeLine(shape.OfBlock(b)), b.ID.String())
		case len(b.Excluded) > 0:
			return l.add(encodeLine(shape.OfBlockExclusions(b)), b.ID.String())
		}
		return v.ctx.Err()
	})
	return v.answerList(a, l, err)
}

func (v *Visit) showBlock() (Answer, error) {
	return answerAt(v, "rev", func(at string) (shape.BlockDetails, error) {
		b, err := v.repo.Show(v.ctx, at)
		if err != nil {
			return shape.BlockDetails{}, err
		}
		return shape.ReadBlockDetails(v.ctx, v.repo, b)
	})
}

// diffEndpoints resolves the query parameters "from" and "to". The default for "from" is the parent of "to".
func (v *Visit) diffEndpoints() (from, to string, err error) {
	b, err := v.Block(v.query["to"])
	if err != nil {
		return "", "", err
	}
	to = b.ID.String()
	if v.query["from"] == "" {
		return cmp.Or(b.Parent, b.ID).String(), to, nil
	}
	a, err := v.Block(v.query["from"])
	return a.ID.String(), to, err
}

func (v *Visit) diff() (Answer, error) {
	l, err := v.newListPage()
	if err != nil {
		return Answer{}, err
	}
	skip, err := v.resumeCounted("from", "to")
	if err != nil {
		return Answer{}, err
	}
	from, to, err := v.diffEndpoints()
	if err != nil {
		return Answer{}, err
	}
	immutable := isHash(v.query["to"]) && (v.query["from"] == "" || isHash(v.query["from"]))
	a, err := v.beginAnswer(immutable, from+"-"+to)
	if err != nil {
		return a, err
	}
	l.next.Blocks = []string{from, to}
	err = v.repo.Diff(v.ctx, from, to, v.query["table"], skipItems(skip, func(d repo.Difference, place string) error {
		return l.add(encodeLine(shape.OfDifference(d)), place)
	}))
	return v.answerList(a, l, err)
}

func (v *Visit) diffStat() (Answer, error) {
	from, to, err := v.diffEndpoints()
	if err != nil {
		return Answer{}, err
	}
	a, err := v.beginAnswer(isHash(v.query["from"]) && isHash(v.query["to"]), from+"-"+to)
	if err != nil {
		return a, err
	}
	stats, err := v.diffCounts(from, to, v.query["table"])
	return answerAll(v, a, stats, err, func(s shape.DiffStat) shape.DiffStat { return s })
}

// diffCounts counts the rows that differ, by table.
func (v *Visit) diffCounts(from, to, tableName string) ([]shape.DiffStat, error) {
	counter := shape.DiffCounter{}
	err := v.repo.Diff(v.ctx, from, to, tableName, counter.Add)
	return counter.Sorted(), err
}

func (v *Visit) listExcluded() (Answer, error) {
	return listCounted(v, v.openExclusions, func(x repo.Exclusion) any { return shape.OfExclusions([]repo.Exclusion{x})[0] })
}

func (v *Visit) listConflicts() (Answer, error) {
	return listCounted(v, v.openConflicts, func(c repo.Conflict) any { return shape.OfDisputeDetails(c) })
}

// listCounted responds with a page of the items that the function each yields at a revision. The cursor for
// the next page is the number of items already sent.
func listCounted[T any](v *Visit, each func(ctx context.Context, rev string, fn func(T) error) error, shaped func(T) any) (Answer, error) {
	a, l, at, place, err := v.beginList("rev")
	if err != nil {
		return a, err
	}
	skip, err := parseOffset(place)
	if err != nil {
		return Answer{}, err
	}
	err = each(v.ctx, at, skipItems(skip, func(item T, place string) error { return l.add(encodeLine(shaped(item)), place) }))
	return v.answerList(a, l, err)
}

// numberParam returns an integer parameter between 1 and limit, or fallback if the parameter is absent.
func (v *Visit) numberParam(name string, fallback, limit int) (int, error) {
	if v.query[name] == "" {
		return fallback, nil
	}
	n, err := strconv.Atoi(v.query[name])
	if err != nil || n < 1 || n > limit {
		return 0, UsageError(fmt.Sprintf("%s must be a number from 1 to %d", name, limit))
	}
	return n, nil
}

// openExclusions calls fn for each transaction that a block has excluded and that no user has resolved yet.
func (v *Visit) openExclusions(ctx context.Context, rev string, fn func(repo.Exclusion) error) error {
	return v.repo.Excluded(ctx, rev, func(x repo.Exclusion) error {
		if x.Decided {
			return nil
		}
		return fn(x)
	})
}

// openConflicts calls fn for each exclusion at rev that is not resolved yet, as openExclusions does, but also
// passes the details of its conflict.
func (v *Visit) openConflicts(ctx context.Context, rev string, fn func(repo.Conflict) error) error {
	return v.repo.Conflicts(ctx, rev, func(c repo.Conflict) error {
		if c.Exclusion.Decided {
			return nil
		}
		return fn(c)
	})
}
