package s3

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"aergo/internal/backoff"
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
	// throttledTries replaces busyTries under a rate limit, such as one write a second to an object. No delay
	// exceeds a second.
	throttledTries = 16
)

// request has the facts about a request that are needed outside the library.
type request struct {
	key        string // the object, or the prefix of a listing
	rangeStart int64
	bareTag    string // for an If-Match without quotes, which the library cannot write
}

// A call makes a request with the library, and reads its answer.
type call func(context.Context, *minio.Core) error

// do repeats a call until the server gives a definite response. Status 409 is not definite: the server has
// stored nothing, and has not said whether the request's condition holds.
func (c *Client) do(ctx context.Context, r request, fn call) error {
	if c.unusable != nil && !strings.HasPrefix(c.at.Endpoint, "http:") {
		return fmt.Errorf("%w: %w", bucket.ErrRefused, c.unusable)
	}
	keys, err := c.keys.get(ctx)
	if err != nil {
		return cmp.Or(ctx.Err(), fmt.Errorf("%w: %w", bucket.ErrRefused, err))
	}

	for try := 1; ; try++ {
		err := c.send(ctx, r, keys, fn)
		if err == nil {
			return nil
		}
		if try >= triesAfter(err) || ctx.Err() != nil {
			return cmp.Or(ctx.Err(), c.translateError(r, keys, err))
		}

		pause := backoff.Delay(c.pause, time.Second, try-1)
		if err := backoff.Sleep(ctx, backoff.Jitter(pause)); err != nil {
			return err
		}
	}
}

// triesAfter returns the maximum number of attempts at a request that fails with err.
func triesAfter(err error) int {
	statusErr := new(statusError)
	switch {
	case errors.Is(err, errStalled), errors.Is(err, bucket.ErrAddress):
		return 1
	case !errors.As(err, &statusErr):
		return tries
	case statusErr.status == http.StatusTooManyRequests:
		return throttledTries
	case statusErr.status == http.StatusConflict, statusErr.status == http.StatusServiceUnavailable:
		return busyTries
	case statusErr.status >= http.StatusInternalServerError && !statusErr.isNotUnderstood(), statusErr.Code == "RequestTimeout":
		return tries
	}
	return 1
}

// send sends a request once. The error is a *statusError if the server responds with an unsuccessful status.
func (c *Client) send(ctx context.Context, r request, keys accessKeys, fn call) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	try := &attempt{request: r, client: c, cancel: cancel, stall: time.AfterFunc(patience, func() { cancel(errStalled) })}
	defer try.stall.Stop()

	// The connections are in c.transport, so a client of the library is cheap.
	const amazon = "s3.amazonaws.com"
	scheme, host, _ := strings.Cut(cmp.Or(c.at.Endpoint, "https://"+amazon), "://")
	api, err := minio.NewCore(host, &minio.Options{
		Creds:  credentials.NewStaticV4(keys.ID, keys.Secret, keys.Token),
		Secure: !strings.EqualFold(scheme, "http"), Region: c.region(), Transport: try, MaxRetries: 1,
	})
	if err != nil {
		return fmt.Errorf("%w: %w", bucket.ErrAddress, err)
	}
	api.SetS3EnableDualstack(host == amazon || strings.Contains(host, ".dualstack."))

	switch err := fn(ctx, api); {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case try.lastURL == "": // the library rejects a name
		return fmt.Errorf("%w: %w", bucket.ErrAddress, err)
	default:
		return err
	}
}

// region returns the region for signatures. Servers without regions expect us-east-1.
func (c *Client) region() string { return cmp.Or(c.at.Region, "us-east-1") }
