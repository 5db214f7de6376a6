package erase

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"unicode"
	"unicode/utf8"

	"github.com/go-git/go-billy/v5/util"

	"aergo/branch"
	"aergo/branch/erasure"
	"aergo/branch/inbox"
	"aergo/consensus/directory"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/ops/blobstore"
	"aergo/ops/draft"
	"aergo/ops/index"
	"aergo/ops/inventory"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/ops/walk"
	"aergo/repo/crypt"
	"aergo/repo/durable"
	"aergo/repo/object"
	"aergo/repo/ref"
	rowkey "aergo/repo/state/key"
	"aergo/repo/store"
	"aergo/table"
	"aergo/table/value"
)

var (
	// ErrReason is returned if the reason is missing, too long, or not a single line of text.
	ErrReason = problem.New("repo.erase-reason", "the reason must be one line of 1 to 200 bytes")
	// ErrFinal is returned for an attempt to delete the tag of an erasure.
	ErrFinal = plumbing.ErrErasure
	// ErrErased is returned for blocks that were built on a state with a value that this repository has since
	// erased.
	ErrErased = problem.New("repo.erased-since", "based on a value that has since been erased here")
	// ErrWaiting is returned if there are uncommitted transactions, which could contain the values to be
	// erased.
	ErrWaiting = problem.New("repo.erase-pending", "there are uncommitted changes")
)

// Request identifies the values to erase.
type Request struct {
	Table, Key string
	Fields     []string // empty for all fields
	Reason     string
	// KeepsCalls leaves a value in the arguments of calls that need it, instead of refusing the erasure.
	KeepsCalls bool `json:",omitempty"`
	// Matching, in place of a row, selects all earlier values that contain a text, whatever its case.
	Matching string `json:",omitempty"`
	// DryRun only lists the places that have Matching.
	DryRun bool `json:",omitempty"`
}

// Result describes a completed erasure.
type Result struct {
	Tags   []ref.Name // tags that record the erasure and travel with the history; none if only unpushed commits were made again
	Values uint64
	Blocks uint64 // blocks that can no longer be executed
	Here   bool   // erased only locally: the repository's network still has the values
	// Calls are the contract calls, as BATCH.INDEX, whose arguments still hold an erased value.
	Calls []string `json:",omitempty"`
	// Places lists where a value remains, with ErrRemains, or what a dry run has found.
	Places []Place `json:",omitempty"`
}

const maxReasonBytes = 200

// Erase removes the earlier values of a row's fields from the whole history. The current values on the
// checked-out branch are kept. A signed record retains the hash of each erased value, and the reason.
//
// It then erases the copies that it can (see followUp), searches the repository, and fails with ErrRemains if
// it finds a value. In a delegate's sandbox it only makes the row's record; see [EraseInTurns].
func Erase(ctx context.Context, r *plumbing.Repository, req Request) (Result, error) {
	if !req.DryRun {
		if err := checkCanErase(r); err != nil {
			return Result{}, err
		}
	}
	return newJob(r).run(ctx, req)
}

// A Turn calls fn with a repository in which it may make one erasure, and returns once that is in effect.
type Turn func(fn func(*plumbing.Repository) error) error

// EraseInTurns is Erase for a node of a network, whose delegates must agree on each record.
func EraseInTurns(ctx context.Context, r *plumbing.Repository, req Request, turn Turn) (Result, error) {
	j := &job{repo: r, hintRetry: hintAgain}
	j.turn = func(fn func(*plumbing.Repository) error) error {
		err := turn(func(sandbox *plumbing.Repository) error {
			if err := checkCanErase(sandbox); err != nil {
				return err
			}
			return fn(sandbox)
		})
		r.RefreshErasures(ctx)
		return err
	}
	return j.run(ctx, req)
}

func checkCanErase(r *plumbing.Repository) error {
	switch {
	case !r.Capabilities().MovesRefs:
		return fmt.Errorf("erase: %w", plumbing.ErrDelegated)
	case r.Boundary() != nil && !r.IsPruned() && r.CheckCanExecute() == nil:
		return fmt.Errorf("erase: some of the history is %w", plumbing.ErrBeyond)
	}
	return r.CheckCanExecute()
}

// A job carries out a Request, which may take several erasures.
type job struct {
	repo      *plumbing.Repository
	turn      Turn
	hintRetry string
	erasures  int // how many it has made
	out       Result
}

func newJob(r *plumbing.Repository) *job {
	turn := func(fn func(*plumbing.Repository) error) error { return fn(r) }
	return &job{repo: r, turn: turn, hintRetry: "run the same aergo erase again to finish"}
}

func (j *job) run(ctx context.Context, req Request) (Result, error) {
	if req.DryRun {
		err := j.eraseMatching(ctx, req)
		return j.out, err
	}
	if n := len(req.Reason); n == 0 || n > maxReasonBytes || !utf8.ValidString(req.Reason) ||
		strings.ContainsFunc(req.Reason, unicode.IsControl) {
		return j.out, ErrReason
	}
	isResumed, err := j.resume(ctx)
	if err != nil {
		return j.out, err
	}
	if req.Matching != "" {
		err = j.eraseMatching(ctx, req)
	} else {
		err = j.eraseNamed(ctx, req)
	}
	if err == nil || isResumed && errors.Is(err, plumbing.ErrNothing) {
		err = remainsError(j.out.Places)
	}
	return j.out, err
}

// eraseNamed carries out a request that names a row.
func (j *job) eraseNamed(ctx context.Context, req Request) error {
	u := &followUp{Reason: req.Reason, KeepsCalls: req.KeepsCalls}
	err := j.erase(ctx, req.Reason, func(ctx context.Context, r *plumbing.Repository) (Target, error) {
		now, err := query.StateAt(ctx, r, "HEAD")
		if err != nil {
			return Target{}, err
		}
		k, _, err := query.ParseKeyAt(ctx, now, req.Table, req.Key)
		if err != nil {
			return Target{}, err
		}
		want, err := targetOfRow(ctx, r, req, k)
		want.request, want.followUp = req, u
		return want, err
	})
	if errors.Is(err, errNoValues) {
		return hint.With(fmt.Errorf("erase: %w: row %s of table %s has no earlier value", plumbing.ErrNothing, req.Key, req.Table),
			"only earlier values can be erased: change or delete the row, run aergo commit, and then erase")
	}
	if err != nil {
		return err
	}
	if !j.repo.Capabilities().Persists {
		return nil
	}
	return j.followUp(ctx, *u)
}

// erase makes one erasure, and adds it to the result.
func (j *job) erase(ctx context.Context, reason string, resolve targetResolver) error {
	var done Result
	err := j.turn(func(r *plumbing.Repository) (err error) {
		done, err = eraseRow(ctx, r, reason, resolve)
		return err
	})
	if err != nil {
		return err
	}
	j.erasures++
	out := &j.out
	out.Tags, out.Calls = append(out.Tags, done.Tags...), append(out.Calls, done.Calls...)
	out.Values, out.Blocks, out.Here = out.Values+done.Values, max(out.Blocks, done.Blocks), out.Here || done.Here
	return nil
}

// resume completes an unfinished erasure, and reports whether there was one. A network's nodes do that
// themselves.
func (j *job) resume(ctx context.Context) (bool, error) {
	if can := j.repo.Capabilities(); !can.Persists || !can.MovesRefs {
		return false, nil
	}
	isUnfinished, err := IsUnfinished(j.repo)
	if err != nil {
		return false, err
	}
	if !isUnfinished {
		return false, nil
	}
	if err := Finish(ctx, j.repo); err != nil {
		return false, err
	}
	return true, j.resumeFollowUp(ctx)
}

// errNoValues is returned if no block contains any of the values that are to be erased.
var errNoValues = errors.New("nothing to erase")

// targetResolver determines the target of an erasure. It is called with the repository locked.
type targetResolver func(context.Context, *plumbing.Repository) (Target, error)

// eraseRow performs a single erasure.
func eraseRow(ctx context.Context, r *plumbing.Repository, reason string, resolve targetResolver) (out Result, err error) {
	if !r.Capabilities().Persists {
		err := r.Update(ctx, "erase", func(c *plumbing.Change) error {
			d, err := out.findAndRewrite(ctx, c, resolve)
			if err != nil {
				return err
			}
			return out.sign(ctx, c, reason, d.out.Record)
		})
		return out, err
	}
	unlock, err := AcquireAll(ctx, r)
	if err != nil {
		return out, err
	}
	defer unlock()

	wasInterrupted, err := IsInterrupted(r)
	if err != nil {
		return out, err
	}
	isFollowed := false
	err = r.UpdateLocked(ctx, "erase", func(c *plumbing.Change) error {
		if err := CheckNonePending(r); err != nil {
			return err
		}
		if err := emptyPools(c); err != nil {
			return err
		}
		d, err := out.findAndRewrite(ctx, c, resolve)
		if err != nil {
			return err
		}
		err = recommitUnpushed(ctx, c, d)
		if errors.Is(err, errNeedsTag) {
			out.Here = hasNetwork(c.Ledger.Directory)
			err = out.sign(ctx, c, reason, d.out.Record)
		}
		if err != nil {
			return err
		}
		// Erase the values from the operation log and the drafts first: once the erasure is recorded, the
		// values could not be found again after a crash.
		if err := d.eraseTypedValues(ctx, r); err != nil {
			return err
		}
		isFollowed = d.followUp != nil
		if isFollowed {
			if err := d.followUp.save(r); err != nil {
				return err
			}
		}
		return markErasing(r)
	})
	if err != nil && isFollowed {
		_ = removeFollowUp(r) // err says more
	}
	switch {
	case err == nil:
		return out, Purge(ctx, r)
	case wasInterrupted: // keep the marker of the earlier, unfinished erasure
		return out, err
	}
	return out, errors.Join(err, unmarkErasing(r))
}

// eraseTypedValues removes the found values from records of user input: the command arguments in the
// operation log, and the drafts of sheets.
func (d *redaction) eraseTypedValues(ctx context.Context, r *plumbing.Repository) error {
	want := d.Target
	if d.declared == nil {
		want = targetOf(erasure.SignedRecord{Tag: &object.Tag{}, Record: &d.out.Record})
	}
	authors, err := draft.Of(r).Erase(ctx, draft.ErasedValues{Table: want.Table, Tuple: want.Tuple, Is: want.Is})
	for _, name := range authors {
		r.Opts.Note(fmt.Sprintf("removed an erased value from the draft of %q", name))
	}
	if err != nil {
		return err
	}

	words := slices.Concat(d.out.Words, d.statements)
	for entry, err := range r.Log.List(ctx) { // of a pruned value, only the tag's hash is left
		if err != nil {
			return err
		}
		for _, arg := range entry.Args {
			_, assigned, _ := strings.Cut(arg, "=")
			for _, word := range [...]string{arg, assigned} {
				if _, ok := d.declared[object.Sum(value.AppendText(nil, word))]; ok && !slices.Contains(words, word) {
					words = append(words, word)
				}
			}
		}
	}
	// A short word is in too many arguments, so it counts only as a whole one.
	long := newMatcher(slices.DeleteFunc(slices.Clone(words), func(word string) bool { return len(word) < minWordBytes }), false)
	return r.Log.Forget(ctx, func(arg string) bool {
		isWord := func(word string) bool { return word != "" && (arg == word || strings.HasSuffix(arg, "="+word)) }
		return slices.ContainsFunc(words, isWord) || long.inString(arg)
	})
}

// hasNetwork reports whether delegates run a repository, or one that it was cloned from.
func hasNetwork(d *directory.Directory) bool {
	for ; d != nil; d = d.Upstream {
		if d.Network() != nil {
			return true
		}
	}
	return false
}

// AcquireAll acquires the lock of a repository and that of its mempool, in this order.
func AcquireAll(ctx context.Context, r *plumbing.Repository) (unlock func(), err error) {
	unlockRepo, err := r.Acquire(ctx)
	if err != nil {
		return nil, err
	}
	unlockMempool, err := r.Opts.Intake.Acquire(ctx, r.Opts.Waiting)
	if err != nil {
		unlockRepo()
		return nil, err
	}
	return func() { unlockMempool(); unlockRepo() }, nil
}

// findAndRewrite finds the values to erase, rewrites the objects that hold them, and sets e's counts and
// calls.
func (e *Result) findAndRewrite(ctx context.Context, c *plumbing.Change, resolve targetResolver) (*redaction, error) {
	want, err := resolve(ctx, c.Repo)
	if err != nil {
		return nil, err
	}
	l, w, err := c.Begin(ctx)
	if err != nil {
		return nil, err
	}
	d := newRedaction(c.Repo.WithoutIndexes(l), w, c.Repo.Erasures(), want)
	if err := d.rewriteHistory(ctx, c.Repo); err != nil {
		return nil, err
	}
	found := d.out.Record
	e.Values, e.Blocks = uint64(len(found.Values)-d.out.extras), uint64(len(found.Blocks))
	if e.Calls, err = d.listCalls(want.KeepsCalls); err != nil {
		return nil, err
	}
	if len(found.Values) == 0 {
		return nil, errNoValues
	}
	if u := want.followUp; u != nil {
		u.Table, u.Key, u.Words = d.Table, d.Tuple, d.out.Words
		if u.Texts, err = d.listTexts(ctx, c.Repo, want.request); err != nil {
			return nil, err
		}
	}
	if c.Repo.IsPruned() {
		err = checkAfterBoundary(ctx, c.Repo, l, found)
	}
	return d, err
}

// checkAfterBoundary fails if a value to be erased occurs in the part of the history that this repository has
// pruned, or at its boundary. The erasure's record could not list the pruned blocks that it affects, and
// these would then fail to verify in other clones.
func checkAfterBoundary(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, found erasure.Record) error {
	unpruned, err := walk.WholeBlocks(ctx, r)
	if err != nil {
		return err
	}
	blocks, err := readHistory(ctx, r, l.Chain)
	if err != nil {
		return err
	}
	affected := erasure.SetOf(erasure.SignedRecord{Tag: &object.Tag{}, Record: &found})
	for _, b := range blocks {
		if !unpruned[b.ID] && (affected.Of(b.ID) != nil || affected.Resolve(b.Header.State) != b.Header.State) {
			return hint.With(fmt.Errorf("erase: a value was written %w", r.WhyBeyond()),
				"to erase it everywhere, first get the history back with aergo fetch --unshallow ARCHIVE; "+
					"to remove it only here, prune the commits that have it with aergo gc --keep, and then run aergo gc")
		}
	}
	return nil
}

// sign signs the erasure record in the argument found, and sets e's tag names.
func (e *Result) sign(ctx context.Context, c *plumbing.Change, reason string, found erasure.Record) error {
	signer, err := c.Repo.Signer(ctx, c.Repo.Opts.Identity)
	if err != nil {
		return err
	}
	signed, err := Sign(ctx, c, c.Repo.Erasures(), signer, reason, found)
	for _, part := range signed {
		e.Tags = append(e.Tags, ref.Name(part.Name))
	}
	canBeSent := c.Repo.Config().Remotes["origin"] != "" && !hasNetwork(c.Ledger.Directory)
	if err != nil || !canBeSent || !IsConfirmed(ctx, c.Repo, c.Ledger, signed[0]) {
		return err
	}
	return durable.Touch(c.Repo.FS, query.UnsentErasureFile)
}

// NoteSent records that the origin has the local erasures, unless one of an administrator is among the tags
// that it lacks.
func NoteSent(ctx context.Context, r *plumbing.Repository, lacks func(ref.Name) bool) {
	if _, err := r.FS.Stat(query.UnsentErasureFile); err != nil {
		return
	}
	all, err := plumbing.ReadErasures(ctx, r)
	l, ledgerErr := r.Ledger(ctx)
	isUnsent := func(e erasure.SignedRecord) bool { return lacks(ref.Name(e.Name)) && !isByWriter(ctx, r, l, e) }
	if err == nil && ledgerErr == nil && !slices.ContainsFunc(all, isUnsent) {
		_ = r.FS.Remove(query.UnsentErasureFile) // the next exchange tries again
	}
}

// erasingFile exists from just before an erasure is recorded until all replaced objects have been removed.
const erasingFile = "erasing"

func markErasing(r *plumbing.Repository) error { return durable.Touch(r.FS, erasingFile) }

func unmarkErasing(r *plumbing.Repository) error {
	return plumbing.Ignore(r.FS.Remove(erasingFile), fs.ErrNotExist)
}

// IsInterrupted reports whether an erasure has not yet removed all the objects that it replaces. Purge
// completes it.
func IsInterrupted(r *plumbing.Repository) (bool, error) { return hasFile(r, erasingFile) }

// IsUnfinished reports whether an erasure is interrupted, or has not yet reached the copies of its values.
func IsUnfinished(r *plumbing.Repository) (bool, error) {
	isInterrupted, err := IsInterrupted(r)
	if err != nil {
		return false, err
	}
	if isInterrupted {
		return true, nil
	}
	return hasFile(r, FormsFile)
}

func hasFile(r *plumbing.Repository, name string) (bool, error) {
	_, err := r.FS.Stat(name)
	return err == nil, plumbing.Ignore(err, fs.ErrNotExist)
}

// targetOfRow returns the [Target] that says which values a request erases from the row with the state key k:
// every value of the requested fields except their current values.
func targetOfRow(ctx context.Context, r *plumbing.Repository, req Request, k []byte) (Target, error) {
	out := Target{Reason: req.Reason, KeepsCalls: req.KeepsCalls, Nulls: map[string]bool{}}
	now, err := query.StateAt(ctx, r, "HEAD")
	if err != nil {
		return out, err
	}
	if _, out.Table, out.Tuple, err = rowkey.Split(k); err != nil {
		return out, err
	}
	row, _, err := now.Tree.Get(ctx, k)
	if err != nil {
		return out, err
	}
	sc, err := query.SchemaIn(ctx, now, req.Table)
	if err != nil {
		return out, err
	}
	named := map[string]bool{}
	for _, name := range req.Fields {
		if col, ok := sc.Column(name); ok {
			name = col.Field()
		}
		named[name] = true
	}
	if sc != nil {
		for _, col := range sc.Columns {
			out.Nulls[col.Field()] = !col.Open && !col.Type.Fits(value.AppendText(nil, erasure.Text(req.Reason)))
		}
	}
	out.Is = func(field string, enc []byte) bool {
		current, _ := table.Lookup(row, field)
		return (len(named) == 0 || named[field]) && !value.Same(current, enc)
	}
	err = out.keepSums(ctx, r, k, row, named)
	return out, err
}

// readPools returns an edit for the pool of each branch and stash, which empties it.
func readPools(r *plumbing.Repository) ([]plumbing.PoolEdit, error) {
	names, err := r.PendingBranches()
	pools := make([]plumbing.PoolEdit, len(names))
	for i := 0; i < len(names) && err == nil; i++ {
		pools[i].Branch = names[i]
		pools[i].From, err = r.PendingJournal(names[i]).Load()
	}
	return pools, err
}

func hasPending(pool plumbing.PoolEdit) bool { return plumbing.PendingIn(pool.From) != nil }

// CheckNonePending fails with ErrWaiting if there are pending or submitted transactions, which could contain
// the values to be erased.
func CheckNonePending(r *plumbing.Repository) error {
	pools, err := readPools(r)
	if err != nil {
		return err
	}
	at := slices.IndexFunc(pools, hasPending)
	if at >= 0 {
		return fmt.Errorf("erase: %w on %s", ErrWaiting, pools[at].Branch)
	}
	return eachInbox(r, func(box *inbox.Inbox, contents *inbox.Contents, name string) error {
		if len(contents.Open) > 0 {
			return hint.With(fmt.Errorf("erase: %w: submissions to %s are waiting to be committed", ErrWaiting, name),
				"wait until aergo daemon has committed them, and try again")
		}
		return nil
	})
}

// emptyPools empties, as part of c, the pools with no pending transactions, because their files still hold
// earlier transactions.
func emptyPools(c *plumbing.Change) error {
	pools, err := readPools(c.Repo)
	if err != nil {
		return err
	}
	c.Pools = append(c.Pools, slices.DeleteFunc(pools, hasPending)...)
	return nil
}

// eachInbox calls fn for each folder of submissions.
func eachInbox(r *plumbing.Repository, fn func(box *inbox.Inbox, contents *inbox.Contents, name string) error) error {
	infos, err := durable.List(r.FS, plumbing.InboxesFolder)
	if err != nil {
		return plumbing.Ignore(err, fs.ErrNotExist)
	}
	for _, info := range infos {
		folder := path.Join(plumbing.InboxesFolder, info.Name())
		if !info.IsDir() {
			continue
		}
		files, err := durable.List(r.FS, folder)
		if plumbing.Ignore(err, fs.ErrNotExist) != nil {
			return err
		}
		if len(files) == 0 {
			continue
		}
		box := inbox.New(r.FS, folder)
		contents, err := box.Load()
		if err == nil {
			err = fn(box, contents, info.Name())
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Purge removes the objects that a repository's erasures have replaced, and everything else that may hold the
// values: old pool files, submissions that are already in blocks, spooled objects, indexes, and damaged files
// that a repair has set aside. The blocks in keep are retained even though no ref reaches them yet. The
// caller must hold both locks; see AcquireAll.
func Purge(ctx context.Context, r *plumbing.Repository, keep ...object.Hash) error {
	if _, err := r.Ledger(ctx); err != nil { // opens the store
		return err
	}
	if err := r.LoadErasures(ctx); err != nil {
		return err
	}
	names, err := r.PendingBranches()
	if err != nil {
		return err
	}
	for _, name := range names {
		j := r.PendingJournal(name)
		files, err := j.Files()
		if err != nil {
			return err
		}
		for i := range len(files) - 1 {
			if err := j.Remove(files[i]); err != nil {
				return err
			}
		}
	}
	compact := func(box *inbox.Inbox, contents *inbox.Contents, _ string) error {
		return box.Compact(contents)
	}
	if err := eachInbox(r, compact); err != nil {
		return err
	}
	if err := errors.Join(util.RemoveAll(r.FS, "spool"), index.DropAll(r), r.DropUploadedFiles()); err != nil {
		return err
	}
	err = util.Walk(r.FS, ".", func(name string, info fs.FileInfo, err error) error {
		if err == nil && !info.IsDir() && path.Ext(name) == ".damaged" && !plumbing.HasRefName(filepath.ToSlash(name)) {
			err = r.FS.Remove(name)
		}
		return err
	})
	if err != nil {
		return err
	}
	if _, err = walk.Collect(ctx, r, keep...); err != nil {
		return err
	}
	if err := purgeStores(ctx, r); err != nil {
		return err
	}
	if err := checkPurged(ctx, r); err != nil {
		return err
	}
	return unmarkErasing(r)
}

// checkPurged lists the stored objects anew, and fails if an erased one is among them. It names the files of
// other programs, which may be copies.
func checkPurged(ctx context.Context, r *plumbing.Repository) error {
	r.Store.Forget()
	erasures := r.Erasures()
	err := r.Store.Each(ctx, func(o store.Info) error {
		if erasures.Resolve(o.Hash) != o.Hash {
			return hint.With(fmt.Errorf("the erased object %s is still on the disk: %w", o.Hash.Short(), syscall.EIO), "run aergo gc to try again")
		}
		return nil
	})
	if err != nil {
		return err
	}
	return inventory.Walk(crypt.Stored(r.FS), inventory.Local, func(name string, _ fs.FileInfo) error {
		if inventory.Of(name).Has(inventory.Foreign) {
			r.Opts.Note(fmt.Sprintf("%q in the repository's folder was not made by aergo, so nothing was erased from it", name))
		}
		return nil
	})
}

// Finish takes the repository's locks and calls [Purge], which removes the objects that erasures have
// replaced. The caller must hold no lock.
func Finish(ctx context.Context, r *plumbing.Repository, keep ...object.Hash) error {
	unlock, err := AcquireAll(ctx, r)
	if err != nil {
		return err
	}
	defer unlock()
	return Purge(ctx, r, keep...)
}

// purgeStores makes object stores, a git remote or a site let go of the files that have been removed from the
// repository and its volumes.
func purgeStores(ctx context.Context, r *plumbing.Repository) error {
	volumes, err := blobstore.Open(r)
	if err != nil {
		return err
	}
	hasPurged := false
	for _, files := range append(volumes.Folders(), r.FS) {
		folder, ok := crypt.Stored(files).(interface{ Purge(context.Context) error })
		if !ok {
			continue
		}
		if err := folder.Purge(ctx); err != nil {
			return err
		}
		hasPurged = true
	}
	if hasPurged {
		r.Opts.Note("the remote no longer offers the erased values, but its host may keep copies; ask its operator to remove them")
	}
	return nil
}
