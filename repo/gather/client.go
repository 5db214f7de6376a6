package gather

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"sync/atomic"

	"aergo/repo"
	"aergo/repo/object"
	"aergo/table/value"
)

// Client submits operations through a repo.API, one JSON line at a time. It is safe for concurrent use.
type Client struct {
	gatherer Gatherer
	to       *apiTarget
}

// NewClient returns a client that submits with the settings in req. It ignores req.Transactions.
//
// Operations that are given as lines of text and sent to a remote are applied to the state last fetched from
// that remote. Each line must see the effects of the earlier lines. So before the client signs the next
// batch, it waits until its last batch is final, and fetches.
func NewClient(api repo.API, req repo.SubmitRequest) *Client {
	return &Client{to: &apiTarget{api: api, req: req}}
}

// Submit submits one JSON line of operations, and waits for the stage that was requested in [NewClient]. The
// error wraps repo.ErrRefused if no block will hold the line. A line that is accepted may still be excluded,
// which the returned Outcome reports.
func (c *Client) Submit(ctx context.Context, line []byte) (Outcome, error) {
	out, err := c.Add(ctx, line).Wait(ctx, c.to.req.Wait)
	if len(out) == 0 {
		return Outcome{}, err
	}

	if out[0].State == repo.SubmissionRefused {
		err = refusalError(out[0].Refusal)
	}
	return out[0], err
}

// refusalError wraps repo.ErrRefused. Its message is the reason why the repository refused a submitted line
// of input.
type refusalError string

func (r refusalError) Error() string { return string(r) }
func (refusalError) Unwrap() error   { return repo.ErrRefused }

// Add is like Submit, but does not wait. It is for a caller with more lines to come; see Gatherer.Add.
func (c *Client) Add(ctx context.Context, line []byte) *Ticket {
	return c.gatherer.Add(ctx, c.to, line)
}

// StopAtFailure makes all lines after a failed batch fail, too, so that a stream of lines gets no gap.
func (c *Client) StopAtFailure() { c.to.stopsAtFailure.Store(true) }

// Call submits the call of a function, given as "CONTRACT.FUNCTION", as Submit does. digest, in hex, selects
// the version of the contract. words are the arguments in command-line syntax, and types has the type of
// each.
func (c *Client) Call(ctx context.Context, function, digest string, types, words []string) (Outcome, error) {
	if len(words) != len(types) {
		return Outcome{}, fmt.Errorf("%s: %w: it takes %d arguments", function, repo.ErrRefused, len(types))
	}

	args := make([]json.RawMessage, len(words))
	for i, word := range words {
		enc, err := value.ParseArgument(types[i], word)
		if err != nil {
			return Outcome{}, fmt.Errorf("%s, argument %d: %w", function, i+1, err)
		}
		args[i] = value.AppendJSON(nil, enc)
	}

	line, err := json.Marshal(struct {
		Call   string            `json:"call"`
		Digest string            `json:"digest"`
		Args   []json.RawMessage `json:"args"`
	}{function, digest, args})
	if err != nil {
		return Outcome{}, err
	}
	return c.Submit(ctx, line)
}

// apiTarget is a Target that submits through a repo.API, for the author and branch of a request.
type apiTarget struct {
	api            repo.API
	req            repo.SubmitRequest
	stopsAtFailure atomic.Bool

	// Only Submit uses the following fields.
	last   object.Hash // the previous batch; zero once it has been waited for
	failed error
}

// Submit implements Target.
func (t *apiTarget) Submit(ctx context.Context, lines io.Reader) (out repo.SubmittedLines, err error) {
	if t.failed != nil {
		return out, t.failed
	}

	if err = t.catchUp(ctx); err == nil {
		req := t.req
		req.Each, req.Wait, req.Transactions = true, repo.UntilNow, nil
		out, err = t.api.SubmitLines(ctx, lines, req)
		t.last = out.Batch
	}

	if err != nil && t.stopsAtFailure.Load() && !IsTooMuch(err) {
		t.failed = err
	}
	return out, err
}

// catchUp waits until the previous batch is final at the remote, and then fetches the branch.
func (t *apiTarget) catchUp(ctx context.Context) error {
	if t.req.Remote == "" {
		return nil
	}

	if !t.last.IsZero() {
		if _, err := t.Follow(ctx, t.last, repo.UntilFinal); err != nil {
			return err
		}
		t.last = object.Hash{}
	}
	_, err := t.api.Fetch(ctx, t.req.Remote, t.req.Branch)
	return err
}

// Follow implements Target.
func (t *apiTarget) Follow(ctx context.Context, batch object.Hash, until repo.Until) (repo.SubmitResult, error) {
	return t.api.Followed(ctx, t.req.Remote, t.req.Branch, batch, until)
}
