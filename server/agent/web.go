package agent

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"aergo/server/notify/webhook"
	"aergo/server/people/oidc"
)

// maxResultBytes limits the size of an HTTP response or a query result.
const maxResultBytes = 1 << 20

// webRequest queries a server over HTTP, or posts to a webhook. It follows no redirects.
type webRequest struct {
	URL, Method, Secret string
	Headers, Form       map[string]string
	Body                map[string]any

	isWebhook     bool
	address       pattern
	headers, form map[string]pattern
	body          any // Body, with each string parsed as a pattern
	client        *http.Client
}

func (w *webRequest) configure(s *Settings, j *jobSettings) (source string, err error) {
	kind, method, secrets := "http", http.MethodGet, len(s.secrets)
	w.isWebhook = j.Webhook != nil
	if w.isWebhook {
		kind = "webhook"
	}
	if w.isWebhook || w.Body != nil || w.Form != nil {
		method = http.MethodPost
	}
	w.Method = cmp.Or(w.Method, method)
	if !slices.Contains([]string{"GET", "POST", "PUT", "PATCH", "DELETE"}, w.Method) {
		return "", fmt.Errorf("%s.method must be GET, POST, PUT, PATCH or DELETE", kind)
	}
	if w.Body != nil && w.Form != nil {
		return "", fmt.Errorf("%s can have a body or a form, but not both", kind)
	}

	var errs [4]error
	w.address, errs[0] = j.parseSetting(kind+".url", w.URL, s)
	w.headers, errs[1] = j.parseSettings(kind+".headers", w.Headers, s)
	w.form, errs[2] = j.parseSettings(kind+".form", w.Form, s)
	w.body, errs[3] = mapLeaves(w.Body, func(text string) (any, error) { return j.parseSetting(kind+".body", text, s) })
	if err := cmp.Or(errs[:]...); err != nil {
		return "", err
	}

	for name := range w.headers {
		if !regexp.MustCompile(`^[\w-]+$`).MatchString(name) {
			return "", fmt.Errorf("%s.headers: %q is not a header name", kind, name)
		}
	}

	host, err := w.host()
	if err != nil {
		return "", fmt.Errorf("%s.url: %w", kind, err)
	}
	if len(s.secrets) > secrets && !oidc.IsSafe(host) {
		return "", fmt.Errorf("%s.url: secrets can only be sent over https://, or to this machine", kind)
	}
	if err := w.readSigningSecret(s, kind); err != nil {
		return "", err
	}

	w.client = &http.Client{
		Transport:     &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: s.tls, IdleConnTimeout: time.Minute},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	return host.String(), nil
}

// host returns the scheme and host of the URL, which no placeholder may influence. It omits the path, which
// often holds a token.
func (w *webRequest) host() (*url.URL, error) {
	if !regexp.MustCompile(`^[^/\x00]*//[^/?#\x00]*([/?]|$)`).MatchString(w.address.withPlaceholder("\x00")) {
		return nil, errors.New("it must start with http:// or https:// and a host, and values may appear only after the next / or ?")
	}
	if err := webhook.CheckURL(w.address.withPlaceholder("x")); err != nil {
		return nil, err
	}

	u, err := url.Parse(w.address.withPlaceholder("x"))
	if err != nil {
		return nil, err
	}
	return &url.URL{Scheme: u.Scheme, Host: u.Host}, nil
}

func (w *webRequest) readSigningSecret(s *Settings, kind string) (err error) {
	if w.Secret, err = s.secret(kind+".secret", w.Secret); err != nil || w.Secret == "" {
		return err
	}
	if _, err := webhook.Sign(w.Secret, "", time.Time{}, nil); err != nil {
		return fmt.Errorf("%s.secret must be base64, optionally prefixed with whsec_", kind)
	}
	return nil
}

// parseSettings calls parseSetting for each value of a TOML table.
func (j *jobSettings) parseSettings(setting string, typed map[string]string, s *Settings) (all map[string]pattern, err error) {
	all = map[string]pattern{}
	for _, name := range slices.Sorted(maps.Keys(typed)) {
		if all[name], err = j.parseSetting(setting, typed[name], s); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// mapLeaves returns a copy of a tree of maps and lists, with each leaf of type T replaced by the result of
// fn.
func mapLeaves[T any](tree any, fn func(T) (any, error)) (_ any, err error) {
	switch tree := tree.(type) {
	case T:
		return fn(tree)
	case map[string]any:
		out := make(map[string]any, len(tree))
		for name, v := range tree {
			if out[name], err = mapLeaves(v, fn); err != nil {
				return nil, err
			}
		}
		return out, nil
	case []any:
		out := make([]any, len(tree))
		for i, v := range tree {
			if out[i], err = mapLeaves(v, fn); err != nil {
				return nil, err
			}
		}
		return out, nil
	case float64:
		if math.IsNaN(tree) || math.IsInf(tree, 0) {
			return nil, errors.New("the body has a number that JSON cannot represent; replace nan and inf")
		}
	case []map[string]any:
		return nil, errors.New("write a list of tables in the body with brackets: [{...}, {...}]")
	}
	return tree, nil
}

func (w *webRequest) act(ctx context.Context, t task) (any, error) {
	req, err := w.request(ctx, t)
	if err != nil {
		return nil, err
	}
	res, err := w.client.Do(req)
	if withAddress, ok := errors.AsType[*url.Error](err); ok {
		err = withAddress.Err
	}
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()

	// These statuses are retried, because they mean that the server is busy or that the operator must fix
	// something.
	retryable := []int{401, 403, 407, 408, 409, 425, 429}
	switch message := fmt.Sprint("the server answers ", res.StatusCode, " ", http.StatusText(res.StatusCode)); {
	case res.StatusCode/100 == 4 && !slices.Contains(retryable, res.StatusCode):
		return nil, &failure{message: message}
	case res.StatusCode/100 != 2:
		return nil, errors.New(message)
	case w.isWebhook:
		return nil, nil
	}

	body, err := io.ReadAll(io.LimitReader(res.Body, maxResultBytes+1))
	switch {
	case err != nil:
		return nil, err
	case len(body) > maxResultBytes:
		return nil, failf("the answer has more than %d bytes", maxResultBytes)
	case !utf8.Valid(body):
		return nil, failf("the answer is not UTF-8 text")
	}
	if result, isJSON := decodeJSON(body); isJSON {
		return result, nil
	}
	return strings.TrimSpace(string(body)), nil
}

// request builds the HTTP request that an agent's job sends for t, one [task] that an event or a timer has
// triggered. Any error is a *failure.
func (w *webRequest) request(ctx context.Context, t task) (*http.Request, error) {
	address, err := w.fillAddress(t.values)
	if err != nil {
		return nil, err
	}
	kind, body, err := w.fillBody(t)
	if err != nil {
		return nil, err
	}
	req, err := http.NewRequestWithContext(ctx, w.Method, address, strings.NewReader(body))
	if err != nil {
		return nil, failf("the address is not valid")
	}

	req.Header.Set("User-Agent", "aergo")
	if kind != "" {
		req.Header.Set("Content-Type", kind)
	}
	for name, p := range w.headers {
		text, err := p.fill(t.values, nil)
		if err != nil {
			return nil, err
		}
		if strings.ContainsFunc(text, unicode.IsControl) {
			return nil, failf("the header %s would have a control character", name)
		}
		req.Header.Set(name, text)
	}

	req.Header.Set("Idempotency-Key", t.id)
	if w.Secret != "" {
		now := time.Now()
		signature, _ := webhook.Sign(w.Secret, t.id, now, []byte(body)) // the secret was validated earlier
		req.Header.Set("Webhook-Id", t.id)
		req.Header.Set("Webhook-Timestamp", strconv.FormatInt(now.Unix(), 10))
		req.Header.Set("Webhook-Signature", signature)
	}
	return req, nil
}

func escapeURL(text string) string { return strings.ReplaceAll(url.QueryEscape(text), "+", "%20") }

// fillAddress returns the URL with its placeholders filled in. It refuses a value in the URL's path that is
// empty or could lead to another path. Escaping such a value is not enough, because many servers decode a
// path before they resolve it: the value could lead to the parent folder, or to the listing of a whole
// collection.
func (w *webRequest) fillAddress(v values) (string, error) {
	for _, each := range w.address {
		if strings.Contains(each.text, "?") {
			break
		}
		if each.name == "" {
			continue
		}

		got, err := v.get(each.name)
		if err != nil {
			return "", err
		}
		if text := textOf(got); strings.Trim(text, ".") == "" || strings.ContainsAny(text, `/\`) || strings.HasPrefix(text, "..") {
			return "", failf("%s is empty, or would lead to another path", each.name)
		}
	}
	return w.address.fill(v, escapeURL)
}

// fillBody returns the body of the HTTP request, with the values of t filled in, and the body's media type if
// there is a body.
func (w *webRequest) fillBody(t task) (kind, body string, err error) {
	switch {
	case w.Form != nil:
		form := url.Values{}
		for name, p := range w.form {
			text, err := p.fill(t.values, nil)
			if err != nil {
				return "", "", err
			}
			form.Set(name, text)
		}
		return "application/x-www-form-urlencoded", form.Encode(), nil
	case w.Body != nil:
		filled, err := mapLeaves(w.body, func(p pattern) (any, error) { return p.value(t.values) })
		return "application/json", jsonOf(filled), err
	case w.isWebhook:
		return "application/json", jsonOf(t.values), nil
	}
	return "", "", nil
}
