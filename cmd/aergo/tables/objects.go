package tables

import (
	"bytes"
	"context"
	"io"
	"net/url"
	"strings"

	"aergo/bridge/partfolder"
	"aergo/repo"
	"aergo/repo/store/backend"
	"aergo/repo/store/bucket"
)

func isInStore(typed string) bool { return strings.HasPrefix(typed, bucket.Scheme) }

// withoutOptions returns the name of a file or folder, without the options that an address may have.
func withoutOptions(typed string) string {
	if isInStore(typed) {
		typed, _, _ = strings.Cut(typed, "?")
	}
	return typed
}

// parseKey parses the address of an object or a folder. As in Spark and Amazon's tools, its path is the key
// as it is, with no escapes: pandas really names a folder city=New%20York.
func (a Commands) parseKey(typed string) (bucket.Address, error) {
	name := withoutOptions(typed)
	host, key, _ := strings.Cut(strings.TrimPrefix(name, bucket.Scheme), "/")
	escaped := (&url.URL{Path: "/" + key}).EscapedPath()
	return backend.ParseAddress(bucket.Scheme+host+escaped+typed[len(name):], a.Env.Getenv)
}

// formatKey is the inverse of parseKey.
func formatKey(at bucket.Address) string {
	escaped := at.String()
	return bucket.Scheme + at.Bucket + "/" + at.Path + escaped[len(withoutOptions(escaped)):]
}

// findObjects fills o.objects with the addresses that name a file rather than a folder. An empty object is
// how some tools mark a folder.
func (a Commands) findObjects(ctx context.Context, o importOptions) error {
	for _, typed := range o.files {
		if !isInStore(typed) || strings.HasSuffix(withoutOptions(typed), "/") {
			continue
		}
		at, err := a.parseKey(typed)
		if err != nil {
			return err
		}
		object := partfolder.ObjectAt(at)
		o.objects[typed] = object
		if _, err := object.Exists(ctx); err != nil {
			return err
		}
		if object.Bytes == 0 {
			delete(o.objects, typed)
			_ = object.Close() // it cannot fail
		}
	}
	return nil
}

func closeObjects(objects map[string]*partfolder.Object) {
	for _, object := range objects {
		_ = object.Close() // it cannot fail
	}
}

// openFile opens an input of an import that is no folder.
func (a Commands) openFile(ctx context.Context, o *importOptions, typed, formatName string) (io.ReadCloser, error) {
	if object := o.objects[typed]; object != nil {
		return object.Open(ctx), nil
	}
	return a.openCommitted(ctx, typed, formatName)
}

// exportObject writes a table as one object.
func (a Commands) exportObject(ctx context.Context, r repo.API, o exportOptions) error {
	at, err := a.parseKey(o.output)
	if err != nil {
		return err
	}
	object := partfolder.ObjectAt(at)
	defer func() { _ = object.Close() }()
	if err := object.CheckFree(ctx, o.isForced); err != nil {
		return err
	}

	var file bytes.Buffer
	rows, err := a.exportTo(ctx, r, &file, nil, o)
	if err != nil {
		return err
	}
	if err := object.Write(ctx, file.Bytes(), o.isForced); err != nil {
		return err
	}
	a.recordExport(ctx, r, "", o)
	return a.printExported(ctx, r, o, rows, formatKey(at), object.Name())
}
