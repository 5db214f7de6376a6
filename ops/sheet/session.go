package sheet

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"aergo/branch"
	"aergo/ops/display"
	"aergo/ops/draft"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/object"
	"aergo/repo/personname"
	"aergo/repo/ref"
	"aergo/repo/state"
)

// Limits on the size of a draft, and on a window: the range of rows that one request returns.
const (
	MaxCells     = 20_000   // cells in a draft; a deleted row counts as one
	MaxBytes     = 3 << 20  // size of a draft; keeps its commit below mempool.MaxSubmissionBytes
	MaxCellBytes = 32 << 10 // size of an edited text
	MaxRows      = 1000     // rows in a window
)

// Viewer identifies the user of a Session and the branch that it shows.
type Viewer struct {
	Branch ref.Name
	// At, if not zero, is a block to show instead of the head of Branch. Who must then be zero, since an old
	// block has no drafts.
	At object.Hash
	// Who is the user, who has a draft and sees the drafts of other users. The zero identity sees only
	// committed rows.
	Who object.Identity
	// SeesOnlyOwn hides the drafts of other users, for a user who may no longer edit.
	SeesOnlyOwn bool
	// Local makes the sheet show the uncommitted transactions that were made on the command line, as one more
	// draft.
	Local bool
	// MayRemoveKeys is set if the user may change columns. A guessed key then gives way to a repeated or an
	// empty value; see Session.DisprovedKeys.
	MayRemoveKeys bool
}

// Session is one user's snapshot of a branch. It serves one request, and is not safe for concurrent use.
type Session struct {
	Viewer
	ShowName func(identity string) string // returns the name to show for an author; a caller may replace it

	r        *plumbing.Repository
	folder   draft.Folder
	cache    *Cache
	branchID object.Hash
	ledger   *branch.Ledger
	head     branch.Block
	schemas  *query.Schemas // at head
	reader   *query.Reader
	grids    map[string]*grid
	states   map[object.Hash]state.Tree // by block: the states in which authors saw rows

	resultsWait time.Duration // replaces the constant, unless it is zero
}

// Open returns a session at the head of a branch.
func Open(ctx context.Context, r *plumbing.Repository, cache *Cache, viewer Viewer) (*Session, error) {
	d := &Session{Viewer: viewer, r: r, folder: draft.Of(r), cache: cache, reader: query.NewReader(r), states: map[object.Hash]state.Tree{}}
	d.ShowName = personname.Show
	return d, d.refresh(ctx)
}

// refresh moves the session to the present head of its branch.
func (d *Session) refresh(ctx context.Context) error {
	b, err := d.r.Refs.Branch(ctx, d.Branch)
	if err != nil {
		return err
	}
	if d.ledger, err = d.r.Ledger(ctx); err != nil {
		return err
	}

	d.branchID, d.grids = b.ID, map[string]*grid{}
	if d.head, err = d.ledger.Block(ctx, cmp.Or(d.At, b.Head)); err != nil {
		return err
	}
	d.schemas = query.Snapshot{Ledger: d.ledger, Tree: d.ledger.State(d.head)}.Schemas(ctx)
	return nil
}

// IsReserved reports whether a table is internal to aergo, and so cannot be edited in a sheet.
func IsReserved(table string) bool { return display.IsInternal(table) }

// userError is an error worded for the user of a sheet. It wraps an error that internal/problem knows.
type userError struct {
	kind          error
	message, hint string
}

func (e userError) Error() string { return e.message }
func (e userError) Unwrap() error { return e.kind }

// Hint returns a suggestion for the user.
func (e userError) Hint() string { return e.hint }

func userErrorf(hint, format string, args ...any) error {
	return userError{edit.ErrRefused, fmt.Sprintf(format, args...), hint}
}

// errStopWalk ends a walk early.
var errStopWalk = errors.New("enough")
