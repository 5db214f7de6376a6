package gateway

import (
	"bytes"
	"errors"
	"html/template"
	"strings"
	"time"

	"aergo/repo"
	"aergo/repo/diagram"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/shape"
	"aergo/server/gateway/cells"
	"aergo/server/gateway/commitgraph"
)

// How much pages show at a time.
const (
	recentBlocks    = 8
	blockRows       = 100
	blockExclusions = 50
)

// homeItem is a repository on the first page.
type homeItem struct {
	Name     string
	Branches int
	Tags     int
	Height   uint64
	Time     time.Time
	Message  string
	Problem  string
}

type homeView struct {
	Items []homeItem
	Next  string // the page that goes on, if one does
}

func (v *visit) homePage() (answer, error) {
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
		return answer{}, err
	}
	return v.render(answer{}, "home", pageFrame{Title: "Repositories", Main: m})
}

// homeItem looks at a repository. One that is damaged does not keep the others from being seen.
func (v *visit) homeItem(name string) homeItem {
	item := homeItem{Name: name}
	one := visit{g: v.g, ctx: v.ctx, req: v.req, who: v.who}
	defer one.close()
	err := one.open(name)
	if err == nil {
		item.Branches, item.Tags = len(one.branches), len(one.tags)
		var b repo.Block
		if b, err = one.repo.Show(v.ctx, one.homeRevision()); err == nil {
			item.Height, item.Time, item.Message = b.Height, b.Time, messageOf(b)
		}
	}
	if err != nil {
		item.Problem = v.explainError(err).Message
	}
	return item
}

// homeRevision is the head that the repository's pages begin with.
func (v *visit) homeRevision() string {
	if b, ok := v.homeBranch(); ok {
		return b.Head.String()
	}
	return v.home
}

// messageOf says what a block is about.
func messageOf(b repo.Block) string {
	switch {
	case len(b.Orders) > 0 && b.Orders[0].Message != "":
		return b.Orders[0].Message
	case len(b.Batches) > 0:
		return b.Batches[0].Message
	case len(b.Parents) == 0:
		return "The first block"
	}
	return "No transactions"
}

// authorOf says whose a block is.
func authorOf(b repo.Block) string {
	switch {
	case len(b.Orders) > 0 && (len(b.Parents) > 1 || len(b.Batches) == 0):
		return b.Orders[0].Signer.Name
	case len(b.Batches) > 0:
		return b.Batches[0].Author.Name
	}
	return b.Producer.Name
}

// branchItem is a branch on the overview.
type branchItem struct {
	Name     string
	Home     bool
	Head     object.Hash
	Height   uint64
	Time     time.Time
	Message  string
	Excluded int
	Logic    string
}

type overviewView struct {
	Branches  []branchItem
	Tags      []ref.Tag
	Tables    []repo.Table
	Contracts []repo.Contract
	Steps     []commitgraph.Step
	Head      object.Hash
	More      int // branches that are not listed
}

func (v *visit) overviewPage() (answer, error) {
	most := v.g.opts.limits.overview
	m := overviewView{Tags: v.tags[:min(len(v.tags), most)]}
	for i, b := range v.branches {
		if i == most {
			m.More = len(v.branches) - i
			break
		}
		item, err := v.branchItem(b)
		if err != nil {
			return answer{}, err
		}
		m.Branches = append(m.Branches, item)
	}
	head, err := v.resolveBlock(v.homeRevision())
	if err != nil {
		return answer{}, err
	}
	m.Head = head.ID
	at := head.ID.String()
	if m.Tables, err = v.repo.Tables(v.ctx, at); err != nil {
		return answer{}, err
	}
	err = v.repo.Contracts(v.ctx, at, func(c repo.Contract) error {
		if len(m.Contracts) == most {
			return errFull
		}
		m.Contracts = append(m.Contracts, c)
		return nil
	})
	if err != nil && !errors.Is(err, errFull) && !isMissingFromClone(err) {
		return answer{}, err
	}
	if m.Steps, _, _, err = v.labelledGraph(v.heads(), recentBlocks); err != nil {
		return answer{}, err
	}
	return v.render(answer{}, "overview", pageFrame{Title: v.name, Main: m})
}

func (v *visit) branchItem(b ref.Branch) (branchItem, error) {
	block, err := v.repo.Show(v.ctx, b.Head.String())
	if err != nil {
		return branchItem{}, err
	}
	item := branchItem{
		Name: string(b.Name), Home: v.isHome(b), Head: b.Head, Height: block.Height, Time: block.Time, Message: messageOf(block),
		Excluded: len(block.Excluded),
	}
	logic, err := shape.LogicOf(v.ctx, v.repo, b)
	if logic != nil {
		item.Logic = logic.Name
	}
	return item, err
}

// heads begins a history of all branches, the repository's own first.
func (v *visit) heads() commitgraph.History {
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
	for _, b := range v.branches {
		add(b.Head)
	}
	return out
}

// labelledGraph draws a history with the names of the blocks.
func (v *visit) labelledGraph(h commitgraph.History, most int) (steps []commitgraph.Step, below commitgraph.History, ok bool, err error) {
	steps, below, ok, err = commitgraph.Draw(h, most, func(id object.Hash) (repo.Block, bool, error) {
		b, err := v.repo.Show(v.ctx, id.String())
		if isMissingFromClone(err) {
			return b, false, nil // its lane leads out of what this clone has
		}
		return b, err == nil, err
	})
	labels := v.blockLabels()
	for i := range steps {
		steps[i].Labels = labels[steps[i].Block.ID]
	}
	return steps, below, ok, err
}

type historyView struct {
	Steps []commitgraph.Step
	Next  string
	Rev   string
	Left  int // lines that are not drawn on
}

func (v *visit) historyPage() (answer, error) {
	m := historyView{Rev: v.query["rev"]}
	h, err := v.requestedHistory()
	if err != nil {
		return answer{}, err
	}
	steps, below, more, err := v.labelledGraph(h, v.g.opts.limits.blocks)
	if err != nil {
		return answer{}, err
	}
	m.Steps, m.Left = steps, h.Left
	if more {
		below = below.Cut(v.g.opts.limits.lines)
		m.Next, m.Left = below.String(), m.Left+below.Left
	}
	return v.render(answer{}, "history", pageFrame{Title: "History", At: v.query["rev"], Main: m})
}

// requestedHistory is what the page before has left, or the history of a revision or of all branches.
func (v *visit) requestedHistory() (h commitgraph.History, err error) {
	text := v.query["cursor"]
	if text == "" {
		if v.query["rev"] == "" {
			return v.heads(), nil
		}
		b, err := v.resolveBlock(v.query["rev"])
		return commitgraph.History{Heads: []object.Hash{b.ID}}, err
	}
	h, ok := commitgraph.Parse(text)
	if !ok {
		return h, errBadCursor
	}
	for _, ids := range [...][]object.Hash{h.Lanes, h.Heads} {
		for _, id := range ids {
			if id.IsZero() {
				continue // a free lane
			}
			if _, err := v.resolveBlock(id.String()); err != nil { // which may not be read any more
				return h, err
			}
		}
	}
	return h, nil
}

type blockView struct {
	repo.Block
	Labels    []commitgraph.Label
	Author    string
	Message   string
	Body      string // of the message, below its first line
	Parent    object.Hash
	Shown     []repo.Exclusion
	More      int // exclusions that are not listed
	Changes   []cells.TableDiff
	Truncated bool
	Tree      template.HTML
	Schedule  *repo.Schedule
}

func (v *visit) blockPage() (answer, error) {
	b, err := v.resolveBlock(v.query["rev"])
	if err != nil {
		return answer{}, err
	}
	at := b.ID.String()
	m := blockView{}
	if m.Block, err = v.repo.Show(v.ctx, at); err != nil {
		return answer{}, err
	}
	m.Labels, m.Author, m.Message = v.blockLabels()[b.ID], authorOf(m.Block), messageOf(m.Block)
	m.Shown = m.Block.Excluded[:min(len(m.Block.Excluded), blockExclusions)]
	m.More = len(m.Block.Excluded) - len(m.Shown)
	if !b.Parent.IsZero() {
		m.Parent = b.Parent
		m.Changes, m.Truncated, err = v.changes(b.Parent.String(), at, "", 0, blockRows)
		if err != nil && !isMissingFromClone(err) {
			return answer{}, err
		}
	}
	if m.Schedule, m.Tree, err = v.treeDrawing(at, workersUsual); err != nil && !isMissingFromClone(err) {
		return answer{}, err
	}
	return v.render(answer{}, "block", pageFrame{Title: "Block " + b.ID.Short(), At: v.query["rev"], Page: "history", Main: m})
}

// treeDrawing is the tree of a block, as a part of a page.
func (v *visit) treeDrawing(at string, workers int) (*repo.Schedule, template.HTML, error) {
	s, err := v.repo.Schedule(v.ctx, at)
	if err != nil || s.Transactions == 0 {
		return &s, "", err
	}
	var out bytes.Buffer
	if err := diagram.Draw(&out, s, diagram.Options{Workers: workers}); err != nil {
		return &s, "", err
	}
	return &s, template.HTML(out.String()), nil // diagram escapes what strangers wrote
}

type treeView struct {
	Schedule *repo.Schedule
	Tree     template.HTML
	Workers  int
	Choices  []int
	Lines    []diagram.Line
	Hot      []hotItem
	Speed    []speedItem
}

type hotItem struct {
	Letter, Row, Fields string
	Count               int
}

type speedItem struct {
	Workers int
	Times   float64
}

func (v *visit) treePage() (answer, error) {
	workers, err := v.numberParam("workers", workersUsual, diagram.WorkersMax)
	if err != nil {
		return answer{}, err
	}
	b, err := v.resolveBlock(v.query["rev"])
	if err != nil {
		return answer{}, err
	}
	m := treeView{Workers: workers, Choices: []int{1, 2, 4, 8, 16, 32, 64}}
	if m.Schedule, m.Tree, err = v.treeDrawing(b.ID.String(), workers); err != nil {
		return answer{}, err
	}
	if m.Schedule.Transactions > 0 {
		view := diagram.NewView(*m.Schedule)
		m.Lines = view.Lines
		for _, row := range view.Hot {
			m.Hot = append(m.Hot, hotItem{
				view.Letters[row.ScheduleRow], diagram.ShortRowName(row.ScheduleRow), strings.Join(row.Fields, ", "), row.Transactions,
			})
		}
	}
	for _, n := range []int{2, 4, 8, 16} {
		m.Speed = append(m.Speed, speedItem{n, float64(m.Schedule.Work) / float64(max(m.Schedule.Makespan[n], 1))})
	}
	return v.render(answer{}, "tree", pageFrame{Title: "Tree of " + b.ID.Short(), At: v.query["rev"], Page: "history", Main: m})
}
