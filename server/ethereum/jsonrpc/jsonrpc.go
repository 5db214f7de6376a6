// Package jsonrpc serves JSON-RPC 2.0 messages: single requests, batches and notifications, with positional
// parameters. The caller supplies the methods and the transport.
package jsonrpc

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
)

// Limits for one message.
const (
	MaxRequestBytes = 5 << 20
	MaxBatch        = 1000
	// MaxAnswerBytes is the size from which the remaining requests of a batch are refused.
	MaxAnswerBytes = 25 << 20
)

// Error codes from JSON-RPC 2.0 and EIP-1474.
const (
	CodeParse    = -32700
	CodeRequest  = -32600
	CodeNoMethod = -32601
	CodeParams   = -32602
	CodeRefused  = -32000
	CodeLimit    = -32005
)

// Error is a JSON-RPC error object. Errors of other types are sent with CodeRefused and their text.
type Error struct {
	Code    int    `json:"code"`
	Message string `json:"message"`
	Data    any    `json:"data,omitempty"`
}

func (e *Error) Error() string { return e.Message }

// Errorf returns an error with a code.
func Errorf(code int, format string, args ...any) error {
	return &Error{Code: code, Message: fmt.Sprintf(format, args...)}
}

// Params are the parameters of a request.
type Params []json.RawMessage

// Read decodes each parameter into the corresponding element of into. The argument required is the number of
// leading parameters that must be present. An element is left unchanged if its parameter is missing or null.
func (p Params) Read(required int, into ...any) error {
	if len(p) > len(into) {
		return Errorf(CodeParams, "too many arguments: it takes at most %d", len(into))
	}
	for i, place := range into {
		if i >= len(p) || string(p[i]) == "null" {
			if i < required {
				return Errorf(CodeParams, "missing value for required argument %d", i)
			}
		} else if err := json.Unmarshal(p[i], place); err != nil {
			return Errorf(CodeParams, "invalid argument %d: %.200s", i, err)
		}
	}
	return nil
}

// Handler handles one request, and returns a result to encode as JSON.
type Handler func(method string, p Params) (any, error)

type request struct {
	ID     json.RawMessage `json:"id"` // nil in a notification
	Method string          `json:"method"`
	Params json.RawMessage `json:"params"`
}

type response struct {
	Version string          `json:"jsonrpc"`
	ID      json.RawMessage `json:"id"`
	Result  json.RawMessage `json:"result,omitempty"`
	Error   *Error          `json:"error,omitempty"`
}

// Answer returns the response to a message, or nil if the message has only notifications. The requests of a
// batch are handled in order. The exception is requests for the methods listed in the parameter waiting,
// which run concurrently and so can wait for other requests.
func Answer(message []byte, handle Handler, waiting ...string) []byte {
	if !json.Valid(message) {
		return Failure(Errorf(CodeParse, "the request is not JSON"))
	}
	var batch []json.RawMessage
	if bytes.TrimSpace(message)[0] != '[' || json.Unmarshal(message, &batch) != nil {
		return parseRequest(message).answer(handle)
	}
	if len(batch) == 0 || len(batch) > MaxBatch {
		return Failure(Errorf(CodeRequest, "a batch must have 1 to %d requests, not %d", MaxBatch, len(batch)))
	}

	var concurrent sync.WaitGroup
	answers, sizeBytes := make([][]byte, len(batch)), 0
	for i, each := range batch {
		switch req := parseRequest(each); {
		case sizeBytes > MaxAnswerBytes:
			answers[i] = req.answer(refuseLarge)
		case slices.Contains(waiting, req.Method):
			concurrent.Go(func() { answers[i] = req.answer(handle) })
		default:
			answers[i] = req.answer(handle)
			sizeBytes += len(answers[i])
		}
	}
	concurrent.Wait()

	answers = slices.DeleteFunc(answers, func(a []byte) bool { return a == nil })
	if len(answers) == 0 {
		return nil
	}
	return fmt.Appendf(nil, "[%s]", bytes.Join(answers, []byte(",")))
}

func refuseLarge(string, Params) (any, error) {
	return nil, Errorf(CodeLimit, "the batch's responses exceed %d bytes: send smaller batches", MaxAnswerBytes)
}

// parseRequest parses a request. Its Method is empty if the message is malformed.
func parseRequest(message []byte) (req request) {
	if json.Unmarshal(message, &req) != nil {
		req.Method = ""
	}
	return req
}

func (req request) answer(handle Handler) []byte {
	if req.Method == "" {
		return respond(req.ID, nil, Errorf(CodeRequest, "a request must be an object with a method"))
	}
	var p Params
	if req.Params != nil && json.Unmarshal(req.Params, &p) != nil {
		return respond(req.ID, nil, Errorf(CodeParams, "the parameters must be an array"))
	}

	result, err := handle(req.Method, p)
	if req.ID == nil {
		return nil
	}
	return respond(req.ID, result, err)
}

// Failure returns the response that rejects a whole message.
func Failure(err error) []byte { return respond(nil, nil, err) }

func respond(id json.RawMessage, result any, err error) []byte {
	out := response{Version: "2.0", ID: id}
	if err == nil {
		out.Result, err = json.Marshal(result)
	}
	if err != nil && !errors.As(err, &out.Error) {
		out.Error = &Error{Code: CodeRefused, Message: err.Error()}
	}
	message, _ := json.Marshal(out) // all parts are valid JSON
	return message
}
