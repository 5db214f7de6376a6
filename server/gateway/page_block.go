package gateway

import (
	"html/template"
	"strings"

	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo"
	"aergo/repo/diagram"
	"aergo/repo/object"
	"aergo/server/gateway/cells"
	"aergo/server/gateway/commitgraph"
)

// Limits of the page of a commit.
const (
	blockRows       = 100
	blockExclusions = 50
)

type blockView struct {
	repo.Block
	Labels    []commitgraph.Label
	Author    string
	Message   string
	Body      string      // the message after its first line
	Reverted  *repo.Block // the commit that Body names by its hash
	Parent    object.Hash
	Shown     []exclusionItem
	More      int                         // number of exclusions that are not listed
	Commits   map[object.Hash]object.Hash // the hash by which the history lists each batch
	Changes   []cells.TableDiff
	Truncated bool
	Tree      *icicle // nil if the block has no transactions
	Schedule  *repo.Schedule

	Statements []repo.RecordedStatement
}

type exclusionItem struct {
	repo.Exclusion
	Row cells.RowTitle
}

func (v *Visit) blockPage() (Answer, error) {
	b, err := v.Block(v.query["rev"])
	if err != nil {
		return Answer{}, err
	}
	at := b.ID.String()
	if shown := v.repo.Inside().CommitID(v.ctx, b.ID); shown != b.ID && (v.query["rev"] == "" || !strings.HasPrefix(at, v.query["rev"])) {
		return SeeOther(Link(v.Name(), "block", "rev", shown)), nil
	}
	m := blockView{}
	if m.Block, err = v.repo.Show(v.ctx, at); err != nil {
		return Answer{}, err
	}
	for i, parent := range m.Parents {
		m.Parents[i] = v.repo.Inside().CommitID(v.ctx, parent)
	}
	for i, o := range m.Orders {
		m.Orders[i].Source = v.repo.Inside().CommitID(v.ctx, o.Source)
	}
	m.Labels, m.Author, m.Message = v.blockLabels()[b.ID], authorOf(m.Block), messageOf(m.Block)
	_, body, _ := strings.Cut(m.Message, "\n")
	m.Body = strings.TrimSpace(body)
	if rev, isRevert := strings.CutPrefix(m.Body, "This reverts commit "); isRevert {
		m.Reverted = v.FindCommit(strings.TrimSuffix(rev, "."))
	}
	rows := v.Rows(at)
	for _, x := range m.Block.Excluded[:min(len(m.Block.Excluded), blockExclusions)] {
		m.Shown = append(m.Shown, exclusionItem{x, rows.Title(v.ctx, x.Table, x.Key, nil)})
	}
	m.More = len(m.Block.Excluded) - len(m.Shown)
	if m.Commits, err = query.CommitsIn(v.ctx, v.repo.Inside(), &m.Block); err != nil && !plumbing.IsLacking(err) {
		return Answer{}, err
	}
	if !b.Parent.IsZero() {
		m.Parent = b.Parent
		m.Changes, m.Truncated, err = v.Changes(b.Parent.String(), at, "", 0, blockRows)
		if err == nil {
			m.Statements, err = v.repo.Statements(v.ctx, b.Parent.String(), at)
		}
		if err != nil && !plumbing.IsLacking(err) {
			return Answer{}, err
		}
	}
	if m.Schedule, m.Tree, err = v.readTree(at); err != nil && !plumbing.IsLacking(err) {
		return Answer{}, err
	}
	return v.render(Answer{}, "block", pageFrame{Title: commitTitle(m.Block), Page: "history", Commit: at, Main: m})
}

// readTree returns the transaction tree of a block, and its picture unless the block is empty.
func (v *Visit) readTree(at string) (*repo.Schedule, *icicle, error) {
	s, err := v.repo.Schedule(v.ctx, at)
	if err != nil || s.Transactions == 0 {
		return &s, nil, err
	}
	return &s, newIcicle(s), nil
}

type treeView struct {
	Schedule *repo.Schedule
	Tree     *icicle
	Timeline template.HTML // the workers' timeline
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

func (v *Visit) treePage() (Answer, error) {
	workers, err := v.numberParam("workers", defaultWorkers, diagram.WorkersMax)
	if err != nil {
		return Answer{}, err
	}
	b, err := v.Block(v.query["rev"])
	if err != nil {
		return Answer{}, err
	}
	m := treeView{Workers: workers, Choices: []int{1, 2, 4, 8, 16, 32, 64}}
	if m.Schedule, m.Tree, err = v.readTree(b.ID.String()); err != nil {
		return Answer{}, err
	}
	if m.Schedule.Transactions > 0 {
		var timeline strings.Builder
		if err := diagram.Draw(&timeline, *m.Schedule, workers); err != nil {
			return Answer{}, err
		}
		m.Timeline = template.HTML(timeline.String()) // diagram escapes users' text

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
	return v.render(Answer{}, "tree", pageFrame{Title: "Transaction tree", Page: "history", Main: m})
}
