package main_test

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

// A node of CometBFT answers JSON-RPC through a websocket (RFC 6455), which costs it less than a
// request of HTTP for each transaction. What a client needs of that protocol is below.

// cometCall is a request, and cometReply what a node answers, or tells a subscriber.
type cometCall struct {
	Version string         `json:"jsonrpc"`
	ID      int            `json:"id"`
	Method  string         `json:"method"`
	Params  map[string]any `json:"params"`
}

type cometReply struct {
	Result json.RawMessage `json:"result"`
	Error  *struct {
		Message string `json:"message"`
		Data    string `json:"data"`
	} `json:"error"`
}

// getComet asks the node at HOST:PORT for something that is asked for rarely, by plain HTTP.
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

// cometConn is a connection to a node, for one goroutine at a time.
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

// call asks a node for something and waits for the answer.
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

// receive waits for the next thing that the node says.
func (c *cometConn) receive(ctx context.Context, result any) error {
	stop := context.AfterFunc(ctx, func() { _ = c.conn.SetReadDeadline(time.Unix(1, 0)) })
	defer stop()
	text, err := c.read()
	if err != nil {
		return errors.Join(ctx.Err(), err)
	}
	return readComet(text, result)
}

// readComet reads the result in a reply.
func readComet(text []byte, result any) error {
	var reply cometReply
	if err := json.Unmarshal(text, &reply); err != nil {
		return err
	}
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
	length16               = 126 // the length follows in 2 bytes, and after 127 in 8
)

// write sends a message of less than 64 KiB. A client has to mask what it sends; a mask of zeros changes
// nothing.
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

// read returns the next message, and answers pings before it.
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
			field := long // of 8 bytes, or of 2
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
