package workspace

import (
	"fmt"
	"net/http"
	"strings"
	"unicode"
	"unicode/utf8"

	"aergo/ops/exchange"
	"aergo/ops/explain"
	"aergo/ops/filetext"
	"aergo/repo"
	"aergo/server/gateway"
)

// form is a page whose forms post to the page's own address. If a post fails, the page is shown again with
// the error on top, so that the user can correct the input without leaving the page.
type form struct {
	name   string
	params []string
	show   func(v *gateway.Visit, n notice) (gateway.Answer, error)
	post   func(v *gateway.Visit) (gateway.Answer, error)
}

// notice is the outcome of the last HTML form that the user submitted, as shown at the top of a page.
type notice struct {
	Problems  []gateway.Problem
	Commit    *repo.Block // the commit that the form has made, if any
	Lines     []string    // other results
	Questions []fileQuestion

	isStranger bool // a problem is that the shared folder does not know this computer
}

// maxFormBytes limits the total size of a form's fields.
const maxFormBytes = 64 << 10

func (f form) routes() []gateway.Route {
	return []gateway.Route{
		{Name: f.name, Page: true, Params: f.params, Handle: f.handleGet},
		{Name: f.name, Page: true, Post: true, Params: f.params, Handle: f.handlePost},
	}
}

func (f form) handleGet(v *gateway.Visit) (gateway.Answer, error) {
	var n notice
	if done := v.Param("done"); done != "" {
		n.Commit = v.FindCommit(done)
	}
	if n.Commit != nil {
		l, err := v.Repository().Inside().Ledger(v.Context())
		if err != nil {
			return gateway.Answer{}, err
		}
		settled, err := explain.ListSettled(v.Context(), l, n.Commit.ID)
		if err != nil {
			return gateway.Answer{}, err
		}
		n.addSettled(settled)
		made, err := l.Block(v.Context(), n.Commit.ID)
		if err != nil {
			return gateway.Answer{}, err
		}
		open, err := filetext.FindConflicts(v.Context(), filetext.Ledger{Ledger: l}, made.ID.String(), made.Parent.String())
		if err != nil {
			return gateway.Answer{}, err
		}
		n.addWorkbooks(open)
	}
	return f.show(v, n)
}

// addSettled says which conflicts the rules of columns have ended.
func (n *notice) addSettled(all []exchange.Settlement) {
	for _, s := range all {
		n.Lines = append(n.Lines, s.String()+".")
	}
}

// addWorkbooks names the conflicts that a merge has left in workbooks.
func (n *notice) addWorkbooks(all []exchange.WorkbookConflict) {
	for _, c := range all {
		n.Lines = append(n.Lines, c.String()+". Correct the workbook, and commit it.")
	}
}

func (f form) handlePost(v *gateway.Visit) (gateway.Answer, error) {
	if err := checkForm(v); err != nil {
		return gateway.Answer{}, err
	}
	a, err := f.post(v)
	if err == nil {
		return a, nil
	}

	p := v.Explain(err)
	if p.Status == http.StatusUnauthorized || p.Code == "bug" { // the gateway asks for a token, or logs the error
		return a, err
	}
	a, failed := f.show(v, notice{Problems: []gateway.Problem{p}})
	if failed != nil {
		return a, err
	}
	a.Status = p.Status
	return a, nil
}

func checkForm(v *gateway.Visit) error {
	size := 0
	for _, values := range v.Request().PostForm {
		for _, text := range values {
			if !utf8.ValidString(text) {
				return usageError("the form is not valid UTF-8", "reload the page, and try again")
			}
			size += len(text)
		}
	}
	if size > maxFormBytes {
		return gateway.NewError(http.StatusRequestEntityTooLarge, "too-large",
			fmt.Sprintf("the form has more than %d KiB of text", maxFormBytes>>10), "go back, and shorten the text")
	}
	return nil
}

// field returns a field of the posted form.
func field(v *gateway.Visit, name string) string { return v.Request().PostForm.Get(name) }

// nameField returns a form field without surrounding spaces. It fails unless the field is one non-empty line.
func nameField(v *gateway.Visit, name string) (string, error) {
	text := strings.TrimSpace(field(v, name))
	if text == "" || strings.ContainsFunc(text, unicode.IsControl) {
		return "", usageError("the "+name+" is empty, or is not one line of text", "type it again")
	}
	return text, nil
}

func usageError(message, hint string) error {
	return gateway.NewError(http.StatusBadRequest, "usage", message, hint)
}

var errBadForm = usageError("the form is incomplete", "reload the page, and try again")
