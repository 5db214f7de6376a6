package proposal

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"aergo/branch/approval"
	"aergo/consensus/directory"
	"aergo/internal/hint"
	"aergo/ops/access"
	"aergo/ops/plumbing"
	"aergo/ops/remote"
	"aergo/repo/ref"
	rowkey "aergo/repo/state/key"
	"aergo/table"
)

// An outside job reports a status by an act of the kind Pass, Fail or Pending, whose Title is the status'
// name and whose Text is a link. A Directory has no field for the statuses that a branch requires, so an
// administrator's act of the kind Require lists them. Validators see neither: Accept alone enforces them.

// Missing is the state of a required status for which no report counts.
const Missing Kind = "missing"

// Status is the last report under one name for a proposal's head.
type Status struct {
	Name       string `json:"name"`
	State      Kind   `json:"state"` // Pass, Fail, Pending or Missing
	Link       string `json:"link,omitempty"`
	By         string `json:"by,omitempty"`
	IsRequired bool   `json:"required"`
}

// IsStatus reports whether an act of this kind reports a status.
func (k Kind) IsStatus() bool { return k == Pass || k == Fail || k == Pending }

// checkStatusNames fails unless all are valid names of statuses.
func checkStatusNames(names ...string) error {
	valid := regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._/-]{0,63}$`)
	for _, name := range names {
		if !valid.MatchString(name) {
			return hint.With(fmt.Errorf("%w: %.80q is not the name of a status", ErrBadAct, name),
				"use up to 64 letters, digits and . _ / -, as in ci/tests")
		}
	}
	return nil
}

// checkStatus validates the name and the link of a report.
func (a *Act) checkStatus() error {
	u, err := url.Parse(a.Text)
	isWeb := err == nil && (u.Scheme == "http" || u.Scheme == "https") && u.Hostname() != "" && u.User == nil
	if a.Text != "" && (!isWeb || strings.Contains(a.Text, " ")) {
		return hint.With(fmt.Errorf("%w: the link is not a web address", ErrBadAct), "give an http:// or https:// address without a user name")
	}
	return checkStatusNames(a.Title)
}

// listStatuses sets p.Statuses, and p.Waits if nothing but a required status holds the merge up. The last
// report under a name replaces the earlier ones even if it no longer counts, so that none of them returns.
func (o *origin) listStatuses(p *proposalState) {
	last := map[string]Status{}
	for i := range p.events {
		e := &p.events[i]
		if !e.Kind.IsStatus() {
			continue
		}
		e.Stale = e.Head != p.Head
		if e.Stale {
			continue
		}
		delete(last, e.Title)
		if p.tally != nil {
			e.Weight = p.tally.Weigh(e.By)
		}
		if e.checkStatus() == nil && o.verifyEvent(e) && (p.tally == nil || e.Weight == approval.Counts) {
			last[e.Title] = Status{Name: e.Title, State: e.Kind, Link: e.Text, By: e.Name}
		}
	}

	for _, name := range p.required {
		s := last[name]
		last[name] = Status{name, cmp.Or(s.State, Missing), s.Link, s.By, true}
	}
	p.Statuses = slices.SortedFunc(maps.Values(last), func(a, b Status) int { return strings.Compare(a.Name, b.Name) })
	for _, s := range p.Statuses {
		if s.IsRequired && s.State != Pass && p.Waits == "" {
			p.Waits = s.Words()
		}
	}
}

// readRequired returns the statuses that a rule requires. The rule is nil for an unprotected branch.
func (o *origin) readRequired(ctx context.Context, rule *directory.Protection) ([]string, error) {
	if rule == nil {
		return nil, nil
	}
	row, err := o.log.readRow(ctx, tableRequired, rowkey.Bytes(rule.ID[:]))
	return strings.Fields(decodeEvent(0, row).Text), err
}

// RestoreRequired sends a remote the acts of the kind Require that it had at the last fetch, and has lost, as
// by a restore. It runs before an exchange, which would make the clone forget them. Each act is signed by an
// administrator, so anybody can repeat it. If the remote cannot be read, the exchange will say why.
func RestoreRequired(ctx context.Context, r *plumbing.Repository, name string) {
	name = cmp.Or(name, string(remote.DefaultName))
	lost, _ := findLostRequired(ctx, r, name)
	for _, e := range lost {
		what := fmt.Sprintf("the statuses that %s requires (%s)", e.Into, cmp.Or(e.Text, "none"))
		if err := Of(r).deliver(ctx, name, "", &e.Act); err != nil {
			r.Opts.Note(fmt.Sprintf("%s has lost %s, which aergo proposals rule sets again: %v", name, what, err))
			continue
		}
		r.Opts.Note(fmt.Sprintf("%s had lost %s, and has them back", name, what))
	}
}

// findLostRequired returns the acts for RestoreRequired. What an administrator has decided later stays.
func findLostRequired(ctx context.Context, r *plumbing.Repository, name string) ([]Event, error) {
	at, err := originOf(ctx, r, name)
	if err != nil {
		return nil, err
	}
	var seen []Event
	err = at.log.eachRow(ctx, rowkey.TablePrefix(tableRequired), func(row []byte) { seen = append(seen, decodeEvent(0, row)) })
	if len(seen) == 0 {
		return nil, err
	}

	other, _, err := remote.Dial(ctx, r, name)
	if err != nil {
		return nil, err
	}
	defer other.Close()
	refs, err := other.Refs(ctx)
	if err != nil {
		return nil, err
	}
	var present eventLog
	if i := slices.IndexFunc(refs.Branches, func(b ref.Branch) bool { return b.Name == Branch }); i >= 0 {
		theirs := remote.ReadThrough(at.ledger, other)
		head, err := theirs.Block(ctx, refs.Branches[i].Head)
		if err != nil {
			return nil, err
		}
		present.tree = new(theirs.State(head))
	}
	return slices.DeleteFunc(seen, func(e Event) bool {
		row, err := present.readRow(ctx, tableRequired, rowkey.Bytes(e.Target[:]))
		hasBranch := slices.ContainsFunc(refs.Branches, func(b ref.Branch) bool { return b.ID == e.Target })
		return err != nil || !hasBranch || decodeEvent(0, row).TimeMillis >= e.TimeMillis
	}), nil
}

// ChangeRule is like API.SetRule, and also replaces the statuses that the branch requires, unless statuses is
// nil.
func ChangeRule(ctx context.Context, api API, req RuleRequest, statuses []string) ([]directory.Protection, error) {
	if statuses == nil {
		return api.SetRule(ctx, req)
	}
	if err := checkStatusNames(statuses...); err != nil {
		return nil, err
	}
	if len(statuses) > 0 && req.Approvals == 0 {
		return nil, hint.With(fmt.Errorf("%w: only a protected branch can require a status", ErrBadAct), "require at least one approval too")
	}

	if _, err := api.SetRule(ctx, req); plumbing.Ignore(err, plumbing.ErrNothing) != nil {
		return nil, err
	}
	names := strings.Join(slices.Compact(slices.Sorted(slices.Values(statuses))), " ")
	if _, err := api.Review(ctx, Request{Remote: req.Remote, As: req.As, Kind: Require, Into: ref.Name(req.Branch), Text: names}); err != nil {
		return nil, err
	}
	return api.Rules(ctx, req.Remote)
}

// completeRequireAct fills in the branch of an act of the kind Require.
func (v Service) completeRequireAct(ctx context.Context, req Request, act *Act) error {
	at, err := originOf(ctx, v.in, req.Remote)
	if err != nil {
		return err
	}
	target, err := at.requireBranch(ctx, req.Into)
	act.Into, act.Target = target.Name, target.ID
	return err
}

// require queues the transaction that records an act of the kind Require, and returns its branch.
func (a *acceptJob) require(ctx context.Context) (ref.Branch, error) {
	e := &a.event
	if err := a.authorize(access.Administer, access.AllBranches); err != nil {
		return ref.Branch{}, err
	}
	target, err := a.requireBranch(ctx, e.Into)
	if err != nil {
		return target, err
	}
	if target.ID != e.Target {
		return target, fmt.Errorf("%w: the request was signed for another branch %s", ErrRefused, e.Into)
	}

	id := e.id()
	a.transactions = append(a.transactions, []table.Spec{
		{Code: table.Replace, Table: tableRequired, Key: []rowkey.Component{rowkey.Bytes(e.Target[:])}, Fields: e.fields()},
		indexSpec(tableSeen, rowkey.Bytes(id[:]), 1), // any number marks an act as taken
	})
	return target, nil
}
