// Package noderpc calls the node of another chain by JSON-RPC over HTTP. It follows no redirects, and its
// errors name only the host, because the rest of an address can hold a password.
package noderpc

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"aergo/internal/hint"
)

const maxResponseBytes = 64 << 20 // enough for a block with all its transactions decoded

// Client is a JSON-RPC client for one node. It is safe for concurrent use.
type Client struct {
	address *url.URL
	version string
	failure error
}

// New returns a client for a version of JSON-RPC. The address is prefix followed by an http or https URL. All
// errors wrap failure, whose text names the kind of node. It does not connect yet.
func New(address, prefix, version string, failure error) (*Client, error) {
	rest, hasPrefix := strings.CutPrefix(address, prefix)
	u, err := url.Parse(rest) // this error would reveal the password
	if !hasPrefix || err != nil || u.Scheme != "http" && u.Scheme != "https" {
		return nil, hint.With(fmt.Errorf("%w needs an address like %shttp://HOST:PORT", failure, prefix),
			"correct the link's address, or AERGO_LINK_NAME if it is set (NAME is the link's name in capitals)")
	}
	return &Client{u, version, failure}, nil
}

// Refusal is the JSON-RPC error that a node returned for a call.
type Refusal struct{ Message string }

func (r *Refusal) Error() string { return fmt.Sprintf("the error %.300q", r.Message) }

// Call calls a method and decodes its result into result, which is left unchanged if the node returns null.
// It times out after a minute.
func (c *Client) Call(ctx context.Context, result any, method string, params ...any) error {
	return c.CallWithin(ctx, time.Minute, result, method, params...)
}

// CallWithin is like Call, but with the given timeout.
func (c *Client) CallWithin(ctx context.Context, timeout time.Duration, result any, method string, params ...any) error {
	body, err := json.Marshal(map[string]any{"jsonrpc": c.version, "id": 1, "method": method, "params": append([]any{}, params...)})
	if err != nil {
		return err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, c.address.String(), bytes.NewReader(body))
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/json")

	noRedirect := func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	response, err := (&http.Client{Timeout: timeout, CheckRedirect: noRedirect}).Do(request)
	if err != nil {
		return c.Errorf("is not responding: %w", errors.Unwrap(err)) // unwrap to omit the URL
	}
	defer func() { _ = response.Body.Close() }()

	reply := struct {
		Result any
		Error  *Refusal
	}{Result: result}
	switch err := json.NewDecoder(io.LimitReader(response.Body, maxResponseBytes)).Decode(&reply); {
	case response.StatusCode == http.StatusUnauthorized:
		return c.Errorf("rejected the user name or password")
	case reply.Error != nil:
		return c.Errorf("answered %s with %w", method, reply.Error)
	case err != nil || response.StatusCode != http.StatusOK:
		return c.Errorf("returned an invalid response (%q)", response.Status)
	}
	return nil
}

// Errorf returns an error that names the kind of node and its host, followed by the formatted text.
func (c *Client) Errorf(format string, args ...any) error {
	return fmt.Errorf("%w at %s %w", c.failure, c.address.Host, fmt.Errorf(format, args...))
}
