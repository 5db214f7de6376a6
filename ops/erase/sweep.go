package erase

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"aergo/branch/erasure"
	"aergo/internal/hint"
	"aergo/ops/access"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/ref"
	rowkey "aergo/repo/state/key"
	"aergo/table/saved"
)

// A sweep erases the copies of some texts, and then searches for them again. Each row gets an erasure of its
// own, so others check it like any.
type sweep struct {
	*matcher
	reason string
	// takesRows is set if the user has asked for a text. The value of a row may be in others by chance, so
	// its erasure takes only what nobody can edit: proposals, statements, saved files and the operation log.
	takesRows  bool
	keepsCalls bool
}

// maxSweeps is two, since unpushed work that is committed again has other chunks than were found.
const maxSweeps = 2

// sweep carries out s, and adds the places that remain to the result.
func (j *job) sweep(ctx context.Context, s sweep) error {
	for round := 0; len(s.texts) > 0; round++ {
		if err := j.whileLocked(ctx, func() error { return j.repo.Log.Forget(ctx, s.inString) }); err != nil {
			return err
		}
		f, err := find(ctx, j.repo, s.matcher)
		if err != nil {
			return err
		}
		before := j.erasures
		if round < maxSweeps {
			if err := j.eraseFound(ctx, s, f); err != nil {
				return err
			}
		}
		if j.erasures == before {
			isKept := func(p Place) bool { return p.Kind == InCall && s.keepsCalls }
			j.out.Places = append(j.out.Places, slices.DeleteFunc(f.places, isKept)...)
			break
		}
	}
	return nil
}

func (j *job) eraseFound(ctx context.Context, s sweep, f *finder) error {
	var resolvers []targetResolver
	if len(f.statements)+len(f.versions) > 0 {
		resolvers = append(resolvers, func(context.Context, *plumbing.Repository) (Target, error) { return f.recordsTarget(s.reason), nil })
	}
	for _, k := range slices.Sorted(maps.Keys(f.rows)) {
		if f.rows[k] != InProposal && !s.takesRows {
			continue
		}
		resolvers = append(resolvers, func(ctx context.Context, r *plumbing.Repository) (Target, error) {
			_, id, _, _ := rowkey.Split([]byte(k)) // the search has split it
			want, err := targetOfRow(ctx, r, Request{Table: f.schemas.TableName(id), Reason: s.reason, KeepsCalls: s.keepsCalls}, []byte(k))
			is := want.Is
			want.Is = func(field string, enc []byte) bool {
				return f.cells[foundCell{k, field, object.Sum(enc)}] && is(field, enc)
			}
			return want, err
		})
	}

	for _, resolve := range resolvers {
		err := j.erase(ctx, s.reason, resolve)
		isLeft := errors.Is(err, errNoValues) || errors.Is(err, ErrNotYours) || errors.Is(err, plumbing.ErrBeyond) // and so is listed
		if err != nil && !isLeft {
			return err
		}
	}
	return nil
}

// An erasure names the statements that it removes as values of a row that does not exist: see statementMark.
const recordsTable, statementField = "aergo-recorded", "statements"

// statementMark stands for the statements of a chunk's transaction. No value begins with its first byte.
func statementMark(chunk object.Hash, index int) []byte {
	return object.AppendUint(object.AppendHash([]byte{0xfe}, chunk), uint64(index))
}

// recordsTarget returns the Target for the statements and the saved files that f has found.
func (f *finder) recordsTarget(reason string) Target {
	want := Target{Table: recordsTable, Tuple: rowkey.AppendText(nil, []byte("sql")), Reason: reason}
	want.Is = func(_ string, mark []byte) bool { return f.statements[string(mark)] }
	for _, k := range slices.Sorted(maps.Keys(f.versions)) {
		_, name, tuple, _ := rowkey.Split([]byte(k)) // the search has split it
		want.versions = append(want.versions, erasure.Value{Table: name, Key: string(tuple), Field: saved.ViewField, Empty: true})
	}
	return want
}

// eraseMatching carries out a request with a text.
func (j *job) eraseMatching(ctx context.Context, req Request) error {
	r, m := j.repo, newMatcher([]string{req.Matching}, false)
	if err := r.Authorize(ctx, access.Administer, access.AllBranches); err != nil {
		return err
	}
	switch {
	case len(m.texts) == 0, len(strings.TrimSpace(req.Matching)) < minWordBytes && !req.DryRun:
		return hint.With(fmt.Errorf("erase: the text is too short%.0w", ErrReason), "give at least four characters, or name the row")
	case m.inString(erasure.Text(req.Reason)) && !req.DryRun:
		return errReasonHasValue
	}
	f, err := find(ctx, r, m)
	if err != nil {
		return err
	}
	if req.DryRun {
		j.out.Places = f.places
		return nil
	}
	if len(f.places) == 0 {
		return hint.With(fmt.Errorf("erase: %w: no place has the text", plumbing.ErrNothing), "check its spelling, or try a part of it")
	}
	if err := j.dropUndone(ctx, f.heads[0].name); err != nil {
		return err
	}
	return j.sweep(ctx, sweep{matcher: m, reason: req.Reason, takesRows: true, keepsCalls: req.KeepsCalls})
}

// dropUndone removes what only an undo could bring back, such as an amended commit. No undo goes back past an
// operation "erase". at is the checked-out branch.
func (j *job) dropUndone(ctx context.Context, at ref.Name) error {
	r := j.repo
	if !r.Capabilities().MovesRefs { // a network has no undo
		return nil
	}
	unlock, err := AcquireAll(ctx, r)
	if err != nil {
		return err
	}
	defer unlock()
	err = r.UpdateLocked(ctx, "erase", func(c *plumbing.Change) error {
		if err := cmp.Or(CheckNonePending(r), emptyPools(c)); err != nil {
			return err
		}
		if len(c.Pools) == 0 { // a change of nothing is not logged
			c.Pools = []plumbing.PoolEdit{{Branch: at}}
		}
		return markErasing(r)
	})
	if err != nil {
		return err
	}
	return Purge(ctx, r)
}
