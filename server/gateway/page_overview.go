package gateway

import (
	"errors"
	"strings"

	"aergo/ops/filetable"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/ref"
	"aergo/repo/shape"
	"aergo/server/gateway/cells"
	"aergo/table/hiddenkey"
)

// Limits for a repository's overview page.
const (
	recentCommits  = 5
	recentSearched = 50 // commits searched for the recent ones
	namedColumns   = 20 // column names shown per table
	readmeBytes    = cells.MaxTextBytes
)

// overviewView is a repository's overview page.
type overviewView struct {
	Tables       []tableItem
	Readme       *readme // nil if there is none
	Commits      []repo.Block
	Branches     []branchItem
	MoreBranches int // number of branches that are not listed
	Tags         []ref.Tag
	CanUpload    bool

	// The following fields are set only if the page shows the checked-out branch to a caller who may edit.
	Uncommitted uint64
	Distances   []repo.Distance
}

type tableItem struct {
	repo.Table
	Columns string // the column names that the schema declares
	IsFiles bool   // the table holds stored files
}

type readme struct {
	Path, Text string
	IsMarkdown bool
	IsCut      bool
}

type branchItem struct {
	Name  ref.Name
	Head  repo.Block
	Logic string // the name of the branch's merge logic, if any
}

func (v *Visit) overviewPage() (Answer, error) {
	var err error
	if v.shown, err = v.Block(v.query["at"]); err != nil {
		return Answer{}, err
	}

	m := overviewView{Tags: v.tags[:min(len(v.tags), v.g.opts.limits.overview)]}
	_, hasUpload := v.g.routes[routeKey{name: "upload", page: true, repository: true}]
	m.CanUpload = hasUpload && (v.MayEdit() || v.g.opts.Edit == nil && v.RequireSignIn() == nil)

	for _, read := range []func(*overviewView) error{v.readTables, v.readReadme, v.readCommits, v.readBranches, v.readLocalWork} {
		if err := read(&m); err != nil && !plumbing.IsLacking(err) {
			return Answer{}, err
		}
	}
	return v.render(Answer{}, "overview", pageFrame{Title: v.name, At: v.query["at"], Main: m})
}

func (v *Visit) readTables(m *overviewView) error {
	at := v.shown.ID.String()
	tables, err := v.repo.Tables(v.ctx, at)
	if err != nil {
		return err
	}

	for i, t := range listedTables(tables) {
		item := tableItem{Table: t, IsFiles: t.Name == filetable.DefaultTable && v.hasFiles()}
		if i < v.g.opts.limits.overview && !item.IsFiles {
			if item.Columns, err = v.columnNames(t.Name, at); err != nil {
				return err
			}
		}
		m.Tables = append(m.Tables, item)
	}
	return nil
}

func (v *Visit) columnNames(tableName, at string) (string, error) {
	schema, err := v.schemaOf(tableName, at)
	if err != nil {
		return "", err
	}

	var names []string
	for _, c := range schema.Columns[:min(len(schema.Columns), namedColumns)] {
		if c.Name != hiddenkey.Column {
			names = append(names, c.Name)
		}
	}
	return strings.Join(names, ", "), nil
}

// readReadme reads the README among the stored files. A README whose content is not on this machine is left
// out.
func (v *Visit) readReadme(m *overviewView) error {
	if !v.hasFiles() {
		return nil
	}
	for _, path := range []string{"README.md", "Readme.md", "readme.md", "README.txt", "README"} {
		f, err := v.fileAt("", path, v.shown.ID.String())
		if errors.Is(err, filetable.ErrNoFile) || err == nil && !f.Here {
			continue
		}
		if err != nil {
			return err
		}

		text, isCut, err := ReadTextPrefix(v.ctx, v.repo, f.Ref(), readmeBytes)
		m.Readme = &readme{Path: path, Text: text, IsMarkdown: strings.HasSuffix(path, ".md"), IsCut: isCut}
		return err
	}
	return nil
}

// readCommits reads the latest commits that changed something.
func (v *Visit) readCommits(m *overviewView) error {
	recent := repo.LogRequest{Rev: v.shown.ID.String(), Limit: recentSearched, Merged: true}
	err := v.repo.SearchLog(v.ctx, recent, func(b repo.Block) error {
		if (!b.IsRoutineMerge() || b.LacksMerged) && v.changesState(b) {
			m.Commits = append(m.Commits, b)
		}
		if len(m.Commits) == recentCommits {
			return errFull
		}
		return nil
	})
	return plumbing.Ignore(err, errFull)
}

// changesState reports whether a commit differs from its parent, or may differ because a shallow clone lacks
// the parent.
func (v *Visit) changesState(b repo.Block) bool {
	if len(b.Parents) == 0 {
		return false // the first block is empty
	}
	parent, err := v.repo.Resolve(v.ctx, b.Parents[0].String())
	return err != nil || parent.Header.State != b.State
}

func (v *Visit) readBranches(m *overviewView) error {
	branches := v.ListedBranches()
	listed := branches[:min(len(branches), v.g.opts.limits.overview)]
	m.MoreBranches = len(branches) - len(listed)

	for _, b := range listed {
		head, err := v.Commit(b.Head.String())
		if err != nil {
			return err
		}
		logic, err := shape.LogicOf(v.ctx, v.repo, b)
		if err != nil {
			return err
		}

		item := branchItem{Name: b.Name, Head: head}
		if logic != nil {
			item.Logic = logic.Name
		}
		m.Branches = append(m.Branches, item)
	}
	return nil
}

// readLocalWork counts the uncommitted changes, and the commits that differ from each remote.
func (v *Visit) readLocalWork(m *overviewView) error {
	if !v.MayEdit() {
		return nil
	}
	status, err := v.repo.Status(v.ctx)
	if err != nil || v.query["at"] != "" && v.query["at"] != string(status.Branch) {
		return err
	}

	m.Uncommitted = status.Pending
	m.Distances, err = v.repo.Distances(v.ctx)
	return err
}
