// Package s3 implements bucket.Objects over the Amazon S3 protocol, which most object stores support.
// minio-go builds and signs the requests. This package decides when to repeat them, and what their failures
// mean. No field has a type of that library, whose generic code importers would compile again.
//
// The package never stores credentials (keys.go), and its errors quote only the code and message of a
// server's response. It follows no redirects.
package s3

import (
	"bytes"
	"context"
	"crypto/md5"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/minio/minio-go/v7"

	"aergo/repo/store/bucket"
)

// Client is a location in an object store. It is safe for concurrent use.
type Client struct {
	at        bucket.Address
	keys      credentialSource
	transport *http.Transport
	unusable  error // why there can be no requests over TLS

	pause time.Duration // delay before the first retry of a request

	requests, sent, received atomic.Int64
	// comparesCRC is set once the server has been seen to verify the CRC-32C of a large object, and
	// refusesCRC once it has rejected such a checksum.
	comparesCRC, refusesCRC atomic.Bool
	// takesQuoted and takesBare are set once a write has succeeded with an entity tag in that spelling.
	takesQuoted, takesBare atomic.Bool
	isThrottled            atomic.Bool
}

var _ bucket.Objects = (*Client)(nil)

// Open returns the client for a location in an object store. It makes no request.
func Open(at bucket.Address) *Client {
	transport, err := newTransport(os.Getenv)
	c := &Client{at: at, transport: transport, unusable: err, pause: bucket.FirstPause}
	c.keys = credentialSource{getenv: os.Getenv, transport: transport}
	return c
}

// Close closes the connections. No request may be in flight.
func (c *Client) Close() { c.transport.CloseIdleConnections() }

// Usage returns the number of requests made, including retries, and the bytes of their bodies.
func (c *Client) Usage() bucket.Usage {
	return bucket.Usage{Requests: c.requests.Load(), Sent: c.sent.Load(), Received: c.received.Load()}
}

// IsThrottled reports whether the server has limited the rate of requests.
func (c *Client) IsThrottled() bool { return c.isThrottled.Load() }

// key returns an object's name in the bucket. The client's path is empty if it is for the whole bucket.
func (c *Client) key(name string) string { return strings.TrimPrefix(c.at.Path+"/", "/") + name }

// maxLoadBytes bounds the size of a response that is read into memory whole.
const maxLoadBytes = 1 << 30

// Load implements bucket.Objects.
func (c *Client) Load(ctx context.Context, name, tag string) (data []byte, now string, err error) {
	var opts minio.GetObjectOptions
	if tag != "" {
		opts.Set("If-None-Match", `"`+tag+`"`)
	}

	err = c.do(ctx, request{key: c.key(name)}, func(ctx context.Context, api *minio.Core) error {
		body, info, _, err := api.GetObject(ctx, c.at.Bucket, c.key(name), opts)
		if err != nil {
			return err
		}
		defer body.Close()
		data, err = io.ReadAll(http.MaxBytesReader(nil, body, maxLoadBytes))
		now = info.ETag
		return err
	})
	return data, now, err
}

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
	var opts minio.GetObjectOptions
	opts.Set("Range", fmt.Sprintf("bytes=%d-%d", at, at+int64(len(to))-1))

	return c.do(ctx, request{key: c.key(name), rangeStart: at}, func(ctx context.Context, api *minio.Core) error {
		body, _, _, err := api.GetObject(ctx, c.at.Bucket, c.key(name), opts)
		if err != nil {
			return err
		}
		defer body.Close()
		_, err = io.ReadFull(body, to)
		return err
	})
}

// Size returns the size of an object. It asks for the first byte, so that it needs no other permission and no
// other kind of request than reading does.
func (c *Client) Size(ctx context.Context, name string) (sizeBytes int64, err error) {
	var opts minio.GetObjectOptions
	opts.Set("Range", "bytes=0-0")

	err = c.do(ctx, request{key: c.key(name)}, func(ctx context.Context, api *minio.Core) error {
		body, info, header, err := api.GetObject(ctx, c.at.Bucket, c.key(name), opts)
		statusErr, hasFailed := errors.AsType[*statusError](context.Cause(ctx))
		if hasFailed && statusErr.status == http.StatusRequestedRangeNotSatisfiable {
			return nil // the object is empty
		}
		if err != nil {
			return err
		}
		defer body.Close()
		sizeBytes = info.Size
		if _, total, ok := strings.Cut(header.Get("Content-Range"), "/"); ok {
			sizeBytes, err = strconv.ParseInt(total, 10, 64)
		}
		return err
	})
	return sizeBytes, err
}

// Create implements bucket.Objects.
func (c *Client) Create(ctx context.Context, name string, data []byte) (string, error) {
	var condition minio.PutObjectOptions
	condition.SetMatchETagExcept("*")
	return c.put(ctx, request{key: c.key(name)}, data, condition)
}

// Put writes an object, whether or not it exists.
func (c *Client) Put(ctx context.Context, name string, data []byte) error {
	_, err := c.put(ctx, request{key: c.key(name)}, data, minio.PutObjectOptions{})
	return err
}

// Replace implements bucket.Objects.
//
// Some servers match a tag only without its quotes. Others might ignore such a condition as malformed, so it
// is sent only after the server has rejected the quoted tag of the version that it still has.
func (c *Client) Replace(ctx context.Context, name, tag string, data []byte) (string, error) {
	if !c.takesBare.Load() || tag == "" {
		var condition minio.PutObjectOptions
		condition.SetMatchETag(tag)
		now, err := c.put(ctx, request{key: c.key(name)}, data, condition)
		if err == nil {
			c.takesQuoted.Store(true)
		}
		if !errors.Is(err, bucket.ErrRaced) || c.takesQuoted.Load() || !c.hasTag(ctx, name, tag) {
			return now, err
		}
	}

	now, err := c.put(ctx, request{key: c.key(name), bareTag: tag}, data, minio.PutObjectOptions{})
	if err == nil {
		c.takesBare.Store(true)
	}
	return now, err
}

// hasTag reports whether an object is known to have an entity tag.
func (c *Client) hasTag(ctx context.Context, name, tag string) bool {
	_, now, err := c.Load(ctx, name, tag)
	return tag != "" && (errors.Is(err, bucket.ErrUnchanged) || err == nil && now == tag)
}

// Every upload carries a checksum, because buckets with Object Lock require one. All servers support MD5. For
// objects of at least largeBytes, the client first tries CRC-32C, which takes a thirtieth of the time.
const (
	largeBytes = 1 << 20
	crcHeader  = "X-Amz-Checksum-Crc32c"
)

// put writes an object in one request, provided that the condition holds.
func (c *Client) put(ctx context.Context, r request, data []byte, condition minio.PutObjectOptions) (tag string, err error) {
	opts := condition
	opts.DisableContentSha256 = true // turns off signatures in chunks, which not all servers read
	var md5Sum, crc, signedSum string
	if len(data) < largeBytes || c.refusesCRC.Load() {
		sum := md5.Sum(data)
		md5Sum = base64.StdEncoding.EncodeToString(sum[:])
	} else {
		crc = minio.ChecksumCRC32C.ChecksumBytes(data).Encoded()
		opts.UserMetadata = map[string]string{crcHeader: crc}
	}
	if crc == "" || !c.comparesCRC.Load() { // otherwise it is enough that the signature covers the checksum
		signedSum = fmt.Sprintf("%x", sha256.Sum256(data))
	}

	err = c.do(ctx, r, func(ctx context.Context, api *minio.Core) error {
		info, err := api.PutObject(ctx, c.at.Bucket, r.key, bytes.NewReader(data), int64(len(data)), md5Sum, signedSum, opts)
		tag = info.ETag
		if crc != "" && info.ChecksumCRC32C == crc {
			c.comparesCRC.Store(true)
		}
		return err
	})
	if statusErr, ok := errors.AsType[*statusError](err); ok && crc != "" && statusErr.isNotUnderstood() {
		c.refusesCRC.Store(true)
		return c.put(ctx, r, data, condition)
	}
	return tag, err
}

// List implements bucket.Objects.
func (c *Client) List(ctx context.Context, prefix string, fn func(name string) error) error {
	return c.ListSizes(ctx, prefix, func(name string, _ int64) error { return fn(name) })
}

// ListSizes is like List, and also gives the size of each object.
func (c *Client) ListSizes(ctx context.Context, prefix string, fn func(name string, sizeBytes int64) error) error {
	return c.list(ctx, prefix, true, fn)
}

// ListLevel is like List, but for the objects that have a further slash after the prefix it gives only their
// names up to that slash.
func (c *Client) ListLevel(ctx context.Context, prefix string, fn func(name string) error) error {
	return c.list(ctx, prefix, false, func(name string, _ int64) error { return fn(name) })
}

func (c *Client) list(ctx context.Context, prefix string, isRecursive bool, fn func(name string, sizeBytes int64) error) error {
	var names []string
	var sizes []int64
	opts := minio.ListObjectsOptions{Prefix: c.key(prefix), Recursive: isRecursive, FetchOwner: new(false)}
	err := c.do(ctx, request{key: opts.Prefix}, func(ctx context.Context, api *minio.Core) error {
		names, sizes = nil, nil
		for object := range api.ListObjectsIter(ctx, c.at.Bucket, opts) {
			if object.Err != nil {
				return object.Err
			}
			names, sizes = append(names, strings.TrimPrefix(object.Key, c.key(""))), append(sizes, object.Size)
		}
		return ctx.Err() // the library ends a cancelled listing as if it were complete
	})
	if err != nil {
		return err
	}

	for i, name := range names {
		if err := fn(name, sizes[i]); err != nil {
			return err
		}
	}
	return nil
}

// Delete implements bucket.Objects.
func (c *Client) Delete(ctx context.Context, name string) error {
	err := c.do(ctx, request{key: c.key(name)}, func(ctx context.Context, api *minio.Core) error {
		return api.RemoveObject(ctx, c.at.Bucket, c.key(name), minio.RemoveObjectOptions{})
	})
	if errors.Is(err, bucket.ErrNotExist) {
		return nil
	}
	return err
}
