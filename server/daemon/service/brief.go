package service

import (
	"context"
	"errors"
	"io/fs"
	"net"

	"aergo/internal/problem"
)

// Brief describes an error without its details, which may quote rows. An encrypted host logs no more.
func Brief(err error) string {
	if cause, ok := errors.AsType[*fs.PathError](err); ok {
		return cause.Error()
	}
	if cause, ok := errors.AsType[*net.OpError](err); ok {
		return cause.Error()
	}
	if kind := problem.Of(context.Background(), err); kind.Sentinel != nil {
		return kind.Sentinel.Error()
	}
	return "withheld, because the host is encrypted"
}
