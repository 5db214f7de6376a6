package workspace

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/server/gateway"
	"aergo/table/value"
	"aergo/worktree"
)

var uploadParams = []string{
	"name", "branch", "table", "key", "types", "sheet", "header_row", "dates", "decimal", "encoding", "base", "force", "head", "message",
	"counters", "rules",
}

type uploadView struct {
	Table    string
	Branch   ref.Name
	Types    []typeChoice
	ReadOnly *gateway.Problem // why the caller cannot upload; nil if they can
}

func (s *server) uploadPage(v gateway.Visit) (gateway.Answer, error) {
	b, err := findBranch(v, v.Param("branch"))
	if err != nil {
		return gateway.Answer{}, err
	}
	m := uploadView{Table: v.Param("table"), Branch: b.Name, Types: typeChoices()}
	if err := checkRight(v, Change, b); err != nil {
		m.ReadOnly = new(v.Explain(err))
	}
	return v.Render(gateway.Page{Template: "upload", Title: "Upload a file", Tab: "overview", At: string(b.Name), Fetches: true, Main: m})
}

// upload previews the changes that an uploaded file would make. If the request names the branch head that an
// earlier preview returned, upload commits the file instead.
func (s *server) upload(v gateway.Visit) (gateway.Answer, error) {
	b, err := findBranch(v, v.Param("branch"))
	if err == nil {
		err = checkRight(v, Change, b) // before the body is read
	}
	var u worktree.Upload
	if err == nil {
		u, err = readUpload(v)
	}

	job := &uploadJob{server: s, visit: v, branch: b}
	if err == nil {
		err = s.transfer(v, func() error { return job.run(u) })
	}
	if err == nil {
		return gateway.JSON(job.out), nil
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

func readUpload(v gateway.Visit) (u worktree.Upload, err error) {
	if u.Name, err = v.RequireParam("name"); err != nil {
		return u, err
	}
	u.Table, u.Force = strings.TrimSpace(v.Param("table")), v.Param("force") == "true"
	u.Reading = worktree.ReadSettings{
		Sheet: v.Param("sheet"), Order: v.Param("dates"), Decimal: v.Param("decimal"), Encoding: v.Param("encoding"),
	}
	if text := v.Param("header_row"); text != "" {
		if u.Reading.HeaderRow, err = strconv.Atoi(text); err != nil || u.Reading.HeaderRow < 1 {
			return u, usageError("the line of the column names must be a number, 1 or more", "correct it, or leave it empty")
		}
	}

	var types map[string]string
	if json.Unmarshal([]byte(cmp.Or(v.Param("key"), "[]")), &u.Key) != nil ||
		json.Unmarshal([]byte(cmp.Or(v.Param("types"), "{}")), &types) != nil {
		return u, usageError("key or types cannot be read", `write them like ["id"] and {"zip":"text"}`)
	}
	u.Types = map[string]value.Type{}
	for column, name := range types {
		if u.Types[column], err = value.ParseType(name); err != nil {
			return u, usageError("unknown type "+strconv.Quote(name), "choose a type from the list")
		}
	}

	// Replace the gateway's error for a large body. Its hint, to send the request in parts, would make each
	// part replace the table's rows.
	u.Data, err = io.ReadAll(v.Request().Body)
	if tooLarge, ok := errors.AsType[*http.MaxBytesError](err); ok {
		return u, gateway.NewError(http.StatusRequestEntityTooLarge, "too-large",
			fmt.Sprintf("the file is larger than %d MiB", tooLarge.Limit>>20), "put it into the folder of a clone, and add it there")
	}
	return u, err
}

// uploadJob handles one upload request.
type uploadJob struct {
	*server
	visit  gateway.Visit
	branch ref.Branch
	plan   *worktree.UploadPlan
	rules  *repo.SchemaChange // of a new table; may be nil
	out    uploadJSON
}

func (j *uploadJob) run(u worktree.Upload) (err error) {
	v, folder := j.visit, ""
	if j.isOwner(v) && isCurrent(v, j.branch.Name) {
		folder = j.Clone.Folder
	}
	onBranch := repo.Over(v.Repository().Inside().OnBranch(j.branch.Name))
	if j.plan, err = worktree.PlanUpload(v.Context(), onBranch, folder, u); err != nil {
		return err
	}
	j.out.describePlan(j.plan)
	if err := checkTableName(j.plan.Table); err != nil {
		return err
	}
	if j.rules, err = readUploadRules(v, j.plan.Table); err != nil {
		return err
	}
	if j.rules != nil && !j.plan.IsNew {
		return usageError("an upload sets counters and rules only for a new table", "set them on the table's Columns page")
	}
	if err := j.chooseBase(); err != nil {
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
		st, err := api.Status(v.Context())
		if err == nil {
			err = checkClean(st)
		}
		if err != nil {
			return err
		}

		j.out.Head = st.Head
		switch v.Param("head") {
		case "":
			done, err := j.plan.Preview(v.Context(), api)
			j.out.describeResult(v, done)
			return err
		case st.Head.String():
			return j.commit(api)
		}
		return gateway.NewError(http.StatusConflict, "changed", "someone has committed since the preview was made",
			"check the new preview, and commit again")
	})
}

// noBase is the value of the parameter "base" for a file that replaces the table's rows.
const noBase = "none"

// chooseBase sets the commit on which the edits in the uploaded file are based. By default that is the commit
// at which the caller last downloaded the table.
func (j *uploadJob) chooseBase() error {
	v := j.visit
	if j.plan.IsNew || j.plan.IsInPlace {
		return nil
	}
	for _, id := range versionsOf(v, j.plan.Table).read() {
		commit := findCommit(v, id)
		if commit != nil && hasTable(v, commit.ID, j.plan.Table) {
			j.out.Versions = append(j.out.Versions, versionJSON{commit.ID, commit.Time})
		}
	}

	switch base := v.Param("base"); {
	case base == "" && len(j.out.Versions) > 0:
		j.plan.Base = j.out.Versions[0].Commit.String()
	case base != "" && base != noBase:
		b, err := v.Block(base)
		if err != nil {
			return err
		}
		j.plan.Base = b.ID.String()
	}
	j.out.Base = cmp.Or(j.plan.Base, noBase)
	return nil
}

func hasTable(v gateway.Visit, at object.Hash, name string) bool {
	tables, _ := v.Repository().Tables(v.Context(), at.String())
	return slices.ContainsFunc(tables, func(t repo.Table) bool { return t.Name == name })
}

// stage turns the file, its counters and its rules into uncommitted changes.
func (j *uploadJob) stage(api repo.API, plan *worktree.UploadPlan) (worktree.UploadResult, error) {
	done, err := plan.Stage(j.visit.Context(), api)
	if err != nil || j.rules == nil {
		return done, err
	}
	_, err = api.ChangeSchema(j.visit.Context(), *j.rules)
	return done, err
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
	var done worktree.UploadResult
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
	if err != nil || commit.IsZero() {
		return err
	}
	j.out.Commit = &commit

	// Forget the commits at which the caller downloaded the table earlier: comparing the file with one of
	// these commits in another upload would count the file's edits of counters twice. Remember the new commit
	// instead, unless the file lacks changes that others made after the file's base commit, and so differs
	// from the new commit.
	for _, t := range done.Tables {
		versions := versionsOf(v, t.Table)
		versions.clear()
		if !j.plan.IsInPlace && !j.hasChangedSinceBase(api, t.Table) {
			versions.add(commit)
		}
	}
	return nil
}

func (j *uploadJob) hasChangedSinceBase(api repo.API, table string) bool {
	if j.plan.Base == "" {
		return false
	}
	return api.Diff(j.visit.Context(), j.plan.Base, j.out.Head.String(), table, func(repo.Difference) error { return errEnough }) != nil
}
