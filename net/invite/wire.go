package invite

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"

	"aergo/internal/problem"
	"aergo/net/transfer"
	"aergo/repo/words"
)

// Protocol names the streams that carry one request and its reply, each a line of JSON. The stream's
// transport has authenticated the caller's key.
const Protocol = "/aergo/invite/1"

const (
	maxRequestBytes = 8 << 10
	maxReplyBytes   = 1 << 20
	timeout         = 30 * time.Second
)

type reply struct {
	Answer
	Error *refusal `json:"error,omitempty"`
}

// refusal is an error in transit.
type refusal struct {
	Kind    string `json:"kind"` // the ID of a problem.Kind
	Message string `json:"message"`
	Hint    string `json:"hint"`
}

func refusalOf(ctx context.Context, err error) *refusal {
	k := problem.Of(ctx, err)
	if k.Exit == problem.ExitBug || k.Exit == problem.ExitStorage || k.Exit == problem.ExitIntegrity { // it may name files
		return &refusal{Kind: k.ID, Message: "the host failed to answer the request", Hint: "ask its operator to check the daemon's log"}
	}
	return &refusal{k.ID, k.Message(err), k.Hint}
}

func (r *refusal) err() error {
	kind := transfer.ErrProtocol
	for _, k := range problem.Kinds() {
		if k.ID == r.Kind && k.Sentinel != nil {
			kind = k.Sentinel
		}
	}
	return problem.WithHint(words.Clean(r.Hint), problem.Mark(errors.New(words.Clean(r.Message)), kind))
}

// Ask sends a request over a new stream of [Protocol], and returns the host's answer.
func Ask(ctx context.Context, stream io.ReadWriteCloser, req Request) (Answer, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*timeout)
	defer cancel()
	defer context.AfterFunc(ctx, func() { _ = stream.Close() })()

	if err := json.NewEncoder(stream).Encode(req); err != nil {
		return Answer{}, fmt.Errorf("%w: %w", transfer.ErrCut, err)
	}
	var r reply
	if err := json.NewDecoder(io.LimitReader(stream, maxReplyBytes)).Decode(&r); err != nil {
		return Answer{}, fmt.Errorf("%w: %w", transfer.ErrCut, err)
	}
	if r.Error != nil {
		return Answer{}, r.Error.err()
	}
	return r.Answer, nil
}

// Serve answers the request on a stream, and closes the stream. It returns the error of answer, for the log.
func Serve(ctx context.Context, stream transfer.Stream, answer func(context.Context, Request) (Answer, error)) error {
	defer stream.Close()
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	var req Request
	_ = stream.SetReadDeadline(time.Now().Add(timeout)) // a stream that has ended fails below
	if err := json.NewDecoder(io.LimitReader(stream, maxRequestBytes)).Decode(&req); err != nil {
		return transfer.ErrProtocol // the decoder's error may quote a secret
	}

	out, err := answer(ctx, req)
	r := reply{Answer: out}
	if err != nil {
		r = reply{Error: refusalOf(ctx, err)}
	}
	_ = stream.SetWriteDeadline(time.Now().Add(timeout))
	return errors.Join(err, json.NewEncoder(stream).Encode(r))
}
