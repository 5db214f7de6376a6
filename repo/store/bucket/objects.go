package bucket

import (
	"context"
	"errors"

	"aergo/internal/problem"
)

var (
	// ErrNotExist says that an object does not exist.
	ErrNotExist = problem.New("bucket.absent", "no such object")
	// ErrRaced means that the condition of a write did not hold, because another write came first.
	ErrRaced = errors.New("the object has changed")
	// ErrBusy means that the server rejected a request because another request for the object was in
	// progress. It implies nothing about the condition of a write, or about whether the object exists.
	ErrBusy = problem.New("bucket.busy", "the object store is busy with another request for this object")
	// ErrUnchanged means that an object still has the version that the caller knows.
	ErrUnchanged = errors.New("the object has not changed")
	// ErrRefused says that the server has understood a request and does not permit it.
	ErrRefused = problem.New("bucket.refused", "refused by the object store")
)

// ErrNoResponse says that a server has not answered.
var ErrNoResponse = problem.New("bucket.silent", "the object store is not responding")

// Usage counts the requests to an object store so far, including retries, and their bytes.
type Usage struct {
	Requests int64 `json:"requests"`
	Sent     int64 `json:"sent"`     // bytes
	Received int64 `json:"received"` // bytes
}

// Objects is a location in an object store. It is safe for concurrent use. If the server gives a definite
// answer, errors wrap one of this package's errors. After any other error a write may have happened, or may
// still happen.
type Objects interface {
	// Load returns a whole object and the entity tag of its current version. If that equals the argument tag,
	// the error wraps ErrUnchanged.
	Load(ctx context.Context, name, tag string) (data []byte, now string, err error)
	// Range returns sizeBytes bytes of an object, starting at the offset at. It fails if the object is too
	// short.
	Range(ctx context.Context, name string, at, sizeBytes int64) ([]byte, error)
	// Create writes a new object. If the object already exists, the error wraps ErrRaced.
	Create(ctx context.Context, name string, data []byte) (tag string, err error)
	// Replace overwrites an object, provided that its current version has the given entity tag. Otherwise the
	// error wraps ErrRaced.
	Replace(ctx context.Context, name, tag string, data []byte) (now string, err error)
	// List calls fn with the names that begin with a prefix.
	List(ctx context.Context, prefix string, fn func(name string) error) error
	// Delete removes an object, if it exists.
	Delete(ctx context.Context, name string) error
}
