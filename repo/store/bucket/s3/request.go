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
	// tries is the maximum number of attempts at a request that gets no response, or a server error. The
	// caller retries too.
	tries = 3
	// busyTries is the maximum number of attempts at a request that the server is too busy for. The delays
	// between attempts start at firstPause and double, adding up to about a second.
	busyTries  = 8
	firstPause = 10 * time.Millisecond

	// patience is how long a request may make no progress before it is abandoned. There is no limit on a
	// request's total time.
	patience = 30 * time.Second
	// An upload's progress cannot be observed while its data sits in network buffers. So a request's timeout
	// is extended by byteTime for each byte of its body, counting at most bufferedBytes bytes.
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

// request is a request to a bucket, or to the object key in it.
type request struct {
	method, key string
	query       url.Values
	headers     http.Header
	body        []byte
	isUnhashed  bool // the body is not part of the signature
}

// do sends a request, with retries, until the server gives a definite response, and passes a successful
// response to the function read. If read fails, it may be called again. Status 409 is not definite: the
// server has stored nothing, and has not said whether the request's condition holds.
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

// triesAfter returns the maximum number of attempts at a request that fails with err.
func triesAfter(err error) int {
	statusErr := new(statusError)
	switch {
	case errors.Is(err, errStalled):
		return 1
	case !errors.As(err, &statusErr):
		return tries
	case statusErr.status == http.StatusConflict, statusErr.status == http.StatusTooManyRequests,
		statusErr.status == http.StatusServiceUnavailable:
		return busyTries
	case statusErr.status >= http.StatusInternalServerError && !statusErr.isNotUnderstood(), statusErr.Code == "RequestTimeout":
		return tries
	}
	return 1
}

// send sends a request once. The error is a *statusError if the server responds with an unsuccessful status.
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

// region returns the region for signatures. Servers without regions expect us-east-1.
func (c *Client) region() string { return cmp.Or(c.at.Region, "us-east-1") }

// urlOf returns the URL of a request.
func (c *Client) urlOf(r request) *url.URL {
	scheme, host, _ := strings.Cut(cmp.Or(c.at.Endpoint, "https://s3.amazonaws.com"), "://")
	if host == "s3.amazonaws.com" {
		host = "s3.dualstack." + c.region() + ".amazonaws.com"
		if strings.HasPrefix(c.region(), "cn-") {
			host += ".cn"
		}
	}

	u := &url.URL{Scheme: scheme, Host: host, Path: "/" + c.at.Bucket + "/" + r.key}
	if wantsBucketInHost(host) && !strings.Contains(c.at.Bucket, ".") { // no certificate covers a host name with extra dots
		u.Host, u.Path = c.at.Bucket+"."+host, "/"+r.key
	}
	u.RawPath, u.RawQuery = strings.ReplaceAll(escape(u.Path), "%2F", "/"), strings.ReplaceAll(r.query.Encode(), "+", "%20")
	return u
}

// wantsBucketInHost reports whether host belongs to a cloud that gives each bucket its own host name.
func wantsBucketInHost(host string) bool {
	host = strings.TrimSuffix(host, ".cn")
	return strings.HasSuffix(host, ".amazonaws.com") || strings.HasSuffix(host, ".aliyuncs.com") || host == "storage.googleapis.com"
}

// escape percent-encodes all characters that are not unreserved in RFC 3986, as signatures require.
func escape(s string) string { return strings.ReplaceAll(url.QueryEscape(s), "+", "%20") }

// statusError is an unsuccessful response of a server.
type statusError struct {
	Code, Message string
	Region        string // the bucket's region, if the server reports it

	status int
}

func newStatusError(answer *http.Response) *statusError {
	e := &statusError{status: answer.StatusCode, Region: answer.Header.Get("X-Amz-Bucket-Region")}
	if xml.NewDecoder(io.LimitReader(answer.Body, 64<<10)).Decode(e) != nil {
		e.Code, e.Message = http.StatusText(e.status), "" // not an S3 error body; probably from a proxy
	}
	return e
}

func (e *statusError) Error() string {
	line, _, _ := strings.Cut(strings.TrimSuffix(e.Code+": "+strings.TrimSpace(e.Message), ": "), "\n")
	return line
}

// isNotUnderstood reports whether the server objects to the form of the request.
func (e *statusError) isNotUnderstood() bool {
	return e.status == http.StatusBadRequest || e.status == http.StatusNotImplemented || e.status == http.StatusMethodNotAllowed
}

func (c *Client) addressOf(key string) string { return bucket.Scheme + c.at.Bucket + "/" + key }

// translateError converts the error of a request to an error of package bucket.
func (c *Client) translateError(r request, keys accessKeys, err error) error {
	at, statusErr := c.addressOf(cmp.Or(r.key, r.query.Get("prefix"))), new(statusError)
	isDenied := errors.As(err, &statusErr) && (statusErr.status == http.StatusUnauthorized || statusErr.status == http.StatusForbidden)

	switch {
	case statusErr.status == 0:
		return fmt.Errorf("%s: %w: %w", at, bucket.ErrNoResponse, err)
	case statusErr.status == http.StatusNotModified:
		return fmt.Errorf("%s: %w", at, bucket.ErrUnchanged)
	case statusErr.status == http.StatusPreconditionFailed:
		return fmt.Errorf("%s: %w", at, bucket.ErrRaced)
	case statusErr.status == http.StatusConflict:
		return fmt.Errorf("%s: %w: %w", at, bucket.ErrBusy, statusErr)
	case statusErr.Code == "NoSuchBucket":
		return hint.With(fmt.Errorf("%w: bucket %s does not exist", bucket.ErrRefused, c.at.Bucket),
			"create the bucket first, or correct its name in the address")
	case statusErr.status == http.StatusNotFound:
		return fmt.Errorf("%s: %w", at, bucket.ErrNotExist)
	case statusErr.Code == "RequestTimeTooSkewed":
		return hint.With(fmt.Errorf("%s: %w: %w", at, bucket.ErrRefused, statusErr),
			"set this machine's clock, which differs too much from the server's; for example, run timedatectl set-ntp true")
	case statusErr.Region != "" && statusErr.Region != c.region() && statusErr.status <= http.StatusBadRequest:
		return hint.With(fmt.Errorf("%s: %w: the bucket is in region %q, not %s", at, bucket.ErrRefused, statusErr.Region, c.region()),
			"add ?region="+escape(statusErr.Region)+" to the address")
	case statusErr.Code == "AuthorizationHeaderMalformed" &&
		strings.Contains(statusErr.Message, "region"), statusErr.Code == "PermanentRedirect",
		statusErr.Code == "IllegalLocationConstraintException":
		return hint.With(fmt.Errorf("%s: %w: %w", at, bucket.ErrRefused, statusErr), "add ?region=NAME to the address, with the bucket's region")
	case isDenied && keys.ID == "":
		return hint.With(fmt.Errorf("%s: %w: no credentials are configured", at, bucket.ErrRefused),
			"set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY; see aergo help object-stores")
	case isDenied, statusErr.isNotUnderstood():
		return fmt.Errorf("%s: %w: %w", at, bucket.ErrRefused, statusErr)
	}
	return hint.With(fmt.Errorf("%s: the server returned status %d: %w", at, statusErr.status, statusErr),
		"try again later, or test the server with aergo store check ADDRESS")
}
