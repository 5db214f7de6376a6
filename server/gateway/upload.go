package gateway

import (
	"encoding/json"
	"io"

	"aergo/internal/lists"
	"aergo/repo/object"
)

// uploadedJSON identifies uploaded content, in the form of a field of type file.
type uploadedJSON struct {
	Hash object.Hash `json:"hash"`
	Size uint64      `json:"size"`
}

// upload stores the content of a file, or a part of it. A submitted row can then refer to it.
func (v *Visit) upload() (Answer, error) { return v.store(v.req.Body) }

// joinUploads concatenates uploaded parts into one stored file.
func (v *Visit) joinUploads() (Answer, error) {
	var parts []uploadedJSON
	if err := json.NewDecoder(v.req.Body).Decode(&parts); err != nil || len(parts) == 0 {
		return Answer{}, UsageError("the body must be a JSON array of the answers from upload")
	}
	open := func(p uploadedJSON) io.Reader {
		return NewFileReader(v.sendCtx, v.repo, object.FileRef{SizeBytes: p.Size, Hash: p.Hash})
	}
	return v.store(io.MultiReader(lists.Map(parts, open)...))
}

func (v *Visit) store(from io.Reader) (Answer, error) {
	if _, err := v.branchToSubmit(); err != nil {
		return Answer{}, err
	}
	if err := v.checkBodyFits(); err != nil {
		return Answer{}, err
	}
	ref, err := v.repo.StoreFile(v.sendCtx, from)
	return Answer{Type: jsonType, Body: encode(uploadedJSON{ref.Hash, ref.SizeBytes}), transient: true}, err
}

// checkBodyFits fails if the body's declared length exceeds the quota, so that the body is not read.
func (v *Visit) checkBodyFits() error { return v.repo.Inside().CheckQuota(max(v.req.ContentLength, 0)) }
