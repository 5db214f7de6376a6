// Package approval holds the blocks of a protected branch to its rule: each is a merge that enough people
// have approved, or changes nothing. consensus/directory/DIRECTORY.md specifies it, under "Protected
// branches".
//
// The package refuses to know proposals: a block carries all that its verifier needs.
package approval

import (
	"fmt"

	"aergo/repo/key"
	"aergo/repo/object"
)

// Domain is what approvals are signed for.
const Domain key.Domain = "aergo/approval/v1"

// MaxCarried bounds the approvals of one merge.
const MaxCarried = 64

// Approval is somebody's signature under one head, for one branch. Neither is part of it: the block states
// them.
type Approval struct {
	Key       key.Public
	Signature key.Signature
}

// Subject is what is approved.
type Subject struct {
	Lineage object.Hash
	Branch  object.Hash // id of the branch that takes the merge
	Head    object.Hash // that it merges
}

func (s Subject) id() object.Hash {
	return object.Sum(object.AppendHash(object.AppendHash(object.AppendArray(nil, 2), s.Branch), s.Head))
}

// Sign approves.
func (s Subject) Sign(by key.Private) Approval {
	return Approval{by.Public(), by.Sign(Domain, s.Lineage, s.id())}
}

// Verify returns an error that wraps key.ErrBadSignature unless the approval is one of the subject.
func (s Subject) Verify(keys *key.Cache, a Approval) error {
	return keys.Verify(a.Key, Domain, s.Lineage, s.id(), a.Signature)
}

// Extensions returns what the order of a merge carries of its approvals, nothing if it has none.
func Extensions(all []Approval) []object.Extension {
	if len(all) == 0 {
		return nil
	}

	data := object.AppendArray(nil, len(all))
	for i := range all {
		data = object.AppendBytes(object.AppendBytes(object.AppendArray(data, 2), all[i].Key[:]), all[i].Signature[:])
	}
	return []object.Extension{{ID: object.ExtensionApprovals, Data: data}}
}

// Of returns the approvals that an order carries, which are not verified. The error wraps
// object.ErrMalformed.
func Of(o *object.Order) ([]Approval, error) {
	data, has := object.FindExtension(o.Extensions, object.ExtensionApprovals)
	if !has {
		return nil, nil
	}

	r := object.NewReader(data)
	all := make([]Approval, r.Array(MaxCarried))
	for i := range all {
		a := &all[i]
		r.ArrayOf(2)
		a.Key = key.Public(r.Hash())
		if n := copy(a.Signature[:], r.Bytes(len(a.Signature))); n != len(a.Signature) {
			r.Fail("a signature of %d bytes", n)
		}
	}
	if err := r.End(); err != nil {
		return nil, fmt.Errorf("approvals: %w", err)
	}
	return all, nil
}
