// Package webhook posts a message, signed as the Standard Webhooks specification says.
//
// Unless it is allowed to, it connects only to public addresses and follows no redirect. It uses no proxy,
// which would hide the receiver's address. It does not retry, and its errors reveal only the host of a URL.
package webhook

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strconv"
	"strings"
	"syscall"
	"time"

	"aergo/internal/hint"
)

const (
	secretPrefix = "whsec_"
	secretBytes  = 32

	maxURLBytes    = 2000
	maxAnswerBytes = 64 << 10 // limits the response's header, and how much of its body is read
	maxRedirects   = 3
	timeout        = 15 * time.Second
)

// NewSecret returns a random secret in the format that Standard Webhooks libraries expect.
func NewSecret() string {
	raw := make([]byte, secretBytes)
	_, _ = rand.Read(raw) // rand.Read never fails
	return secretPrefix + base64.StdEncoding.EncodeToString(raw)
}

// Sign returns the value of the header webhook-signature.
func Sign(secret, id string, at time.Time, body []byte) (string, error) {
	raw, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(secret, secretPrefix))
	if err != nil || len(raw) == 0 {
		return "", hint.With(errors.New("the webhook's secret is damaged"), "remove the webhook and add it again; see aergo hooks --help")
	}

	mac := hmac.New(sha256.New, raw)
	fmt.Fprintf(mac, "%s.%d.%s", id, at.Unix(), body)
	return "v1," + base64.StdEncoding.EncodeToString(mac.Sum(nil)), nil
}

// CheckURL returns an error unless typed is a valid webhook URL. It does not resolve the host name.
func CheckURL(typed string) error {
	u, err := url.Parse(typed)
	switch {
	case len(typed) > maxURLBytes:
		return fmt.Errorf("the address has more than %d bytes", maxURLBytes)
	case err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "":
		return errors.New("the address must start with http:// or https:// and a host")
	case u.User != nil:
		return errors.New("the address must not contain a user name or password")
	}
	return nil
}

// Poster posts messages. It is safe for concurrent use.
type Poster struct{ client http.Client }

// NewPoster returns a Poster that may connect to public addresses and to the allowed ranges.
func NewPoster(allowed []netip.Prefix, followsRedirects bool) *Poster {
	// Check the address of each connection, since a host name can resolve to a different address each time.
	dialer := &net.Dialer{Control: func(_, address string, _ syscall.RawConn) error {
		to, err := netip.ParseAddrPort(address)
		if err != nil || !MayReach(to.Addr(), allowed) {
			return ErrPrivate
		}
		return nil
	}}

	return &Poster{http.Client{
		Transport: &http.Transport{
			DialContext: dialer.DialContext, IdleConnTimeout: time.Minute, MaxResponseHeaderBytes: maxAnswerBytes, DisableCompression: true,
		},
		Timeout: timeout,
		CheckRedirect: func(next *http.Request, via []*http.Request) error {
			isWeaker := next.URL.Scheme != "https" && via[len(via)-1].URL.Scheme == "https"
			if !followsRedirects || next.Method != http.MethodPost || isWeaker || len(via) > maxRedirects {
				return http.ErrUseLastResponse
			}
			next.Header.Del("Referer")
			return nil
		},
	}}
}

// Close closes idle connections.
func (p *Poster) Close() { p.client.CloseIdleConnections() }

// Reply is a receiver's response.
type Reply struct {
	Status     int           // 0 if there was no answer
	RetryAfter time.Duration // the delay that the receiver asked for, at most MaxRetryAfter
}

// MaxRetryAfter bounds the pause that a receiver can ask for.
const MaxRetryAfter = 24 * time.Hour

// retryAfter parses a Retry-After header, which holds either seconds or a date.
func retryAfter(header string, now time.Time) time.Duration {
	if seconds, err := strconv.ParseUint(header, 10, 32); err == nil || errors.Is(err, strconv.ErrRange) {
		return min(time.Duration(seconds)*time.Second, MaxRetryAfter)
	}
	at, _ := http.ParseTime(header) // an invalid date gives the zero time, and so no delay
	return min(max(at.Sub(now), 0), MaxRetryAfter)
}

// Post posts a body of JSON once, with a signature for each secret. The error is nil for a status of 2xx.
func (p *Poster) Post(ctx context.Context, to string, secrets []string, id string, body []byte) (reply Reply, err error) {
	now := time.Now()
	signatures := make([]string, len(secrets))
	for i, secret := range secrets {
		if signatures[i], err = Sign(secret, id, now, body); err != nil {
			return reply, err
		}
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, to, bytes.NewReader(body))
	if err != nil {
		return reply, withoutURL(err)
	}
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("User-Agent", "aergo")
	req.Header.Set("Webhook-Id", id)
	req.Header.Set("Webhook-Timestamp", strconv.FormatInt(now.Unix(), 10))
	req.Header.Set("Webhook-Signature", strings.Join(signatures, " "))

	res, err := p.client.Do(req)
	if err != nil {
		return reply, withoutURL(err)
	}
	defer res.Body.Close()
	_, _ = io.CopyN(io.Discard, res.Body, maxAnswerBytes) // so that the connection can be used again

	reply = Reply{res.StatusCode, retryAfter(res.Header.Get("Retry-After"), time.Now())}
	switch res.StatusCode / 100 {
	case 2:
		return reply, nil
	case 3:
		return reply, hint.With(fmt.Errorf("the receiver returned the redirect %d, which is not followed", res.StatusCode),
			"add the webhook again with the address that the redirect leads to")
	}
	return reply, fmt.Errorf("the receiver returned %d %s", res.StatusCode, http.StatusText(res.StatusCode))
}

// withoutURL removes the URL from an error, since many receivers have a token in their URL.
func withoutURL(err error) error {
	if errors.Is(err, ErrPrivate) {
		return ErrPrivate // do not reveal the private address that the name resolves to
	}
	if wrapped, ok := errors.AsType[*url.Error](err); ok {
		return wrapped.Err
	}
	return err
}
