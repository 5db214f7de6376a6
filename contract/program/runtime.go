package program

import (
	"cmp"
	"errors"
	"strings"

	"aergo/contract"
	"aergo/contract/rule"
	"aergo/contract/script"
	"aergo/contract/table"
	"aergo/repo/object"
)

// Runtime runs all transactions of a block of edition 1 or later. It is safe for concurrent use.
type Runtime struct {
	*table.Runtime
	book      rule.Book
	contracts contracts
}

// New returns a runtime by the rules of the newest edition.
func New() *Runtime { return &Runtime{Runtime: table.NewRuntime()} }

// Of returns a runtime by the rules of an edition, 1 or later.
func Of(edition uint64) *Runtime { return &Runtime{Runtime: table.RuntimeOf(edition)} }

// Run decides a transaction on a view.
func (rt *Runtime) Run(tx *object.Transaction, dict any, view contract.View, m *contract.Merging, out *contract.Outcome) error {
	if tx.Kind == object.TransactionCall {
		if m != nil && m.Ruling != nil && m.Ruling.Exclusion != nil { // the merge has found that it waits
			out.Reset()
			out.Exclude(*m.Ruling.Exclusion)
			return nil
		}
		return rt.runCall(tx, dict, view, out)
	}
	if err := rt.Runtime.Run(tx, dict, view, m, out); err != nil || len(out.Effects) == 0 {
		return err
	}
	if why, err := rt.closed(view, out.Effects); err != nil || why != nil {
		if why != nil {
			out.Exclude(*why)
		}
		return err
	}
	if !out.Ruled {
		return nil
	}
	broken, err := rt.hold(view, m, out)
	if err == nil && broken != nil {
		out.Exclude(object.Exclusion{Reason: object.ReasonRule, Op: broken.Op, Key: broken.Key, Field: broken.Field, Found: []byte(broken.Words)})
	}
	return err
}

// runCall decides a call on a view.
func (rt *Runtime) runCall(tx *object.Transaction, dict any, view contract.View, out *contract.Outcome) error {
	out.Reset()
	c, err := ReadCall(tx, dict)
	if err != nil {
		out.Exclude(object.Exclusion{Reason: object.ReasonMalformed})
		return nil //nolint:nilerr // that is its verdict
	}
	err = rt.call(c, limit(tx), view, out)
	if refused := new(script.Refusal); errors.As(err, &refused) {
		out.Exclude(object.Exclusion{Reason: object.ReasonContract, Found: []byte(words(c, refused.Words))})
		out.Place = contract.Place{Contract: cmp.Or(refused.Contract, c.Contract), Line: refused.Line}
		return nil
	}
	return err
}

// words returns why a call does nothing, as far as an exclusion has room for it.
func words(c *Call, why string) string {
	return cut(c.Contract + "." + c.Function + ": " + why)
}

// cut bounds words to what an exclusion takes.
func cut(s string) string {
	if len(s) > object.MaxReasonBytes {
		s = strings.ToValidUTF8(s[:object.MaxReasonBytes-3], "") + "..."
	}
	return strings.ToValidUTF8(s, "?")
}

func (rt *Runtime) call(c *Call, limit int, view contract.View, out *contract.Outcome) error {
	p, err := rt.contracts.find(view, c.Contract)
	if err != nil {
		return err
	}
	f, err := function(p, c.Contract, c.Function)
	if err != nil {
		return err
	}
	if f.Digest != c.Digest {
		return refuse("the function has changed since the call was signed")
	}
	caller, err := callerName(view, c)
	if err != nil {
		return err
	}
	args, err := c.values()
	if err != nil {
		return err
	}
	w := rt.newWork(view, c, caller)
	result, steps, err := p.Run(w, f, args, limit, 0)
	out.CostUnits = uint64(steps)
	if err != nil {
		return err
	}
	if result.Kind() != script.Null {
		if out.Result, err = result.Append(nil); err != nil {
			return err
		}
	}
	out.Events = w.events
	w.effects(out)
	broken, err := rt.book.Hold(view, out, rule.Anyone)
	if err == nil && broken != nil {
		out.Exclude(object.Exclusion{Reason: object.ReasonRule, Found: []byte(broken.Words)})
	}
	return err
}

// callerName returns who a call says it is from, and refuses one that somebody else has signed.
func callerName(view contract.View, c *Call) (string, error) {
	name, signed, err := view.Identity(c.Caller)
	switch {
	case err != nil:
		return "", err
	case !signed:
		return "", refuse("the call names another key than the one that has signed it")
	case name == "":
		return keyName(c.Caller), nil
	}
	return name, nil
}
