package s3

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"aergo/internal/hint"
)

const (
	// patience is how long a request may make no progress before it is abandoned. There is no limit on a
	// request's total time.
	patience = 30 * time.Second
	// An upload's progress cannot be observed while its data sits in network buffers. So a request's timeout
	// is extended by byteTime for each byte of its body, counting at most bufferedBytes bytes.
	bufferedBytes = 4 << 20
	byteTime      = 20 * time.Microsecond
)

var errStalled = hint.With(errors.New("the connection has stalled"), "check your connection to the object store, and try again")

// errPage stands for an error page with a status of success, as a proxy or a hotel's network sends it.
var errPage = hint.With(errors.New("a web page came instead of the store's answer"), "check your connection and your proxy, and try again")

// newTransport returns a transport that trusts the certificates in AWS_CA_BUNDLE and the system's. It
// returns the transport even with an error.
func newTransport(getenv func(string) string) (*http.Transport, error) {
	const bufferBytes = 256 << 10
	t := &http.Transport{
		Proxy: http.ProxyFromEnvironment, DialContext: (&net.Dialer{Timeout: 10 * time.Second}).DialContext,
		MaxIdleConnsPerHost: 16, IdleConnTimeout: time.Minute, TLSHandshakeTimeout: 10 * time.Second,
		DisableCompression: true, WriteBufferSize: bufferBytes, ReadBufferSize: bufferBytes,
	}
	bundle := cmp.Or(getenv("AWS_CA_BUNDLE"), profileOf(getenv)["ca_bundle"])
	if bundle == "" {
		return t, nil
	}

	system, _ := x509.SystemCertPool() // nil if there is none
	t.TLSClientConfig = &tls.Config{RootCAs: cmp.Or(system, x509.NewCertPool())}
	if text, err := os.ReadFile(bundle); err != nil || !t.TLSClientConfig.RootCAs.AppendCertsFromPEM(text) {
		return t, hint.With(fmt.Errorf("cannot read certificates from %s", bundle), "name a PEM file in AWS_CA_BUNDLE")
	}
	return t, nil
}

// attempt carries one try of a request for the library. It cancels the try at the first failure, with that
// failure as the cause; otherwise the library would pause even though it makes no further try.
type attempt struct {
	request
	client  *Client
	cancel  context.CancelCauseFunc
	stall   *time.Timer
	lastURL string // empty until something has been sent
}

// RoundTrip implements http.RoundTripper.
func (a *attempt) RoundTrip(out *http.Request) (*http.Response, error) {
	answer, err := a.exchange(out.Clone(out.Context()))
	if err != nil {
		a.cancel(err)
	}
	return answer, err
}

func (a *attempt) exchange(out *http.Request) (*http.Response, error) {
	if out.URL.String() == a.lastURL {
		return nil, hint.With(errors.New("the server repeats a page of a listing"), "test the server with aergo store check ADDRESS")
	}
	a.lastURL = out.URL.String()
	if a.bareTag != "" {
		out.Header.Set("If-Match", a.bareTag)
	}
	if out.Body != nil {
		wait := patience + time.Duration(min(out.ContentLength, bufferedBytes))*byteTime
		out.Body = &progressReader{out.Body, &a.client.sent, a.stall, wait}
	}

	a.client.requests.Add(1)
	answer, err := a.client.transport.RoundTrip(out)
	if err != nil {
		return nil, err
	}
	answer.Body = &progressReader{answer.Body, &a.client.received, a.stall, patience}
	if err := a.adaptAnswer(out.Method, answer); err != nil {
		answer.Body.Close()
		return nil, err
	}
	return answer, nil
}

// adaptAnswer returns a *statusError for an unsuccessful answer. It gives a successful answer the form that
// Amazon's have, on which the library insists.
func (a *attempt) adaptAnswer(method string, answer *http.Response) error {
	if answer.StatusCode == http.StatusTooManyRequests {
		a.client.isThrottled.Store(true)
	}
	if answer.StatusCode >= http.StatusMultipleChoices {
		return newStatusError(answer)
	}

	if strings.HasPrefix(answer.Header.Get("Content-Type"), "text/html") && answer.Header.Get("ETag") == "" && answer.ContentLength != 0 {
		return errPage
	}

	answer.Header.Set("ETag", strings.TrimPrefix(answer.Header.Get("ETag"), "W/")) // proxies mark tags as weak
	answer.Header.Set("Last-Modified", http.TimeFormat)                            // any valid date
	answer.Header.Del("Expires")
	switch {
	case method == http.MethodDelete:
		answer.StatusCode = http.StatusNoContent
	case method == http.MethodPut:
		answer.StatusCode = http.StatusOK
	case answer.StatusCode != http.StatusPartialContent: // the whole object, even if a range was asked for
		_, err := io.CopyN(io.Discard, answer.Body, a.rangeStart)
		return err
	}
	return nil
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
