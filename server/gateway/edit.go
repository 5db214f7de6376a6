package gateway

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"

	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/server/gateway/htmlform"
	"aergo/table/keytext"
	"aergo/table/value"
)

// Editor opens a repository for a change made on its pages, signed by the repository's own user. It is safe
// for concurrent use.
type Editor func(ctx context.Context, repository string, fn func(r repo.API) error) error

// MayEdit reports whether the caller may use Edit, and so is shown the HTML forms for editing.
func (v *Visit) MayEdit() bool {
	return v.g.opts.Edit != nil && v.who != (object.Identity{}) && v.g.opts.Access.Allow(v.ctx, v.who, v.name, Edit, "") == nil
}

func (v *Visit) checkOrigin() error {
	if v.bearer && v.g.opts.Origins.Has(v.req) { // browsers never add a bearer token on their own
		return nil
	}
	if err := http.NewCrossOriginProtection().Check(v.req); err != nil {
		return &requestError{http.StatusForbidden, "cross-origin", "the form was sent from another site",
			"reload the page, and send the form from there"}
	}
	return nil
}

// OriginOf returns the scheme and host by which a browser has reached the gateway. Behind a proxy, only a
// form's Origin or the proxy can tell whether that was HTTPS.
func OriginOf(r *http.Request) string {
	secure := "https://" + r.Host
	if r.TLS != nil || r.Header.Get("Origin") == secure || r.Header.Get("X-Forwarded-Proto") == "https" {
		return secure
	}
	return "http://" + r.Host
}

func (v *Visit) readForm() error {
	err := v.req.ParseForm()
	if err != nil && !isTooLarge(err) {
		return UsageError("the form cannot be read")
	}
	return err
}

// editRow sets the fields of a row that were changed in a form. The change is signed and committed
// immediately; other uncommitted changes are not affected.
func (v *Visit) editRow() (Answer, error) {
	if !v.MayEdit() {
		return Answer{}, v.errNotAllowed("change anything here")
	}
	f := v.req.PostForm
	name, key, branch := f.Get("table"), f.Get("key"), ref.Name(f.Get("branch"))
	at, known := v.branchNamed(branch)
	if !known {
		return Answer{}, UsageError("there is no branch " + quoteUntrusted(string(branch)))
	}
	if n := len(f["field"]); name == "" || key == "" || n != len(f["was"]) || n != len(f["value"]) {
		return Answer{}, errIncompleteForm
	}
	err := v.g.opts.Edit(v.ctx, v.name, func(r repo.API) error {
		row, err := r.Get(v.ctx, name, key, at.Head.String())
		if err != nil {
			return err
		}
		schema, err := r.Schema(v.ctx, name, at.Head.String())
		if err != nil {
			return err
		}
		fields, saw, err := htmlform.Edits(f, schema, row.Data)
		switch {
		case errors.Is(err, htmlform.ErrChanged):
			return &requestError{http.StatusConflict, "changed", err.Error(), "go back and reload the page to see the new value"}
		case err != nil:
			return &requestError{http.StatusBadRequest, "usage", err.Error(), "go back, and type another value"}
		case len(fields) == 0:
			return nil
		}
		line := fmt.Appendf(nil, `{"op":"put","table":%s,"key":`, value.AppendJSON(nil, value.AppendText(nil, name)))
		line = append(keytext.AppendJSON(line, row.Key), `,"fields":`...)
		line = append(value.AppendExactJSONObject(line, fields), `,"saw":`...)
		line = append(value.AppendExactJSONObject(line, saw), "}\n"...)
		out, err := r.SubmitLines(v.ctx, bytes.NewReader(line),
			repo.SubmitRequest{Branch: branch, Message: htmlform.PostedText(f.Get("message"))})
		if list := out.Exclusions(); err == nil && len(list) > 0 {
			err = &requestError{
				http.StatusConflict, "excluded", "the row was changed in the meantime: " + list[0].Reason.String(),
				"your change was not applied; the Conflicts page lists it",
			}
		}
		return err
	})
	return SeeOther(Link(v.name, "row", "table", name, "key", key, "at", f.Get("at"))), err
}
