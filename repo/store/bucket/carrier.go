package bucket

import (
	"context"
	"errors"
	"fmt"
	"os"

	"aergo/internal/hint"
)

// Carrier is a location that holds a folder without being an object store, such as a ref of a git repository.
// Create takes only parts, and need not store them until a root refers to them.
type Carrier interface {
	Objects
	// Commit replaces the root like Replace, or creates it if c.Tag is empty.
	Commit(ctx context.Context, c Commit) (now string, err error)
	// ForgetsAtomically reports whether a commit that forgets does so in the step that replaces the root.
	ForgetsAtomically() bool
}

// carrierPartBytes bounds the size of a part in a carrier. GitHub recommends that no object exceed 1 MB, and
// a part of a web site is checked by downloading it whole.
const carrierPartBytes = 1_000_000 - saltBytes

// carrier returns the folder's location if that is a Carrier.
func (f *Folder) carrier() (Carrier, bool) {
	c, ok := f.stores.withRoot().(Carrier)
	return c, ok
}

// IsCarried reports whether the folder is in a [Carrier], where every change is a commit that others see.
func (f *Folder) IsCarried() bool {
	_, ok := f.carrier()
	return ok
}

// Commit is a new version of a folder.
type Commit struct {
	Tag     string          // of the root that it replaces
	Root    []byte          // uncompressed, so that git stores and sends only its changes
	Parts   map[string]bool // the hashes of all parts that Root refers to
	Forgets bool            // all other parts and all earlier roots must go
}

// Unsupported implements the methods of Objects that a Carrier does not need.
type Unsupported struct{}

// Replace implements Objects.
func (Unsupported) Replace(context.Context, string, string, []byte) (string, error) {
	return "", errors.ErrUnsupported
}

// List implements Objects.
func (Unsupported) List(context.Context, string, func(string) error) error {
	return errors.ErrUnsupported
}

// Delete implements Objects.
func (Unsupported) Delete(context.Context, string) error { return errors.ErrUnsupported }

// ReadRange implements Objects.Range for an object that is a local file.
func ReadRange(path string, at, sizeBytes int64) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	data := make([]byte, sizeBytes)
	_, err = f.ReadAt(data, at)
	return data, err
}

// Reword returns an error of the given kind that does not speak of an object store.
func Reword(kind error, message, advice string) error {
	return hint.With(fmt.Errorf("%s%.0w", message, kind), advice)
}
