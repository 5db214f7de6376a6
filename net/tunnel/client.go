package tunnel

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"time"

	"aergo/internal/problem"
	"aergo/repo/key"
	"aergo/repo/object"
)

// ClientOptions configure a Client.
type ClientOptions struct {
	// Key authenticates the client, unless it has a Token.
	Key   key.Private
	Token string
	// Authorities are the trusted certificate authorities; nil means the system's.
	Authorities *x509.CertPool
	// Proxy returns the proxy for a request, or nil for none. If Proxy is nil, HTTPS_PROXY, HTTP_PROXY and
	// NO_PROXY are used.
	Proxy func(*http.Request) (*url.URL, error)
}

const (
	connectWait = 15 * time.Second
	// answerWait is how long an answer may take to begin, once the request has been sent.
	answerWait = maxHold + 25*time.Second
)

// Client opens streams to one address. It is safe for concurrent use.
type Client struct {
	to   Address
	opts ClientOptions
	http *http.Client
}

// NewClient returns a client, which the caller closes.
func NewClient(to Address, opts ClientOptions) *Client {
	if opts.Proxy == nil {
		opts.Proxy = http.ProxyFromEnvironment
	}

	transport := &http.Transport{
		Proxy: opts.Proxy, OnProxyConnectResponse: checkConnect,
		DialContext:         (&net.Dialer{Timeout: connectWait}).DialContext,
		TLSClientConfig:     &tls.Config{RootCAs: opts.Authorities, ClientSessionCache: tls.NewLRUClientSessionCache(2)},
		TLSHandshakeTimeout: connectWait, ResponseHeaderTimeout: answerWait, DisableCompression: true,
	}
	noRedirects := func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	return &Client{to: to, opts: opts, http: &http.Client{Transport: transport, CheckRedirect: noRedirects}}
}

// checkConnect returns an error if a forward proxy has refused a CONNECT request. The error includes the HTTP
// status, which net/http would drop.
func checkConnect(_ context.Context, proxy *url.URL, _ *http.Request, resp *http.Response) error {
	if resp.StatusCode == http.StatusOK {
		return nil
	}

	err := &statusError{responder: "the proxy " + proxy.Host, status: resp.StatusCode}
	if resp.StatusCode == http.StatusProxyAuthRequired {
		return err
	}
	return problem.WithHint("check the address; then ask the proxy's operator to allow it, or add the host to NO_PROXY", err)
}

// Close closes the connections that no stream uses.
func (c *Client) Close() error {
	c.http.CloseIdleConnections()
	return nil
}

// Open opens a stream of a protocol. ctx applies only to opening it. The error wraps one of this package's
// errors.
func (c *Client) Open(ctx context.Context, protocol string) (*Stream, error) {
	if c.opts.Token != "" && !c.to.isAuthenticated() {
		return nil, problem.WithHint("use an address that starts with https://", fmt.Errorf("%w: it would be sent without TLS, where it could be intercepted", ErrToken))
	}
	id, err := c.openStream(ctx)
	if err != nil {
		return nil, err
	}

	k := startCourier(c, id)
	stream := &Stream{Conn: tls.Client(k.conn, innerClient()), raw: k.conn, release: k.shutDown}
	stop := context.AfterFunc(ctx, func() { k.conn.end(ctx.Err()) })
	defer stop()
	if err := c.greet(stream, protocol); err != nil {
		_ = stream.Reset()
		return nil, err
	}
	return stream, nil
}

// openStream asks the server for a new stream, and returns its ID.
func (c *Client) openStream(ctx context.Context) (id streamID, err error) {
	outcome, rest, err := c.post(ctx, request{verb: verbOpen}, nil)
	if err != nil {
		return id, err
	}
	defer rest.Close()

	if outcome != stateDone {
		return id, ErrBusy
	}
	if _, err := io.ReadFull(rest, id[:]); err != nil {
		return id, explainNoAnswer(err, c.to, nil)
	}
	return id, nil
}

// greet authenticates the client, and records the repository to which the server resolves the address.
func (c *Client) greet(stream *Stream, protocol string) error {
	_ = stream.SetDeadline(time.Now().Add(greetingWait)) // conn.SetDeadline never fails
	answer, err := c.introduce(stream, protocol)
	switch {
	case err != nil:
		return fmt.Errorf("%w: %w", ErrRefused, err)
	case answer.Refusal == refusedToken:
		return fmt.Errorf("%w: %s does not recognize it", ErrToken, c.to.Host())
	case answer.Refusal == refusedProtocol:
		return fmt.Errorf("%w: it does not support %s", ErrRefused, protocol)
	case answer.Refusal != "":
		return fmt.Errorf("%w: %q", ErrRefused, answer.Refusal)
	case !c.to.matchesName(answer.Repository):
		return problem.WithHint("ask the proxy's operator to forward the repository's name unchanged",
			fmt.Errorf("%w: the address leads to another repository, %q", ErrRefused, answer.Repository))
	}

	stream.Repository = answer.Repository
	return stream.SetDeadline(time.Time{})
}

// introduce performs the inner TLS handshake, sends the client's greeting, and returns the reply.
func (c *Client) introduce(stream *Stream, protocol string) (answer reply, err error) {
	if err := stream.Handshake(); err != nil {
		return reply{}, err
	}

	hello := greeting{Protocol: protocol, Token: c.opts.Token}
	if hello.Token == "" {
		binding, err := stream.Binding()
		if err != nil {
			return reply{}, err
		}
		signature := c.opts.Key.Sign(domain, object.Hash{}, binding)
		hello.Key, hello.Signature = c.opts.Key.Public().String(), signature[:]
	}

	if err := stream.writeMessage(hello); err != nil {
		return reply{}, err
	}
	err = stream.readMessage(&answer)
	return answer, err
}

// post makes one HTTP request. It returns the first byte of the response body, which is a status ([state]),
// and the rest of the body, which the caller closes.
func (c *Client) post(ctx context.Context, head request, data []byte) (state, io.ReadCloser, error) {
	body := append(head.append(make([]byte, 0, requestBytes+len(data))), data...)
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, c.to.String()+pathSuffix, bytes.NewReader(body))
	if err != nil {
		return 0, nil, fmt.Errorf("%w: %w", ErrAddress, err)
	}
	req.Header.Set("Content-Type", mediaType)
	req.Header.Set("User-Agent", "aergo")
	req.Header["Idempotency-Key"] = nil // not sent, but lets net/http retry on a closed idle connection

	resp, err := c.http.Do(req)
	if err != nil {
		proxy, _ := c.opts.Proxy(req) // if Proxy fails, err already reports that
		return 0, nil, explainNoAnswer(err, c.to, proxy)
	}
	if resp.StatusCode != http.StatusOK || resp.Header.Get("Content-Type") != mediaType {
		defer resp.Body.Close()
		return 0, nil, statusOf(c.to.Host(), resp)
	}

	var first [1]byte
	if _, err := io.ReadFull(resp.Body, first[:]); err != nil {
		resp.Body.Close()
		return 0, nil, explainNoAnswer(err, c.to, nil)
	}
	return state(first[0]), resp.Body, nil
}
