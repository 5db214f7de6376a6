// Package s3 implements bucket.Objects over the Amazon S3 protocol, which most object stores support. It has
// only the requests that package bucket needs; a full SDK would add 5 ms to the start of every command.
//
// Credentials come from the AWS environment variables and profile (profile.go). The package never stores
// them, and its errors quote only the code and message of a server's response. It does not query cloud
// metadata services or follow redirects.
package s3

import (
	"context"
	"crypto/md5"
	"encoding/base64"
	"encoding/binary"
	"encoding/xml"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"net/http"
	"net/url"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"aergo/internal/hint"
	"aergo/repo/store/bucket"
)

// Client is a location in an object store. It is safe for concurrent use.
type Client struct {
	at        bucket.Address
	keys      credentialSource
	transport *http.Transport

	pause    time.Duration // delay before the first retry of a request
	patience time.Duration // how long a request may make no progress

	requests, sent, received atomic.Int64
	// comparesCRC is set once the server has been seen to verify the CRC-32C of a large object, and
	// refusesCRC once it has rejected such a checksum.
	comparesCRC, refusesCRC atomic.Bool
}

var _ bucket.Objects = (*Client)(nil)

// Open returns the client for a location in an object store. It makes no request.
func Open(at bucket.Address) *Client {
	return &Client{at: at, keys: credentialSource{getenv: os.Getenv}, transport: newTransport(), pause: firstPause, patience: patience}
}

// Close closes the connections. No request may be in flight.
func (c *Client) Close() { c.transport.CloseIdleConnections() }

// Usage returns the number of requests made, including retries, and the bytes of their bodies.
func (c *Client) Usage() bucket.Usage {
	return bucket.Usage{Requests: c.requests.Load(), Sent: c.sent.Load(), Received: c.received.Load()}
}

func (c *Client) key(name string) string { return c.at.Path + "/" + name }

// maxLoadBytes bounds the size of a response that is read into memory whole.
const maxLoadBytes = 1 << 30

// Load implements bucket.Objects.
func (c *Client) Load(ctx context.Context, name, tag string) (data []byte, now string, err error) {
	r := request{method: http.MethodGet, key: c.key(name), headers: http.Header{}}
	if tag != "" {
		r.headers.Set("If-None-Match", `"`+tag+`"`)
	}

	err = c.do(ctx, r, func(answer *http.Response) (err error) {
		data, err = io.ReadAll(http.MaxBytesReader(nil, answer.Body, maxLoadBytes))
		now = tagOf(answer)
		return err
	})
	return data, now, err
}

func tagOf(answer *http.Response) string { return strings.Trim(answer.Header.Get("ETag"), `"`) }

// Range implements bucket.Objects.
func (c *Client) Range(ctx context.Context, name string, at, sizeBytes int64) ([]byte, error) {
	data := make([]byte, sizeBytes)
	if err := c.Fill(ctx, name, at, data); err != nil {
		return nil, err
	}
	return data, nil
}

// Fill is like Range, but reads into the buffer to. It fails if the object is too short.
func (c *Client) Fill(ctx context.Context, name string, at int64, to []byte) error {
	r := request{method: http.MethodGet, key: c.key(name), headers: http.Header{}}
	r.headers.Set("Range", fmt.Sprintf("bytes=%d-%d", at, at+int64(len(to))-1))

	return c.do(ctx, r, func(answer *http.Response) error {
		if answer.StatusCode != http.StatusPartialContent { // the server ignored the range, and sends the whole object
			if _, err := io.CopyN(io.Discard, answer.Body, at); err != nil {
				return err
			}
		}
		_, err := io.ReadFull(answer.Body, to)
		return err
	})
}

// Create implements bucket.Objects.
func (c *Client) Create(ctx context.Context, name string, data []byte) (string, error) {
	return c.put(ctx, name, data, http.Header{"If-None-Match": {"*"}})
}

// Replace implements bucket.Objects.
func (c *Client) Replace(ctx context.Context, name, tag string, data []byte) (string, error) {
	return c.put(ctx, name, data, http.Header{"If-Match": {`"` + tag + `"`}})
}

// Every upload carries a checksum, because buckets with Object Lock require one. All servers support MD5. For
// objects of at least largeBytes, the client first tries CRC-32C, which takes a thirtieth of the time.
const (
	largeBytes = 1 << 20
	crcHeader  = "X-Amz-Checksum-Crc32c"
)

// put writes an object, provided that the HTTP preconditions hold. The argument condition has their headers.
func (c *Client) put(ctx context.Context, name string, data []byte, condition http.Header) (tag string, err error) {
	r := request{method: http.MethodPut, key: c.key(name), headers: condition.Clone(), body: data}
	crc := ""
	if len(data) < largeBytes || c.refusesCRC.Load() {
		sum := md5.Sum(data)
		r.headers.Set("Content-Md5", base64.StdEncoding.EncodeToString(sum[:]))
	} else {
		crc = base64.StdEncoding.EncodeToString(binary.BigEndian.AppendUint32(nil, crc32.Checksum(data, crc32.MakeTable(crc32.Castagnoli))))
		r.headers.Set(crcHeader, crc)
		r.isUnhashed = c.comparesCRC.Load() // the signature covers the checksum
	}

	err = c.do(ctx, r, func(answer *http.Response) error {
		tag = tagOf(answer)
		if crc != "" && answer.Header.Get(crcHeader) == crc {
			c.comparesCRC.Store(true)
		}
		return nil
	})
	if statusErr := new(statusError); crc != "" && errors.As(err, &statusErr) && statusErr.isNotUnderstood() {
		c.refusesCRC.Store(true)
		return c.put(ctx, name, data, condition)
	}
	return tag, err
}

// List implements bucket.Objects.
func (c *Client) List(ctx context.Context, prefix string, fn func(name string) error) error {
	r := request{method: http.MethodGet, query: url.Values{"list-type": {"2"}, "prefix": {c.key(prefix)}}}
	for {
		var page listing
		err := c.do(ctx, r, func(answer *http.Response) error {
			page = listing{}
			return xml.NewDecoder(http.MaxBytesReader(nil, answer.Body, maxLoadBytes)).Decode(&page)
		})
		if err != nil {
			return err
		}

		for _, object := range page.Contents {
			if err := fn(strings.TrimPrefix(object.Key, c.key(""))); err != nil {
				return err
			}
		}
		if !page.IsTruncated {
			return nil
		}
		if page.NextContinuationToken == "" || page.NextContinuationToken == r.query.Get("continuation-token") {
			return hint.With(
				fmt.Errorf("%s: the server returned a partial listing without a continuation token", c.addressOf(c.key(prefix))),
				"test the server with aergo store check ADDRESS")
		}
		r.query.Set("continuation-token", page.NextContinuationToken)
	}
}

// listing is a page of the names in a bucket.
type listing struct {
	Contents              []struct{ Key string }
	IsTruncated           bool
	NextContinuationToken string
}

// Delete implements bucket.Objects.
func (c *Client) Delete(ctx context.Context, name string) error {
	err := c.do(ctx, request{method: http.MethodDelete, key: c.key(name)}, func(*http.Response) error { return nil })
	if errors.Is(err, bucket.ErrNotExist) {
		return nil
	}
	return err
}
