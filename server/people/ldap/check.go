package ldap

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"
	"time"

	client "github.com/go-ldap/ldap/v3"

	"aergo/server/people"
)

// Check looks up accounts by their IDs, and calls fn with the current state of each. For an account that is
// deleted, disabled or not matched by the filter, fn gets only the ID, and isGone is true. A server failure
// ends the check, and is never mistaken for a missing account.
func (s Server) Check(ctx context.Context, ids []string, fn func(a people.Account, isGone bool) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	conn, err := s.connect(ctx)
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }()
	conn.SetTimeout(timeout)
	if err := s.bindSearcher(conn); err != nil {
		return err
	}

	// If the search account has lost its rights, the server answers as if the directory were empty.
	wildcards := strings.NewReplacer("{name}", "*", "{dn}", "*")
	anybody := wildcards.Replace(s.Filter)
	if !findsAny(conn, s.Base, anybody) {
		return errors.New("the filter " + anybody + " finds nobody; check the search account's rights")
	}
	groupBase := cmp.Or(s.GroupBase, s.Base)
	seesGroups := s.GroupFilter == "" || findsAny(conn, s.Base, anyGroup) || findsAny(conn, groupBase, anyGroup) ||
		findsAny(conn, groupBase, wildcards.Replace(s.GroupFilter))

	namesakes := map[string][]string{}
	for _, id := range ids {
		person, err := s.findAccount(conn, anybody, id)
		if err != nil {
			return err
		}

		a := people.Account{ID: id, GroupsUnknown: true}
		if person != nil && seesGroups {
			a = s.accountOf(person)
			a.ID = id
			err = s.readGroups(conn, &a, person.DN, namesakes)
		}
		if err == nil {
			err = fn(a, person == nil)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func findsAny(conn *client.Conn, base, filter string) bool {
	found, _ := conn.Search(&client.SearchRequest{ // the size limit causes an error if several entries match
		BaseDN: base, Scope: client.ScopeWholeSubtree, SizeLimit: 1, Filter: filter, Attributes: []string{"1.1"},
	})
	return found != nil && len(found.Entries) > 0
}

// findAccount returns the entry of the account with the given ID, or nil if the account does not match filter
// or is disabled, expired or locked.
func (s Server) findAccount(conn *client.Conn, filter, id string) (*client.Entry, error) {
	stable := strings.TrimPrefix(id, AccountPrefix)
	if stamp, dn, ok := strings.Cut(stable, " "); ok && !strings.Contains(stamp, "=") {
		stable = dn
	}
	if strings.Contains(stable, "=") {
		s.Base = stable
	} else if guid, err := hex.DecodeString(stable); err == nil {
		filter = fmt.Sprintf("(&%s(|(entryUUID=%s)(objectGUID=%s)))", filter, stable, Escape(string(guid)))
	} else {
		filter = fmt.Sprintf("(&%s(entryUUID=%s))", filter, Escape(stable))
	}

	found, err := s.search(conn, filter, s.attributes()...)
	if s.Base == stable && client.IsErrorWithCode(errors.Unwrap(err), client.LDAPResultNoSuchObject) {
		return nil, nil
	}
	for _, person := range found {
		a := s.accountOf(person)
		if (a.ID == id || a.FormerID == id) && !hasEnded(person, time.Now()) && !isLockedOut(person) {
			return person, nil
		}
	}
	return nil, err
}
