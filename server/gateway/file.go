package gateway

import (
	"encoding/hex"
	"errors"
	"mime"
	"path"
	"strings"

	"aergo/ops/blobstore"
	"aergo/ops/filetable"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/shape"
	"aergo/table"
	"aergo/table/value"
)

// listFiles responds with a page of the stored files.
func (v *Visit) listFiles() (Answer, error) {
	a, l, at, place, err := v.beginList("at")
	if err != nil {
		return a, err
	}
	after, err := hex.DecodeString(place)
	if err != nil {
		return Answer{}, errBadCursor
	}
	req := filetable.ListRequest{Table: v.query["table"], Path: strings.TrimSuffix(v.query["path"], "/"), At: at, After: string(after)}
	// Reporting whether each file's content is available locally needs all storage volumes to be online, but
	// the files' rows can be listed without the volumes.
	req.Here = len(blobstore.OfflineVolumes(v.repo.Inside())) == 0
	err = v.repo.ListFiles(v.ctx, req, func(f filetable.File) error {
		return l.add(encodeLine(shape.OfFile(&f)), hex.EncodeToString([]byte(f.Path)))
	})
	return v.answerList(a, l, err)
}

// serveFile responds with the content of a stored file, or a range of it.
func (v *Visit) serveFile() (Answer, error) {
	name := v.query["path"]
	a, at, err := v.beginAtRevision("at")
	if err != nil {
		return a, err
	}
	f, err := v.fileAt(v.query["table"], name, at)
	if err != nil {
		return Answer{}, err
	}
	return v.serveContent(a, f.Ref(), name, f.Type)
}

// fileAt returns the stored file with the given path at a revision.
func (v *Visit) fileAt(tableName, name, at string) (filetable.File, error) {
	var out filetable.File
	if err := filetable.CheckPath(name); err != nil {
		return out, err
	}
	err := v.repo.ListFiles(v.ctx, filetable.ListRequest{Table: tableName, Path: name, At: at, Here: true}, func(f filetable.File) error {
		out = f
		return errFull
	})
	if err == nil || errors.Is(err, errFull) && out.Path != name {
		return out, filetable.ErrNoFile
	}
	return out, plumbing.Ignore(err, errFull)
}

// serveFieldFile responds with the content of the stored file to which enc, the value of a field of row,
// refers.
func (v *Visit) serveFieldFile(a Answer, row repo.Row, enc []byte) (Answer, error) {
	ref, _ := value.AsFile(enc)
	kind, _ := table.Lookup(row.Data, "type")
	text, _ := value.AsText(kind)
	return v.serveContent(a, ref, v.query["key"], string(text))
}

// serveContent responds with the content of a file. The ETag is the content's hash, so a cached copy stays
// valid across new blocks.
func (v *Visit) serveContent(a Answer, ref object.FileRef, name, kind string) (Answer, error) {
	a.etag = `"` + ref.Hash.String() + `"`
	if err := v.checkETag(a.etag); err != nil {
		return a, err
	}
	if kind == "" {
		kind = filetable.MediaType(name)
	}
	shown, inline := SafeType(kind)
	a.Type = shown
	if !inline {
		a.Header = append(a.Header,
			[2]string{"Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": path.Base(name)})})
	}
	c := NewFileReader(v.sendCtx, v.repo, ref)
	if _, err := c.fill(0); err != nil { // report missing content as an error response
		return Answer{}, err
	}
	a.content = c
	return a, nil
}
