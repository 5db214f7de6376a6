package workspace

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"aergo/format/formats"
	"aergo/format/workbook"
	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/ops/display"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/server/gateway"
	"aergo/worktree"
	"aergo/worktree/upload"
)

type uploadView struct {
	Table    string
	Tables   []string // the tables that a file can update
	Branch   ref.Name
	Types    []typeChoice
	ReadOnly *gateway.Problem // why the caller cannot upload; nil if they can
}

func (s *server) uploadPage(v *gateway.Visit) (gateway.Answer, error) {
	b, err := findBranch(v, v.Param("branch"))
	if err != nil {
		return gateway.Answer{}, err
	}
	m := uploadView{Table: v.Param("table"), Branch: b.Name, Types: typeChoices()}
	tables, err := v.Repository().Tables(v.Context(), b.Head.String())
	if err != nil {
		return gateway.Answer{}, err
	}
	m.Tables = slices.DeleteFunc(lists.Map(tables, func(t repo.Table) string { return t.Name }), display.IsInternal)
	if err := checkRight(v, Change, b); err != nil {
		m.ReadOnly = new(v.Explain(err))
	}
	return v.Render(gateway.Page{Template: "upload", Title: "Upload a file", Tab: "overview", At: string(b.Name), Fetches: true, Main: m})
}

// upload previews the changes that an uploaded file would make. If the request names the branch head that an
// earlier preview returned, upload commits the file instead.
func (s *server) upload(v *gateway.Visit) (gateway.Answer, error) {
	b, err := findBranch(v, v.Param("branch"))
	if err == nil {
		err = checkRight(v, Change, b) // before the body is read
	}
	job := &uploadJob{server: s, visit: v, branch: b}
	if err == nil {
		err = job.readAndRun()
	}
	if err == nil {
		return gateway.JSON(job.out), nil
	}

	if errors.As(err, new(*worktree.ShareQuestion)) {
		err = hint.With(err, "send share=sheets to share only its tables, or share=workbook")
	} else if errors.Is(err, workbook.ErrHidden) {
		err = hint.With(err, "unhide or delete them in the file, or take them too (hidden=true)")
	}
	p := v.Explain(err)
	if p.Status == http.StatusUnauthorized || p.Code == "bug" {
		return gateway.Answer{}, err
	}
	job.out.Error = &p // keep the table and sheets, which help the user correct the error
	a := gateway.JSON(job.out)
	a.Status = p.Status
	return a, nil
}

// uploadJob handles one upload request.
type uploadJob struct {
	*server
	visit  *gateway.Visit
	branch ref.Branch
	plan   *upload.Plan
	base   *version            // nil unless the file has edits since a version
	rules  []repo.SchemaChange // of the new tables
	out    uploadJSON
}

func (j *uploadJob) readAndRun() error {
	choices, err := readChoices(j.visit)
	if err != nil {
		return err
	}
	u, err := readUpload(j.visit, choices)
	if err != nil {
		return err
	}
	return j.transfer(j.visit, func() error { return j.run(u, choices) })
}

// planRules checks the names of the plan's tables, and finds the counters and rules that choices gives them.
func (j *uploadJob) planRules(choices []tableChoice) error {
	for i, t := range append([]upload.Target{j.plan.Target}, j.plan.More...) {
		if err := checkTableName(t.Table); err != nil {
			return err
		}
		c := choices[i]
		if len(c.Counters)+len(c.Rules) == 0 {
			continue
		}
		if i == 0 && !j.plan.IsNew {
			return usageError("an upload sets counters and rules only for a new table", "set them on the table's Columns page")
		}

		req := repo.SchemaChange{Table: t.Table, Counters: c.Counters}
		for _, choice := range c.Rules {
			rule, err := choice.parse()
			if err != nil {
				return err
			}
			req.Rules = append(req.Rules, rule)
		}
		j.rules = append(j.rules, req)
	}
	return nil
}

func (j *uploadJob) planUpload(u upload.File) (*upload.Plan, error) {
	v, folder := j.visit, ""
	if j.isOwner(v) && isCurrent(v, j.branch.Name) {
		folder = j.Clone.Folder
	}
	onBranch := repo.Over(v.Repository().Inside().OnBranch(j.branch.Name))
	return upload.NewPlan(v.Context(), onBranch, folder, u)
}

func (j *uploadJob) run(u upload.File, choices []tableChoice) (err error) {
	v := j.visit
	if formats.HasMoreCells(u.Name, u.Data, maxCells) { // counting can take seconds, so it is part of the transfer
		return gateway.NewError(http.StatusRequestEntityTooLarge, "too-large",
			fmt.Sprintf("the file has more than %d million cells, or as much other content", maxCells/1_000_000), useClone)
	}
	if j.plan, err = j.planUpload(u); err != nil {
		return err
	}
	j.out.describePlan(j.plan)
	if err := j.planRules(choices); err != nil {
		return err
	}
	if err := j.leaveWorkingFile(); err != nil {
		return err
	}

	// If the upload is identical to a working file, log the operation as a commit instead of an import.
	// Undoing a commit makes its edits uncommitted again, so an undo does not remove them from the working
	// file.
	command := "import"
	if j.plan.IsInPlace {
		command = "commit"
	}
	return j.change(v, Change, j.branch, command, func(api repo.API) error {
		st, err := cleanStatus(v.Context(), api)
		if err != nil {
			return err
		}

		j.out.Head = st.Head
		if err := j.chooseBase(api); err != nil {
			return err
		}
		switch v.Param("head") {
		case "":
			return j.preview(api)
		case st.Head.String():
			return j.commit(api)
		}
		return gateway.NewError(http.StatusConflict, "changed", "someone has committed since the preview was made",
			"check the new preview, and commit again")
	})
}

func (j *uploadJob) preview(api repo.API) error {
	ctx := j.visit.Context()
	done, err := j.plan.Preview(ctx, api)
	if err == nil && done.Unchosen == nil {
		err = j.plan.PreviewLooks(ctx, api, &done)
	}
	if r, isOpen := api.(*repo.Repo); isOpen && err == nil && done.Unchosen == nil && j.rules != nil {
		err = r.Inside().Try(ctx, func(trial *plumbing.Repository) error { return j.tryRules(repo.Over(trial)) })
	}
	j.out.describeResult(j.visit, done)
	if failed := j.describeHistory(done); failed != nil {
		return failed
	}
	if err == nil && j.plan.IsNew && j.plan.Updates == "" {
		j.out.Fits, err = findFittingTable(ctx, api, j.out.Columns)
	}
	return err
}

// stage turns the file, its counters and its rules into uncommitted changes.
func (j *uploadJob) stage(api repo.API, plan *upload.Plan) (upload.Result, error) {
	done, err := plan.Stage(j.visit.Context(), api)
	if err != nil {
		return done, err
	}
	for _, req := range j.rules {
		if _, err := api.ChangeSchema(j.visit.Context(), req); err != nil {
			return done, err
		}
	}
	return done, nil
}

// tryRules checks the rules on a copy of a working file, and discards the changes.
func (j *uploadJob) tryRules(api repo.API) error {
	if j.rules == nil {
		return nil
	}
	onCopy := *j.plan
	onCopy.IsInPlace = false
	_, err := j.stage(api, &onCopy)
	return cmp.Or(discardChanges(j.visit.Context(), api), err)
}

func (j *uploadJob) commit(api repo.API) (err error) {
	v, ctx := j.visit, j.visit.Context()
	var done upload.Result
	stage := func() (_ string, err error) {
		done, err = j.stage(api, j.plan)
		return cmp.Or(strings.TrimSpace(v.Param("message")), j.out.Message), err
	}

	var commit object.Hash
	if j.plan.IsInPlace { // discarding the changes after a failure would remove them from the file
		if err := j.tryRules(api); err != nil {
			return err
		}
		commit, err = stageAndCommit(ctx, api, stage)
	} else {
		commit, err = commitChanges(ctx, api, stage)
	}
	j.out.describeResult(v, done)
	if err != nil {
		return err
	}
	if !commit.IsZero() {
		j.out.Commit = &commit
	}
	j.rememberUpload(api, done, commit)
	return nil
}
