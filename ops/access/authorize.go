package access

import (
	"cmp"
	"fmt"

	"aergo/consensus/directory"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/repo/ref"
)

// ErrNotPermitted is wrapped by every refusal.
var ErrNotPermitted = problem.New("repo.not-permitted", "not permitted")

var errNoCaller = fmt.Errorf("%w: the request names no caller", ErrNotPermitted)

// Action is something that needs a right.
type Action uint8

// The actions. Read and Sign concern the whole repository, and the others a branch.
const (
	Read       Action = iota + 1
	Sign              // be the author of changes
	Propose           // ask for a merge into the branch
	Push              // change, create, rename or delete the branch, or create a tag of its name
	Write             // like Push, but it does not help that the branch is the actor's own
	Discard           // delete the branch with commits that no other branch has
	Administer        // change the Directory, erase, or delete the repository
)

// AllBranches asks for a right on every branch, or on the repository.
const AllBranches ref.Name = directory.AnyBranch

// Authorize returns nil if the Directory d lets an actor perform an action on a branch. now returns the time
// in Unix milliseconds.
func Authorize(d *directory.Directory, who Actor, action Action, on ref.Name, now func() uint64) error {
	switch who.kind {
	case localUser:
		return nil
	case nobody, host:
		return errNoCaller
	}

	if action == Sign { // most commits need no clock for this
		if err := d.MayAct(who.key, cmp.Or(who.name, fmt.Sprintf("key %x", who.key[:4])), now); err != nil {
			return fmt.Errorf("%w: %w", ErrNotPermitted, err)
		}
		return nil
	}

	req := request{d, who.key, action, string(on), now()}
	switch action {
	case Read:
		return req.allowIf(d.MayRead(req.key, req.at), directory.Read)
	case Propose:
		return req.require(directory.Propose)
	case Push:
		return req.allowIf(d.MayPush(req.key, req.branch, req.at), directory.Write)
	case Write:
		return req.require(directory.Write)
	case Discard:
		if req.isOwnBranch() {
			return req.require(directory.Propose)
		}
		return req.require(directory.Admin)
	case Administer:
		return req.require(directory.Admin)
	}
	return fmt.Errorf("%w: unknown action %d", ErrNotPermitted, action)
}

// Allows reports whether [Authorize] lets the holder of a key perform an action at a time.
func Allows(d *directory.Directory, k directory.Key, action Action, on ref.Name, atMillis uint64) bool {
	return Authorize(d, HolderOf(k), action, on, func() uint64 { return atMillis }) == nil
}

// request asks for the rights of a key on a branch at a time.
type request struct {
	directory *directory.Directory
	key       directory.Key
	action    Action
	branch    string
	at        uint64
}

func (r request) permission() directory.Permission {
	return r.directory.Permission(r.key, r.branch, r.at)
}

func (r request) isOwnBranch() bool {
	who := r.directory.Holder(r.key, r.at)
	return who != nil && who.OwnBranch(r.branch)
}

func (r request) require(needed directory.Permission) error {
	return r.allowIf(r.permission() >= needed, needed)
}

// allowIf returns nil if isAllowed is set, and otherwise says how to get the needed permission.
func (r request) allowIf(isAllowed bool, needed directory.Permission) error {
	if isAllowed {
		return nil
	}
	refusal := ErrNotPermitted
	if r.branch != directory.AnyBranch {
		refusal = fmt.Errorf("branch %s: %w", r.branch, refusal)
	}

	grant := "ask an administrator to run aergo directory grant NAME " + needed.String()
	who, has := r.directory.Holder(r.key, r.at), r.permission()
	switch {
	case r.directory.KeyState(r.key) == directory.Rotated:
		return hint.With(fmt.Errorf("%w: key %x has been replaced by another key", refusal, r.key[:4]),
			"set AERGO_IDENTITY to the identity that has the new key")
	case r.action == Discard && needed == directory.Admin:
		return hint.With(fmt.Errorf("%w: only an administrator may delete another person's unmerged commits", refusal),
			"merge the branch and run aergo push --delete, or ask an administrator")
	case who == nil:
		return hint.With(fmt.Errorf("%w: key %x has no %s access", refusal, r.key[:4], needed),
			grant+", after adding you with aergo directory add NAME --key KEY; aergo directory key prints your key")
	case has == directory.Propose && r.action == Push:
		return hint.With(
			fmt.Errorf("%w: %s needs write access; the propose permission covers only branch %[2]s and branches that begin with %[2]s+", refusal, who.Name),
			"commit on such a branch, and run aergo propose")
	}
	return hint.With(fmt.Errorf("%w: %s has %s access, but needs %s access", refusal, who.Name, has, needed), grant)
}
