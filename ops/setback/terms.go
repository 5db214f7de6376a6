package setback

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"aergo/branch/approval"
	"aergo/consensus/directory"
	"aergo/internal/lists"
	"aergo/ops/admin"
	"aergo/ops/exchange"
)

// A matter is one thing that an administrator decides, such as the permission of a grant.
type matter struct {
	kind   kind
	name   string // of an identity, of the subject of a grant, or of a protected branch
	detail string // a role, or the branches of a grant
	key    directory.Key
}

type kind uint8

// The kinds before aboutGrant are about an identity.
const (
	aboutKey kind = iota
	aboutRole
	aboutValidity
	aboutGrant
	aboutProtection
)

// terms holds what a Directory says on each matter, in words. It lacks those on which that is silent.
type terms map[matter]string

func (s *Setback) termsOf(d *directory.Directory) terms {
	t := terms{}
	for _, k := range d.KeyRecords() {
		t[matter{kind: aboutKey, name: k.Identity, key: k.Key}] = string(k.State)
	}
	for _, who := range d.Identities() {
		for _, role := range who.Roles {
			t[matter{kind: aboutRole, name: who.Name, detail: role}] = "member"
		}
		if limits := describeValidity(who); limits != "" {
			t[matter{kind: aboutValidity, name: who.Name}] = limits
		}
	}
	for _, g := range d.Grants() {
		for _, subject := range s.subjectsOf(d, g) {
			m := matter{kind: aboutGrant, name: subject, detail: g.Pattern}
			t[m] = max(g.May, permissionOf(t[m])).String()
		}
	}
	for _, rule := range d.Protections() {
		t[matter{kind: aboutProtection, name: rule.Branch}] = describeRule(rule)
	}
	return t
}

// subjectsOf returns the subjects under which the remote has a grant of d.
func (s *Setback) subjectsOf(d *directory.Directory, g directory.Grant) (names []string) {
	role, isRole := strings.CutPrefix(g.Subject, directory.RolePrefix)
	if !isRole || !slices.Contains(s.byName, role) {
		return []string{g.Subject}
	}
	for _, who := range d.Identities() {
		if slices.Contains(who.Roles, role) {
			names = append(names, who.Name)
		}
	}
	return names
}

// findDissolvedRoles returns the roles that have grants in old, and none in its successor now. A host that
// has a team of that name gives the grants to the members instead.
func findDissolvedRoles(old, now *directory.Directory) (roles []string) {
	if old.Genesis == now.Genesis {
		return nil
	}
	kept := now.Grants()
	for _, g := range old.Grants() {
		role, isRole := strings.CutPrefix(g.Subject, directory.RolePrefix)
		if isRole && !slices.ContainsFunc(kept, func(k directory.Grant) bool { return k.Subject == g.Subject }) {
			roles = append(roles, role)
		}
	}
	return roles
}

// differences returns the matters on which t and other differ, in a fixed order.
func (t terms) differences(other terms) (all []matter) {
	for m, text := range t {
		if other[m] != text {
			all = append(all, m)
		}
	}
	for m := range other {
		if t[m] == "" {
			all = append(all, m)
		}
	}
	slices.SortFunc(all, func(a, b matter) int {
		return cmp.Or(cmp.Compare(a.kind, b.kind), cmp.Compare(a.name, b.name), cmp.Compare(a.detail, b.detail),
			bytes.Compare(a.key[:], b.key[:]))
	})
	return all
}

func permissionOf(term string) directory.Permission {
	may, _ := directory.ParsePermission(term) // None for no term
	return may
}

// ruleOf returns the protection of the branch with a name, or nil. A branch that is pushed anew has another
// ID.
func ruleOf(d *directory.Directory, name string) *directory.Protection {
	rules := d.Protections()
	return lists.First(rules, func(p *directory.Protection) bool { return p.Branch == name })
}

func describeRule(rule *directory.Protection) string {
	if rule == nil {
		return ""
	}
	return approval.DescribeRule(rule)
}

func describeValidity(who *directory.Identity) string {
	text := ""
	if who.Since != 0 {
		text += " from " + exchange.TimeOf(who.Since).Format(time.RFC3339)
	}
	if who.Until != 0 {
		text += " until " + exchange.TimeOf(who.Until).Format(time.RFC3339)
	}
	return text
}

// describe says what s.Seen has decided on a matter.
func (s *Setback) describe(m matter) string {
	term, name := s.wanted[m], strings.Replace(m.name, directory.RolePrefix, "@", 1)
	switch {
	case m.kind == aboutKey && s.Seen.Identity(m.name).Key == directory.Key{}:
		return name + " is removed"
	case m.kind < aboutGrant && s.Now.Identity(m.name) == nil && m.name != s.Now.Owner.Name:
		return name + " is added"
	case m.kind == aboutKey && term == string(directory.Current):
		return fmt.Sprintf("%s has the key %x", name, m.key[:4])
	case m.kind == aboutKey:
		return fmt.Sprintf("%s no longer has the key %x", name, m.key[:4])
	case m.kind == aboutRole && term == "":
		return name + " is no longer in @" + m.detail
	case m.kind == aboutRole:
		return name + " is in @" + m.detail
	case m.kind == aboutValidity:
		return name + " has access" + cmp.Or(term, " at any time")
	case m.kind == aboutProtection && term == "":
		return m.name + " is no longer protected"
	case m.kind == aboutProtection:
		return m.name + " needs " + term
	}

	text := name + " may " + term
	if term == "" {
		text = name + " has no grant"
	}
	if m.detail != admin.EveryBranch {
		text += " on " + m.detail
	}
	return text
}
