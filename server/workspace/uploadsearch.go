package workspace

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"aergo/format"
	"aergo/ops/importer"
	"aergo/ops/importer/change"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/worktree"
)

// Each trial of a version costs a preview.
const (
	maxRecent = 5 // the caller's downloads that are always tried
	maxPassed = 3 // the uploads and filtered downloads of others that are
	maxSteps  = 8 // further downloads, in each direction of time, and replaced versions
)

// splitRecent returns the caller's uploads and last downloads, and the other versions.
func splitRecent(versions []version) (recent, rest []version) {
	downloads := 0
	for _, x := range versions {
		if x.isWholeDownload() {
			downloads++
		}
		if x.isOthers || x.isWholeDownload() && downloads > maxRecent {
			rest = append(rest, x)
		} else {
			recent = append(recent, x)
		}
	}
	return recent, rest
}

func (x version) isWholeDownload() bool { return x.Upload == "" && !x.IsPart }

// A baseSearch looks for the version that a file comes from.
//
// Against a later version than its own, a file seems to take back what colleagues did in between. Against an
// earlier one, it repeats their changes of counters. So the version from which it differs least is the
// likeliest, and also the least harmful guess. The page shows the choice.
type baseSearch struct {
	*uploadJob
	api     repo.API
	trial   *worktree.UploadPlan
	tried   map[version]fit // by commit, copy and format
	heights map[object.Hash]uint64

	best    *version // nil if the file seems to be from elsewhere
	bestFit fit
	// isUnsure is set if another version would change the table differently, and either fits as well, or is
	// the caller's own while best is not. Two people who each sell one piece have equal files, for example.
	isUnsure bool
	rivals   []version // see findRivals
}

func (j *uploadJob) newSearch(api repo.API, p *worktree.UploadPlan) *baseSearch {
	return &baseSearch{uploadJob: j, api: api, trial: p, tried: map[version]fit{}, heights: map[object.Hash]uint64{}}
}

func (j *uploadJob) detectVersion(api repo.API, p *worktree.UploadPlan, versions []version) *baseSearch {
	s := j.newSearch(api, p)
	recent, rest := splitRecent(versions)
	for _, x := range recent {
		s.try(x)
	}
	own, ownFit := s.best, s.bestFit

	s.sortByAge(rest)
	var newer, older, passed []version
	for _, x := range rest {
		switch {
		case !x.isWholeDownload():
			passed = append(passed, x)
		case own != nil && own.isWholeDownload() && s.height(x) > s.height(*own):
			newer = slices.Insert(newer, 0, x)
		default:
			older = append(older, x)
		}
	}
	s.descend(newer)
	s.descend(older)
	for _, x := range passed[:min(len(passed), maxPassed)] {
		s.try(x)
	}
	switch {
	case s.best == nil: // the file is from elsewhere
	case !s.best.isOthers:
		s.findRivals(versions)
	case own == nil: // it may be from elsewhere, and would then delete nothing
		s.isUnsure = s.isUnsure || s.bestFit.removes
	case s.bestFit.effect != ownFit.effect:
		s.isUnsure = true
	default: // the caller's own version does as well
		s.findRivals(versions)
	}
	return s
}

// findRivals finds the caller's other versions that the file may come from too, with another result.
//
// Say Ann downloads a stock of 100, Ben sells one, and Ann downloads the 99. A file with 99 may be the second
// download, or the first with a sale of her own. So the value of a counter is no sign of a version, however
// many agree. Only the other cells are, and one of these may agree by chance.
func (s *baseSearch) findRivals(versions []version) {
	own := slices.DeleteFunc(slices.Clone(versions), func(x version) bool { return x.isOthers })
	if s.continuesUpload() { // unless a later download has taken its name
		own = own[:slices.Index(own, *s.best)]
	}
	if s.best.Upload != "" { // a renamed file continues the upload that it is closest to
		own = slices.DeleteFunc(own, func(x version) bool { return x.Upload != "" && x.Upload != s.trial.Name })
	}
	recent, rest := splitRecent(own)
	if s.hasCounters() {
		recent = append(recent, rest[:min(len(rest), maxSteps)]...)
	}
	isUnedited := s.best.isWholeDownload() && s.bestFit.edits == 0 && !s.plan.IsInPlace // few people upload such a file
	for _, x := range recent {
		f := s.measure(x)
		isPlausible := f.isMeasured && f.edits-f.counted <= s.bestFit.edits-s.bestFit.counted+1
		if isPlausible && f.sums != s.bestFit.sums || isUnedited && f.edits == 1 {
			s.rivals, s.isUnsure = append(s.rivals, x), true
		}
	}
}

// continuesUpload reports whether the best version is the caller's own upload under the file's name. Such a
// file goes on like a working file.
func (s *baseSearch) continuesUpload() bool { return s.best.Upload == s.trial.Name && !s.best.isOthers }

// hasCounters reports whether one of the file's tables has a counter.
func (s *baseSearch) hasCounters() bool {
	has := func(t worktree.UploadTable) bool { return len(s.countersOf(s.api, t.Table)) > 0 }
	return has(worktree.UploadTable{Table: s.trial.Updates}) || slices.ContainsFunc(s.trial.Tracked, has)
}

func (j *uploadJob) countersOf(api repo.API, table string) map[string]bool {
	schema, _ := api.Schema(j.visit.Context(), table, "") // a preview reports the error
	if schema == nil {
		return nil
	}
	return change.CountersOf(schema).Columns
}

// findRivalsOfWorkingFile is findRivals for a file that equals the working file. If it is a download instead,
// its sales count beside those that the working file shows.
func (j *uploadJob) findRivalsOfWorkingFile(api repo.API, versions []version) []version {
	onCopy := *j.plan
	onCopy.IsInPlace = false
	s := j.newSearch(api, &onCopy)
	if len(versions) == 0 || !s.hasCounters() {
		return nil
	}
	s.best = &version{Commit: j.out.Head}
	s.bestFit = s.measure(*s.best)
	s.bestFit.sums = object.Hash{}
	s.findRivals(versions)
	return s.rivals
}

// descend tries downloads in their order, until one fits worse than the one before.
func (s *baseSearch) descend(downloads []version) {
	last, limit := math.MaxInt, len(s.tried)+maxSteps
	for _, x := range downloads {
		f := s.try(x)
		if f.edits > last || len(s.tried) == limit {
			return
		}
		last = f.edits
	}
}

// findOlderCopy returns a replaced version that the file fits better than s.best, or nil.
//
// Say Ann sells 5 in her download, and uploads it. Then she edits a copy from before the sale, or a colleague
// does. Compared with her upload, that file takes the sale back. She may mean that, so only she can tell. But
// her own file, under the name of its last upload, goes on like a working file.
//
// In a file without a key, each of the two copies may have a new row, and these may resemble each other. The
// second then looks like a small correction of the first, which it would overwrite.
func (s *baseSearch) findOlderCopy(replaced []version) (older *version) {
	if s.best == nil || s.continuesUpload() {
		return nil
	}
	s.sortByAge(replaced)
	fewest := s.bestFit.cells
	for _, x := range replaced[:min(len(replaced), maxSteps)] {
		if fewest == 0 {
			break
		}
		f := s.measure(x)
		isAsClose := f.edits < s.bestFit.edits || f.edits == s.bestFit.edits && s.best.Upload != ""
		if f.isNear && (f.cells < fewest || older == nil && isAsClose && f.lookalikes < s.bestFit.lookalikes) {
			older, fewest = &x, min(f.cells, fewest)
		}
	}
	return older
}

// sortByAge puts the newest versions first.
func (s *baseSearch) sortByAge(versions []version) {
	slices.SortStableFunc(versions, func(a, b version) int { return cmp.Compare(s.height(b), s.height(a)) })
}

func (s *baseSearch) height(x version) uint64 {
	if _, ok := s.heights[x.Commit]; !ok {
		b, _ := s.visit.Block(x.Commit.String()) // listVersions has found it
		s.heights[x.Commit] = b.Height
	}
	return s.heights[x.Commit]
}

// measure compares the file with a version.
func (s *baseSearch) measure(x version) fit {
	id := version{Commit: x.Commit, Copy: x.Copy, IsPlain: x.IsPlain}
	f, isKnown := s.tried[id]
	p := *s.trial
	p.More, p.Force, p.Choices = nil, false, worktree.UploadChoices{}
	if !isKnown {
		f = fit{lacksMuch: true}
		if s.setBase(&p, x) == nil {
			f = s.tryBase(s.api, &p)
		}
		s.tried[id] = f
	}
	return f
}

// try makes a version the best if the file fits it better.
func (s *baseSearch) try(x version) fit {
	f, p := s.measure(x), s.trial
	isNamedAlike := x.Upload == p.Name || x.IsPlain && p.IsPlainCopy || !x.IsPlain && p.IsCopy
	if x.IsPart {
		isNamedAlike = x.Upload == p.Name || strings.HasPrefix(p.Name, p.Table+" (filtered)")
	}
	switch {
	case f.lacksMuch:
		f.edits = math.MaxInt
	case !f.isNear && (!isNamedAlike || x.isOthers): // it comes from another file
	case s.best == nil || f.edits < s.bestFit.edits:
		s.best, s.bestFit, s.isUnsure = &x, f, false
	case f.edits == s.bestFit.edits && f.effect != s.bestFit.effect && (s.best.isOthers || !x.isOthers) && !s.continuesUpload():
		s.isUnsure = true
	}
	return f
}

// fit says how well a version explains a file.
type fit struct {
	isMeasured bool // the fields below lacksMuch are known
	lacksMuch  bool // the file lacks most rows, a sheet, or several columns
	isNear     bool // see importer.Distance
	removes    bool // some rows
	edits      int
	cells      int         // like edits, but a new row counts by its cells: filling it in later is no sign of another base
	lookalikes int         // see importer.Distance
	effect     object.Hash // of the changes to existing rows, and the conflicts
	counted    int         // the edits that change a counter of the table
	sums       object.Hash // of these changes; zero if there are none
}

func (j *uploadJob) tryBase(api repo.API, trial *worktree.UploadPlan) fit {
	done, err := trial.Preview(j.visit.Context(), api)
	if errors.Is(err, importer.ErrMostRows) || errors.Is(err, format.ErrSheet) ||
		slices.ContainsFunc(done.Tables, func(t worktree.StageResult) bool { return len(t.DeletedColumns) > 1 }) {
		return fit{lacksMuch: true}
	}
	isMeasured := func() bool { return err == nil || len(done.Conflicts) > 0 || errors.Is(err, repo.ErrRefused) }
	if !isMeasured() { // a download with edits that need a confirmation is still a download
		trial.Force = true
		done, err = trial.Preview(j.visit.Context(), api)
	}
	if !isMeasured() {
		return fit{edits: math.MaxInt}
	}

	f, effect := fit{isMeasured: true, isNear: true}, []byte{byte(len(done.Conflicts))}
	var sums []byte
	for _, t := range done.Tables {
		preview, isCounter := done.Previews[t.Table], j.countersOf(api, t.Table)
		f.removes = f.removes || t.Removed > 0
		f.edits += preview.Distance.Size()
		f.cells += preview.Distance.Size() + preview.Distance.Added*preview.Distance.Cells/max(preview.Distance.Rows, 1)
		f.lookalikes += preview.Distance.Lookalikes
		f.isNear = f.isNear && preview.Distance.IsNear()
		for _, c := range preview.Changes {
			for _, cell := range c.Fields {
				effect = append(effect, cell.After...)
				if isCounter[cell.Name] && !c.Added && !c.Removed {
					f.counted++
					sums = fmt.Appendf(sums, "%q%q%q%q", t.Table, c.Tuple, cell.Name, change.PlainText(cell.After))
				}
			}
		}
	}
	f.effect = object.Sum(effect)
	if sums != nil {
		f.sums = object.Sum(sums)
	}
	return f
}
