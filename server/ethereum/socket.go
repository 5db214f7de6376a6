package ethereum

import (
	"context"
	"encoding/json"
	"net/http"
	"time"

	"github.com/gorilla/websocket"

	"aergo/server/ethereum/jsonrpc"
	"aergo/server/gateway"
)

const (
	maxSockets = 512
	// pollInterval is how often waiting requests poll for unannounced changes, and sockets recheck their
	// tokens.
	pollInterval = time.Second
)

// socket is a WebSocket. One goroutine answers its messages in their order, and notifies subscribers in
// between.
type socket struct {
	conn          *websocket.Conn
	subscriptions map[string]*watch // keyed by subscription ID
}

// serveWebSocket serves a WebSocket until it ends. An error means that the connection was not upgraded.
func (s *Server) serveWebSocket(w http.ResponseWriter, r *http.Request) error {
	leave, err := s.sockets.Enter(r.Context(), gateway.ClientAddress(r, s.opts.Proxies))
	if err != nil {
		return httpErrorf(http.StatusTooManyRequests, "too many open WebSocket connections")
	}
	defer leave()

	upgrader := websocket.Upgrader{CheckOrigin: func(*http.Request) bool { return true }} // admit has checked the origin
	conn, err := upgrader.Upgrade(w, r, nil)
	if err != nil {
		return nil // Upgrade has sent the error response
	}
	defer func() { _ = conn.Close() }() // the client may have closed it already
	conn.SetReadLimit(jsonrpc.MaxRequestBytes)

	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	k, messages := &socket{conn, map[string]*watch{}}, make(chan []byte)
	go func() {
		defer cancel()
		k.read(ctx, messages)
	}()

	why := s.toRPCError(ctx, s.serveMessages(k, r.WithContext(ctx), messages)).Error()
	goodbye := websocket.FormatCloseMessage(websocket.CloseGoingAway, why[:min(len(why), 120)])
	_ = conn.WriteControl(websocket.CloseMessage, goodbye, time.Now().Add(time.Second)) // best effort
	return nil
}

func (k *socket) read(ctx context.Context, into chan<- []byte) {
	for {
		_, message, err := k.conn.ReadMessage()
		if err != nil {
			return
		}
		select {
		case into <- message:
		case <-ctx.Done():
			return
		}
	}
}

// serveMessages answers messages and sends notifications, for as long as the request that opened the socket
// would still be admitted. It returns the reason why it stopped.
func (s *Server) serveMessages(k *socket, r *http.Request, messages <-chan []byte) error {
	tick := time.Tick(pollInterval)

	for changed := s.changes.Next(); ; {
		var message []byte
		select {
		case <-r.Context().Done():
			return errRefused("the daemon is stopping")
		case message = <-messages:
		case <-changed:
			changed = s.changes.Next()
		case <-tick:
		}

		at, err := s.admit(r)
		if err == nil && message != nil {
			if message, err = s.answer(r, at, message, k); err == nil && message != nil {
				err = k.write(message)
			}
		} else if err == nil && len(k.subscriptions) > 0 {
			err = s.notifySubscribers(k, r, at)
		}
		if err != nil {
			return err
		}
	}
}

// notifySubscribers sends the pending notifications of each subscription. It holds the repository only while
// it polls one subscription.
func (s *Server) notifySubscribers(k *socket, r *http.Request, at endpoint) error {
	for id, w := range k.subscriptions {
		var news []any
		err := s.visitThrottled(r, at, func(v *visit) (err error) {
			news, err = v.poll(w)
			return err
		})
		if statusOf(err) == http.StatusTooManyRequests {
			return nil // the next poll sends them
		}

		for i := 0; i < len(news) && err == nil; i++ {
			message, _ := json.Marshal(jsonObject{
				"jsonrpc": "2.0", "method": "eth_subscription", "params": jsonObject{"subscription": id, "result": news[i]},
			})
			err = k.write(message)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (k *socket) write(message []byte) error {
	_ = k.conn.SetWriteDeadline(time.Now().Add(timeout)) // never fails
	if k.conn.WriteMessage(websocket.TextMessage, message) != nil {
		return errRefused("the client is not reading its messages")
	}
	return nil
}

func (v *visit) subscribe(kind string, q logQuery) (any, error) {
	watched, known := map[string]watchKind{"logs": newLogs, "newHeads": newHeaders, "newPendingTransactions": newTransactions}[kind]
	switch {
	case v.socket == nil:
		return nil, jsonrpc.Errorf(jsonrpc.CodeNoMethod, "notifications not supported over HTTP: connect to the same address with ws://")
	case !known:
		return nil, errInvalidParams("you can subscribe to newHeads, logs or newPendingTransactions, not to %.40q", kind)
	case len(v.socket.subscriptions) >= maxFilters:
		return nil, jsonrpc.Errorf(jsonrpc.CodeLimit, "a connection can have at most %d subscriptions", maxFilters)
	}

	w, err := v.newWatch(watched, q)
	if err != nil {
		return nil, err
	}
	id := newID()
	v.socket.subscriptions[id] = w
	return id, nil
}

func (v *visit) unsubscribe(id string) (any, error) {
	if v.socket == nil || v.socket.subscriptions[id] == nil {
		return false, nil
	}
	delete(v.socket.subscriptions, id)
	return true, nil
}
