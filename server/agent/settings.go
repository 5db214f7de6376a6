package agent

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/BurntSushi/toml"

	"aergo/internal/lists"
	"aergo/internal/problem"
	"aergo/repo/ref"
)

const (
	defaultGiveUp = 24 * time.Hour
	// minSecretBytes is the minimum length of a secret that redact removes. Shorter secrets would match
	// everywhere.
	minSecretBytes = 8
)

// Settings holds the contents of an agent's configuration file. docs/operating/outside-data.md and
// contrib/agent.toml describe them.
type Settings struct {
	Identity      string
	Remote        *string
	Branch        string // empty for the main branch
	Confirmations uint64
	Delay         time.Duration
	State         string // made absolute by Read
	CA            string
	Listen, URL   string
	Job           map[string]*jobSettings

	file    string
	getenv  func(name string) string
	jobs    []*jobSettings // in file order
	tls     *tls.Config    // nil uses the system's root certificates
	secrets []string
}

// jobSettings configures a job: one trigger, at most one action, and the calls that report to the ledger.
type jobSettings struct {
	On     string
	When   map[string]any
	After  string
	Every  time.Duration
	Missed string
	SignIn bool

	HTTP    *webRequest
	Webhook *webRequest
	Mail    *mailAction
	SQL     *sqlAction
	LDAP    *ldapAction
	OIDC    *oidcSource

	Source          string
	Answer, Failure string
	GiveUp          time.Duration `toml:"give_up"`

	name, contract, event string
	action                action // nil if the job only makes calls, or signs people in
	answer, failure       *call
	uses                  []placeholderUse
}

// placeholderUse records that a setting uses a placeholder.
type placeholderUse struct{ setting, name string }

// Read reads the configuration file at an absolute path, and the secrets that it names. It validates
// everything that can be validated without the ledger, and opens no connection.
func Read(file string, getenv func(name string) string) (*Settings, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}

	s := &Settings{file: file, getenv: getenv, State: strings.TrimSuffix(file, ".toml") + ".state"}
	if err := s.configure(string(text)); err != nil {
		return nil, s.invalidf(err)
	}
	return s, nil
}

// invalidf wraps err as a usage error about the configuration file, with secrets redacted.
func (s *Settings) invalidf(err error) error {
	return problem.Usagef("run aergo help agent to see the settings", "%s: %s", filepath.Base(s.file), s.redact(err.Error()))
}

func (s *Settings) configure(text string) error {
	known, err := toml.Decode(text, s)
	if err != nil {
		return errors.New(strings.TrimPrefix(err.Error(), "toml: "))
	}
	for _, key := range known.Undecoded() {
		if !slices.Contains(key[:len(key)-1], "body") {
			return fmt.Errorf("unknown setting %s", key)
		}
	}

	s.State = s.path(s.State)
	if _, err := ref.ParseName(s.Branch); err != nil && known.IsDefined("branch") {
		return fmt.Errorf("branch: %w", err)
	}
	if s.Delay != 0 && s.Delay < time.Second {
		return errors.New(`delay must be at least a second, such as "30s"`)
	}
	if err := s.readRootCAs(); err != nil {
		return fmt.Errorf("ca: %w", err)
	}

	for _, key := range known.Keys() {
		if len(key) < 2 || key[0] != "job" || slices.Contains(s.jobs, s.Job[key[1]]) {
			continue
		}
		j := s.Job[key[1]]
		j.name, s.jobs = key[1], append(s.jobs, j)
		if err := j.configure(s); err != nil {
			return fmt.Errorf("job %s: %w", j.name, err)
		}
	}
	if len(s.jobs) == 0 {
		return errors.New("no job is defined; start each job with a line [job.NAME]")
	}
	return s.checkAddress()
}

// path resolves a path in the settings against the folder of the configuration file.
func (s *Settings) path(typed string) string {
	if filepath.IsAbs(typed) {
		return typed
	}
	return filepath.Join(filepath.Dir(s.file), typed)
}

func (s *Settings) readRootCAs() error {
	if s.CA == "" {
		return nil
	}
	text, err := os.ReadFile(s.path(s.CA))
	if err != nil {
		return err
	}

	s.tls = &tls.Config{RootCAs: x509.NewCertPool(), MinVersion: tls.VersionTLS12}
	if !s.tls.RootCAs.AppendCertsFromPEM(text) {
		return errors.New("the file contains no PEM certificate")
	}
	return nil
}

// loadSecret returns the secret named by "env:NAME" or "file:PATH", and remembers it for redact.
func (s *Settings) loadSecret(name string) (string, error) {
	kind, where, _ := strings.Cut(name, ":")
	var secret string
	if kind == "env" {
		secret = s.getenv(where)
	} else if text, err := os.ReadFile(s.path(where)); err != nil {
		return "", err
	} else {
		secret = strings.TrimRight(string(text), "\r\n")
	}

	if secret == "" {
		return "", fmt.Errorf("{%s} is empty", name)
	}
	s.secrets = append(s.secrets, secret)
	return secret, nil
}

// secret resolves a setting that must be empty or consist of a single reference to a secret.
func (s *Settings) secret(setting, typed string) (string, error) {
	if typed == "" {
		return "", nil
	}
	p := parsePattern(typed)
	if len(p) != 1 || !p[0].isSecret() {
		return "", fmt.Errorf(`%s: keep secrets out of this file: write "{file:PATH}" or "{env:NAME}"`, setting)
	}

	secret, err := s.loadSecret(p[0].name)
	if err != nil {
		return "", fmt.Errorf("%s: %w", setting, err)
	}
	return secret, nil
}

// redact replaces the secrets in text with "(secret)".
func (s *Settings) redact(text string) string {
	for _, secret := range s.secrets {
		if len(secret) < minSecretBytes {
			continue
		}
		for _, form := range []string{secret, strings.Trim(jsonOf(secret), `"`), escapeURL(secret)} {
			text = strings.ReplaceAll(text, form, "(secret)")
		}
	}
	return text
}

func (j *jobSettings) configure(s *Settings) (err error) {
	if !regexp.MustCompile(`^[a-z0-9][a-z0-9_-]{0,39}$`).MatchString(j.name) {
		return errors.New("a job's name must be up to 40 lowercase letters, digits, - and _")
	}
	if err := j.readTrigger(); err != nil {
		return err
	}
	if err := j.readAction(s); err != nil {
		return err
	}

	if j.answer, err = j.parseCall("answer", j.Answer); err != nil {
		return err
	}
	if j.failure, err = j.parseCall("failure", j.Failure); err != nil {
		return err
	}
	if j.action == nil && j.answer == nil {
		return errors.New("the job does nothing; give it an answer, or one of http, webhook, mail, sql and ldap")
	}
	return nil
}

func (j *jobSettings) readTrigger() error {
	j.contract, j.event, _ = strings.CutLast(j.On, ".") // a contract's name may contain dots
	j.GiveUp = cmp.Or(j.GiveUp, defaultGiveUp)

	switch {
	case countTrue(j.On != "", j.Every != 0, j.SignIn) != 1:
		return errors.New(`a job needs exactly one trigger: on = "CONTRACT.EVENT", every = "1h" or signin = true`)
	case j.On != "" && (j.contract == "" || j.event == ""):
		return errors.New(`the setting on must have the format "CONTRACT.EVENT"`)
	case j.On == "" && (j.When != nil || j.After != ""):
		return errors.New(`the settings when and after need the setting on; add on = "CONTRACT.EVENT", or remove them`)
	case j.Every != 0 && (j.Every < time.Second || j.Every%time.Second != 0):
		return errors.New(`the setting every must be whole seconds, such as "90s" or "1h"`)
	case j.Missed != "" && (j.Every == 0 || j.Missed != missedLast && j.Missed != missedAll):
		return errors.New(`the setting missed must be "last" or "all", and needs the setting every`)
	case j.GiveUp < time.Second:
		return errors.New(`give_up must be at least a second, such as "10m"`)
	case j.SignIn && (j.Answer == "" || j.Failure != ""):
		return errors.New("a job with signin must set answer, and must not set failure")
	}

	for name := range j.When {
		j.uses = append(j.uses, placeholderUse{"when", name})
	}
	return nil
}

func (j *jobSettings) readAction(s *Settings) (err error) {
	source := "agent"
	switch {
	case countTrue(j.HTTP != nil, j.Webhook != nil, j.Mail != nil, j.SQL != nil, j.LDAP != nil, j.OIDC != nil) > 1:
		return errors.New("a job can have only one of http, webhook, mail, sql, ldap and oidc")
	case j.SignIn && j.LDAP == nil && j.OIDC == nil:
		return errors.New("signin needs ldap or oidc")
	case j.OIDC != nil:
		source, err = j.OIDC.configure(s, j)
	case j.SignIn:
		source, err = j.LDAP.configureSignIn(s)
	case j.HTTP != nil:
		j.action = j.HTTP
	case j.Webhook != nil:
		j.action = j.Webhook
	case j.Mail != nil:
		j.action = j.Mail
	case j.SQL != nil:
		j.action = j.SQL
	case j.LDAP != nil:
		j.action = j.LDAP
	case j.Every != 0:
		source = "timer"
	}

	if j.action != nil {
		source, err = j.action.configure(s, j)
	}
	j.Source = cmp.Or(j.Source, source)
	return err
}

// parseSetting parses a setting that may contain placeholders, and records them in j.uses. Secrets are
// resolved through s, and rejected if s is nil.
func (j *jobSettings) parseSetting(setting, typed string, s *Settings) (pattern, error) {
	p := parsePattern(typed)
	for i, each := range p {
		switch {
		case each.isSecret() && s == nil:
			return nil, fmt.Errorf("%s: {%s} is a secret, and would be visible to others there; remove it from that setting",
				setting, each.name)
		case each.isSecret():
			secret, err := s.loadSecret(each.name)
			if err != nil {
				return nil, fmt.Errorf("%s: %w", setting, err)
			}
			p[i] = piece{text: secret}
		case each.name != "":
			j.uses = append(j.uses, placeholderUse{setting, each.name})
		}
	}
	return p, nil
}

func countTrue(holds ...bool) (n int) {
	return lists.Count(holds, func(h bool) bool { return h })
}
