package ldap

import (
	"cmp"
	"slices"

	client "github.com/go-ldap/ldap/v3"

	"aergo/server/people"
)

// anyGroup is a filter that matches all groups, including empty ones.
const anyGroup = "(|(member=*)(uniqueMember=*)(memberUid=*)(objectClass=group)(objectClass=posixGroup)" +
	"(objectClass=groupOfNames)(objectClass=groupOfUniqueNames)(objectClass=groupOfMembers))"

// readGroups fills in the groups of an account. Group names are unique only within a folder of the directory,
// so a name counts only if the account is in every group with that name. namesakes caches the DNs of all
// groups by name.
func (s Server) readGroups(conn *client.Conn, a *people.Account, dn string, namesakes map[string][]string) error {
	if s.GroupFilter == "" {
		return nil
	}
	s.Base = cmp.Or(s.GroupBase, s.Base)
	found, err := s.search(conn, fillFilter(s.GroupFilter, a.Name, dn), "cn")
	if err != nil {
		return err
	}
	for _, group := range found {
		a.MemberOf = append(a.MemberOf, group.DN)
	}

	for _, group := range found {
		name := group.GetEqualFoldAttributeValue("cn")
		if namesakes[name] == nil {
			all, err := s.search(conn, "(&(cn="+Escape(name)+")"+anyGroup+")", "cn")
			if err != nil {
				return err
			}
			for _, other := range all {
				namesakes[name] = append(namesakes[name], other.DN)
			}
		}

		if slices.ContainsFunc(namesakes[name], func(other string) bool { return !slices.Contains(a.MemberOf, other) }) {
			a.Ambiguous = append(a.Ambiguous, name)
		} else {
			a.Groups = append(a.Groups, name)
		}
	}
	return nil
}

// HasDN reports whether dn is in list, ignoring case and spaces.
func HasDN(list []string, dn string) bool {
	want, err := client.ParseDN(dn)
	return err == nil && slices.ContainsFunc(list, func(each string) bool {
		got, err := client.ParseDN(each)
		return err == nil && got.EqualFold(want)
	})
}
