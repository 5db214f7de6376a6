package gateway

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"aergo/internal/lists"
	"aergo/ops/display"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/ops/recalc"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/shape"
	"aergo/repo/words"
	"aergo/server/gateway/cells"
)

// Formats returns the formats of the tables at a revision that the caller may read.
func (v *Visit) Formats(rev string) *display.Revision {
	return v.g.formats.At(query.NewReader(v.repo.Inside()), rev)
}

// Diffs lays out row differences for display. rev is the later revision of the diff, and supplies the rows'
// names and display formats.
func (v *Visit) Diffs(list []repo.Difference, rev string) ([]cells.TableDiff, error) {
	return v.Rows(rev).Diffs(v.ctx, list, v.g.opts.limits.diffColumns)
}

// Rows returns the source of the names and formats of rows, at a revision that the caller may read.
func (v *Visit) Rows(rev string) cells.Source {
	get := func(table, key string) (repo.Row, error) { return v.repo.Get(v.ctx, table, key, rev) }
	return cells.Source{Formats: v.Formats(rev), Get: get, Results: func(table string) *recalc.Table { return v.results(table, rev) }}
}

// resultsWait is how long a page waits for the results of formulas, before it shows them as outdated.
const resultsWait = 3 * time.Second

// results returns the results of a table's formulas, or nil if it has none or cannot be read.
func (v *Visit) results(table, rev string) *recalc.Table {
	b, err := v.repo.Resolve(v.ctx, rev)
	if err != nil {
		return nil
	}
	reader, at := query.NewReader(v.repo.Inside()), b.ID.String()
	req := recalc.Request{Reader: reader, Formats: v.g.formats.At(reader, at), Rev: at, Table: table, Wait: resultsWait}
	results, _ := v.g.workbooks.Table(v.ctx, req) // reading the rows reports the error
	return results
}

// Changes returns at most limit rows that differ between two blocks, after skipping the first skip, and
// reports whether there are more.
func (v *Visit) Changes(from, to, tableName string, skip, limit int) (tables []cells.TableDiff, more bool, err error) {
	var list []repo.Difference
	err = v.repo.Diff(v.ctx, from, to, tableName, skipItems(skip, func(d repo.Difference, _ string) error {
		if len(list) == limit {
			return errFull
		}
		list = append(list, d)
		return nil
	}))
	more = errors.Is(err, errFull)
	if err != nil && !more {
		return nil, false, err
	}
	tables, err = v.Diffs(list, to)
	reader := query.NewReader(v.repo.Inside())
	for i, t := range tables {
		_, before := reader.Table(v.ctx, t.Table, from)
		_, after := reader.Table(v.ctx, t.Table, to)
		tables[i].IsNew, tables[i].IsGone = errors.Is(before, repo.ErrNoTable), errors.Is(after, repo.ErrNoTable)
	}
	return tables, more, err
}

type diffView struct {
	From, To     revisionPicker
	FromID, ToID object.Hash
	Commit       *repo.Block // set if the diff is that of a single commit
	Table        string
	Tables       []string
	Counts       []shape.DiffStat
	Changes      []cells.TableDiff
	Statements   []repo.RecordedStatement
	Next         string
	First        int
}

// revisionPicker is a list from which a revision is chosen.
type revisionPicker struct {
	Name, Label string
	Default     string // the title of the empty choice
	Chosen      string
	Groups      []revisionGroup
}

type revisionGroup struct {
	Label   string
	Options []revisionOption
}

type revisionOption struct{ Value, Title string }

// pickedCommits is the number of recent commits in the menus from which a user picks the revisions to
// compare. The history offers all others.
const pickedCommits = 30

func (v *Visit) diffPage() (Answer, error) {
	skip, err := v.resumeCounted("from", "to")
	if err != nil {
		return Answer{}, err
	}
	place, _ := v.Locate(v.query["to"], "") // readDiff reports the error
	shown, _ := v.Branch(string(place.Branch))
	recent, err := v.recentCommits(shown.Head)
	if err != nil {
		return Answer{}, err
	}
	m := diffView{Table: v.query["table"], First: skip + 1}
	m.From = v.newPicker(revisionPicker{Name: "from", Label: "From", Default: "The commit before"}, recent)
	m.To = v.newPicker(revisionPicker{Name: "to", Label: "To", Default: "The latest commit"}, recent)

	// By default, show the newest commit that applied a transaction, since the head may be a merge that
	// changed nothing.
	last := slices.IndexFunc(recent, func(b repo.Block) bool { return b.Applied > 0 })
	if m.From.Chosen == "" && m.To.Chosen == "" && last >= 0 {
		v.query["to"] = recent[last].ID.String()
	}
	if err := v.readDiff(&m, skip); err != nil {
		return Answer{}, err
	}
	return v.render(Answer{}, "diff", pageFrame{Title: "Changes", Commit: m.To.Chosen, Main: m})
}

func (v *Visit) readDiff(m *diffView, skip int) error {
	from, to, err := v.diffEndpoints()
	if err != nil {
		return err
	}
	m.FromID, _ = object.ParseHash(from) // both are the IDs of blocks
	m.ToID, _ = object.ParseHash(to)
	b, err := v.repo.Show(v.ctx, to)
	if err == nil && len(b.Parents) > 0 && b.Parents[0] == m.FromID {
		m.Commit = &b
	}

	if skip == 0 && m.Table == "" {
		if m.Statements, err = v.repo.Statements(v.ctx, from, to); err != nil {
			return err
		}
	}

	tables, _ := v.repo.Tables(v.ctx, to) // a partial clone just offers fewer choices
	m.Tables = lists.Map(listedTables(tables), func(t repo.Table) string { return t.Name })
	if m.Table != "" && !slices.Contains(m.Tables, m.Table) {
		m.Tables = append(m.Tables, m.Table)
	}

	limit := v.g.opts.limits.changes
	var more bool
	if m.Changes, more, err = v.Changes(from, to, m.Table, skip, limit); err != nil {
		return err
	}
	if more {
		m.Next = cursor{[]string{from, to}, strconv.Itoa(skip + limit)}.String()
	}
	if skip == 0 {
		m.Counts, err = v.diffCounts(from, to, m.Table)
		m.Counts = slices.DeleteFunc(m.Counts, func(s shape.DiffStat) bool { return display.IsInternal(s.Table) })
	}
	return err
}

func (v *Visit) recentCommits(head object.Hash) (recent []repo.Block, err error) {
	err = v.repo.SearchLog(v.ctx, query.LogRequest{Rev: head.String(), Limit: pickedCommits, Merged: true}, func(b repo.Block) error {
		if b.StandsFor.IsZero() {
			recent = append(recent, b)
		}
		return nil
	})
	return recent, plumbing.IgnoreLacking(err)
}

// newPicker fills p, a page's menu for choosing a revision, with branches, tags and recent commits. It
// selects the revision that the request's URL names, and adds that revision if the menu lacks it.
func (v *Visit) newPicker(p revisionPicker, recent []repo.Block) revisionPicker {
	p.Chosen = v.query[p.Name]
	branches, tags, commits := revisionGroup{Label: "Branches"}, revisionGroup{Label: "Tags"}, revisionGroup{Label: "Commits"}
	for _, c := range v.refChoices("") {
		group := &branches
		if c.Tag {
			group = &tags
		}
		group.Options = append(group.Options, revisionOption{c.Name, c.Name})
	}
	commits.Options = lists.Map(recent, func(b repo.Block) revisionOption { return revisionOption{b.ID.String(), commitTitle(b)} })

	isChosen := func(o revisionOption) bool { return o.Value == p.Chosen }
	if p.Chosen != "" && !slices.ContainsFunc(slices.Concat(branches.Options, tags.Options, commits.Options), isChosen) {
		commits.Options = slices.Insert(commits.Options, 0, revisionOption{p.Chosen, v.revisionTitle(p.Chosen)})
	}
	p.Groups = slices.DeleteFunc([]revisionGroup{branches, tags, commits}, func(g revisionGroup) bool { return len(g.Options) == 0 })
	return p
}

// commitTitle names a commit by its message, author and day.
func commitTitle(b repo.Block) string {
	return cells.Line(words.FirstLine(messageOf(b)) + " (" + authorOf(b) + b.Time.UTC().Format(", 2 Jan") + ")")
}

// revisionTitle returns a revision as it is if it is a name, and the title of its commit if it is a hash.
func (v *Visit) revisionTitle(rev string) string {
	if rev == "" || strings.Trim(rev, "0123456789abcdef") != "" {
		return cells.Line(rev)
	}
	commit, err := v.Show(rev)
	if err != nil || !strings.HasPrefix(commit.ID.String(), rev) {
		return cells.Line(rev)
	}
	return commitTitle(commit)
}
