package agent

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"aergo/internal/hint"
	"aergo/repo"
	"aergo/repo/gather"
	"aergo/server/people"
	"aergo/server/people/ldap"
	"aergo/server/people/oidc"
)

// signInTimeout is how long a user may take to sign in at the provider.
const signInTimeout = 10 * time.Minute

// oidcSource signs people in by OpenID Connect.
type oidcSource struct {
	Issuer, Client, Secret string
	Name, Groups           string // names of the claims that hold the user's name and groups

	provider *oidc.Provider
}

func (p *oidcSource) configure(s *Settings, j *jobSettings) (source string, err error) {
	if u, err := url.Parse(p.Issuer); err != nil || !oidc.IsSafe(u) || p.Client == "" || !j.SignIn {
		return "", errors.New("oidc needs an https:// issuer, a client, and a job with signin")
	}

	secret, err := s.secret("oidc.secret", p.Secret)
	p.provider = oidc.New(oidc.Config{
		Issuer: p.Issuer, Client: p.Client, Secret: secret, TLS: s.tls,
		NameClaim: cmp.Or(p.Name, "preferred_username"), GroupsClaim: cmp.Or(p.Groups, "groups"),
	})
	return p.Issuer, err
}

// checkAddress validates the settings "listen" and "url". Passwords and tokens may travel unencrypted only
// over the loopback interface.
func (s *Settings) checkAddress() error {
	if slices.ContainsFunc(s.jobs, func(j *jobSettings) bool { return j.SignIn }) != (s.Listen != "") {
		return errors.New(`signin and listen must be set together, as in listen = "127.0.0.1:7850"`)
	}
	if _, _, err := net.SplitHostPort(s.Listen); s.Listen != "" && (err != nil || !oidc.IsSafe(&url.URL{Scheme: "http", Host: s.Listen})) {
		return errors.New(`listen must be a loopback address, such as "127.0.0.1:7850"; other machines must connect through an HTTPS proxy`)
	}
	if u, err := url.Parse(s.URL); s.URL != "" && (err != nil || !oidc.IsSafe(u)) {
		return errors.New("url must be the https:// address of the proxy")
	}
	return nil
}

// address returns the URL at which others reach the agent, or "" if it does not listen.
func (s *Settings) address(listener net.Listener) string {
	if listener == nil {
		return ""
	}
	return cmp.Or(strings.TrimSuffix(s.URL, "/"), "http://"+listener.Addr().String())
}

// serve signs people in until ctx ends.
func (a *Agent) serve(ctx context.Context, listener net.Listener) error {
	routes := http.NewServeMux()
	for _, j := range a.Settings.jobs {
		d := signInHandler{jobSettings: j, agent: a, callback: a.Settings.address(listener) + "/" + j.name + "/callback"}
		switch {
		case j.OIDC != nil:
			routes.HandleFunc("GET /"+j.name, d.redirectToProvider)
			routes.HandleFunc("GET /"+j.name+"/callback", d.handleCallback)
		case j.SignIn:
			routes.HandleFunc("POST /"+j.name, d.checkPassword)
		}
	}

	server := &http.Server{Handler: routes, ReadTimeout: 10 * time.Second, MaxHeaderBytes: 32 << 10, ErrorLog: log.New(io.Discard, "", 0)}
	ended := make(chan error, 1)
	go func() { ended <- server.Serve(listener) }()
	select {
	case err := <-ended:
		return err
	case <-ctx.Done():
		return server.Shutdown(context.WithoutCancel(ctx))
	}
}

// signInHandler serves the sign-in requests for one job. It keeps no state: a client that gets no token tries
// again, and if a hash was recorded but the response was lost, no one holds its token.
type signInHandler struct {
	*jobSettings
	agent    *Agent
	callback string
}

func (d signInHandler) checkPassword(w http.ResponseWriter, r *http.Request) {
	name, password, _ := r.BasicAuth()
	if !d.LDAP.guesses.Try(name, d.agent.now()) {
		reply(w, http.StatusTooManyRequests, "error", "too many failed sign-in attempts for this name; try again later")
		return
	}

	account, err := d.LDAP.server.SignIn(r.Context(), name, password)
	if errors.Is(err, ldap.ErrPassword) {
		w.Header().Set("WWW-Authenticate", `Basic realm="`+d.name+`", charset="UTF-8"`)
		reply(w, http.StatusUnauthorized, "error", ldap.ErrPassword.Error())
		return
	}
	if err == nil {
		d.LDAP.guesses.Forget(name)
	}
	d.issueToken(w, r, account, err)
}

// cookie returns the cookie in which a browser keeps its sign-in attempt. Over HTTPS, the __Host- prefix
// stops other hosts from setting it.
func (d signInHandler) cookie(text string, lasts time.Duration) *http.Cookie {
	c := &http.Cookie{
		Name: "aergo-agent-" + d.name, Value: text, Path: "/", MaxAge: int(lasts.Seconds()), HttpOnly: true, SameSite: http.SameSiteLaxMode,
	}
	if strings.HasPrefix(d.callback, "https:") {
		c.Name, c.Secure = "__Host-"+c.Name, true
	}
	return c
}

func (d signInHandler) redirectToProvider(w http.ResponseWriter, r *http.Request) {
	to, attempt, err := d.OIDC.provider.Begin(r.Context(), d.callback)
	if err != nil {
		d.issueToken(w, r, people.Account{}, err)
		return
	}

	http.SetCookie(w, d.cookie(attempt.State+"."+attempt.Nonce+"."+attempt.Verifier, signInTimeout))
	http.Redirect(w, r, to, http.StatusSeeOther)
}

func (d signInHandler) handleCallback(w http.ResponseWriter, r *http.Request) {
	attempt, gone := oidc.Attempt{Callback: d.callback}, d.cookie("", -time.Second)
	if kept, err := r.Cookie(gone.Name); err == nil && strings.Count(kept.Value, ".") == 2 {
		parts := strings.Split(kept.Value, ".")
		attempt.State, attempt.Nonce, attempt.Verifier = parts[0], parts[1], parts[2]
	}
	http.SetCookie(w, gone)

	account, err := d.OIDC.provider.Finish(r.Context(), attempt, r.URL.Query())
	if errors.Is(err, oidc.ErrRefused) {
		reply(w, http.StatusForbidden, "error", d.agent.Settings.redact(err.Error()))
		return
	}
	d.issueToken(w, r, account, err)
}

// issueToken responds with a new token once the call that records the token's hash is final. A non-nil err
// means that the identity provider could not be asked. issueToken then reports err and issues no token.
func (d signInHandler) issueToken(w http.ResponseWriter, r *http.Request, account people.Account, err error) {
	token := rand.Text()
	hash := people.HashToken(token)
	report := Report{Job: d.name, Outcome: Written, ID: d.name + "." + hash, Source: d.Source, Call: d.answer.String()}
	if err == nil {
		report.Block, err = d.submitCall(r.Context(), values{"@hash": hash, "@source": d.Source, "@result": map[string]any{
			"name": account.Name, "email": account.Email, "groups": listOf(account.Groups), "account": account.ID,
		}})
	}

	switch {
	case err == nil:
		if account.GroupsProblem != "" {
			report.Hint = "the provider's groups were not understood: " + account.GroupsProblem
		}
		d.agent.report(report)
		reply(w, http.StatusOK, "token", token, "name", account.Name, "block", report.Block)
	case errors.Is(err, repo.ErrRefused):
		report.Outcome, report.Error = Refused, err.Error()
		d.agent.report(report)
		reply(w, http.StatusForbidden, "error", report.Error)
	default:
		report.Outcome, report.Error = Failed, err.Error()
		d.agent.report(report)
		reply(w, http.StatusBadGateway, "error", "sign-in is unavailable; see the agent's log")
	}
}

// submitCall submits the contract call with which the job reports a sign-in to the ledger, and returns the
// call's block once that block is final.
func (d signInHandler) submitCall(ctx context.Context, v values) (block string, err error) {
	ctx, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()
	l, err := d.agent.open(ctx)
	if err != nil {
		return "", err
	}
	defer func() { _ = l.Close() }()

	line, err := l.encodeLine(ctx, d.agent.Settings, d.answer, v)
	if err != nil {
		return "", err
	}
	l.request.Message = fmt.Sprintf("Job %s, from %s", d.name, d.Source)
	out, err := gather.NewClient(l.API, l.request).Submit(ctx, []byte(line))
	switch {
	case err != nil:
		return "", err
	case out.Applied == 0:
		return "", hint.With(fmt.Errorf("the sign-in was not recorded: %w when it was committed", repo.ErrRefused),
			"sign in again; if it keeps failing, check the function's conditions with aergo contract show NAME")
	}
	return out.Batch.Block.String(), nil
}

// reply responds with a JSON object, given as alternating names and values.
func reply(w http.ResponseWriter, status int, members ...string) {
	all := map[string]string{}
	for pair := range slices.Chunk(members, 2) {
		all[pair[0]] = pair[1]
	}

	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(status)
	_, _ = io.WriteString(w, jsonOf(all)+"\n") // the client may have disconnected
}
