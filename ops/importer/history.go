package importer

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"slices"

	"aergo/format/docversion"
	"aergo/ops/importer/copies"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/oplog"
	"aergo/repo/personname"
)

// History is an API that also tells how a table came to be.
type History interface {
	API
	SearchLog(ctx context.Context, req query.LogRequest, fn func(query.Block) error) error
	Operations(ctx context.Context) iter.Seq2[oplog.Entry, error]
}

// These limits bound the past that is searched for a file without any record.
const (
	maxPastVersions   = 32   // commits that have changed the table
	maxPastCommits    = 1000 // all commits
	maxPastOperations = 256  // entries of the operation log
)

// tableVersion is a version of a table, without its step.
type tableVersion struct {
	copies.Version
	commit  string // empty for the present version
	handout int    // as in Base

	block  query.Block
	isEdit bool // the commit has changed the table, or the version is an imported file
	isOwn  bool // the user has made it
	isFile bool // the user has made it from a file
	isFix  bool // the user has made it otherwise, or somebody else has made it after the user's work
}

func (v *tableVersion) isClaimed() bool {
	return v.Standing == copies.Named || v.HasStamp && v.Standing == copies.HandedOut
}

func (v *tableVersion) base() Base {
	return Base{Commit: v.commit, Handout: v.handout, IsClaimed: v.isClaimed()}
}

// listVersions returns the present version, and the handouts and recent commits, newest first.
func (s *baseSearch) listVersions(ctx context.Context) ([]tableVersion, error) {
	own, err := s.readOwnWork(ctx)
	if err != nil {
		return nil, err
	}
	all, isRecorded, err := s.listHandouts(ctx)
	if err != nil {
		return nil, err
	}
	if !isRecorded {
		if all, err = s.withHistory(ctx, all, own); err != nil {
			return nil, err
		}
	}
	slices.SortStableFunc(all, func(a, b tableVersion) int {
		return cmp.Or(b.block.Time.Compare(a.block.Time), cmp.Compare(b.block.Height, a.block.Height))
	})

	all = slices.Insert(all, 0, tableVersion{Version: copies.Version{Standing: copies.HandedOut}, handout: -1})
	if !isRecorded { // only uncommitted changes lead from the last commit to the present
		all[0].isEdit, all[0].isOwn, all[0].isFile = true, true, !own.hasPendingEdits
	}
	maker := &all[0]
	for i := 1; i < len(all); i++ {
		v := &all[i]
		isBehind := v.handout >= 0 && s.Handouts[v.handout].Copy != nil // its step is whatever the file lacked
		v.IsOwn, v.IsImport, v.IsFix = maker.isOwn && !isBehind, maker.isFile, maker.isFix && !isBehind && !s.MayBeList
		if v.handout < 0 && !v.HasStamp && maker.isFile {
			v.Standing = copies.Saved
		} else if v.Standing == copies.HandedOut && !v.HasStamp && !v.HasReturned && maker.isFile && !s.MayBeList {
			v.Standing = copies.Unlikely // as after each export of a job that imports
		}
		if v.isEdit {
			maker = v
		}
	}
	return all, nil
}

// listHandouts returns the handouts whose commits the repository has, and the commit that the stamp names.
// isRecorded reports that a handout has the file's name or stamp, so that no other commit matters.
func (s *baseSearch) listHandouts(ctx context.Context) (all []tableVersion, isRecorded bool, _ error) {
	add := func(i int, h Handout) error {
		v := tableVersion{commit: h.Commit, handout: i, isEdit: h.IsImport, isOwn: h.IsImport, isFile: h.IsImport}
		v.Standing, v.HasStamp = h.Standing, h.Stamp == s.Stamp && h.Stamp.Commit != ""
		v.HasReturned, v.IsUpload = h.HasReturned || i < 0, h.IsImport
		schema, err := s.api.Schema(ctx, s.table.Name, h.Commit)
		if err != nil {
			return IgnoreNoVersion(err) // the commit is undone, or of another repository
		}
		if !HasKey(schema) { // it is older than the table
			return nil
		}
		return s.api.SearchLog(ctx, query.LogRequest{Rev: h.Commit, Limit: 1}, func(b query.Block) error {
			v.block, isRecorded = b, isRecorded || i >= 0 && v.isClaimed()
			all = append(all, v)
			return nil
		})
	}
	for i, h := range s.Handouts {
		if err := add(i, h); err != nil {
			return nil, false, err
		}
	}

	// Without its record, a selection's missing rows would count as deleted.
	isUsable := IsStampOf(ctx, s.api, s.Stamp, s.table) && (s.Stamp.Part == "" || !s.Request.DeleteMissing)
	if isUsable && !slices.ContainsFunc(all, func(v tableVersion) bool { return v.HasStamp }) {
		isRecorded = false
		if err := add(-1, Handout{Commit: s.Stamp.Commit, Standing: copies.HandedOut, Stamp: s.Stamp}); err != nil {
			return nil, false, err
		}
	}
	return all, isRecorded, nil
}

// IsStampOf reports whether a stamp names a version of t, which may have been renamed since.
func IsStampOf(ctx context.Context, r Reader, stamp docversion.Origin, t *Table) bool {
	return slices.ContainsFunc(stamp.TableNames(), func(name string) bool { return t.isCalled(ctx, r, name) })
}

// isCalled reports whether t has or had a name.
func (t *Table) isCalled(ctx context.Context, r Reader, name string) bool {
	schema, _ := r.Schema(ctx, name, "") // the name may be of another repository
	return name == t.Name || schema != nil && schema.Name != "" && schema.Name == t.Schema.Name
}

// withHistory adds the last commits that have changed the table to the handouts.
func (s *baseSearch) withHistory(ctx context.Context, handouts []tableVersion, own ownWork) ([]tableVersion, error) {
	req := query.LogRequest{Rev: "HEAD", Table: s.table.Name, Merged: true, Limit: maxPastVersions}
	if s.at.Height > maxPastCommits {
		req.Without = fmt.Sprint("HEAD@", s.at.Height-maxPastCommits)
	}

	var commits []tableVersion
	err := s.api.SearchLog(ctx, req, func(b query.Block) error {
		v := tableVersion{Version: copies.Version{Standing: copies.Unlikely}, commit: b.ID.String(), handout: -1}
		i := slices.IndexFunc(handouts, func(h tableVersion) bool {
			return h.commit == v.commit && (h.handout < 0 || s.Handouts[h.handout].Copy == nil)
		})
		if i >= 0 {
			v = handouts[i]
			handouts = slices.Delete(handouts, i, i+1)
		}
		v.block, v.isEdit, v.isOwn = b, true, len(b.Batches) > 0 && len(otherAuthors(nil, b, s.User)) == 0
		v.isFile = v.isFile || v.isOwn && own.imports[v.commit]
		commits = append(commits, v)
		return nil
	})
	followsOwn := false
	for i, v := range slices.Backward(commits) {
		_, isLogged := own.imports[v.commit]
		commits[i].isFix, followsOwn = isLogged && !v.isFile || !v.isOwn && followsOwn, followsOwn || v.isOwn
	}
	s.wantsHistory = len(commits) < maxPastVersions
	return append(commits, handouts...), IgnoreNoVersion(err) // the table may be uncommitted
}

// IgnoreNoVersion returns nil if err says that the repository does not have a table at some commit, and
// otherwise err.
func IgnoreNoVersion(err error) error {
	if errors.Is(err, plumbing.ErrNoRevision) || errors.Is(err, query.ErrNoTable) {
		return nil
	}
	return plumbing.IgnoreLacking(err)
}

// ownWork is what the operation log tells of a clone's user.
type ownWork struct {
	imports         map[string]bool // by commit: whether it holds nothing but the edits of files
	hasPendingEdits bool            // some uncommitted changes come from no file
}

// readOwnWork reads the log. Unless the file may be a working file's copy, only the imports on this branch
// count as files: other edits, and what a merge has brought, may be corrections of a snapshot.
func (s *baseSearch) readOwnWork(ctx context.Context) (ownWork, error) {
	own := ownWork{imports: map[string]bool{}}
	var commit struct{ Head string } // of the changes that are being read; empty while these are uncommitted
	n := 0
	for entry, err := range s.api.Operations(ctx) {
		if err != nil {
			return own, err
		}
		if n == maxPastOperations {
			break
		}
		n++
		switch isFile := entry.Verb == "import" || entry.Verb == "add" && s.MayBeList; {
		case entry.Verb == "commit" && len(entry.Refs) > 0:
			if err := json.Unmarshal(entry.Refs[0].After, &commit); err != nil {
				return own, err
			}
			own.imports[commit.Head] = s.MayBeList || entry.Refs[0].Name == "branches/"+string(s.at.Branch)
		case isFile || len(entry.Pools) == 0: // no other edit
		case commit.Head == "":
			own.hasPendingEdits = true
		default:
			own.imports[commit.Head] = false
		}
	}
	return own, nil
}

// AuthorsSince returns the people other than user who have changed a table since a commit. hasCommits is
// false if nobody has, not even user.
func AuthorsSince(ctx context.Context, api History, tableName, commit, user string) (others []string, hasCommits bool, _ error) {
	req := query.LogRequest{Rev: "HEAD", Without: commit, Table: tableName, Merged: true, Limit: maxPastVersions}
	err := api.SearchLog(ctx, req, func(b query.Block) error {
		others, hasCommits = otherAuthors(others, b, user), true
		return nil
	})
	slices.Sort(others)
	return others, hasCommits || err != nil, IgnoreNoVersion(err)
}

// otherAuthors adds to names those of a commit's authors other than user.
func otherAuthors(names []string, b query.Block, user string) []string {
	for _, batch := range b.Batches {
		if name := personname.Show(batch.Author.Name); batch.Author.Name != user && !batch.IsAutomatic && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}
