package workspace

import (
	"cmp"
	"errors"
	"math"
	"slices"

	"aergo/format"
	"aergo/ops/importer"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/server/gateway"
	"aergo/worktree"
)

// The values of the parameter "base" that name no commit.
const (
	noBase      = "none"      // the table gets the file's rows
	foreignBase = "elsewhere" // the file adds and updates rows
	detectBase  = "detect"    // a download of the caller if the file is one, and otherwise elsewhere
)

// chooseBase sets the commit on which the edits in the uploaded file are based. By default that is the commit
// at which the caller last downloaded the table.
func (j *uploadJob) chooseBase(api repo.API) error {
	v, p := j.visit, j.plan
	if p.Updates == "" || p.IsInPlace {
		return nil
	}
	var alike []string // the downloads that had the file's name
	for _, known := range versionsOf(v, p.Updates).read() {
		commit := findCommit(v, known.commit)
		if commit == nil || !hasTable(v, commit.ID, p.Updates) {
			continue
		}
		if listed := (versionJSON{commit.ID, commit.Time}); !slices.Contains(j.out.Versions, listed) {
			j.out.Versions = append(j.out.Versions, listed)
		}
		if known.isPlain && p.IsPlainCopy || !known.isPlain && p.IsCopy {
			alike = append(alike, known.commit)
		}
	}

	switch base := v.Param("base"); {
	case base == detectBase:
		p.Base = j.detectDownload(api, alike)
		p.IsForeign = p.Base == "" && !p.IsNew
	case base == "" && len(j.out.Versions) > 0:
		p.Base = j.out.Versions[0].Commit.String()
	case base != "" && base != noBase && base != foreignBase:
		b, err := v.Block(base)
		if err != nil {
			return err
		}
		p.Base = b.ID.String()
	}
	j.out.Base = cmp.Or(p.Base, noBase)
	if p.IsForeign {
		j.out.Base = foreignBase
	}
	return nil
}

// detectDownload returns the one of some commits at which the file was downloaded, or "" if it seems to be
// from elsewhere.
//
// Against a later download than its own, a file seems to take back what colleagues did in between. Against an
// earlier one, it repeats their changes of counters. So the download that leaves the fewest changes is the
// likeliest, and also the least harmful guess. The page shows the choice.
func (j *uploadJob) detectDownload(api repo.API, commits []string) (best string) {
	least := uint64(math.MaxUint64)
	for _, commit := range commits {
		trial := *j.plan
		trial.Base, trial.More, trial.Force = commit, nil, false
		done, err := trial.Preview(j.visit.Context(), api)
		if lacksMuch(done, err) {
			continue
		}

		changes := uint64(math.MaxUint64 - 1) // a download in conflict with the table is still a download
		if err == nil {
			changes = 0
			for _, t := range done.Tables {
				changes += t.Added + t.Changed + t.Removed
			}
		}
		if changes < least {
			best, least = trial.Base, changes
		}
	}
	return best
}

// lacksMuch reports whether a preview has found a file to lack most rows, a sheet, or several columns.
func lacksMuch(done worktree.UploadResult, err error) bool {
	return errors.Is(err, importer.ErrMostRows) || errors.Is(err, format.ErrSheet) ||
		slices.ContainsFunc(done.Tables, func(t worktree.StageResult) bool { return len(t.DeletedColumns) > 1 })
}

func hasTable(v gateway.Visit, at object.Hash, name string) bool {
	tables, _ := v.Repository().Tables(v.Context(), at.String())
	return slices.ContainsFunc(tables, func(t repo.Table) bool { return t.Name == name })
}

// rememberUpload replaces the caller's downloads of the uploaded tables. Comparing the file with one of those
// in another upload would count its edits of counters twice. The new commit takes their place, unless the
// file lacks changes that others made after its base, and so differs from that commit. A file from elsewhere
// is no version of the table, and the downloads stay valid.
func (j *uploadJob) rememberUpload(api repo.API, done worktree.UploadResult, commit object.Hash) {
	if j.plan.IsForeign {
		return
	}
	isBehind := slices.ContainsFunc(done.Tables, func(t worktree.StageResult) bool {
		return !t.Made && j.hasChangedSinceBase(api, t.Table)
	})
	for _, t := range done.Tables {
		versions := versionsOf(j.visit, t.Table)
		versions.clear()
		if !j.plan.IsInPlace && !isBehind {
			versions.add(version{commit.String(), j.plan.IsPlainCopy && !j.plan.IsCopy})
		}
	}
}

func (j *uploadJob) hasChangedSinceBase(api repo.API, table string) bool {
	if j.plan.Base == "" {
		return false
	}
	return api.Diff(j.visit.Context(), j.plan.Base, j.out.Head.String(), table, func(repo.Difference) error { return errEnough }) != nil
}
