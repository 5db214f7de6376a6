// Package links manages a repository's links to other ledgers: it fetches their proofs, and makes the calls
// of the contract aergo.links.
//
// It uses only the repository's API, so it works the same on a folder, through a daemon and on a network. It
// need not trust the data it fetches, because the contract checks every proof.
package links

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/internal/lists"
	"aergo/internal/problem"
	"aergo/repo"
	"aergo/repo/ref"
	"aergo/table"
	"aergo/table/value"
)

// ErrNoLink is returned when no link has the given name.
var ErrNoLink = problem.New("links.no-link", "no such link")

// Client works with the links of one repository. It is not safe for concurrent use. Package fetchers creates
// a Client that supports every kind of link.
type Client struct {
	API repo.API
	// Options configures access to other repositories, the identity and the clock. Only OpenPath, Dial, Keys,
	// Identity and Clock are used.
	Options repo.Options
	Kinds   map[string]Opener
	// Branch is the branch to read and change; empty means the checked-out branch.
	Branch ref.Name
	// Remote, if not empty, makes the client read Branch as last fetched from that remote, and submit its
	// calls to the remote.
	Remote string
	// Pending makes the client read uncommitted changes, and leave its own calls uncommitted. Otherwise the
	// calls get a block of their own.
	Pending bool
	// RefusesNeighbours refuses to quote rows from a remote if their proofs reveal other rows.
	RefusesNeighbours bool
	// IsTrial marks the client's links as temporary, so that other repositories are not notified of them.
	IsTrial bool
	// From maps link names to addresses that override the links' own.
	From map[string]string
	// Getenv looks up the AERGO_LINK_NAME variables, which also override addresses. It may be nil.
	Getenv func(name string) string
	// Nearby, if not nil, returns this process's own node of a link's ledger, or nil. Only FollowTask uses
	// it; see nearby.go.
	Nearby func(context.Context, *link.Link) (repo.Remote, error)

	remotes map[string]repo.Remote // open network connections, keyed by address
	node    repo.Remote            // the last result of Nearby
	steps   []step                 // under way, oldest first
}

// Close ends the connections of the client. It leaves the repository open.
func (c *Client) Close() (err error) {
	for address, r := range c.remotes {
		err = errors.Join(err, r.Close())
		delete(c.remotes, address)
	}
	return err
}

// NowMillis returns the time, in milliseconds since the Unix epoch.
func (c *Client) NowMillis() uint64 {
	if c.Options.Clock == nil {
		return uint64(time.Now().UnixMilli())
	}
	return uint64(c.Options.Clock().UnixMilli())
}

// Records returns the rows of a table of this repository, or none if there is no such table.
func (c *Client) Records(ctx context.Context, name string) (all []link.Record, err error) {
	at := c.Revision()
	schema, err := c.API.Schema(ctx, name, at)
	if err != nil || schema == nil {
		return nil, err
	}

	err = c.API.Rows(ctx, name, at, func(row repo.Row) error {
		r, err := recordOf(name, schema, row.Tuple, row.Data)
		all = append(all, r)
		return err
	})
	return all, err
}

// Links returns all links, sorted by name.
func (c *Client) Links(ctx context.Context) ([]*link.Link, error) {
	rows, err := c.Records(ctx, link.Table)
	return lists.Map(rows, link.Of), err
}

// Link returns a link. The error wraps ErrNoLink if no link has that name.
func (c *Client) Link(ctx context.Context, name string) (*link.Link, error) {
	all, err := c.Links(ctx)
	if err != nil {
		return nil, err
	}
	for _, l := range all {
		if l.Name == name {
			return l, nil
		}
	}
	return nil, fmt.Errorf("%q: %w", name, ErrNoLink)
}

// Call is a call of a function of the contract aergo.links.
type Call struct {
	Contract string // the contract to call, such as an index; empty for aergo.links
	Function string
	Args     []lang.Value
	Steps    uint64 // step limit; 0 for the default
}

// CallOf returns the call of a function that takes a link and a proof.
func CallOf(function, name string, proof []byte) Call {
	return Call{Function: function, Args: []lang.Value{lang.OfText(name), lang.OfBytes(string(proof))}}
}

// Encode returns the call in the form that the repository's API takes.
func (c Call) Encode() (*table.Call, error) {
	out := &table.Call{Contract: cmp.Or(c.Contract, link.Contract), Function: c.Function, Steps: c.Steps}
	for _, a := range c.Args {
		enc, err := a.Append(nil)
		if err != nil {
			return nil, err
		}
		out.Args = append(out.Args, enc)
	}
	return out, nil
}

// Submit signs calls as one batch with the given message, and returns when the batch's block is final. If
// c.Pending is set, it leaves the calls uncommitted instead. The error wraps repo.ErrRefused if a call is
// refused; in that case nothing was submitted, unless the refusal came only when the block was executed.
func (c *Client) Submit(ctx context.Context, message string, calls ...Call) error {
	return c.submitBatch(ctx, message, nil, calls)
}

// Rehearse returns the error with which Submit would refuse calls before they reach a block. It submits
// nothing.
func (c *Client) Rehearse(ctx context.Context, calls ...Call) error {
	req, err := c.newRequest("", nil, calls)
	if err != nil {
		return err
	}
	held := repo.SubmitRequest{Remote: c.Remote, Branch: c.Branch, Transactions: req.Transactions, Hold: true}
	_, err = c.API.SubmitLines(ctx, strings.NewReader(""), held)
	return err
}

// Try makes a dry run of a call on the revision that the client reads, and returns the encoded result.
func (c *Client) Try(ctx context.Context, call Call) ([]byte, error) {
	encoded, err := call.Encode()
	if err != nil {
		return nil, err
	}
	answer, err := c.API.Call(ctx, repo.CallRequest{Call: *encoded, DryRun: true, At: c.Revision()})
	return answer.Result, err
}

// SubmitEdits is like Submit for transactions that change tables.
func (c *Client) SubmitEdits(ctx context.Context, message string, edits [][]table.Spec) error {
	return c.submitBatch(ctx, message, edits, nil)
}

// DefineIfMissing returns the transaction that defines a table of texts, or none if the table exists. The
// columns of its key come first.
func (c *Client) DefineIfMissing(ctx context.Context, name string, key []string, others ...string) ([][]table.Spec, error) {
	existing, err := c.API.Schema(ctx, name, c.Revision())
	if err != nil {
		return nil, err
	}
	if existing != nil {
		return nil, nil
	}

	schema := table.Schema{Key: key}
	for i, column := range slices.Concat(key, others) {
		schema.Columns = append(schema.Columns, table.Column{Name: column, Type: value.TypeText, Position: uint64(i)})
	}
	return [][]table.Spec{{{Code: table.Define, Table: name, Fields: schema.Fields()}}}, nil
}

// submitBatch is like Submit, but puts table edits before the calls in the same batch.
func (c *Client) submitBatch(ctx context.Context, message string, edits [][]table.Spec, calls []Call) error {
	if c.Pending && len(edits) > 0 {
		if _, err := c.API.Apply(ctx, "link", edits); err != nil {
			return err
		}
	}
	req, err := c.newRequest(message, edits, calls)
	if err != nil {
		return err
	}
	for i := 0; c.Pending && i < len(calls); i++ {
		if _, err := c.API.Call(ctx, repo.CallRequest{Call: *req.Transactions[len(edits)+i][0].Call}); err != nil {
			return err
		}
	}
	if c.Pending || len(req.Transactions) == 0 {
		return nil
	}

	done, err := c.API.SubmitLines(ctx, strings.NewReader(""), req)
	if err != nil {
		return err
	}
	if err := refusalOf(done.SubmitResult); err != nil {
		return err
	}
	return c.Fetch(ctx)
}

// newRequest returns the request that submits edits and then calls, and waits until they are final.
func (c *Client) newRequest(message string, edits [][]table.Spec, calls []Call) (repo.SubmitRequest, error) {
	req := repo.SubmitRequest{
		Remote: c.Remote, Branch: c.Branch, Message: message, Transactions: edits, Wait: repo.UntilFinal, Patience: time.Minute,
	}
	for _, call := range calls {
		encoded, err := call.Encode()
		if err != nil {
			return req, err
		}
		req.Transactions = append(req.Transactions, []table.Spec{{Call: encoded}})
	}
	return req, nil
}

// refusalOf returns an error that wraps repo.ErrRefused if a batch was refused, or a part of it excluded.
func refusalOf(done repo.SubmitResult) error {
	switch excluded := done.Exclusions(); {
	case done.Settled() && !done.Held():
		return fmt.Errorf("%w: %s", repo.ErrRefused, done.Refusal)
	case len(excluded) > 0:
		return fmt.Errorf("%w: %s", repo.ErrRefused, cmp.Or(excluded[0].Words, excluded[0].Reason.String()))
	}
	return nil
}
