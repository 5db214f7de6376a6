package workspace

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"aergo/ops/display"
	"aergo/ops/sheet"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/words"
	"aergo/server/gateway"
	"aergo/server/gateway/cells"
)

// Limits of the page that restores a table.
const (
	versionsPerPage = 50
	restoredRows    = 200 // in the preview
)

// restoreTarget is a table, or one of its rows, on a branch.
type restoreTarget struct {
	Table, Key string
	Branch     ref.Branch
	Rev        object.Hash // the version to restore; zero until one is chosen
}

type versionsView struct {
	restoreTarget
	Versions []repo.Block
	Older    object.Hash // the first version of the next page, if any
	IsFirst  bool
}

type restoreView struct {
	notice
	restoreTarget
	Version         repo.Block
	Changes         []cells.TableDiff
	Rows            uint64 // the number of rows that change, up to restoredRows
	HasMore         bool
	HasOtherColumns bool
	Dropped         []repo.ColumnRename // the columns that come back
	Message         string
}

func readRestoreTarget(v *gateway.Visit) (t restoreTarget, err error) {
	if t.Table, err = v.RequireParam("table"); err != nil {
		return t, err
	}
	if sheet.IsReserved(t.Table) {
		return t, usageError("this table is maintained automatically, and cannot be restored", "choose one of your own tables")
	}
	t.Key = v.Param("key")
	if v.Param("rev") == "" {
		t.Branch, err = findBranch(v, v.Param("branch"))
		return t, err
	}
	t.Branch, t.Rev, err = findVersion(v)
	return t, err
}

// restorePage lists the versions of a table or, if the request names a version, shows what restoring it would
// change.
func (s *server) restorePage(v *gateway.Visit, n notice) (gateway.Answer, error) {
	t, err := readRestoreTarget(v)
	if err != nil {
		return gateway.Answer{}, err
	}
	if t.Rev.IsZero() {
		return versionsPage(v, t)
	}

	m := restoreView{notice: n, restoreTarget: t}
	if m.Version, err = v.Commit(t.Rev.String()); err != nil {
		return gateway.Answer{}, err
	}
	if err := m.readChanges(v); err != nil {
		return gateway.Answer{}, err
	}
	m.Message = cmp.Or(field(v, "message"), t.describe(m.Version))
	if err := checkRight(v, Change, t.Branch); err != nil && len(n.Problems) == 0 {
		m.Problems = []gateway.Problem{v.Explain(err)}
	}
	return v.Render(gateway.Page{Template: "restore", Title: "Restore " + t.Table, Tab: "history", At: string(t.Branch.Name), Main: m})
}

func versionsPage(v *gateway.Visit, t restoreTarget) (gateway.Answer, error) {
	newest, err := v.Block(cmp.Or(v.Param("older"), t.Branch.Head.String()))
	if err != nil {
		return gateway.Answer{}, err
	}
	m := versionsView{restoreTarget: t, IsFirst: v.Param("older") == ""}
	req := repo.LogRequest{Rev: newest.ID.String(), Table: t.Table, Key: t.Key, Limit: versionsPerPage + 1}
	err = v.Repository().SearchLog(v.Context(), req, func(b repo.Block) error {
		if len(m.Versions) == versionsPerPage {
			m.Older = b.ID
			return nil
		}
		shown, err := v.Commit(b.ID.String())
		shown.ID = b.ID // the version that the branch had, under the name that the history gives it
		m.Versions = append(m.Versions, shown)
		return err
	})
	if err != nil {
		return gateway.Answer{}, err
	}
	return v.Render(gateway.Page{Template: "versions", Title: "Versions of " + t.Table, Tab: "history", At: string(t.Branch.Name), Main: m})
}

// readChanges compares the branch's head with the version to restore.
func (m *restoreView) readChanges(v *gateway.Visit) error {
	var list []repo.Difference
	plan, err := m.plan(v.Context(), v.Repository(), m.Rev, m.Branch.Head)
	if err != nil {
		return err
	}
	err = plan.each(v.Context(), func(d repo.Difference) error {
		if len(list) == restoredRows {
			m.HasMore = true
			return errEnough
		}
		list = append(list, d)
		return nil
	})
	if err != nil && !errors.Is(err, errEnough) {
		return err
	}

	shown := m.Rev
	if plan.hasOtherColumns || len(plan.dropped) > 0 {
		shown = m.Branch.Head
	}
	m.Rows, m.HasOtherColumns, m.Dropped = uint64(len(list)), plan.hasOtherColumns, plan.dropped
	m.Changes, err = v.Diffs(list, shown.String())
	return err
}

// describe returns the suggested message. It names no row, since an erasure cannot change a message.
func (t restoreTarget) describe(version repo.Block) string {
	subject := t.Table
	if t.Key != "" {
		subject = "a row of " + t.Table
	}
	message := words.FirstLine(display.DescribeMerge(version.Commits()[0].Message, version.Batches))
	if message == "" || len(message) > 200 {
		return "Restore an earlier version of " + subject
	}
	return fmt.Sprintf("Restore %s as of “%s”", subject, message)
}

// restore commits the rows that a table had at a revision, like aergo restore --source and aergo commit.
func (s *server) restore(v *gateway.Visit) (gateway.Answer, error) {
	t, err := readRestoreTarget(v)
	if err != nil {
		return gateway.Answer{}, err
	}
	if _, err := v.RequireParam("rev"); err != nil {
		return gateway.Answer{}, err
	}
	version, err := v.Commit(t.Rev.String())
	if err != nil {
		return gateway.Answer{}, err
	}

	var commit object.Hash
	err = s.change(v, Change, t.Branch, "restore", func(api repo.API) (err error) {
		commit, err = commitChanges(v.Context(), api, func() (string, error) {
			if err := t.checkUnchanged(v, api); err != nil {
				return "", err
			}
			return cmp.Or(strings.TrimSpace(field(v, "message")), t.describe(version)), t.stage(v.Context(), api, t.Rev)
		})
		return err
	})
	if err == nil && commit.IsZero() {
		return gateway.SeeOther(gateway.Link(v.Name(), "sheet", "table", t.Table, "branch", t.Branch.Name)), nil
	}
	return gateway.SeeOther(gateway.Link(v.Name(), "block", "rev", commit)), err
}

// checkUnchanged refuses to restore a table that has changed since the preview, since that would take back
// edits which the user has not seen.
func (t restoreTarget) checkUnchanged(v *gateway.Visit, api repo.API) error {
	if field(v, "head") == "" {
		return errBadForm
	}
	seen, err := v.Block(field(v, "head"))
	if err != nil {
		return err
	}
	now, err := api.Position(v.Context())
	if err != nil {
		return err
	}
	return api.Diff(v.Context(), seen.ID.String(), now.Head.String(), t.Table, func(repo.Difference) error {
		return gateway.NewError(http.StatusConflict, "changed", "someone has changed "+t.Table+" since the page was shown",
			"check the changes below, and restore again")
	})
}
