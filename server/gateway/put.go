package gateway

import (
	"cmp"
	"context"
	"errors"
	"mime"
	"net/http"

	"aergo/ops/filetable"
	"aergo/repo"
	"aergo/repo/shape"
	"aergo/table"
)

// putFile stores the request's body as the file at a path, signed as the caller.
func (v *Visit) putFile() (Answer, error) {
	branch, err := v.branchToSubmit()
	if err != nil {
		return Answer{}, err
	}
	if v.g.opts.Lines == nil || !v.g.opts.Lines.HasKey(v.ctx, v.who, v.name) {
		return Answer{}, v.errNotAllowed("have this server sign changes")
	}
	p, err := v.parsePutTarget()
	if err != nil {
		return Answer{}, err
	}

	if err := v.checkBodyFits(); err != nil {
		return Answer{}, err
	}
	if err := p.Store(v.sendCtx, v.repo.Inside(), string(branch), v.query["readers"], v.req.Body); err != nil {
		return Answer{}, err
	}

	ctx, cancel := context.WithTimeout(v.sendCtx, v.g.opts.Timeout) // the upload does not count against the timeout
	defer cancel()
	out, err := v.g.opts.Lines.SubmitFile(ctx, v.who, v.name, branch, p)
	switch {
	case errors.Is(err, table.ErrRowExists):
		return Answer{}, &requestError{
			http.StatusPreconditionFailed, "exists", "there is a file " + quoteUntrusted(p.File.Path) + " already",
			"to replace it, leave out the header If-None-Match",
		}
	case errors.Is(err, repo.ErrNothing):
	case err != nil:
		return Answer{}, err
	case !out.Held() || len(out.Excluded) > 0:
		return Answer{}, &requestError{
			http.StatusConflict, "conflict", "the file was not stored on the branch",
			"someone may have changed it at the same time; check it, and send it again",
		}
	}
	return Answer{Type: jsonType, Body: encode(shape.OfFile(&p.File)), etag: `"` + p.File.Hash.String() + `"`, transient: true}, nil
}

// parsePutTarget parses the destination of an uploaded file. It rejects conditional and partial requests,
// which would otherwise be silently ignored.
func (v *Visit) parsePutTarget() (filetable.Placement, error) {
	path, err := v.RequireParam("path")
	if err == nil {
		err = filetable.CheckPath(path)
	}
	if err != nil {
		return filetable.Placement{}, err
	}

	h := v.req.Header
	unless := h.Get("If-None-Match")
	if cmp.Or(h.Get("If-Match"), h.Get("If-Unmodified-Since"), h.Get("Content-Range"), h.Get("Content-Encoding")) != "" ||
		unless != "" && unless != "*" {
		return filetable.Placement{}, UsageError("a file must be sent whole and unencoded, and the only supported condition is If-None-Match: *")
	}

	kind, _, _ := mime.ParseMediaType(h.Get("Content-Type"))
	if kind == bytesType || kind == "application/x-www-form-urlencoded" { // curl's default for any body
		kind = ""
	}
	file := filetable.File{Path: path, Type: cmp.Or(filetable.MediaType(path), kind)}
	return filetable.Placement{File: file, Table: v.query["table"], IsNew: unless == "*"}, nil
}
