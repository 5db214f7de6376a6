package workspace

import (
	"cmp"
	"net/http"
	"slices"
	"strings"

	"aergo/format/docversion"
	"aergo/ops/display"
	"aergo/ops/importer"
	"aergo/ops/importer/change"
	"aergo/ops/importer/copies"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/server/gateway"
	"aergo/worktree"
	"aergo/worktree/filename"
	"aergo/worktree/upload"
)

// The values of the parameter "base" that name no version.
const (
	noBase      = "none"         // the table gets the file's rows
	foreignBase = "elsewhere"    // the file adds and updates rows
	detectBase  = "detect"       // a version of the caller if the file comes from one, and otherwise elsewhere
	workingBase = "working-file" // the file is the working file that it equals
)

// listSince precedes a commit in the parameter "base". The file then adds and updates the rows in which it
// differs from that commit.
const listSince = foreignBase + "-"

// maxOffered limits the caller's versions among which the page lets them choose unasked.
const maxOffered = 10

var errBaseGone = gateway.NewError(http.StatusConflict, "changed", "the earlier upload of the file is no longer its base",
	"choose the file again")

var errUnsure = gateway.NewError(http.StatusConflict, "disputed", "the file may come from several versions of the table",
	"say which it is, as its base")

// listVersions returns the versions of a table from which an upload to the job's branch can start: the
// caller's, and then those of others. Those that a later upload has replaced come apart.
func (j *uploadJob) listVersions(table string) (current, replaced []version) {
	v, list := j.visit, versionsOf(j.visit, table)
	isOnBranch := func(commit object.Hash) bool {
		is, _ := v.Repository().Inside().IsAncestor(v.Context(), commit, j.out.Head) // an undone commit may be gone
		return is
	}
	all := slices.DeleteFunc(slices.Concat(list.read(), list.readOthers()), func(x version) bool {
		return (x.Upload != "" || x.isOthers) && !isOnBranch(x.Commit)
	})
	wasUploaded := slices.ContainsFunc(all, func(x version) bool { return x.Upload == j.plan.Name && !x.isOthers }) // so it is no spare file
	for _, x := range all {
		switch {
		case !list.hasCopy(x) || !hasTable(v, x.Commit, table): // nothing to compare a file with
		case !x.ReplacedBy.IsZero() && isOnBranch(x.ReplacedBy) && (x.Spare == 0 || wasUploaded):
			replaced = append(replaced, x)
		default:
			current = append(current, x)
		}
	}
	return current, replaced
}

// chooseBase sets the version on which the edits in the uploaded file are based.
func (j *uploadJob) chooseBase(api repo.API) error {
	v, base := j.visit, j.visit.Param("base")
	if base == detectBase && j.plan.Updates == "" && v.Param("table") == "" && len(j.plan.More)+len(j.rules) == 0 && !j.plan.IsInPlace {
		if err := j.findRenamedCopy(api); err != nil {
			return err
		}
	}
	p := j.plan
	if p.Updates == "" {
		return nil
	}
	versions, replaced := j.listVersions(p.Updates)
	if p.IsInPlace {
		return j.confirmWorkingFile(api, versions)
	}
	for _, x := range versions[:min(len(versions), maxOffered)] {
		if !x.isOthers {
			j.offerVersion(x)
		}
	}

	var err error
	switch commit, isList := strings.CutPrefix(base, listSince); {
	case base == detectBase && len(p.Match.Columns) > 0:
		p.IsForeign = !p.IsNew
	case base == detectBase, base == "":
		err = j.detectBase(api, versions, replaced)
	case base == workingBase:
		err = gateway.NewError(http.StatusConflict, "changed", "the file is not the same as the working file", "choose the file again")
	case isList:
		b, err := v.Block(commit)
		p.Base, j.out.Base = b.ID.String(), base
		return err
	case base != noBase && base != foreignBase:
		err = j.findVersion(base, slices.Concat(versions, replaced))
	}
	if err != nil {
		return err
	}
	j.out.Base = noBase
	if p.IsForeign {
		j.out.Base = foreignBase
	}
	if j.base == nil {
		return nil
	}
	j.out.Base = j.base.base()
	if slices.Contains(versions, *j.base) || slices.Contains(replaced, *j.base) {
		j.offerVersion(*j.base)
	}
	return j.setBase(p, *j.base)
}

// confirmWorkingFile asks whether a file that equals the working file is that one, if it matters. If it is a
// download instead, its sales count beside those that the working file shows.
func (j *uploadJob) confirmWorkingFile(api repo.API, versions []version) error {
	base := j.visit.Param("base")
	versions = slices.DeleteFunc(versions, func(x version) bool { return x.isOthers })
	if base != detectBase && base != workingBase || len(versions) == 0 || !j.hasCounters() {
		return nil
	}
	versions = slices.Insert(versions, 0, version{Commit: j.out.Head})
	bases, versions, err := j.findBases(api, j.plan, versions, func(version) copies.Standing { return copies.Named })
	if err != nil {
		return err
	}
	if bases.Question == nil {
		return nil
	}
	j.offerWorkingFile()
	older := j.versionOf(bases.Older, versions)
	j.offerVersion(older)
	j.out.Base = workingBase
	if base == workingBase {
		return nil
	}
	return j.ask(bases.Question, older.base(), workingBase)
}

// hasCounters reports whether one of the file's tables has a counter.
func (j *uploadJob) hasCounters() bool {
	has := func(t upload.Target) bool {
		schema, _ := j.visit.Repository().Schema(j.visit.Context(), t.Table, j.branch.Head.String()) // a preview reports the error
		return schema != nil && len(change.CountersOf(schema).Columns) > 0
	}
	return has(upload.Target{Table: j.plan.Updates}) || slices.ContainsFunc(j.plan.Tracked, has)
}

// leaveWorkingFile makes a file that equals the working file a copy, if its base is a version of the caller.
func (j *uploadJob) leaveWorkingFile() error {
	v, p := j.visit, j.plan
	if !p.IsInPlace || p.Updates == "" {
		return nil
	}
	if !slices.ContainsFunc(versionsOf(v, p.Updates).read(), func(x version) bool { return x.base() == v.Param("base") }) {
		return nil
	}
	if !j.hasCounters() { // equal edits then count once anyway
		return nil
	}
	j.offerWorkingFile()
	j.out.Base = workingBase // the page can go back to it after a refusal
	return p.TakeAsCopy(v.Context(), v.Repository())
}

func (j *uploadJob) offerWorkingFile() {
	if commit := j.visit.FindCommit(j.branch.Head.String()); commit != nil {
		j.out.Versions = append(j.out.Versions, versionJSON{Commit: j.branch.Head, Time: commit.Time, Base: workingBase})
	}
}

// offerVersion adds a version to those among which the user can choose.
func (j *uploadJob) offerVersion(x version) {
	commit := j.visit.FindCommit(x.Commit.String())
	if commit != nil && !slices.ContainsFunc(j.out.Versions, func(other versionJSON) bool { return other.Base == x.base() }) {
		j.out.Versions = append(j.out.Versions, versionJSON{
			Commit: x.Commit, Time: commit.Time, Base: x.base(), Upload: x.Upload, IsPart: x.IsPart,
			Of: j.visit.PersonName(x.owner),
		})
	}
}

// findVersion sets j.base to the version or the commit that base names.
func (j *uploadJob) findVersion(base string, versions []version) error {
	versions = slices.DeleteFunc(slices.Clone(versions), func(x version) bool { return x.base() != base })
	if len(versions) > 0 { // the table may have been downloaded in two formats at one commit
		j.base = &versions[max(0, slices.IndexFunc(versions, func(x version) bool { return x.IsPlain != j.plan.UsesWorkingFile() }))]
		return nil
	}
	if strings.HasPrefix(base, "upload-") {
		return errBaseGone
	}
	b, err := j.visit.Block(base)
	j.base = &version{Commit: b.ID}
	return err
}

func (j *uploadJob) setBase(p *upload.Plan, x version) (err error) {
	p.Base, p.IsPlain = x.Commit.String(), x.IsPlain && !p.IsCopy && len(p.Tracked) < 2
	if p.Copy, err = versionsOf(j.visit, p.Updates).loadCopy(x); err != nil {
		return errBaseGone
	}
	return nil
}

// maxTriedTables limits the tables among which a file with an unknown name is looked for.
const maxTriedTables = 6

// findRenamedCopy makes a file with an unknown name update a table, if it comes from one of the caller's
// versions of that table, or is a copy of its workbook.
func (j *uploadJob) findRenamedCopy(api repo.API) error {
	ctx := j.visit.Context()
	tables, err := api.Tables(ctx, "")
	if err != nil {
		return err
	}
	stamped := docversion.ReadOrigin(j.plan.Data).TableNames()
	tries, isTried, mayHold := 0, map[string]bool{}, j.plan.MayHold()
	for _, t := range tables {
		versions, _ := j.listVersions(t.Name)
		isKnown := len(versions) > 0 || slices.Contains(stamped, t.Name)
		if !isKnown && !filename.IsWorkbook(j.plan.Name) || isTried[t.Name] || tries == maxTriedTables {
			continue
		}
		schema, err := api.Schema(ctx, t.Name, "")
		if err != nil {
			return err
		}
		if display.IsInternal(t.Name) || !mayHold(schema) {
			continue
		}
		u := j.plan.File
		u.Table = t.Name
		p, refusal := j.planUpload(u)
		if p == nil || !isKnown && !p.IsStray() {
			continue
		}
		tries++
		bases, _, err := j.findBases(api, p, versions, func(version) copies.Standing { return copies.HandedOut })
		if err != nil {
			return err
		}
		if slices.ContainsFunc(bases.All, func(b importer.Base) bool { return b.IsClaimed || (isHandedOut(b) || p.IsStray()) && b.IsAlike }) {
			j.plan = p
			j.out.describePlan(p)
			return refusal
		}
		for _, sheet := range p.Tracked {
			isTried[sheet.Table] = true
		}
	}
	return nil
}

func hasTable(v *gateway.Visit, at object.Hash, name string) bool {
	if _, err := v.Block(at.String()); err != nil { // the caller may not read it
		return false
	}
	tables, _ := v.Repository().Tables(v.Context(), at.String())
	return slices.ContainsFunc(tables, func(t repo.Table) bool { return t.Name == name })
}

// rememberUpload makes the file the caller's version of its tables, in place of its base. commit is zero if
// the upload has changed nothing. A file from elsewhere is no version of a table.
func (j *uploadJob) rememberUpload(api repo.API, done upload.Result, commit object.Hash) {
	if j.plan.IsForeign || j.plan.IsInPlace {
		return
	}
	next := version{Commit: cmp.Or(commit, j.out.Head), Upload: j.plan.Name, IsPlain: !j.plan.UsesWorkingFile()}
	next.IsPart, next.Stamp = j.base != nil && j.base.IsPart, docversion.ReadOrigin(j.plan.Data)
	if j.base != nil && done.Copy != nil && j.isBehind(api, done) {
		next.Copy = versionsOf(j.visit, j.plan.Updates).storeCopy(done.Copy, next.Commit)
	}
	for _, t := range done.Tables {
		versionsOf(j.visit, t.Table).add(next, j.base)
	}
}

// isBehind reports whether the file may lack changes that others have made after its base.
func (j *uploadJob) isBehind(api repo.API, done upload.Result) bool {
	if j.plan.Copy != nil {
		return true
	}
	return api.Diff(j.visit.Context(), j.plan.Base, j.out.Head.String(), "", func(d repo.Difference) error {
		if display.IsInternal(d.Table) || slices.ContainsFunc(done.Tables, func(t worktree.StageResult) bool { return t.Table == d.Table }) {
			return errEnough
		}
		return nil
	}) != nil
}
