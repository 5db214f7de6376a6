package daemon

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/net/daemon/service"
	"aergo/net/people"
	"aergo/net/people/follow"
	"aergo/net/people/reception"
	"aergo/repo"
	"aergo/repo/govern"
)

// company is a host with people, and the book as a command on its machine has it.
type company struct {
	*world
	d    *Daemon
	book *people.Book
}

// newCompany starts a host with the repository shop, which @finance may write to.
func newCompany(t testing.TB, configure func(*reception.Config)) *company {
	t.Helper()
	c := &company{world: newWorld(t)}
	c.book = people.Open(c.root, people.Options{Own: c.ring})
	c.init("shop")
	c.open(configure)
	c.grant("shop", "role:finance", directory.Write)
	return c
}

func (c *company) open(configure func(*reception.Config)) {
	c.t.Helper()
	c.d = c.start(func(o *Options) {
		o.Settings.Gateway, o.Settings.Postgres = "127.0.0.1:0", "127.0.0.1:0"
		if configure != nil {
			configure(&service.Find[*reception.Service](o.Settings.Services).Config)
		}
	})
}

// govern changes a Directory as its owner.
func (c *company) govern(repository string, changes ...directory.Change) {
	c.t.Helper()
	must.Do(c.t, c.d.hosting.Use(c.t.Context(), repository, func(r *repo.Repo) error {
		_, err := r.ChangeDirectory(c.t.Context(), repo.DirectoryChange{Changes: changes})
		return err
	}))
}

func (c *company) grant(repository, subject string, may directory.Permission) {
	c.t.Helper()
	c.govern(repository, directory.Change{Grant: &directory.Grant{Subject: subject, Pattern: "*", May: may}})
}

func (c *company) directory(repository string) (d *directory.Directory) {
	c.t.Helper()
	must.Do(c.t, c.d.hosting.Use(c.t.Context(), repository, func(r *repo.Repo) (err error) {
		d, err = govern.DirectoryNow(c.t.Context(), r.Inside())
		return err
	}))
	return d
}

func (c *company) do(req people.Request) people.Done {
	c.t.Helper()
	done, err := c.book.Do(c.t.Context(), "operator:ada", req)
	must.Do(c.t, err)
	return done
}

// hire adds somebody, and returns a client with a token of that one.
func (c *company) hire(name string, teams ...string) *visitor {
	c.t.Helper()
	c.do(people.Request{Verb: people.Add, Person: name, Teams: teams})
	v := c.visitor()
	v.token = c.do(people.Request{Verb: people.AddToken, Person: name}).Secret
	return v
}

// followed waits until all repositories have followed the book, and returns what they could not follow.
func (c *company) followed() []follow.Trouble {
	c.t.Helper()
	last, err := c.book.Last()
	must.Do(c.t, err)

	var report follow.Report
	must.Become(c.t, "the repositories follow", func() bool {
		report, err = follow.ReadReport(c.book)
		return err == nil && report.Followed == last
	})
	return report.Troubles
}

func (c *company) person(name string) *people.Person {
	c.t.Helper()
	p, err := c.book.Named(name)
	must.Do(c.t, err)
	return p
}

func secretFile(t testing.TB, secret string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "secret")
	must.Do(t, os.WriteFile(path, []byte(secret+"\n"), 0o600))
	return path
}

// visitor is a browser, or a program with a token.
type visitor struct {
	c      *company
	client *http.Client
	token  string
	header http.Header
	at     *url.URL // where the last request has led
}

func (c *company) visitor() *visitor {
	jar, _ := cookiejar.New(nil)
	return &visitor{c: c, client: &http.Client{Jar: jar}, header: http.Header{}}
}

// send sends a request to a path of the gateway, or to an address.
func (v *visitor) send(method, to, contentType, body string) (status int, answer string) {
	t := v.c.t
	t.Helper()
	if strings.HasPrefix(to, "/") {
		to = v.c.d.GatewayURL() + to
	}
	req, err := http.NewRequestWithContext(t.Context(), method, to, strings.NewReader(body))
	must.Do(t, err)
	req.Header = v.header.Clone()
	req.Header.Set("Content-Type", contentType)
	if v.token != "" {
		req.Header.Set("Authorization", "Bearer "+v.token)
	}

	res, err := v.client.Do(req)
	must.Do(t, err)
	defer res.Body.Close()
	text, err := io.ReadAll(res.Body)
	must.Do(t, err)
	v.at = res.Request.URL
	return res.StatusCode, string(text)
}

// wants sends a request whose answer has to have a status, and to say something. Without a body it is a GET; a text is
// posted as it is, url.Values as a form, and anything else as JSON.
func (v *visitor) wants(status int, says, to string, body any) string {
	t := v.c.t
	t.Helper()
	method, contentType, text := http.MethodPost, "application/json", ""
	switch body := body.(type) {
	case nil:
		method = http.MethodGet
	case string:
		contentType, text = "application/x-ndjson", body
	case url.Values:
		contentType, text = "application/x-www-form-urlencoded", body.Encode()
	default:
		data, err := json.Marshal(body)
		must.Do(t, err)
		text = string(data)
	}

	got, answer := v.send(method, to, contentType, text)
	if got != status || !strings.Contains(answer, says) {
		t.Fatalf("%s %s: want %d with %q, got %d: %s", method, to, status, says, got, answer)
	}
	return answer
}

// Paths of the gateway.
const (
	shopAPI    = "/api/v1/repositories/shop/-/"
	accountAPI = "/api/v1/account"
)

func password(name, password string) url.Values {
	return url.Values{"name": {name}, "password": {password}}
}
