package directory

import (
	"fmt"
	"slices"
	"strings"

	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// TableProtections is the table of protected branches.
const TableProtections = "protections"

// The fields that it alone has.
const (
	fieldID        = "id"
	fieldHead      = "head"
	fieldApprovals = "approvals"
	fieldFrom      = "from"
)

// Limits of protections.
const (
	MaxApprovals   = 16 // that a branch can ask for, and subjects that it can name
	maxProtections = 1024
	maxBranchBytes = 100
)

// Protection says that a branch takes nothing but merges which people have approved. Package branch/approval
// holds blocks to it.
type Protection struct {
	Branch    string      // its name
	ID        object.Hash // of the branch, which is what blocks state
	Head      object.Hash // where the branch stood when it got this rule
	Approvals uint64      // how many people have to approve; in a Change, 0 lifts the protection
	From      []string    // identities and roles, as grants name them, ascending: an approval has to come from each
}

// Equal reports whether two protections are the same row. nil equals none.
func (p *Protection) Equal(q *Protection) bool {
	return p != nil && q != nil && p.Branch == q.Branch && p.ID == q.ID && p.Head == q.Head &&
		p.Approvals == q.Approvals && slices.Equal(p.From, q.From)
}

// Protections returns those of all branches, by name. The caller must not change them.
func (v *View) Protections() []*Protection { return v.protections }

// ProtectionOf returns the protection of the branch with an id, and nil for none. A fork has none of its
// source's.
func (v *View) ProtectionOf(branch object.Hash) *Protection {
	for _, p := range v.protections {
		if p.ID == branch {
			return p
		}
	}
	return nil
}

// brokenRule returns the rule that a protection breaks, and an empty string for none.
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

func (v *View) protectionRow(comps []rowkey.Component, r row) error {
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
	now := a.ProtectionOf(p.ID)
	if p.Approvals == 0 && len(p.From) == 0 {
		if now == nil {
			return nil, nil
		}
		return []table.Spec{row}, nil
	}

	p.From = slices.Compact(slices.Sorted(slices.Values(p.From)))
	if rule := p.brokenRule(); rule != "" {
		return nil, fmt.Errorf("branch %s: %w: %s", p.Branch, ErrBadChange, rule)
	}
	if now != nil && now.Approvals == p.Approvals && slices.Equal(now.From, p.From) {
		return nil, nil
	}
	// A name that is mistyped would lock the branch.
	for _, subject := range p.From {
		isKnown := func(i *Identity) bool { return i.matchesSubject(subject) }
		if subject != a.Owner.Name && !slices.ContainsFunc(a.Identities(), isKnown) {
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

// PersonOf returns the name of the present or former holder of a key here, and an empty string for a
// stranger.
func (d *Directory) PersonOf(k Key) string {
	if r := d.keys[k]; r != nil {
		return r.Identity
	}
	if k == d.Founder.Key {
		return d.Founder.Name
	}
	return ""
}

// Member returns the identity that may read the repository with a key at a time, and nil for none. The owner
// has an identity even without a row. A server is a member only in a network, where it stands for who runs
// it.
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

// Among returns those of the subjects that include the identity.
func (i *Identity) Among(subjects []string) []string {
	return slices.DeleteFunc(slices.Clone(subjects), func(subject string) bool { return !i.matchesSubject(subject) })
}
