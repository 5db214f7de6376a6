package site

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net/http"
	"time"

	"aergo/repo/store/bucket"
)

const (
	maxRootBytes = 16 << 20
	// requestTime lets the largest part arrive at 30 KB a second.
	requestTime = 10 * time.Minute
)

// Client is a read-only [bucket.Carrier] on a web site. It needs only GET, and uses ranges if it may.
type Client struct {
	bucket.Unsupported
	url  string
	http http.Client
}

// NewClient returns a client for the files below a URL. With nil authorities it trusts the system's.
func NewClient(url string, authorities *x509.CertPool) *Client {
	return &Client{url: url, http: http.Client{Timeout: requestTime, Transport: &http.Transport{
		Proxy: http.ProxyFromEnvironment, TLSClientConfig: &tls.Config{RootCAs: authorities},
		TLSHandshakeTimeout: 15 * time.Second, ResponseHeaderTimeout: 30 * time.Second, DisableCompression: true,
	}}}
}

// Close closes the connections.
func (c *Client) Close() { c.http.CloseIdleConnections() }

// Load implements bucket.Objects.
func (c *Client) Load(ctx context.Context, name, tag string) ([]byte, string, error) {
	data, err := c.get(ctx, name, http.Header{"Cache-Control": {"no-cache"}}, 0, maxRootBytes)
	if err != nil {
		return nil, "", err
	}
	if !bytes.HasPrefix(data, []byte("\x1f\x8b")) { // many sites answer every path with a page
		return nil, "", bucket.ErrNotExist
	}
	return withTag(data, tag)
}

// Range implements bucket.Objects.
func (c *Client) Range(ctx context.Context, name string, at, sizeBytes int64) ([]byte, error) {
	return c.get(ctx, name, http.Header{"Range": {fmt.Sprintf("bytes=%d-%d", at, at+sizeBytes-1)}}, at, sizeBytes)
}

// get returns up to maxBytes of a file, from the offset at.
func (c *Client) get(ctx context.Context, name string, header http.Header, at, maxBytes int64) ([]byte, error) {
	failure := func(err error) error {
		return bucket.Reword(bucket.ErrNoResponse, name+": "+err.Error(),
			"run the command again later; the site may be in the middle of an update")
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, c.url+"/"+name, nil)
	if err != nil {
		return nil, err
	}
	req.Header = header
	answer, err := c.http.Do(req)
	if err != nil {
		return nil, failure(err)
	}
	defer answer.Body.Close()

	switch answer.StatusCode {
	case http.StatusPartialContent:
	case http.StatusOK:
		_, err = io.CopyN(io.Discard, answer.Body, at)
	default:
		err = fmt.Errorf("the site returned status %d", answer.StatusCode)
	}
	if err != nil {
		return nil, failure(err)
	}
	data, err := io.ReadAll(io.LimitReader(answer.Body, maxBytes))
	if err != nil {
		return nil, failure(err)
	}
	return data, nil
}

// Create implements bucket.Carrier. It always fails.
func (c *Client) Create(ctx context.Context, _ string, _ []byte) (string, error) {
	return c.Commit(ctx, bucket.Commit{})
}

// Commit implements bucket.Carrier. It always fails.
func (*Client) Commit(context.Context, bucket.Commit) (string, error) {
	return "", bucket.Reword(bucket.ErrRefused, "a web site is read-only",
		"to send your commits to its publisher, run aergo bundle create FILE")
}
