// Package approval enforces the rules of protected branches: each block must be a merge that enough people
// have approved, or change nothing. consensus/directory/DIRECTORY.md specifies the rules, under "Protected
// branches".
//
// A block carries all the approvals that its verifier needs, so the package does not read proposals.
package approval

import (
	"fmt"

	"aergo/repo/key"
	"aergo/repo/object"
)

// Domain is the signature domain of approvals.
const Domain key.Domain = "aergo/approval/v1"

// MaxCarried is the maximum number of approvals that one merge may include.
const MaxCarried = 64

// Approval is a signature that approves merging one head into one branch. It contains neither: the block
// names them.
type Approval struct {
	Key       key.Public
	Signature key.Signature
}

// Subject identifies the merge that is being approved. An approval is a signature over it.
type Subject struct {
	Lineage object.Hash
	Branch  object.Hash // ID of the target branch
	Head    object.Hash // source head
}

func (s Subject) id() object.Hash {
	return object.Sum(object.AppendHash(object.AppendHash(object.AppendArray(nil, 2), s.Branch), s.Head))
}

// Sign returns an approval of s.
func (s Subject) Sign(by key.Private) Approval {
	return Approval{by.Public(), by.Sign(Domain, s.Lineage, s.id())}
}

// Verify returns an error that wraps key.ErrBadSignature unless a approves s.
func (s Subject) Verify(keys *key.Cache, a Approval) error {
	return keys.Verify(a.Key, Domain, s.Lineage, s.id(), a.Signature)
}

// Extensions encodes approvals as extensions of a merge order. It returns nil if there are none.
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
