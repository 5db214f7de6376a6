package ldap

import (
	"context"
	"errors"
	"fmt"

	client "github.com/go-ldap/ldap/v3"

	"aergo/internal/hint"
)

// ErrSearch is wrapped if a filter is invalid, or matches too many entries.
var ErrSearch = hint.With(errors.New("the LDAP server refused the search"),
	"check the base, the filter and the rights of the bind account in the LDAP settings")

// Escape escapes text for use as a value in a filter.
func Escape(text string) string { return client.EscapeFilter(text) }

// IsFilter reports whether text is a valid LDAP filter.
func IsFilter(text string) bool {
	_, err := client.CompileFilter(text)
	return err == nil
}

// Find returns the entries that match filter, each with its "dn" and the requested attributes. The error
// wraps ErrSearch if there are more than limit.
func (s Server) Find(ctx context.Context, filter string, attributes []string, limit int) ([]map[string][]string, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	conn, err := s.connect(ctx)
	if err != nil {
		return nil, err
	}
	defer func() { _ = conn.Close() }()
	if err := s.bindSearcher(conn); err != nil {
		return nil, err
	}

	found, err := conn.Search(&client.SearchRequest{
		BaseDN: s.Base, Scope: client.ScopeWholeSubtree, SizeLimit: limit, EnforceSizeLimit: true, Filter: filter, Attributes: attributes,
	})
	if errors.Is(err, client.ErrSizeLimitExceeded) || client.IsErrorAnyOf(err, client.LDAPResultSizeLimitExceeded, client.ErrorFilterCompile) {
		return nil, fmt.Errorf("%w: %w", ErrSearch, err)
	}
	if err != nil {
		return nil, fmt.Errorf("search below %s: %w", s.Base, err)
	}

	entries := make([]map[string][]string, len(found.Entries))
	for i, e := range found.Entries {
		entries[i] = map[string][]string{"dn": {e.DN}}
		for _, name := range attributes {
			entries[i][name] = e.GetEqualFoldAttributeValues(name)
		}
	}
	return entries, nil
}
