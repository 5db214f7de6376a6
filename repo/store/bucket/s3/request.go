package s3

import (
	"bytes"
	"cmp"
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"aergo/internal/backoff"
	"aergo/internal/hint"
	"aergo/repo/store/bucket"
)

const (
	// tries is how often a request is sent that gets no answer, or a server's failure. The caller repeats it,
	// too.
	tries = 3
	// busyTries is how often one is sent that the server is too busy for. The pauses between them double from
	// firstPause on, and add up to about a second.
	busyTries  = 8
	firstPause = 10 * time.Millisecond

	// A request may take as long as the line needs. It is given up when nothing of it has moved for some
	// time.
	patience = 30 * time.Second
	// What lies in the buffers on the way moves unseen: so many bytes at most, each of which gets byteTime.
	bufferedBytes = 4 << 20
	byteTime      = 20 * time.Microsecond
)

var errStalled = hint.With(errors.New("the connection has stalled"), "check your connection to the object store, and try again")

func newTransport() *http.Transport {
	const bufferBytes = 256 << 10
	return &http.Transport{
		Proxy: http.ProxyFromEnvironment, DialContext: (&net.Dialer{Timeout: 10 * time.Second}).DialContext,
		MaxIdleConnsPerHost: 16, IdleConnTimeout: time.Minute, TLSHandshakeTimeout: 10 * time.Second,
		DisableCompression: true, WriteBufferSize: bufferBytes, ReadBufferSize: bufferBytes,
	}
}

// request is what is asked of a bucket, or of the object of a key in it.
type request struct {
	method, key string
	query       url.Values
	headers     http.Header
	body        []byte
	isUnhashed  bool // the body is not part of the signature
}

// do sends a request until the server decides, and has read take an answer that says yes. read may be called
// again after it has failed. The answer 409 stores nothing and leaves open whether a condition holds, so that
// is no decision.
func (c *Client) do(ctx context.Context, r request, read func(*http.Response) error) error {
	keys, err := c.keys.get(ctx)
	if err != nil {
		return fmt.Errorf("%w: %w", bucket.ErrRefused, err)
	}

	for try := 1; ; try++ {
		err := c.send(ctx, r, keys, read)
		if err == nil {
			return nil
		}
		if try >= triesAfter(err) || ctx.Err() != nil {
			return cmp.Or(ctx.Err(), c.translateError(r, keys, err))
		}

		pause := backoff.Delay(c.pause, time.Minute, try-1)
		if err := backoff.Sleep(ctx, backoff.Jitter(pause)); err != nil {
			return err
		}
	}
}

// triesAfter returns how often a request is sent in all that fails in some way.
func triesAfter(err error) int {
	no := new(statusError)
	switch {
	case errors.Is(err, errStalled):
		return 1
	case !errors.As(err, &no):
		return tries
	case no.status == http.StatusConflict, no.status == http.StatusTooManyRequests, no.status == http.StatusServiceUnavailable:
		return busyTries
	case no.status >= http.StatusInternalServerError && !no.isNotUnderstood(), no.Code == "RequestTimeout":
		return tries
	}
	return 1
}

// send sends a request once. The error is a *refusal if the server has answered with one.
func (c *Client) send(ctx context.Context, r request, keys accessKeys, read func(*http.Response) error) (err error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	wait := c.patience + time.Duration(min(len(r.body), bufferedBytes))*byteTime
	stall := time.AfterFunc(wait, func() { cancel(errStalled) })
	defer stall.Stop()
	defer func() {
		if err != nil {
			err = cmp.Or(context.Cause(ctx), err)
		}
	}()

	out := (&http.Request{Method: r.method, URL: c.urlOf(r), Header: http.Header{}, ContentLength: int64(len(r.body))}).WithContext(ctx)
	maps.Copy(out.Header, r.headers)
	if len(r.body) > 0 {
		out.Body = &progressReader{io.NopCloser(bytes.NewReader(r.body)), &c.sent, stall, wait}
	}
	keys.sign(out, r.payloadHash(), c.region(), time.Now())

	c.requests.Add(1)
	answer, err := c.transport.RoundTrip(out)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	answer.Body = &progressReader{answer.Body, &c.received, stall, c.patience}
	if answer.StatusCode >= http.StatusMultipleChoices {
		return newStatusError(answer)
	}
	return read(answer)
}

// progressReader is a request or response body that counts its bytes, and extends the request's deadline
// while they flow.
type progressReader struct {
	io.ReadCloser
	count *atomic.Int64
	stall *time.Timer
	wait  time.Duration
}

// Read implements io.Reader.
func (m *progressReader) Read(p []byte) (int, error) {
	n, err := m.ReadCloser.Read(p)
	m.count.Add(int64(n))
	m.stall.Reset(m.wait)
	return n, err
}

// region returns the one that is in the signatures. Servers that have no regions expect Amazon's first.
func (c *Client) region() string { return cmp.Or(c.at.Region, "us-east-1") }

// urlOf returns where a request goes.
func (c *Client) urlOf(r request) *url.URL {
	scheme, host, _ := strings.Cut(cmp.Or(c.at.Endpoint, "https://s3.amazonaws.com"), "://")
	if host == "s3.amazonaws.com" {
		host = "s3.dualstack." + c.region() + ".amazonaws.com"
		if strings.HasPrefix(c.region(), "cn-") {
			host += ".cn"
		}
	}

	u := &url.URL{Scheme: scheme, Host: host, Path: "/" + c.at.Bucket + "/" + r.key}
	if wantsBucketInHost(host) && !strings.Contains(c.at.Bucket, ".") { // no certificate covers a name with further dots
		u.Host, u.Path = c.at.Bucket+"."+host, "/"+r.key
	}
	u.RawPath, u.RawQuery = strings.ReplaceAll(escape(u.Path), "%2F", "/"), strings.ReplaceAll(r.query.Encode(), "+", "%20")
	return u
}

// wantsBucketInHost reports whether a server is one of the clouds that give each bucket a name of its own.
func wantsBucketInHost(host string) bool {
	host = strings.TrimSuffix(host, ".cn")
	return strings.HasSuffix(host, ".amazonaws.com") || strings.HasSuffix(host, ".aliyuncs.com") || host == "storage.googleapis.com"
}

// escape leaves the characters that RFC 3986 calls unreserved, as signatures want it.
func escape(s string) string { return strings.ReplaceAll(url.QueryEscape(s), "+", "%20") }

// statusError is an unsuccessful response of a server.
type statusError struct {
	Code, Message string
	Region        string // of the bucket, if the server says it

	status int
}

func newStatusError(answer *http.Response) *statusError {
	no := &statusError{status: answer.StatusCode, Region: answer.Header.Get("X-Amz-Bucket-Region")}
	if xml.NewDecoder(io.LimitReader(answer.Body, 64<<10)).Decode(no) != nil {
		no.Code, no.Message = http.StatusText(no.status), "" // as a proxy answers
	}
	return no
}

func (no *statusError) Error() string {
	line, _, _ := strings.Cut(strings.TrimSuffix(no.Code+": "+strings.TrimSpace(no.Message), ": "), "\n")
	return line
}

// isNotUnderstood reports whether the server objects to the form of the request.
func (no *statusError) isNotUnderstood() bool {
	return no.status == http.StatusBadRequest || no.status == http.StatusNotImplemented || no.status == http.StatusMethodNotAllowed
}

func (c *Client) addressOf(key string) string { return bucket.Scheme + c.at.Bucket + "/" + key }

// translateError makes one of package bucket's errors of what a request has failed with.
func (c *Client) translateError(r request, keys accessKeys, err error) error {
	at, no := c.addressOf(cmp.Or(r.key, r.query.Get("prefix"))), new(statusError)
	isDenied := errors.As(err, &no) && (no.status == http.StatusUnauthorized || no.status == http.StatusForbidden)

	switch {
	case no.status == 0:
		return fmt.Errorf("%s: %w: %w", at, bucket.ErrNoResponse, err)
	case no.status == http.StatusNotModified:
		return fmt.Errorf("%s: %w", at, bucket.ErrUnchanged)
	case no.status == http.StatusPreconditionFailed:
		return fmt.Errorf("%s: %w", at, bucket.ErrRaced)
	case no.status == http.StatusConflict:
		return fmt.Errorf("%s: %w: %w", at, bucket.ErrBusy, no)
	case no.Code == "NoSuchBucket":
		return hint.With(fmt.Errorf("%w: bucket %s does not exist", bucket.ErrRefused, c.at.Bucket),
			"create the bucket first, or correct its name in the address")
	case no.status == http.StatusNotFound:
		return fmt.Errorf("%s: %w", at, bucket.ErrNotExist)
	case no.Code == "RequestTimeTooSkewed":
		return hint.With(fmt.Errorf("%s: %w: %w", at, bucket.ErrRefused, no),
			"set this machine's clock, which differs too much from the server's; for example, run timedatectl set-ntp true")
	case no.Region != "" && no.Region != c.region() && no.status <= http.StatusBadRequest:
		return hint.With(fmt.Errorf("%s: %w: the bucket is in region %q, not %s", at, bucket.ErrRefused, no.Region, c.region()),
			"add ?region="+escape(no.Region)+" to the address")
	case no.Code == "AuthorizationHeaderMalformed" && strings.Contains(no.Message, "region"), no.Code == "PermanentRedirect",
		no.Code == "IllegalLocationConstraintException":
		return hint.With(fmt.Errorf("%s: %w: %w", at, bucket.ErrRefused, no), "add ?region=NAME to the address, with the bucket's region")
	case isDenied && keys.ID == "":
		return hint.With(fmt.Errorf("%s: %w: no credentials are configured", at, bucket.ErrRefused),
			"set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY; see aergo help object-stores")
	case isDenied, no.isNotUnderstood():
		return fmt.Errorf("%s: %w: %w", at, bucket.ErrRefused, no)
	}
	return hint.With(fmt.Errorf("%s: the server returned status %d: %w", at, no.status, no),
		"try again later, or test the server with aergo store check ADDRESS")
}
