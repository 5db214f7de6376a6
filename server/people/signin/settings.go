package signin

import (
	"crypto/tls"
	"crypto/x509"
	"net/url"
	"path"
	"strings"
	"time"

	"aergo/internal/hint"
	"aergo/server/daemon/setting"
	"aergo/server/people"
	"aergo/server/people/ldap"
	"aergo/server/people/oidc"
)

// Anyone is the value of Config.Require that admits every account at the provider.
const Anyone = "anyone"

// Config says how people sign in. Settings describes each field.
type Config struct {
	URL      string
	Lasts    time.Duration
	Groups   []string
	Require  string
	CA       string
	Inviters string

	TokenDays int

	OIDC           oidc.Config
	OIDCSecretFile string

	LDAP             ldap.Server
	LDAPPasswordFile string
	LDAPCheck        time.Duration
}

func defaults() Config {
	return Config{
		Lasts: 12 * time.Hour, TokenDays: people.DefaultTokenDays, LDAPCheck: 5 * time.Minute,
		OIDC: oidc.Config{NameClaim: "preferred_username", GroupsClaim: "groups"},
		LDAP: ldap.Server{Filter: "(uid={name})", NameAttribute: "uid", GroupFilter: "(|(member={dn})(uniqueMember={dn})(memberUid={name}))"},
	}
}

// Settings implements service.Configurable.
func (c *Config) Settings() []setting.Setting {
	return []setting.Setting{
		{
			Name: "signin_url", Help: "the gateway's public `URL`, such as https://ledger.example.org (default: sign-in only from this machine)", Into: &c.URL,
		},
		{Name: "signin_lasts", Help: "end a session `DURATION` after its sign-in", Into: &c.Lasts},
		{
			Name: "signin_groups", Help: "turn the groups that match `PATTERN` into teams, or map one as GROUP=TEAM; may be repeated (default: all groups)", Into: &c.Groups,
		},
		{Name: "signin_require", Help: "let only members of `GROUP` sign in at a provider; anyone admits all its accounts", Into: &c.Require},
		{
			Name: "signin_inviters", Help: "let members of `TEAM` invite new people to their repositories (default: everyone, or with a provider aergo-admins)", Into: &c.Inviters,
		},
		{Name: "signin_ca", Help: "trust the certificates in `FILE`, not the system's, for OpenID Connect and LDAP", Into: &c.CA, IsPath: true},

		{Name: "oidc_issuer", Help: "let people sign in at the OpenID provider with `URL`", Into: &c.OIDC.Issuer},
		{Name: "oidc_client", Help: "use this client `ID` at the OpenID provider", Into: &c.OIDC.Client},
		{Name: "oidc_secret", Help: "read the client secret from `FILE`", Into: &c.OIDCSecretFile, IsPath: true},
		{Name: "oidc_name", Help: "take the name of a new person from `CLAIM`", Into: &c.OIDC.NameClaim},
		{Name: "oidc_groups", Help: "read a person's groups from `CLAIM`", Into: &c.OIDC.GroupsClaim},

		{
			Name: "ldap_url", Help: "let people sign in at the LDAP server with `URL`: ldaps://HOST, or ldap://HOST for StartTLS", Into: &c.LDAP.URL,
		},
		{Name: "ldap_base", Help: "search for people and groups below `DN`", Into: &c.LDAP.Base},
		{Name: "ldap_bind", Help: "search as `DN` (default: anonymously)", Into: &c.LDAP.Bind},
		{Name: "ldap_password", Help: "read the password for searching from `FILE`", Into: &c.LDAPPasswordFile, IsPath: true},
		{Name: "ldap_filter", Help: "find a person with `FILTER`, in which {name} is the login name", Into: &c.LDAP.Filter},
		{Name: "ldap_name", Help: "take the name of a new person from `ATTRIBUTE`", Into: &c.LDAP.NameAttribute},
		{Name: "ldap_groups", Help: "find the groups of a person by `FILTER`, with {dn} and {name}; empty for none", Into: &c.LDAP.GroupFilter},
		{Name: "ldap_group_base", Help: "search for groups only below `DN` (default: ldap_base)", Into: &c.LDAP.GroupBase},
		{Name: "ldap_check", Help: "look everyone's account and groups up again every `DURATION`; 0s for never", Into: &c.LDAPCheck},

		{Name: "token_days", Help: "refuse tokens that are older than `N` days; 0 for no limit", Into: &c.TokenDays},
	}
}

// Check implements service.Configurable.
func (c *Config) Check() error {
	at, isSafe := safeURL(c.URL)
	_, isSafeIssuer := safeURL(c.OIDC.Issuer)
	switch {
	case c.URL != "" && (!isSafe || strings.Trim(at.Path, "/") != ""):
		return setting.Invalidf("signin_url", "it must be https://HOST or https://HOST:PORT, without a path")
	case c.Inviters != "" && c.Inviters != people.Everyone && !people.IsTeamName(c.Inviters):
		return setting.Invalidf("signin_inviters", "it must be the name of a team, without the @")
	case c.TokenDays < 0 || c.TokenDays > 36500:
		return setting.Invalidf("token_days", "it must be 0 to 36500")
	case c.LDAPCheck != 0 && c.LDAPCheck < time.Second:
		return setting.Invalidf("ldap_check", "it must be at least a second, or 0s")
	case c.Lasts < time.Second:
		return setting.Invalidf("signin_lasts", "it must be at least a second")
	case c.OIDC.Issuer != "" && !isSafeIssuer:
		return setting.Invalidf("oidc_issuer", "it must begin with https://")
	case (c.OIDC.Issuer == "") != (c.OIDC.Client == ""):
		return setting.Invalidf("oidc_issuer", "it must be set together with oidc_client")
	case (c.LDAP.URL == "") != (c.LDAP.Base == ""):
		return setting.Invalidf("ldap_url", "it must be set together with ldap_base")
	case (c.LDAP.Bind == "") != (c.LDAPPasswordFile == ""):
		return setting.Invalidf("ldap_bind", "it must be set together with ldap_password")
	}

	for _, rule := range c.Groups {
		if _, team, maps := cutRule(rule); maps && !people.IsTeamName(team) {
			return setting.Invalidf("signin_groups", "%q is not a valid team name", team)
		} else if _, err := path.Match(rule, ""); !maps && err != nil {
			return setting.Invalidf("signin_groups", "%q is not a valid pattern", rule)
		}
	}
	if err := c.checkLDAP(); err != nil {
		return err
	}
	if c.hasProvider() && c.Require == "" {
		return hint.With(setting.Invalidf("signin_require", "it must be set together with oidc_issuer or ldap_url"),
			"name the group that may sign in, or write anyone to admit every account at the provider")
	}
	return nil
}

func (c *Config) checkLDAP() error {
	if c.LDAP.URL == "" {
		return nil
	}
	if err := ldap.CheckURL(c.LDAP.URL); err != nil {
		return setting.Invalidf("ldap_url", "%v", err)
	}
	if err := ldap.CheckFilter(c.LDAP.Filter); err != nil {
		return setting.Invalidf("ldap_filter", "%v", err)
	}
	if err := ldap.CheckFilter(c.LDAP.GroupFilter); err != nil && c.LDAP.GroupFilter != "" {
		return setting.Invalidf("ldap_groups", "%v", err)
	}
	return nil
}

func safeURL(typed string) (*url.URL, bool) {
	u, err := url.Parse(typed)
	return u, err == nil && oidc.IsSafe(u) && u.User == nil && u.RawQuery == "" && u.Fragment == ""
}

// readFiles reads the secrets and certificates that the settings name.
func (c *Config) readFiles() (err error) {
	if c.OIDC.Secret, err = setting.ReadSecret("oidc_secret", c.OIDCSecretFile); err != nil {
		return err
	}
	if c.LDAP.Password, err = setting.ReadSecret("ldap_password", c.LDAPPasswordFile); err != nil {
		return err
	}

	certificates, err := setting.ReadSecret("signin_ca", c.CA)
	if err != nil || certificates == "" {
		return err
	}
	trusted := x509.NewCertPool()
	if !trusted.AppendCertsFromPEM([]byte(certificates)) {
		return setting.Invalidf("signin_ca", "%s contains no PEM certificate", c.CA)
	}
	c.OIDC.TLS = &tls.Config{RootCAs: trusted, MinVersion: tls.VersionTLS12}
	c.LDAP.TLS = c.OIDC.TLS
	return nil
}

// cutRule splits a rule of the form GROUP=TEAM at the last "=", since only group names may contain one. maps
// is false for a rule without "=".
func cutRule(rule string) (group, team string, maps bool) { return strings.CutLast(rule, "=") }

// teamsOf maps groups to teams. A group whose name is not a valid team name is skipped rather than sanitized,
// since two groups could otherwise map to one team.
func (c *Config) teamsOf(groups []string) (teams []string) {
	for _, g := range groups {
		plain := strings.TrimPrefix(g, "/") // Keycloak prefixes top-level groups with a slash
		if len(c.Groups) == 0 && people.IsTeamName(plain) {
			teams = append(teams, plain)
		}

		for _, rule := range c.Groups {
			group, team, maps := cutRule(rule)
			matches, _ := path.Match(rule, plain)
			switch {
			case maps && (group == g || group == plain):
				teams = append(teams, team)
			case !maps && matches && people.IsTeamName(plain):
				teams = append(teams, plain)
			}
		}
	}
	return teams
}
