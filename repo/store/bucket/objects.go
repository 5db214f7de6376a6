package bucket

import (
	"context"
	"errors"

	"aergo/internal/problem"
)

var (
	// ErrNotExist says that an object does not exist.
	ErrNotExist = problem.New("bucket.absent", "no such object")
	// ErrRaced says that the condition of a write did not hold: somebody else was faster.
	ErrRaced = errors.New("the object has changed")
	// ErrBusy says that the server has turned a request away since another one for the object was under way.
	// It says nothing about the condition of a write, or about whether the object is there.
	ErrBusy = problem.New("bucket.busy", "the object store is busy with another request for this object")
	// ErrUnchanged says that an object is still the one that the caller has.
	ErrUnchanged = errors.New("the object has not changed")
	// ErrRefused says that the server has understood a request and does not permit it.
	ErrRefused = problem.New("bucket.refused", "refused by the object store")
)

// ErrNoResponse says that a server has not answered.
var ErrNoResponse = problem.New("bucket.silent", "the object store is not responding")

// Usage is what the requests to an object store have cost until now, those included that were repeated.
type Usage struct {
	Requests int64 `json:"requests"`
	Sent     int64 `json:"sent"`     // bytes
	Received int64 `json:"received"` // bytes
}

// Objects is a location in an object store. It is safe for concurrent use. If the server gives a definite
// answer, errors wrap one of this package's errors. After any other error a write may have happened, or may
// still happen.
type Objects interface {
	// Load returns an object whole, with the tag of its present version. If that is the given one, the error
	// wraps ErrUnchanged.
	Load(ctx context.Context, name, tag string) (data []byte, now string, err error)
	// Range returns bytes of an object from an offset on. It fails if the object ends before the last of
	// them.
	Range(ctx context.Context, name string, at, sizeBytes int64) ([]byte, error)
	// Create writes an object that does not exist; otherwise the error wraps ErrRaced.
	Create(ctx context.Context, name string, data []byte) (tag string, err error)
	// Replace writes an object whose present version has the given tag; otherwise the error wraps ErrRaced.
	Replace(ctx context.Context, name, tag string, data []byte) (now string, err error)
	// List calls fn with the names that begin with a prefix.
	List(ctx context.Context, prefix string, fn func(name string) error) error
	// Delete removes an object, if it is there.
	Delete(ctx context.Context, name string) error
}
