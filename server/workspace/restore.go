package workspace

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"aergo/ops/display"
	"aergo/ops/sheet"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/words"
	"aergo/server/gateway"
)

const versionsPerPage = 50

// restoreTarget is a table, or one of its rows, on a branch.
type restoreTarget struct {
	Table, Key string // as the address names them
	Branch     ref.Branch

	// The remaining fields are zero until a version is chosen.
	Rev     object.Hash
	Version repo.Block // the commit that the history shows for Rev
	tableVersions
}

type versionsView struct {
	restoreTarget
	Versions []versionItem
	Older    int // the number of versions before the next page; 0 if there is none
}

type versionItem struct {
	repo.Block
	Table     string // its name in that version
	IsCurrent bool   // the branch has the same table now
}

type restoreView struct {
	notice
	restoreTarget
	Effect  *effect
	Message string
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
	if t.Branch, t.Rev, err = findVersion(v); err != nil {
		return t, err
	}
	if t.Version, err = v.Commit(t.Rev.String()); err != nil {
		return t, err
	}
	t.tableVersions, err = compareTable(v, t.Table, t.Rev, t.Branch.Head)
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

	m := restoreView{notice: n, restoreTarget: t, Message: t.message(v)}
	m.Effect, err = s.try(v, newAction(v, t.Branch, "restore", t.stage), t.Branch.Head)
	m.addProblem(v, err)
	return v.Render(gateway.Page{Template: "restore", Title: "Restore " + t.Table, Tab: "history", At: string(t.Branch.Name), Main: m})
}

// versionsPage lists the commits that have changed a table, also those that merges have brought.
func versionsPage(v *gateway.Visit, t restoreTarget) (gateway.Answer, error) {
	skip, err := strconv.ParseUint(cmp.Or(v.Param("older"), "0"), 10, 30)
	if err != nil {
		return gateway.Answer{}, usageError("older must be a number", "leave it out for the first page")
	}
	m, seen := versionsView{restoreTarget: t}, 0
	req := repo.LogRequest{Rev: t.Branch.Head.String(), Table: t.Table, Key: t.Key, Merged: true, Limit: int(skip) + versionsPerPage + 1}
	err = v.Repository().SearchLog(v.Context(), req, func(b repo.Block) error {
		seen++
		if seen == req.Limit {
			m.Older = seen - 1
		}
		if seen <= int(skip) || seen == req.Limit {
			return nil
		}
		named, err := compareTable(v, t.Table, b.ID, t.Branch.Head)
		if err != nil {
			return err
		}
		differs := v.Repository().Diff(v.Context(), b.ID.String(), req.Rev, t.Table, func(repo.Difference) error { return errEnough })
		m.Versions = append(m.Versions, versionItem{b, named.OldName, differs == nil})
		return nil
	})
	if err != nil {
		return gateway.Answer{}, err
	}
	return v.Render(gateway.Page{Template: "versions", Title: "Versions of " + t.Table, Tab: "history", At: string(t.Branch.Name), Main: m})
}

// message returns the message that was typed, or a suggestion. That names no row, since an erasure cannot
// change a message.
func (t restoreTarget) message(v *gateway.Visit) string {
	if typed := strings.TrimSpace(field(v, "message")); typed != "" {
		return typed
	}
	subject := t.Table
	if t.Key != "" {
		subject = "a row of " + t.Table
	}
	message := words.FirstLine(display.DescribeMerge(t.Version.Commits()[0].Message, t.Version.Batches))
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
	if t.Rev.IsZero() || v.Seen().Version.IsZero() {
		return gateway.Answer{}, errBadForm
	}
	return s.perform(v, newAction(v, t.Branch, "restore", t.stage))
}
