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

// ShopAPI is the path prefix of the API routes of the repository shop.
const ShopAPI = "/api/v1/repositories/shop/-/"

// Visitor is an HTTP client that acts as a browser, or as a program with a token.
type Visitor struct {
	Client *http.Client
	Token  string
	Header http.Header
	At     *url.URL // the URL of the last response, after redirects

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

// Send sends a request and returns the response's status and body. to is a path on the gateway, or a full
// URL.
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

// Wants sends a request and returns the response body. It ends the test unless the response has the given
// status and contains substring. A nil body makes a GET request. A string is posted verbatim, url.Values as a
// form, and any other value as JSON.
func (v *Visitor) Wants(status int, substring, to string, body any) string {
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
	if got != status || !strings.Contains(answer, substring) {
		t.Fatalf("%s %s: want %d with %q, got %d: %s", method, to, status, substring, got, answer)
	}
	return answer
}
