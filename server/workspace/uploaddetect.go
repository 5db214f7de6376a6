package workspace

import (
	"slices"
	"strings"

	"aergo/format/docversion"
	"aergo/ops/importer"
	"aergo/ops/importer/copies"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/worktree/upload"
)

// maxSearched limits the versions that an upload is compared with, besides those that have its stamp.
const maxSearched = 32

// detectBase sets j.base to the version that the file comes from, or asks. A file that comes from none is a
// list from elsewhere or, if the request names no base, a replacement.
func (j *uploadJob) detectBase(api repo.API, current, replaced []version) error {
	p, isDetected := j.plan, j.visit.Param("base") == detectBase
	named, isContinued := j.findNamed(current, isDetected)
	isDownload := func(x version) bool { return x.Upload == "" && !x.isOthers }
	if p.IsStray() && !slices.ContainsFunc(slices.Concat(current, replaced), isDownload) { // all mailed copies have one name
		named, isContinued = nil, false
	}
	versions := current
	if !isContinued {
		versions = slices.Concat(current, replaced)
	}
	bases, versions, err := j.findBases(api, p, versions, func(x version) copies.Standing {
		switch {
		case slices.Contains(replaced, x):
			return copies.Unlikely
		case slices.Contains(named, x):
			return copies.Named
		}
		return copies.HandedOut
	})
	if err != nil {
		return err
	}
	isOrigin := func(b importer.Base) bool { return isHandedOut(b) || p.IsStray() && b.IsAlike }
	if !slices.ContainsFunc(bases.All, isOrigin) && (isDetected || p.IsNew || bases.Question == nil) {
		return j.detectList(api, isDetected)
	}

	if bases.Question != nil {
		older, newest := j.versionOf(bases.Older, versions), j.versionOf(bases.All[0], versions)
		for _, b := range bases.All[:min(len(bases.All), maxOffered)] {
			j.offerVersion(j.versionOf(b, versions))
		}
		j.offerVersion(older)
		if newest.IsPart && !older.IsPart && older.Commit == newest.Commit { // only a filter lies between them
			j.base = &newest
			return j.ask(nil, "", "")
		}
		j.base = &older
		return j.ask(bases.Question, older.base(), newest.base())
	}

	chosen := bases.Choose()
	if !chosen.IsClaimed && slices.ContainsFunc(bases.All, isHandedOut) { // the caller's own come first
		chosen = slices.MinFunc(slices.DeleteFunc(bases.All, func(b importer.Base) bool { return b.Handout < 0 }),
			func(a, b importer.Base) int { return a.Handout - b.Handout })
	}
	j.base = new(j.versionOf(chosen, versions))
	isStamped := j.base.Stamp.Commit != "" && j.base.Stamp == docversion.ReadOrigin(p.Data) || chosen.Handout < 0 && chosen.IsClaimed
	isKnown := isStamped || !isDetected || chosen.IsClaimed && (j.base.Upload == "" || isContinued)
	if chosen.LosesRows && !isKnown { // a list from elsewhere would delete nothing
		j.offerVersion(*j.base)
		return j.ask(nil, "", "")
	}
	return nil
}

func isHandedOut(b importer.Base) bool { return b.Handout >= 0 || b.IsClaimed }

// detectList handles a file that is no copy of a version. It asks if the file puts back earlier values.
func (j *uploadJob) detectList(api repo.API, isForeign bool) error {
	list := *j.plan
	list.IsForeign = true
	j.plan.IsForeign = isForeign && !j.plan.IsNew
	if !j.plan.IsForeign {
		return nil
	}
	bases, err := list.FindBases(j.visit.Context(), api, j.visit.Who().Name, nil)
	if err != nil {
		return err
	}
	if bases.Question == nil {
		return nil
	}
	return j.ask(bases.Question, listSince+bases.Older.Commit, foreignBase)
}

// ask puts a question into the preview, and refuses a commit. q is nil if the user can only choose a version.
func (j *uploadJob) ask(q *copies.Question, yes, no string) error {
	j.out.IsUnsure = true
	if q != nil {
		j.out.Question = &questionJSON{Text: q.Sentence(), Reason: q.Reason(), Yes: yes, No: no}
	}
	if j.visit.Param("head") != "" {
		return errUnsure
	}
	return nil
}

// findNamed returns the caller's versions that have the upload's name. If the name is not to count, any of
// theirs has it. isContinued is set if they have uploaded a file of that name. It then goes on like a working
// file, unless a later download has taken its name.
func (j *uploadJob) findNamed(versions []version, countsName bool) (named []version, isContinued bool) {
	p := j.plan
	var uploads []version
	for _, x := range versions {
		isAlike := p.IsPlainCopy && (x.IsPlain || x.Upload != "") || p.IsCopy && !x.IsPlain
		if x.IsPart {
			isAlike = strings.HasPrefix(p.Name, p.Table+" (filtered)")
		}
		switch {
		case x.isOthers: // a colleague's file has no name here
		case x.Upload == p.Name:
			return append(named, x), true
		case !isAlike && (countsName || x.IsPart): // it is named like another file
		case x.Upload == "":
			named = append(named, x)
		default:
			uploads = append(uploads, x)
		}
	}
	if named == nil { // a browser numbers downloads, and not uploads
		return uploads[:min(len(uploads), 1)], false
	}
	return named, false
}

// findBases returns the bases of an upload among some versions and the table's last commits. searched are the
// versions that these refer to.
func (j *uploadJob) findBases(
	api repo.API, p *upload.Plan, versions []version, standingOf func(version) copies.Standing,
) (_ importer.Bases, searched []version, _ error) {
	var handouts []upload.Version
	stamp := docversion.ReadOrigin(p.Data)
	for _, x := range versions {
		if len(searched) >= maxSearched && (stamp.Commit == "" || x.Stamp != stamp) {
			continue
		}
		file, err := versionsOf(j.visit, p.Updates).loadCopy(x)
		if err != nil { // an erasure has just removed it
			continue
		}
		h := importer.Handout{Commit: x.Commit.String(), Standing: standingOf(x), Stamp: x.Stamp, IsImport: x.Upload != "" && !x.isOthers}
		handouts, searched = append(handouts, upload.Version{Handout: h, File: file}), append(searched, x)
	}
	bases, err := p.FindBases(j.visit.Context(), api, j.visit.Who().Name, handouts)
	return bases, searched, err
}

// versionOf returns the version that findBases has found.
func (j *uploadJob) versionOf(b importer.Base, versions []version) version {
	if b.Handout >= 0 {
		return versions[b.Handout]
	}
	commit, err := object.ParseHash(b.Commit)
	if err != nil { // the present table
		commit = j.out.Head
	}
	return version{Commit: commit}
}
