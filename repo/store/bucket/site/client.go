package site

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"aergo/repo/object"
	"aergo/repo/store/bucket"
	"aergo/repo/words"
)

const (
	maxFileBytes = 128 << 20
	// requestTime lets the largest part arrive at 30 KB a second.
	requestTime = 10 * time.Minute
)

// ErrAbsent is wrapped if a site has answered, but not with the file.
var ErrAbsent = errors.New("the site has no such file")

// Client is a read-only [bucket.Carrier] on a web site. It needs only GET, and uses ranges if it may.
type Client struct {
	bucket.Unsupported
	url   string
	http  http.Client
	pause time.Duration // before the first retry
}

// NewClient returns a client for the files below a URL. With nil authorities it trusts the system's.
func NewClient(url string, authorities *x509.CertPool) *Client {
	return &Client{url: url, pause: bucket.FirstPause, http: http.Client{Timeout: requestTime, Transport: &http.Transport{
		Proxy: http.ProxyFromEnvironment, TLSClientConfig: &tls.Config{RootCAs: authorities},
		TLSHandshakeTimeout: 15 * time.Second, ResponseHeaderTimeout: 30 * time.Second, DisableCompression: true,
	}}}
}

// Close closes the connections.
func (c *Client) Close() { c.http.CloseIdleConnections() }

// Load implements bucket.Objects. If the site has no such file, the error wraps ErrAbsent.
func (c *Client) Load(ctx context.Context, name, tag string) (data []byte, now string, err error) {
	err = bucket.Retry(ctx, c.pause, func() error {
		_, data, err = c.get(ctx, name, http.Header{"Cache-Control": {"no-cache"}})
		return err
	})
	if err != nil {
		return nil, "", err
	}
	if !bucket.IsRoot(data) { // many sites answer every path with a page
		return nil, "", fmt.Errorf("%w%.0w", failure(name, "the site sends a page instead"), ErrAbsent)
	}
	return withTag(data, tag)
}

// Range implements bucket.Objects. It never returns a piece of an error page, whatever its status: only a
// piece of binary data is taken as it comes, and anything else must be the whole part, with the right hash.
func (c *Client) Range(ctx context.Context, name string, at, sizeBytes int64) (data []byte, err error) {
	header := http.Header{"Range": {fmt.Sprintf("bytes=%d-%d", at, at+sizeBytes-1)}}
	err = bucket.Retry(ctx, c.pause, func() error {
		var answer *http.Response
		if answer, data, err = c.get(ctx, name, header); err != nil {
			return err
		}
		if answer.StatusCode == http.StatusPartialContent && isBinary(answer) && int64(len(data)) == sizeBytes {
			return nil
		}
		if answer.StatusCode == http.StatusPartialContent {
			if _, data, err = c.get(ctx, name, http.Header{}); err != nil {
				return err
			}
		}

		if hash, _ := bucket.PartOf(name); object.Sum(data).String() != hash {
			header.Set("Cache-Control", "no-cache")
			return bucket.Transient(failure(name, "the site sends something else than this file"))
		}
		data = data[min(at, int64(len(data))):min(at+sizeBytes, int64(len(data)))]
		return nil
	})
	return data, err
}

func isBinary(answer *http.Response) bool {
	kind := answer.Header.Get("Content-Type")
	return kind == "" || strings.Contains(kind, "/octet-stream")
}

// get makes one request, and returns its successful answer with the body.
func (c *Client) get(ctx context.Context, name string, header http.Header) (*http.Response, []byte, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, c.url+"/"+name, nil)
	if err != nil {
		return nil, nil, err
	}
	req.Header = header
	var data []byte
	answer, err := c.http.Do(req)
	if err == nil {
		defer answer.Body.Close()
		data, err = io.ReadAll(io.LimitReader(answer.Body, maxFileBytes))
	}
	switch {
	case err != nil && bucket.IsTransientFault(err):
		return nil, nil, bucket.Transient(failure(name, err.Error()))
	case err != nil:
		return nil, nil, failure(name, err.Error())
	case answer.StatusCode == http.StatusOK, answer.StatusCode == http.StatusPartialContent:
		return answer, data, nil
	}

	reason := "the site returned status " + answer.Status
	if line, _, _ := strings.Cut(strings.TrimSpace(string(data)), "\n"); line != "" && len(line) < 200 && !strings.HasPrefix(line, "<") {
		reason += ": " + words.Clean(line)
	}
	if bucket.IsTransientStatus(answer.StatusCode) {
		return nil, nil, bucket.Transient(failure(name, reason))
	}
	return nil, nil, fmt.Errorf("%w%.0w", failure(name, reason), ErrAbsent)
}

func failure(name, reason string) error {
	return bucket.Reword(bucket.ErrNoResponse, name+": "+reason, "run the command again later; the site may be in the middle of an update")
}

// IsGitRemote reports whether git's server answers at the site's address, or asks who is calling.
func (c *Client) IsGitRemote(ctx context.Context) bool {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, c.url+"/info/refs?service=git-upload-pack", nil)
	if err != nil {
		return false
	}
	answer, err := c.http.Do(req)
	if err != nil {
		return false
	}
	defer answer.Body.Close()
	return strings.HasPrefix(answer.Header.Get("Content-Type"), "application/x-git-") ||
		answer.StatusCode == http.StatusUnauthorized && strings.Contains(strings.ToLower(answer.Header.Get("WWW-Authenticate")), "git")
}

// ForgetsAtomically implements bucket.Carrier.
func (*Client) ForgetsAtomically() bool { return false }

// Create implements bucket.Carrier. It always fails.
func (c *Client) Create(ctx context.Context, _ string, _ []byte) (string, error) {
	return c.Commit(ctx, bucket.Commit{})
}

// Commit implements bucket.Carrier. It always fails.
func (*Client) Commit(context.Context, bucket.Commit) (string, error) {
	return "", bucket.Reword(bucket.ErrRefused, "a web site is read-only",
		"to send your commits to its publisher, run aergo bundle create FILE")
}
