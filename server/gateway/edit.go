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
	"aergo/repo/shape"
	"aergo/server/gateway/htmlform"
	"aergo/table/keytext"
	"aergo/table/value"
)

// Editor opens a repository for a change made on its pages, signed by the repository's own user. It is safe
// for concurrent use.
type Editor func(ctx context.Context, repository string, fn func(r repo.API) error) error

// editRoutes are the addresses to which the forms on pages are sent.
func editRoutes() []Route {
	form := func(name string, handle handler) Route {
		return Route{Name: name, Page: true, Post: true, edit: true, Handle: handle}
	}
	return []Route{form("edit", (*Visit).editRow), form("settle", (*Visit).resolveExcluded)}
}

// MayEdit reports whether the caller may use Edit, and so is shown the HTML forms for editing.
func (v *Visit) MayEdit() bool {
	return v.g.opts.Edit != nil && v.who != (object.Identity{}) && v.g.opts.Access.Allow(v.ctx, v.who, v.name, Edit, "") == nil
}

// readTrustedForm parses a posted form, and refuses it unless it comes from one of the gateway's own pages.
func (v *Visit) readTrustedForm() error {
	if err := v.checkOrigin(); err != nil {
		return err
	}
	if !v.MayEdit() {
		return v.errNotAllowed("change anything here")
	}
	return v.readForm()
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
		return usageError("the form cannot be read")
	}
	return err
}

// editRow sets the fields of a row that were changed in a form. The change is signed and committed
// immediately; other uncommitted changes are not affected.
func (v *Visit) editRow() (Answer, error) {
	if err := v.readTrustedForm(); err != nil {
		return Answer{}, err
	}
	f := v.req.PostForm
	name, key, branch := f.Get("table"), f.Get("key"), ref.Name(f.Get("branch"))
	at, known := v.branchNamed(branch)
	if !known {
		return Answer{}, usageError("there is no branch " + quoteUntrusted(string(branch)))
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
		case len(saw) > 0 && !v.g.sentForms.Take(f.Get("form")):
			return &requestError{
				http.StatusConflict, "changed", "this form was already saved, and saving it again would count twice",
				"reload the page to see the new value",
			}
		}
		line := fmt.Appendf(nil, `{"op":"put","table":%s,"key":`, value.AppendJSON(nil, value.AppendText(nil, name)))
		line = append(keytext.AppendJSON(line, row.Key), `,"fields":`...)
		line = append(value.AppendExactJSONObject(line, fields), `,"saw":`...)
		line = append(value.AppendExactJSONObject(line, saw), "}\n"...)
		out, err := r.SubmitLines(v.ctx, bytes.NewReader(line),
			repo.SubmitRequest{Branch: branch, Message: htmlform.PostedText(f.Get("message"))})
		if errors.Is(err, repo.ErrRefused) {
			v.g.sentForms.Forget(f.Get("form"))
		}
		if list := out.Exclusions(); err == nil && len(list) > 0 {
			err = &requestError{
				http.StatusConflict, "excluded", "the row was changed in the meantime: " + list[0].Reason.String(),
				"your change was not applied; the Conflicts page lists it",
			}
		}
		return err
	})
	return redirect(Link(v.name, "row", "table", name, "key", key, "at", f.Get("at"))), err
}

// redirect returns the answer that sends the browser to another address.
func redirect(to string) Answer {
	return Answer{Status: http.StatusSeeOther, Type: pageType, transient: true, Header: [][2]string{{"Location", to}}}
}

// resolveExcluded resolves an excluded transaction: it drops it, replays it, or applies it with the values in
// the form.
func (v *Visit) resolveExcluded() (Answer, error) {
	if err := v.readTrustedForm(); err != nil {
		return Answer{}, err
	}
	f := v.req.PostForm
	tx, message := f.Get("tx"), htmlform.PostedText(f.Get("message"))
	err := v.g.opts.Edit(v.ctx, v.name, func(r repo.API) error {
		switch f.Get("how") {
		case "drop":
			_, err := r.DropExcluded(v.ctx, tx, message)
			return err
		case "replay":
			out, err := r.ReplayExcluded(v.ctx, tx, message)
			if err == nil && len(out.Excluded) > 0 {
				err = &requestError{
					http.StatusConflict, "excluded", "it still conflicts: " + out.Excluded[0].Reason.String(), "go back, and choose the values",
				}
			}
			return err
		case "set":
			story, err := r.Transaction(v.ctx, tx)
			if err != nil {
				return err
			}
			set, err := v.repairsFromForm(r, story, f["cell"], f["value"])
			if err == nil {
				_, err = r.Repair(v.ctx, repo.RepairRequest{
					Transaction: shape.TxID(story.Transaction), Set: set, Message: message, WithDependents: true,
				})
			}
			return err
		}
		return errIncompleteForm
	})
	return redirect(Link(v.name, "excluded")), err
}

// repairsFromForm converts the cells of a form to row changes. A cell is named like "0.2": the index of its
// operation in the transaction, and of its field in that operation.
func (v *Visit) repairsFromForm(r repo.API, story repo.Story, cells, values []string) ([]repo.RowChange, error) {
	if len(cells) != len(values) || len(cells) == 0 {
		return nil, errIncompleteForm
	}
	var out []repo.RowChange
	for i, cell := range cells {
		var op, at int
		if n, err := fmt.Sscanf(cell, "%d.%d", &op, &at); n != 2 || err != nil || op < 0 ||
			at < 0 || op >= len(story.Operations) || at >= len(story.Operations[op].Fields) {
			return nil, usageError("the form belongs to another transaction")
		}
		o := story.Operations[op]
		field := o.Fields[at]
		schema, err := r.Schema(v.ctx, o.Table, "")
		if err != nil {
			return nil, err
		}
		enc, err := htmlform.ParseInput(schema, field.Name, field.Enc, htmlform.PostedText(values[i]))
		if err != nil {
			return nil, &requestError{
				http.StatusBadRequest, "usage", fmt.Sprintf("field %s: %v", quoteUntrusted(field.Name), err), "go back, and type another value",
			}
		}
		out = append(out, repo.RowChange{Table: o.Table, Key: o.Key, Fields: []value.Field{{Name: field.Name, Enc: enc}}})
	}
	return out, nil
}
