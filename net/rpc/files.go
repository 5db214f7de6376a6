package rpc

import (
	"context"
	"io"

	"aergo/ops/blobstore"
	"aergo/ops/filetable"
	"aergo/ops/remote"
	"aergo/repo/object"
)

// PutFiles implements repo.Door.
func (c *Client) PutFiles(ctx context.Context, in io.Reader, req filetable.PutRequest) (filetable.Changed, error) {
	return feed[filetable.Changed](ctx, c, in, "PutFiles", req)
}

// StoreFile implements repo.Door.
func (c *Client) StoreFile(ctx context.Context, in io.Reader) (object.FileRef, error) {
	return feed[object.FileRef](ctx, c, in, "StoreFile")
}

// RemoveFiles implements repo.Door.
func (c *Client) RemoveFiles(ctx context.Context, req filetable.Selection) (filetable.Changed, error) {
	return ask[filetable.Changed](ctx, c, "RemoveFiles", req)
}

// CopyFiles implements repo.Door.
func (c *Client) CopyFiles(ctx context.Context, req filetable.CopyRequest) (filetable.Changed, error) {
	return ask[filetable.Changed](ctx, c, "CopyFiles", req)
}

// ListFiles implements repo.Door.
func (c *Client) ListFiles(ctx context.Context, req filetable.ListRequest, fn func(filetable.File) error) error {
	return each(ctx, c, fn, "ListFiles", req)
}

// ReadFile implements repo.Door.
func (c *Client) ReadFile(ctx context.Context, req filetable.ReadRequest, fn func(part []byte) error) error {
	return each(ctx, c, fn, "ReadFile", req)
}

// FetchFiles implements repo.Door.
func (c *Client) FetchFiles(ctx context.Context, req remote.FilesRequest) (remote.FilesFetched, error) {
	return ask[remote.FilesFetched](ctx, c, "FetchFiles", req)
}

// Volumes implements repo.Door.
func (c *Client) Volumes(ctx context.Context) ([]blobstore.Volume, error) {
	return ask[[]blobstore.Volume](ctx, c, "Volumes")
}

// AddVolume implements repo.Door.
func (c *Client) AddVolume(ctx context.Context, place string) error {
	return c.do(ctx, request{verb: "AddVolume", args: []any{place}})
}

// RemoveVolume implements repo.Door.
func (c *Client) RemoveVolume(ctx context.Context, place string) error {
	return c.do(ctx, request{verb: "RemoveVolume", args: []any{place}})
}

// RepairVolumes implements repo.Door.
func (c *Client) RepairVolumes(ctx context.Context, place string) (uint64, error) {
	return ask[uint64](ctx, c, "RepairVolumes", place)
}
