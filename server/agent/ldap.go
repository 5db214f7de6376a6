package agent

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"aergo/server/people/ldap"
)

// maxEntries is the maximum number of entries that a search may return.
const maxEntries = 500

// ldapAction searches an LDAP server, or signs people in against it.
type ldapAction struct {
	URL, Bind, Password string
	Base, Filter        string
	Attributes          []string
	Name, Groups        string // used only for sign-in

	server  ldap.Server
	filter  pattern
	guesses ldap.GuessLimiter
}

func (d *ldapAction) configureServer(s *Settings) error {
	if err := ldap.CheckURL(d.URL); err != nil {
		return fmt.Errorf("ldap.url: %w", err)
	}
	if d.Base == "" || (d.Bind == "") != (d.Password == "") {
		return errors.New("ldap needs a base, and a password if bind is set")
	}

	password, err := s.secret("ldap.password", d.Password)
	d.server = ldap.Server{URL: d.URL, Bind: d.Bind, Password: password, Base: d.Base, TLS: s.tls}
	return err
}

func (d *ldapAction) configureSignIn(s *Settings) (source string, err error) {
	if err := d.configureServer(s); err != nil {
		return "", err
	}
	d.server.NameAttribute, d.server.GroupFilter = cmp.Or(d.Name, "uid"), d.Groups
	d.server.Filter = cmp.Or(d.Filter, "("+d.server.NameAttribute+"={name})")

	if err := ldap.CheckFilter(d.server.Filter); err != nil {
		return "", fmt.Errorf("ldap.filter: %w", err)
	}
	if err := ldap.CheckFilter(d.Groups); err != nil && d.Groups != "" {
		return "", fmt.Errorf("ldap.groups: %w", err)
	}
	if d.Attributes != nil {
		return "", errors.New("ldap.attributes cannot be used with signin; remove it from this job")
	}
	return d.URL, nil
}

func (d *ldapAction) configure(s *Settings, j *jobSettings) (source string, err error) {
	if err := d.configureServer(s); err != nil {
		return "", err
	}
	if d.filter, err = j.parseSetting("ldap.filter", d.Filter, nil); err != nil {
		return "", err
	}

	isUnfit := func(name string) bool {
		name = strings.ToLower(name)
		return strings.ContainsAny(name, "*+") || strings.HasSuffix(name, "password") || strings.HasSuffix(name, "pwd")
	}
	switch {
	case !ldap.IsFilter(d.filter.withPlaceholder("x")):
		return "", errors.New("ldap.filter must be an LDAP filter, such as (uid={name})")
	case len(d.Attributes) == 0 || slices.ContainsFunc(d.Attributes, isUnfit):
		return "", errors.New("ldap.attributes must list the attributes to read, and must not include passwords")
	case d.Name != "" || d.Groups != "":
		return "", errors.New("ldap.name and ldap.groups need a job with signin; set signin = true, or remove them")
	}
	return d.URL, nil
}

// act searches the LDAP directory, and returns the list of entries that it finds. Each attribute of an entry
// is null, a single value, or a list of values.
func (d *ldapAction) act(ctx context.Context, t task) (any, error) {
	filter, err := d.filter.fill(t.values, ldap.Escape)
	if err != nil {
		return nil, err
	}
	const maxFilterBytes = 16 << 10 // servers drop the connection on a long filter, which looks like an outage
	if len(filter) > maxFilterBytes {
		return nil, failf("the filter has more than %d bytes", maxFilterBytes)
	}

	found, err := d.server.Find(ctx, filter, d.Attributes, maxEntries)
	if errors.Is(err, ldap.ErrSearch) {
		return nil, &failure{"the directory refuses this search, or finds too much", err}
	}

	entries := make([]any, len(found))
	for i, attributes := range found {
		entry := map[string]any{}
		for name, texts := range attributes {
			switch list := listOf(texts); len(list) {
			case 0:
				entry[name] = nil
			case 1:
				entry[name] = list[0]
			default:
				entry[name] = list
			}
		}
		entries[i] = entry
	}
	return entries, err
}

// listOf converts texts to a JSON list. A text that is not valid UTF-8 is hex-encoded.
func listOf(texts []string) []any {
	list := make([]any, len(texts))
	for i, text := range texts {
		list[i] = text
		if !utf8.ValidString(text) {
			list[i] = hex.EncodeToString([]byte(text))
		}
	}
	return list
}
