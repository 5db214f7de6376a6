package hosttest

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"strings"
	"testing"

	"aergo/internal/test/must"
)

// ShopAPI is the path before the routes of the repository shop.
const ShopAPI = "/api/v1/repositories/shop/-/"

// Visitor is a browser, or a program with a token.
type Visitor struct {
	Client *http.Client
	Token  string
	Header http.Header
	At     *url.URL // where the last request has led

	t    testing.TB
	home func() string
}

// NewVisitor returns a visitor with no cookies. home returns the gateway's address, which a restart may
// change.
func NewVisitor(t testing.TB, home func() string) *Visitor {
	jar, _ := cookiejar.New(nil)
	// Closing any httptest.Server closes the idle connections of the default transport, which can fail a
	// request of another test.
	transport := &http.Transport{}
	t.Cleanup(transport.CloseIdleConnections)
	return &Visitor{Client: &http.Client{Jar: jar, Transport: transport}, Header: http.Header{}, t: t, home: home}
}

// Send sends a request to a path of the gateway, or to an address.
func (v *Visitor) Send(method, to, contentType, body string) (status int, answer string) {
	t := v.t
	t.Helper()
	if strings.HasPrefix(to, "/") {
		to = v.home() + to
	}
	req, err := http.NewRequestWithContext(t.Context(), method, to, strings.NewReader(body))
	must.Do(t, err)
	req.Header = v.Header.Clone()
	req.Header.Set("Content-Type", contentType)
	if v.Token != "" {
		req.Header.Set("Authorization", "Bearer "+v.Token)
	}

	res, err := v.Client.Do(req)
	must.Do(t, err)
	defer res.Body.Close()
	text, err := io.ReadAll(res.Body)
	must.Do(t, err)
	v.At = res.Request.URL
	return res.StatusCode, string(text)
}

// Wants sends a request whose answer has to have a status, and to say something. Without a body it is a GET;
// a text is posted as it is, url.Values as a form, and anything else as JSON.
func (v *Visitor) Wants(status int, says, to string, body any) string {
	t := v.t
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

	got, answer := v.Send(method, to, contentType, text)
	if got != status || !strings.Contains(answer, says) {
		t.Fatalf("%s %s: want %d with %q, got %d: %s", method, to, status, says, got, answer)
	}
	return answer
}
