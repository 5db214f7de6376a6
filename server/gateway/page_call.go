package gateway

import (
	"fmt"
	"net/http"
	"strings"

	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/shape"
	"aergo/server/gateway/callform"
	"aergo/server/gateway/cells"
	"aergo/table"
)

// callPreviewView is a submitted form, with the effects that its call would have.
type callPreviewView struct {
	Form          callform.Form
	At            string
	Problem       *Problem
	Refusing      *callform.SourceLine
	Called        repo.CallResult
	Changes       []cells.TableDiff
	More          int // number of changed rows that are not shown
	Command, Line string

	call  table.Call
	block string // the block that At resolves to
}

// branchToCall returns the branch that a page's revision names, and whether the caller may call contracts on
// it.
func (v *Visit) branchToCall(rev string) (ref.Name, bool) {
	b, known := v.Branch(rev)
	if !known || v.who == (object.Identity{}) {
		return "", false
	}

	o := v.g.opts
	signs := o.Submissions && o.Lines != nil && o.Lines.HasKey(v.ctx, v.who, v.name)
	return b.Name, v.MayEdit() || signs && o.Access.Allow(v.ctx, v.who, v.name, Propose, b.Name) == nil
}

// previewCallPage shows the effects that a form's call would have. It changes nothing, so it needs only read
// access.
func (v *Visit) previewCallPage() (Answer, error) {
	m, err := v.previewForm()
	if err != nil {
		return Answer{}, err
	}
	return v.renderCallPreview(m)
}

// previewForm reads a form and dry-runs its call. Invalid arguments and refusals are returned in m.Problem,
// not as an error.
func (v *Visit) previewForm() (m callPreviewView, err error) {
	sent := v.req.PostForm
	b, err := v.Block(sent.Get("at"))
	if err != nil {
		return m, err
	}
	iface, err := v.interfaceOf(sent.Get("contract"), b.ID.String())
	if err != nil {
		return m, err
	}
	f, known := iface.Function(sent.Get("function"))
	if !known || f.Digest != sent.Get("digest") {
		return m, &requestError{
			http.StatusConflict, "other-version", "the contract no longer has this function", "reload the contract's page",
		}
	}

	_, mayCall := v.branchToCall(sent.Get("at"))
	m = callPreviewView{Form: formOf(iface.Name, f, mayCall), At: sent.Get("at"), block: b.ID.String()}
	if m.call, err = m.Form.Fill(sent["arg"]); err != nil {
		m.Problem = &Problem{Status: http.StatusBadRequest, Message: err.Error()}
		return m, nil
	}

	m.Called, err = v.repo.Call(v.ctx, repo.CallRequest{Call: m.call, DryRun: true, At: b.ID.String(), Caller: &v.who.Key})
	if err == nil {
		return m, nil
	}
	p := v.explainError(err)
	if p.Status >= http.StatusInternalServerError {
		return m, err
	}
	m.Problem, m.Refusing = &p, callform.FailedLine(err, func(name string) []byte {
		c, _ := v.repo.Contract(v.ctx, name, b.ID.String()) // the refusal can be shown without the source
		return c.Source
	})
	return m, nil
}

func (v *Visit) renderCallPreview(m callPreviewView) (Answer, error) {
	a, limits := Answer{transient: true}, v.g.opts.limits
	if m.Problem != nil {
		a.Status = m.Problem.Status
	} else {
		m.More = max(len(m.Called.Changes)-limits.changes, 0)
		changes, err := v.Diffs(m.Called.Changes[:len(m.Called.Changes)-m.More], m.block)
		if err != nil {
			return Answer{}, err
		}
		m.Changes = changes
		m.Command, m.Line = callform.Command(m.call), callform.Line(m.call)
	}
	return v.render(a, "tried", pageFrame{Title: cells.Line(m.Form.Contract + "." + m.Form.Name), At: m.At, Page: "contracts", Main: m})
}

// postCall signs the contract call that a submitted HTML form describes, waits until the call is in a block,
// and redirects to the page of its transaction. Other uncommitted transactions are not affected.
func (v *Visit) postCall() (Answer, error) {
	branch, mayCall := v.branchToCall(v.req.PostForm.Get("at"))
	if !mayCall {
		return Answer{}, v.errNotAllowed("have this server sign calls")
	}

	m, err := v.previewForm()
	if err != nil {
		return Answer{}, err
	}
	if m.Problem != nil {
		return v.renderCallPreview(m)
	}

	batch, err := v.submitCall(branch, m.call)
	return SeeOther(Link(v.name, "tx", "tx", shape.TxID(repo.TxID{Batch: batch}))), err
}

// submitCall submits a call, waits until it is in a block, and returns the ID of its batch.
func (v *Visit) submitCall(branch ref.Name, call table.Call) (object.Hash, error) {
	var out repo.SubmittedLines
	line := strings.NewReader(callform.Line(call) + "\n")
	if v.MayEdit() {
		err := v.g.opts.Edit(v.ctx, v.name, func(r repo.API) (err error) {
			message := fmt.Sprintf("Call %s.%s", call.Contract, call.Function)
			out, err = r.SubmitLines(v.ctx, line, repo.SubmitRequest{Branch: branch, Message: message})
			return err
		})
		return out.Batch, err
	}

	out, err := v.g.opts.Lines.SubmitLines(v.ctx, v.who, v.name, branch, line)
	if err == nil && !out.Reached(repo.UntilFinal, true) {
		if _, err := v.repo.Submission(v.ctx, branch, out.Batch, repo.UntilFinal); err != nil {
			return out.Batch, &requestError{
				http.StatusServiceUnavailable, "timeout", "the call was accepted, but is not committed yet",
				"do not send it again: the history will show it",
			}
		}
	}
	return out.Batch, err
}
