package rpc

import (
	"context"
	"errors"
	"iter"

	"aergo/repo"
	"aergo/repo/oplog"
)

// Most methods of Client are generated. This file has the ones that decode their answers in a special way.

//go:generate go run ./internal/genclient

// itemsFor returns a function that decodes a message of streamed items, and calls fn for each item.
func itemsFor[T any](fn func(T) error) func(payload []byte) error {
	return func(payload []byte) error {
		var items []T
		if err := decode(payload, &items); err != nil {
			return err
		}
		for _, item := range items {
			if err := fn(item); err != nil {
				return err
			}
		}
		return nil
	}
}

// Rows implements repo.API.
func (c *Client) Rows(ctx context.Context, tableName, at string, fn func(repo.Row) error) error {
	return c.do(ctx, request{verb: "Rows", args: []any{tableName, at}, items: func(payload []byte) error { return eachRow(payload, fn) }})
}

// Schedule implements repo.API.
func (c *Client) Schedule(ctx context.Context, rev string) (out repo.Schedule, err error) {
	err = c.do(ctx, request{verb: "Schedule", args: []any{rev}, out: []any{&out}})
	shareRows(&out)
	return out, err
}

// Operations implements repo.API.
func (c *Client) Operations(ctx context.Context) iter.Seq2[oplog.Entry, error] {
	return func(yield func(oplog.Entry, error) bool) {
		items := itemsFor(func(e oplog.Entry) error {
			if !yield(e, nil) {
				return errStopped
			}
			return nil
		})
		err := c.do(ctx, request{verb: "Operations", items: items})
		if err != nil && !errors.Is(err, errStopped) {
			yield(oplog.Entry{}, err)
		}
	}
}

// Push implements repo.API.
func (c *Client) Push(ctx context.Context, req repo.PushRequest) (repo.PushResult, error) {
	var out wirePushResult
	err := c.do(ctx, request{verb: "Push", args: []any{req}, out: []any{&out}})
	return out.value(), err
}

// PreviewPush implements repo.API.
func (c *Client) PreviewPush(ctx context.Context, req repo.PushRequest) (repo.PushResult, error) {
	var out wirePushResult
	err := c.do(ctx, request{verb: "PreviewPush", args: []any{req}, out: []any{&out}})
	return out.value(), err
}
