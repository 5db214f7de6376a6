package workspace

import (
	"cmp"
	"errors"
	"slices"

	"aergo/internal/lists"
	"aergo/ops/sheet"
	"aergo/repo"
	"aergo/repo/ref"
	"aergo/repo/words"
	"aergo/server/gateway"
	"aergo/worktree"
)

type commitView struct {
	notice
	Branch  ref.Name
	Draft   []*sheet.Change
	Files   []worktree.FileStatus // edited working files
	Pending uint64                // number of uncommitted changes from the command line
	Tables  []string              // the tables that the pending changes touch
	Message string
}

func (s *server) commitPage(v *gateway.Visit, n notice) (gateway.Answer, error) {
	b, err := findBranch(v, v.Param("branch"))
	if err == nil {
		err = v.RequireSignIn()
	}
	if err != nil {
		return gateway.Answer{}, err
	}

	m := commitView{notice: n, Branch: b.Name, Message: field(v, "message")}
	if m.Draft, err = s.draftOf(v, b.Name); err != nil {
		return gateway.Answer{}, err
	}
	if s.isOwner(v) && isCurrent(v, b.Name) {
		if err := s.readUncommitted(v, &m); err != nil {
			return gateway.Answer{}, err
		}
	}
	m.Message = cmp.Or(m.Message, m.suggestMessage())
	return v.Render(gateway.Page{Template: "commit", Title: "Commit", At: string(b.Name), Main: m})
}

// suggestMessage returns a message that names the edited files and tables.
func (m *commitView) suggestMessage() string {
	const maxNamed = 3
	names := lists.Map(m.Files, func(f worktree.FileStatus) string { return f.Path })
	names = append(names, m.Tables...)
	if len(names) == 0 {
		return ""
	}
	return "Update " + words.Some(names, maxNamed)
}

var errEnough = errors.New("enough")

// maxReadChanges limits the uncommitted rows that are read to list their tables.
const maxReadChanges = 10_000

func (s *server) readUncommitted(v *gateway.Visit, m *commitView) error {
	st, err := v.Repository().Status(v.Context())
	if err != nil {
		return err
	}
	m.Pending = st.Pending

	rows := 0
	err = v.Repository().Diff(v.Context(), "", "", "", func(d repo.Difference) error {
		if !sheet.IsReserved(d.Table) && !slices.Contains(m.Tables, d.Table) {
			m.Tables = append(m.Tables, d.Table)
		}
		rows++
		if rows == maxReadChanges {
			return errEnough
		}
		return nil
	})
	if err != nil && !errors.Is(err, errEnough) && !errors.Is(err, repo.ErrStale) { // a commit reports stale changes
		return err
	}

	return s.withFiles(v, func(t *worktree.Tree) error {
		all, err := t.Status(v.Context())
		m.Files = slices.DeleteFunc(all, func(f worktree.FileStatus) bool { return !f.IsUsable() })
		return err
	})
}

// commit commits the edits in working files and the changes from the command line, like aergo commit -a. It
// does not commit drafts, the edits made in a browser sheet, which are committed on the sheet's own page.
func (s *server) commit(v *gateway.Visit) (gateway.Answer, error) {
	b, err := findBranch(v, v.Param("branch"))
	if err == nil {
		err = s.checkOwner(v)
	}
	if err == nil {
		err = checkRight(v, Change, b)
	}
	if err != nil {
		return gateway.Answer{}, err
	}

	report, err := s.runRound(v, b.Name, "commit")
	if err != nil {
		return gateway.Answer{}, err
	}
	if len(report.Problems)+len(report.Questions) > 0 {
		return s.commitPage(v, report.notice)
	}
	return gateway.SeeOther(gateway.Link(v.Name(), "commit", "branch", b.Name, "done", hashParam(report.commit))), nil
}
