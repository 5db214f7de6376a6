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

	"aergo/repo/store/bucket"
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

	return bucket.Retry(ctx, c.pause, func() error {
		err := c.send(ctx, r, keys, fn)
		switch {
		case err == nil:
			return nil
		case mayPass(err):
			return bucket.Transient(c.translateError(r, keys, err))
		}
		return c.translateError(r, keys, err)
	})
}

// mayPass reports whether a request that has failed with err may succeed a moment later.
func mayPass(err error) bool {
	if statusErr, ok := errors.AsType[*statusError](err); ok {
		return !statusErr.isFull() &&
			(bucket.IsTransientStatus(statusErr.status) || statusErr.status == http.StatusConflict || statusErr.Code == "RequestTimeout")
	}
	return !errors.Is(err, bucket.ErrAddress) && bucket.IsTransientFault(err)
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
