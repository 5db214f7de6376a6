package directory

import (
	"fmt"
	"slices"
	"strings"

	"aergo/internal/lists"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// TableProtections is the table of protected branches.
const TableProtections = "protections"

// The fields that only the table of protections has.
const (
	fieldID        = "id"
	fieldHead      = "head"
	fieldApprovals = "approvals"
	fieldFrom      = "from"
)

// Limits of protections.
const (
	MaxApprovals   = 16 // approvals that a branch can require, and subjects that it can name
	maxProtections = 1024
	maxBranchBytes = 100
)

// Protection is the rule that a branch accepts only merges that people have approved. Package branch/approval
// enforces it on blocks.
type Protection struct {
	Branch    string      // the branch's name
	ID        object.Hash // the branch's ID, by which blocks refer to it
	Head      object.Hash // the branch's head when the rule was set
	Approvals uint64      // number of approvals required; in a Change, 0 lifts the protection
	From      []string    // identities and roles that must each approve, named as in grants, ascending
	// Statuses must have passed, too. A Directory does not store them; package proposal fills them in.
	Statuses []string `json:",omitempty"`
}

// Equal reports whether two protections are equal in all fields. It is false if either is nil.
func (p *Protection) Equal(q *Protection) bool {
	return p != nil && q != nil && p.Branch == q.Branch && p.ID == q.ID && p.Head == q.Head &&
		p.Approvals == q.Approvals && slices.Equal(p.From, q.From)
}

// Protections returns the protections of all branches, sorted by branch name. The caller must not modify
// them.
func (v *View) Protections() []*Protection { return v.protections }

// ProtectionOf returns the protection of the branch with the given ID, or nil if there is none. A clone does
// not inherit the protections of its source.
func (v *View) ProtectionOf(branch object.Hash) *Protection {
	return lists.First(v.protections, func(p *Protection) bool { return p.ID == branch })
}

// brokenRule describes the rule that p breaks, or returns "" if p is valid.
func (p *Protection) brokenRule() string {
	switch {
	case p.Branch == "" || len(p.Branch) > maxBranchBytes || p.ID.IsZero() || p.Head.IsZero():
		return "it needs the branch's name, ID and head"
	case p.Approvals == 0 || p.Approvals > MaxApprovals:
		return fmt.Sprintf("the number of approvals must be 1 to %d", MaxApprovals)
	case len(p.From) > MaxApprovals:
		return fmt.Sprintf("it names more than %d people and teams", MaxApprovals)
	}
	for _, subject := range p.From {
		if CheckIdentity(strings.TrimPrefix(subject, RolePrefix)) != nil {
			return fmt.Sprintf("%q is not a valid name of a person or team", subject)
		}
	}
	return ""
}

func (v *View) readProtectionRow(comps []rowkey.Component, r row) error {
	name, err := textKey(comps, 1)
	if err != nil {
		return err
	}

	f := r.fields()
	p := &Protection{Branch: name[0], ID: f.hash(fieldID), Head: f.hash(fieldHead), Approvals: f.uint(fieldApprovals), From: f.list(fieldFrom)}
	if err := f.end(); err != nil {
		return fmt.Errorf("branch %q: %w", p.Branch, err)
	}

	switch rule := p.brokenRule(); {
	case rule != "":
		return fmt.Errorf("branch %q: %s", p.Branch, rule)
	case len(v.protections) >= maxProtections:
		return fmt.Errorf("more than %d protected branches", maxProtections)
	case v.ProtectionOf(p.ID) != nil:
		return fmt.Errorf("branch %q: another branch has the same ID", p.Branch)
	}
	v.protections = append(v.protections, p) // rows are read in the order of their keys
	return nil
}

func (a *specBuilder) protect(p Protection) ([]table.Spec, error) {
	row := table.Spec{Code: table.Del, Table: TableProtections, Key: []rowkey.Component{rowkey.Text(p.Branch)}}
	current := a.ProtectionOf(p.ID)
	if p.Approvals == 0 && len(p.From) == 0 {
		if current == nil {
			return nil, nil
		}
		return []table.Spec{row}, nil
	}

	p.From = slices.Compact(slices.Sorted(slices.Values(p.From)))
	if rule := p.brokenRule(); rule != "" {
		return nil, fmt.Errorf("branch %s: %w: %s", p.Branch, ErrBadChange, rule)
	}
	if current != nil && current.Approvals == p.Approvals && slices.Equal(current.From, p.From) {
		return nil, nil
	}
	// Reject unknown subjects: a mistyped name would lock the branch.
	for _, subject := range p.From {
		isKnown := func(i *Identity) bool { return i.matchesSubject(subject) }
		if subject != a.Owner.Name && !a.isInheriting && !slices.ContainsFunc(a.Identities(), isKnown) {
			return nil, fmt.Errorf("%q: %w", subject, ErrUnknown)
		}
	}

	row.Code, row.Fields = table.Replace, []value.Field{
		{Name: fieldID, Enc: value.AppendBytes(nil, p.ID[:])},
		{Name: fieldHead, Enc: value.AppendBytes(nil, p.Head[:])},
		{Name: fieldApprovals, Enc: value.AppendUint(nil, p.Approvals)},
	}
	if len(p.From) > 0 {
		row.Fields = append(row.Fields, value.Field{Name: fieldFrom, Enc: encodeTexts(p.From)})
	}
	return []table.Spec{row}, nil
}

// PersonOf returns the name of the present or former holder of a key in this Directory, or "" if the key is
// unknown. It does not search upstream.
func (d *Directory) PersonOf(k Key) string {
	if r := d.record(k); r != nil {
		return r.Identity
	}
	if k == d.Founder.Key {
		return d.Founder.Name
	}
	return ""
}

// Member returns the identity that holds k and may read the repository at the given time, or nil if there is
// none. The owner has an identity even without a row. A server is a member only in a network, where it
// represents its operator.
func (d *Directory) Member(k Key, atMillis uint64) *Identity {
	who := d.Holder(k, atMillis)
	switch {
	case k == d.Owner.Key && who == nil:
		return &Identity{Name: d.Owner.Name, Kind: Client, Key: k}
	case k == d.Owner.Key:
		return who
	case who == nil || who.Kind == Server && d.network == nil || !d.MayRead(k, atMillis):
		return nil
	}
	return who
}

// Among returns the elements of subjects that match the identity. Each element is written like the subject of
// a [Grant], such as an identity's name or a role.
func (i *Identity) Among(subjects []string) []string {
	return slices.DeleteFunc(slices.Clone(subjects), func(subject string) bool { return !i.matchesSubject(subject) })
}
