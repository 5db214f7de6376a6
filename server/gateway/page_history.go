package gateway

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"aergo/internal/lists"
	"aergo/ops/display"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/server/gateway/commitgraph"
)

// homeItem is a repository in the list on the home page.
type homeItem struct {
	Name     string
	Branches int
	Tags     int
	Time     time.Time
	Message  string
	Problem  string
}

type homeView struct {
	Items []homeItem
	Next  string // the parameter after for the next page; empty on the last page

	Farewell string   // see Options.Farewell
	Lost     []string // for a caller who sees no repository, those that they were removed from
}

func (v *Visit) homePage() (Answer, error) {
	var m homeView
	err := v.eachRepository(v.query["after"], func(name string) error {
		if len(m.Items) == v.g.opts.limits.repositories {
			m.Next = m.Items[len(m.Items)-1].Name
			return errFull
		}
		m.Items = append(m.Items, v.homeItem(name))
		return nil
	})
	if err != nil && !errors.Is(err, errFull) {
		return Answer{}, err
	}
	m.Farewell = v.farewell()
	if len(m.Items) == 0 && v.query["after"] == "" && v.RequireSignIn() == nil {
		if m.Lost, err = v.listKnowing(); err != nil {
			return Answer{}, err
		}
	}
	return v.render(Answer{}, "home", pageFrame{Title: "Repositories", Main: m})
}

// listKnowing returns the repositories whose Directory has or had the caller's key.
func (v *Visit) listKnowing() ([]string, error) {
	ctx, cancel := context.WithTimeout(v.ctx, v.g.opts.limits.searchTime) // a large host must still greet a newcomer
	defer cancel()
	names, err := v.g.opts.Repositories.Names(ctx)
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		if ctx.Err() != nil {
			return true
		}
		r, release, err := v.g.opts.Repositories.Open(ctx, v.who, name)
		if err != nil {
			return true
		}
		defer release()
		return !v.isKnownTo(r)
	}), err
}

// homeItem summarizes a repository. An error is stored in the item, so that a damaged repository does not
// hide the others.
func (v *Visit) homeItem(name string) homeItem {
	item := homeItem{Name: name}
	sub := Visit{g: v.g, ctx: v.ctx, req: v.req, who: v.who}
	defer sub.close()
	err := sub.open(name)
	if err == nil {
		item.Branches, item.Tags = len(sub.ListedBranches()), len(sub.tags)
		var b repo.Block
		if b, err = sub.Commit(sub.homeRevision()); err == nil {
			item.Time, item.Message = b.Time, messageOf(b)
		}
	}
	if err != nil {
		item.Problem = v.explainError(err).Message
	}
	return item
}

// homeRevision returns the revision that a repository's pages show by default.
func (v *Visit) homeRevision() string {
	if b, ok := v.homeBranch(); ok {
		return b.Head.String()
	}
	return v.home
}

// messageOf returns the message to show for a block: that of each of its commits, a paragraph each.
func messageOf(b repo.Block) string {
	messages := lists.Map(b.Commits(), func(c repo.Commit) string { return display.DescribeMerge(c.Message, b.Batches) })
	if len(b.Batches)+len(b.Orders) == 0 && messages[0] == "" {
		return "Empty commit"
	}
	return strings.Join(messages, "\n\n")
}

// authorOf returns the author of a block's newest commit.
func authorOf(b repo.Block) string { return b.Commits()[0].Author }

// Commit describes the commit that the history shows for a revision. That is another block if the revision is
// a merge in place of a fast-forward.
func (v *Visit) Commit(rev string) (repo.Block, error) {
	b, err := v.repo.Show(v.ctx, rev)
	if err != nil || b.StandsFor.IsZero() {
		return b, err
	}
	return v.repo.Show(v.ctx, b.StandsFor.String())
}

// allBranchesHistory returns the starting point for a graph of all branches, with the home branch first.
func (v *Visit) allBranchesHistory() commitgraph.History {
	var out commitgraph.History
	seen := map[object.Hash]bool{}
	add := func(h object.Hash) {
		switch {
		case seen[h]:
		case len(out.Heads) < v.g.opts.limits.heads:
			out.Heads = append(out.Heads, h)
		default:
			out.Left++
		}
		seen[h] = true
	}
	if b, ok := v.homeBranch(); ok {
		add(b.Head)
	}
	for _, b := range v.ListedBranches() {
		add(b.Head)
	}
	return out
}

// labelledGraph lays out a page of a commit graph, and labels its commits with their branches and tags.
func (v *Visit) labelledGraph(h commitgraph.History, limit int) (steps []commitgraph.Step, below commitgraph.History, ok bool, err error) {
	labels := v.blockLabels()
	if v.query["merges"] != "all" {
		v.forwardLabels(labels)
	}
	show := func(id object.Hash) (repo.Block, bool, error) {
		b, err := v.repo.Show(v.ctx, id.String())
		if plumbing.IsLacking(err) {
			return b, false, nil // the lane leads beyond this partial clone
		}
		return b, err == nil, err
	}
	// Draw only the lines of a routine merge, unless a branch or tag points to it.
	folds := func(b repo.Block) bool {
		return v.query["merges"] != "all" && len(labels[b.ID]) == 0 && b.IsRoutineMerge() && !b.LacksMerged
	}

	steps, below, ok, err = commitgraph.Draw(h, limit, show, folds)
	for i := range steps {
		steps[i].Labels = labels[steps[i].Block.ID]
	}
	return steps, below, ok, err
}

// forwardLabels moves labels to the commits that the history shows in place of their blocks.
func (v *Visit) forwardLabels(labels map[object.Hash][]commitgraph.Label) {
	for _, id := range slices.SortedFunc(maps.Keys(labels), object.Hash.Compare) {
		b, err := v.repo.Resolve(v.ctx, id.String())
		if err != nil {
			continue // drawing the graph reports it
		}
		if shown, err := v.repo.Inside().FindCommit(v.ctx, b); err == nil && shown.ID != id {
			labels[shown.ID] = append(labels[id], labels[shown.ID]...)
			delete(labels, id)
		}
	}
}

type historyView struct {
	Steps  []commitgraph.Step
	Next   string
	Rev    string
	Name   string // Rev for people
	Left   int    // number of graph lines that are omitted
	Folded uint64 // number of folded merges

	Against *repo.Block // if not nil, the user is choosing a commit to compare with this one

	Cursor, Merges string // as given in the URL
}

func (v *Visit) historyPage() (Answer, error) {
	m := historyView{Rev: v.query["rev"], Cursor: v.query["cursor"], Merges: v.query["merges"]}
	h, err := v.requestedHistory()
	if err != nil {
		return Answer{}, err
	}
	if rev := v.query["against"]; rev != "" {
		against, err := v.Show(rev)
		if err != nil {
			return Answer{}, err
		}
		m.Against = &against
	}
	steps, below, more, err := v.labelledGraph(h, v.g.opts.limits.blocks)
	if err != nil {
		return Answer{}, err
	}
	m.Steps, m.Left, m.Name = steps, h.Left, v.revisionTitle(m.Rev)
	for _, s := range steps {
		if s.Folded {
			m.Folded++
		}
	}
	if more {
		below = below.Cut(v.g.opts.limits.lines)
		m.Next, m.Left = below.String(), m.Left+below.Left
	}
	return v.render(Answer{}, "history", pageFrame{Title: "History", At: v.query["rev"], Main: m})
}

// requestedHistory returns where the requested graph of commits starts: at the cursor of the previous page,
// at a revision, or at the heads of all branches.
func (v *Visit) requestedHistory() (h commitgraph.History, err error) {
	text := v.query["cursor"]
	if text == "" {
		if v.query["rev"] == "" {
			return v.allBranchesHistory(), nil
		}
		b, err := v.Block(v.query["rev"])
		return commitgraph.History{Heads: []object.Hash{b.ID}}, err
	}
	h, ok := commitgraph.Parse(text)
	if !ok {
		return h, errBadCursor
	}
	for _, id := range slices.Concat(h.Lanes, h.Heads) {
		if id.IsZero() {
			continue // a free lane
		}
		if _, err := v.Block(id.String()); err != nil { // the caller may have lost access
			return h, err
		}
	}
	return h, nil
}
