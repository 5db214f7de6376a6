package bench

import (
	"bufio"
	"bytes"
	"context"
	"crypto/rand"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"time"
)

// A CometBFT node serves JSON-RPC over a websocket (RFC 6455), which costs it less than an HTTP request for
// each transaction. This file implements the parts of that protocol that a client needs.

// cometCall is a JSON-RPC request to a CometBFT node.
type cometCall struct {
	Version string         `json:"jsonrpc"`
	ID      int            `json:"id"`
	Method  string         `json:"method"`
	Params  map[string]any `json:"params"`
}

// cometReply is a node's response to a request, or an event for a subscriber.
type cometReply struct {
	ID     json.RawMessage `json:"id"`
	Result json.RawMessage `json:"result"`
	Error  *struct {
		Message string `json:"message"`
		Data    string `json:"data"`
	} `json:"error"`
}

// getComet sends a plain HTTP request to the node at HOST:PORT, and decodes the reply into result. It is for
// infrequent requests.
func getComet(ctx context.Context, at, what string, result any) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+at+"/"+what, nil)
	if err != nil {
		return err
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		return err
	}
	return readComet(text, result)
}

// cometConn is a websocket connection to a node. It is not safe for concurrent use.
type cometConn struct {
	conn net.Conn
	in   *bufio.Reader
}

func dialComet(ctx context.Context, at string) (*cometConn, error) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", at)
	if err != nil {
		return nil, err
	}
	c := &cometConn{conn: conn, in: bufio.NewReader(conn)}
	if err := c.upgrade(at); err != nil {
		conn.Close()
		return nil, fmt.Errorf("websocket of %s: %w", at, err)
	}
	return c, nil
}

func (c *cometConn) upgrade(at string) error {
	key := make([]byte, 16)
	rand.Read(key)
	req, err := http.NewRequest(http.MethodGet, "http://"+at+"/websocket", nil)
	if err != nil {
		return err
	}
	req.Header = http.Header{
		"Connection": {"Upgrade"}, "Upgrade": {"websocket"},
		"Sec-WebSocket-Version": {"13"}, "Sec-WebSocket-Key": {base64.StdEncoding.EncodeToString(key)},
	}
	if err := req.Write(c.conn); err != nil {
		return err
	}
	resp, err := http.ReadResponse(c.in, req)
	if err != nil {
		return err
	}
	if resp.StatusCode != http.StatusSwitchingProtocols {
		return errors.New(resp.Status)
	}
	return nil
}

func (c *cometConn) Close() error { return c.conn.Close() }

// call sends a request and decodes the reply into result.
func (c *cometConn) call(ctx context.Context, method string, params map[string]any, result any) error {
	if err := c.send(method, params); err != nil {
		return err
	}
	return c.receive(ctx, result)
}

func (c *cometConn) send(method string, params map[string]any) error {
	text, err := json.Marshal(cometCall{Version: "2.0", Method: method, Params: params})
	if err != nil {
		return err
	}
	return c.write(opText, text)
}

// receive waits for the node's next message and decodes it into result.
func (c *cometConn) receive(ctx context.Context, result any) error {
	stop := context.AfterFunc(ctx, func() { _ = c.conn.SetReadDeadline(time.Unix(1, 0)) })
	defer stop()
	text, err := c.read()
	if err != nil {
		return errors.Join(ctx.Err(), err)
	}
	return readComet(text, result)
}

// readComet decodes a reply into result. It returns errBusy if the node's mempool is full.
func readComet(text []byte, result any) error {
	var reply cometReply
	if err := json.Unmarshal(text, &reply); err != nil {
		return err
	}
	return reply.decode(result)
}

func (reply *cometReply) decode(result any) error {
	switch {
	case reply.Error == nil:
		return json.Unmarshal(reply.Result, result)
	case strings.Contains(reply.Error.Data, "mempool is full"):
		return errBusy
	}
	return fmt.Errorf("%s: %s", reply.Error.Message, reply.Error.Data)
}

const (
	opText, opClose, opPing, opPong = 1, 8, 9, 10

	frameEnds, frameMasked = 0x80, 0x80
	length16               = 126 // a 2-byte length follows; after 127, an 8-byte length
)

// write sends a message of less than 64 KiB. A client must mask its frames, so it uses a mask of zeros, which
// leaves the payload unchanged.
func (c *cometConn) write(op byte, payload []byte) error {
	frame := []byte{frameEnds | op}
	if n := len(payload); n < length16 {
		frame = append(frame, frameMasked|byte(n))
	} else {
		frame = binary.BigEndian.AppendUint16(append(frame, frameMasked|length16), uint16(n))
	}
	frame = append(frame, 0, 0, 0, 0)
	_, err := c.conn.Write(append(frame, payload...))
	return err
}

// read returns the next message, and answers any pings that precede it.
func (c *cometConn) read() ([]byte, error) {
	var message bytes.Buffer
	for {
		var head [2]byte
		if _, err := io.ReadFull(c.in, head[:]); err != nil {
			return nil, err
		}
		length := int64(head[1])
		if length >= length16 {
			long := make([]byte, 8)
			field := long // 8 bytes, or the last 2
			if length == length16 {
				field = long[6:]
			}
			if _, err := io.ReadFull(c.in, field); err != nil {
				return nil, err
			}
			length = int64(binary.BigEndian.Uint64(long))
		}
		before := message.Len()
		if _, err := io.CopyN(&message, c.in, length); err != nil {
			return nil, err
		}
		switch op := head[0] &^ frameEnds; op {
		case opClose:
			return nil, io.EOF
		case opPing:
			if err := c.write(opPong, message.Bytes()[before:]); err != nil {
				return nil, err
			}
			message.Truncate(before)
		case opPong:
			message.Truncate(before)
		default:
			if head[0]&frameEnds != 0 {
				return message.Bytes(), nil
			}
		}
	}
}
