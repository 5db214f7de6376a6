// Package s3 reaches a place in an object store over the protocol of Amazon S3, which most object stores speak.
//
// Keys come from where the tools of Amazon look for them: the variables AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and
// AWS_SESSION_TOKEN, else the file ~/.aws/credentials with the profile that AWS_PROFILE names. The package keeps them nowhere,
// and repeats of a server's answer its code and message alone. It asks no service of a cloud for keys.
package s3

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/url"
	"path"
	"strings"
	"sync/atomic"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/signer"

	"aergo/repo/store/bucket"
	"aergo/repo/store/bucket/pipe"
)

// Client is a place in an object store. It is safe for concurrent use.
type Client struct {
	core   *minio.Core
	at     bucket.Address
	region string
	usage  *counter
	pause  time.Duration // before a write is first repeated that the server was too busy for
}

var _ bucket.Objects = (*Client)(nil)

const (
	// amazon is the server that is asked if an address names none.
	amazon = "https://s3.amazonaws.com"
	// usualRegion is in the signatures for servers that have no regions.
	usualRegion = "us-east-1"
	// tries is how often the client itself repeats a request. The caller does so, too.
	tries = 3
	// busyTries is how often a write is sent that the server answers with 409. The pauses between them double
	// from firstPause on, and add up to about a second.
	busyTries  = 8
	firstPause = 10 * time.Millisecond
)

// Open returns a place in an object store. It asks the server nothing.
func Open(at bucket.Address) (*Client, error) {
	endpoint := at.Endpoint
	if endpoint == "" {
		endpoint = amazon
	}
	u, err := url.Parse(endpoint)
	if err != nil {
		return nil, fmt.Errorf("%w: endpoint", bucket.ErrAddress)
	}
	transport, err := minio.DefaultTransport(u.Scheme == "https")
	if err != nil {
		return nil, err
	}
	region := at.Region
	if region == "" {
		region = usualRegion
	}
	usage := &counter{next: transport}
	core, err := minio.NewCore(u.Host, &minio.Options{
		Creds:  credentials.NewChainCredentials([]credentials.Provider{&credentials.EnvAWS{}, &credentials.FileAWSCredentials{}}),
		Secure: u.Scheme == "https", Region: region, Transport: usage, MaxRetries: tries,
	})
	if err != nil {
		return nil, err
	}
	return &Client{core: core, at: at, region: region, usage: usage, pause: firstPause}, nil
}

// Usage returns how many requests were made, those included that were repeated, and the bytes of their bodies.
func (c *Client) Usage() bucket.Usage {
	return bucket.Usage{Requests: c.usage.requests.Load(), Sent: c.usage.sent.Load(), Received: c.usage.received.Load()}
}

// counter counts requests and bytes.
type counter struct {
	next                     http.RoundTripper
	requests, sent, received atomic.Int64
}

// RoundTrip implements http.RoundTripper.
func (c *counter) RoundTrip(r *http.Request) (*http.Response, error) {
	c.requests.Add(1)
	c.sent.Add(max(0, r.ContentLength))
	resp, err := c.next.RoundTrip(r)
	if err == nil {
		resp.Body = &countedBody{resp.Body, &c.received}
	}
	return resp, err
}

type countedBody struct {
	io.ReadCloser
	received *atomic.Int64
}

// Read implements io.Reader.
func (b *countedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	b.received.Add(int64(n))
	return n, err
}

func (c *Client) key(name string) string { return c.at.Path + "/" + name }

// Load implements bucket.Objects.
func (c *Client) Load(ctx context.Context, name, tag string) ([]byte, string, error) {
	ctx, cancel := bucket.Within(ctx, 64<<20)
	defer cancel()
	opts := minio.GetObjectOptions{}
	if tag != "" {
		if err := opts.SetMatchETagExcept(tag); err != nil {
			return nil, "", err
		}
	}
	body, info, _, err := c.core.GetObject(ctx, c.at.Bucket, c.key(name), opts)
	if err != nil {
		return nil, "", c.explain(name, err)
	}
	data, err := io.ReadAll(body)
	if err = errors.Join(err, body.Close()); err != nil {
		return nil, "", c.explain(name, err)
	}
	return data, info.ETag, nil
}

// Range implements bucket.Objects.
func (c *Client) Range(ctx context.Context, name string, at, sizeBytes int64) ([]byte, error) {
	data := make([]byte, sizeBytes)
	if err := c.Fill(ctx, name, at, data); err != nil {
		return nil, err
	}
	return data, nil
}

// Fill is Range with memory for the answer.
func (c *Client) Fill(ctx context.Context, name string, at int64, to []byte) error {
	ctx, cancel := bucket.Within(ctx, int64(len(to)))
	defer cancel()
	opts := minio.GetObjectOptions{}
	if err := opts.SetRange(at, at+int64(len(to))-1); err != nil {
		return err
	}
	var failure error
	for range tries { // an answer may end too early, which the client does not notice
		body, _, _, err := c.core.GetObject(ctx, c.at.Bucket, c.key(name), opts)
		if err != nil {
			return c.explain(name, err)
		}
		_, err = io.ReadFull(body, to)
		if closeErr := body.Close(); err == nil {
			err = closeErr
		}
		if err == nil {
			return nil
		}
		failure = err
		if ctx.Err() != nil {
			break
		}
	}
	return c.explain(name, failure)
}

// Create implements bucket.Objects.
func (c *Client) Create(ctx context.Context, name string, data []byte) (string, error) {
	opts := minio.PutObjectOptions{}
	opts.SetMatchETagExcept("*")
	return c.put(ctx, name, data, opts)
}

// Replace implements bucket.Objects.
func (c *Client) Replace(ctx context.Context, name, tag string, data []byte) (string, error) {
	opts := minio.PutObjectOptions{}
	opts.SetMatchETag(tag)
	return c.put(ctx, name, data, opts)
}

// put writes an object on a condition. The answer 409 stores nothing and leaves open whether the condition
// holds, so the write is sent again until the server decides.
func (c *Client) put(ctx context.Context, name string, data []byte, opts minio.PutObjectOptions) (string, error) {
	for try, pause := 1, c.pause; ; try, pause = try+1, 2*pause {
		tag, err := c.putOnce(ctx, name, data, opts)
		if !errors.Is(err, bucket.ErrBusy) || try == busyTries {
			return tag, err
		}
		select {
		case <-time.After(pause/2 + rand.N(pause/2+1)): // writers that have collided must not stay in step
		case <-ctx.Done():
			return "", ctx.Err()
		}
	}
}

func (c *Client) putOnce(ctx context.Context, name string, data []byte, opts minio.PutObjectOptions) (string, error) {
	ctx, cancel := bucket.Within(ctx, int64(len(data)))
	defer cancel()
	info, err := c.core.PutObject(ctx, c.at.Bucket, c.key(name), bytes.NewReader(data), int64(len(data)), "", "", opts)
	if err != nil {
		return "", c.explain(name, err)
	}
	return info.ETag, nil
}

// Sign returns the address of a request for an object, and its headers with a signature, for somebody else to send within some minutes. An
// object that is named by the hash of its bytes arrives with these or not at all, unless the headers say that the bytes are not signed.
func (c *Client) Sign(ctx context.Context, method, name string, headers http.Header) (string, http.Header, error) {
	at, err := c.core.Presign(ctx, method, c.at.Bucket, c.key(name), time.Minute, nil)
	if err != nil {
		return "", nil, c.explain(name, err)
	}
	at.RawQuery = "" // the signature goes into the headers
	keys, err := c.core.GetCreds()
	if err != nil {
		return "", nil, fmt.Errorf("%w: no keys", bucket.ErrRefused)
	}
	sum := pipe.Unsigned
	if hash := path.Base(name); method == http.MethodPut && len(hash) == 2*sha256.Size && headers.Get(pipe.HashHeader) == "" {
		sum = hash
	}
	r, err := http.NewRequestWithContext(ctx, method, at.String(), nil)
	if err != nil {
		return "", nil, fmt.Errorf("%w: endpoint", bucket.ErrAddress)
	}
	if headers != nil {
		r.Header = headers.Clone()
	}
	r.Header.Set(pipe.HashHeader, sum)
	return at.String(), signer.SignV4(*r, keys.AccessKeyID, keys.SecretAccessKey, keys.SessionToken, c.region).Header, nil
}

// List implements bucket.Objects.
func (c *Client) List(ctx context.Context, prefix string, fn func(name string) error) error {
	ctx, cancel := context.WithCancel(ctx) // which ends the listing if fn fails
	defer cancel()
	for o := range c.core.Client.ListObjects(ctx, c.at.Bucket, minio.ListObjectsOptions{Prefix: c.key(prefix), Recursive: true}) {
		if o.Err != nil {
			return c.explain(prefix, o.Err)
		}
		if err := fn(strings.TrimPrefix(o.Key, c.at.Path+"/")); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// Delete implements bucket.Objects.
func (c *Client) Delete(ctx context.Context, name string) error {
	ctx, cancel := bucket.Within(ctx, 0)
	defer cancel()
	if err := c.core.RemoveObject(ctx, c.at.Bucket, c.key(name), minio.RemoveObjectOptions{}); err != nil {
		return c.explain(name, err)
	}
	return nil
}

// reason returns what was in the way of a request, without its address, which may be signed.
func reason(err error) error {
	var request *url.Error
	if errors.As(err, &request) {
		return request.Err
	}
	return err
}

// explain makes one of package bucket's errors of a server's answer.
func (c *Client) explain(name string, err error) error {
	answer := minio.ToErrorResponse(err)
	at := bucket.Scheme + c.at.Bucket + "/" + c.key(name)
	said, _, _ := strings.Cut(strings.TrimSpace(answer.Code+": "+answer.Message), "\n")
	switch answer.StatusCode {
	case 0:
		return fmt.Errorf("%s: %w: %w", at, bucket.ErrSilent, reason(err))
	case http.StatusNotModified:
		return fmt.Errorf("%s: %w", at, bucket.ErrUnchanged)
	case http.StatusPreconditionFailed:
		return fmt.Errorf("%s: %w", at, bucket.ErrRaced)
	case http.StatusConflict:
		return fmt.Errorf("%s: %w: %s", at, bucket.ErrBusy, said)
	case http.StatusNotFound:
		if answer.Code == minio.NoSuchBucket {
			return fmt.Errorf("%w: there is no bucket %s", bucket.ErrRefused, c.at.Bucket)
		}
		return fmt.Errorf("%s: %w", at, bucket.ErrAbsent)
	case http.StatusUnauthorized, http.StatusForbidden:
		if keys, keyErr := c.core.GetCreds(); keyErr == nil && keys.AccessKeyID == "" {
			return fmt.Errorf("%s: %w, which was given no keys", at, bucket.ErrRefused)
		}
		return fmt.Errorf("%s: %w: %s", at, bucket.ErrRefused, said)
	case http.StatusBadRequest, http.StatusNotImplemented, http.StatusMethodNotAllowed:
		return fmt.Errorf("%s: %w: %s", at, bucket.ErrRefused, said)
	}
	return fmt.Errorf("%s: the server answers %d: %s", at, answer.StatusCode, said)
}
