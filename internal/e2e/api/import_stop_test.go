package api_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"testing"

	"aergo/internal/test/repotest"
	"aergo/repo"
)

// leavingReader is the input of a client that leaves once the reading has begun.
type leavingReader struct {
	rest  *bytes.Buffer
	leave func()
}

func (r leavingReader) Read(p []byte) (int, error) {
	r.leave()
	return r.rest.Read(p)
}

func TestAnImportStopsReadingWhenItsClientHasLeft(t *testing.T) {
	file := bytes.NewBufferString("id,n\n")
	for i := range 500_000 {
		fmt.Fprintf(file, "%d,1\n", i)
	}
	size := file.Len()
	ctx, leave := context.WithCancel(t.Context())
	defer leave()
	_, err := repotest.New(t).Import(ctx, leavingReader{file, leave}, repo.ImportRequest{Table: "t", Format: "csv", Key: []string{"id"}})
	if !errors.Is(err, context.Canceled) || file.Len() < size/2 {
		t.Errorf("it has read %d of %d bytes, and ends with %v", size-file.Len(), size, err)
	}
}
