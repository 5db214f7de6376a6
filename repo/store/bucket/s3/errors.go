package s3

import (
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"syscall"

	"aergo/internal/hint"
	"aergo/repo/store/bucket"
)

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

// isFull reports whether the server has no room for an object.
func (e *statusError) isFull() bool {
	return e.status == http.StatusInsufficientStorage || strings.Contains(e.Code, "QuotaExceeded") || strings.HasSuffix(e.Code, "StorageFull")
}

func (c *Client) addressOf(key string) string { return bucket.Scheme + c.at.Bucket + "/" + key }

// translateError converts the error of a request to an error of package bucket.
func (c *Client) translateError(r request, keys accessKeys, err error) error {
	at, statusErr := c.addressOf(r.key), new(statusError)
	isDenied := errors.As(err, &statusErr) && (statusErr.status == http.StatusUnauthorized || statusErr.status == http.StatusForbidden)

	switch {
	case errors.Is(err, bucket.ErrAddress):
		return err
	case statusErr.status == 0:
		return fmt.Errorf("%s: %w: %w", at, bucket.ErrNoResponse, err)
	case statusErr.isFull():
		return bucket.Reword(syscall.ENOSPC, fmt.Sprintf("%s: the object store is full: %v", at, statusErr),
			"ask its operator for more space, or run aergo store extend ADDRESS")
	case statusErr.status == http.StatusNotModified:
		return fmt.Errorf("%s: %w", at, bucket.ErrUnchanged)
	case statusErr.status == http.StatusPreconditionFailed:
		return fmt.Errorf("%s: %w", at, bucket.ErrRaced)
	case statusErr.status == http.StatusConflict, statusErr.status == http.StatusTooManyRequests:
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
			"add ?region="+url.QueryEscape(statusErr.Region)+" to the address")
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
	return bucket.Reword(bucket.ErrNoResponse, fmt.Sprintf("%s: the server returned status %d: %v", at, statusErr.status, statusErr),
		"try again later, or test the server with aergo store check ADDRESS")
}
