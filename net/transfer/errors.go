package transfer

import (
	"context"
	"errors"
	"syscall"

	"aergo/branch"
	"aergo/internal/problem"
	merges "aergo/merge"
	"aergo/ops/admin"
	"aergo/ops/blobstore"
	"aergo/ops/erase"
	"aergo/ops/governance"
	"aergo/ops/mempool"
	"aergo/ops/merging"
	"aergo/ops/plumbing"
	"aergo/ops/proposal"
	"aergo/ops/refedit"
	"aergo/ops/renumber"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/lock"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/state"
	"aergo/repo/store"
	"aergo/table/execution"
)

// Code classifies a RemoteError. Codes are part of the protocol.
type Code string

// The codes of refusals.
const (
	CodeVersion      Code = "version"       // no protocol version in common
	CodeNoRepository Code = "no-repository" // missing, or hidden from the peer
	CodeDenied       Code = "denied"
	CodeNoTurn       Code = "no-turn" // the governor gives the block to another node
	CodeBusy         Code = "busy"    // too many conversations; try later
	CodeProtocol     Code = "protocol"
	CodeTooLarge     Code = "too-large"
	CodeInternal     Code = "internal"
	CodeConflict     Code = "conflict"
	CodeForeign      Code = "foreign"
	CodeInvalid      Code = "invalid"
	CodeSignature    Code = "bad-signature"
	CodeDamaged      Code = "damaged"
	CodeNoKey        Code = "no-key"
	CodeNoRef        Code = "not-found"
	CodeExists       Code = "exists"
	CodeBadName      Code = "bad-name"
	CodeStale        Code = "stale"
	CodeMalformed    Code = "malformed"
	CodeLacking      Code = "lacking" // a partial clone lacks the requested data
	CodeFull         Code = "full"
	CodeNoSpace      Code = "no-space"  // the remote's disk is full
	CodeReadOnly     Code = "read-only" // the remote's disk is read-only
	CodeErased       Code = "erased"    // the pushed data holds an erased value
	CodeNoEraser     Code = "no-eraser" // an erasure's signer or pusher is no administrator
	CodeNoContent    Code = "no-content"
	CodeUnmergeable  Code = "unmergeable"
	CodeUpgrade      Code = "upgrade"    // the repository must be upgraded first
	CodeNoCreator    Code = "no-creator" // the peer may not make repositories
	CodeTaken        Code = "taken"      // the new repository's name is in use
	CodeQuota        Code = "quota"      // the host's quota is used up
	CodeAhead        Code = "ahead"      // the pushed data is dated in the future
	CodeProtected    Code = "protected"  // the branch changes only through proposals
	CodeProposal     Code = "proposal"   // the proposal's state forbids the act
	CodeUnmerged     Code = "unmerged"   // deleting the branch would lose work
	CodeInUse        Code = "in-use"     // the branch or repository is in use
	CodeNoFunds      Code = "no-funds"   // the payer cannot afford the network's fee
	CodeOverLimit    Code = "over-limit" // the fee exceeds the author's signed offer
	CodeNoPayer      Code = "no-payer"   // no payer has signed for the fee
	CodeSteps        Code = "steps"      // the pushed calls exceed the step limit of a block
)

var (
	// ErrDenied is wrapped by Host.Allow when a peer lacks permission for a request.
	ErrDenied = problem.New("transfer.denied", "denied")
	// ErrNoSeat is wrapped, beside ErrDenied, if a node of a network refuses only because it is no delegate.
	ErrNoSeat = problem.NewSubkind("transfer.no-seat", "the node is no delegate")
	// ErrNoCreator is returned when a peer may not create repositories.
	ErrNoCreator = problem.New("transfer.no-creator", "may not create repositories on this host")
	// ErrTaken is returned when the name of a new repository, or a prefix of it, is in use.
	ErrTaken = problem.New("transfer.taken", "already exists on the host")
	// ErrBusy is returned when a server has reached its limit of concurrent client sessions (conversations).
	ErrBusy = problem.New("transfer.busy", "the remote is busy")
	// ErrTooLarge is returned when a transfer exceeds a limit.
	ErrTooLarge = problem.New("transfer.too-large", "transfer too large")
	// ErrVersion is returned when client and server have no protocol version in common.
	ErrVersion = problem.New("transfer.version", "the two sides have no protocol version in common")
)

// HintQuota is the hint for a quota that is used up.
const HintQuota = problem.HintQuota

// hintDamaged is for damage that the remote reports. It may be in the data of either side.
const hintDamaged = "run aergo fsck here; if it finds nothing, ask the remote's owner to run it there"

// codeMapping pairs a refusal code with the error that it represents, and with a hint for the user.
type codeMapping struct {
	code     Code
	sentinel error
	hint     string
}

// codeMappings lists the more specific errors first, since the first match decides.
func codeMappings() []codeMapping {
	return []codeMapping{
		{CodeNoTurn, governance.ErrDenied, "push to that delegate's node; aergo network status shows its address"},
		{CodeNoFunds, governance.ErrFunds, ""},
		{CodeOverLimit, governance.ErrFeeLimit, ""},
		{CodeNoPayer, governance.ErrUnsigned, ""},
		{CodeLacking, repo.ErrRemotePartial, "use the full repository that it was cloned from"},
		{CodeLacking, repo.ErrBeyond, ""},
		{CodeLacking, repo.ErrLeftOut, ""},
		{CodeNoContent, blobstore.ErrNotHere, "run aergo file get to fetch the files' contents from a remote that has them, then push again"},
		{CodeErased, erase.ErrErased, "run aergo pull to erase it here too, then push again"},
		{CodeNoEraser, erase.ErrNotYours, erase.HintAdministrator},
		{CodeUpgrade, branch.ErrUpgrade, "the remote's owner, or each of its delegates, must run aergo upgrade there"},
		{
			CodeAhead, branch.ErrAhead,
			"compare the clocks with date -u and fix the wrong one; then wait until that time, or run aergo reset HEAD~1 and commit again",
		},
		{CodeVersion, ErrVersion, "compare aergo version on both sides, and install a newer version on the older one"},
		{CodeVersion, object.ErrLater, "install the version that wrote this data, or a newer one"},
		{CodeProtocol, ErrProtocol, ""},
		{CodeBusy, ErrBusy, "try again later"},
		{CodeBusy, mempool.ErrBusy, ""},
		{CodeTooLarge, ErrTooLarge, "push fewer commits at a time, or ask the host's operator for a higher limit"},
		{CodeTooLarge, repo.ErrTooLarge, "push fewer commits at a time, or ask the host's operator for a higher limit"},
		{CodeFull, repo.ErrFull, "try again after the branch's next commit"},
		{CodeQuota, plumbing.ErrQuota, HintQuota},
		{CodeNoCreator, ErrNoCreator, ""},
		{CodeTaken, ErrTaken, ""},
		{CodeUnmerged, refedit.ErrUnmerged, ""},
		{CodeInUse, repo.ErrShared, "nothing was changed; end that use first, or ask the host's operator"},
		{CodeProtected, plumbing.ErrProtected, "run aergo propose to have your commits reviewed and merged"},
		{CodeProposal, proposal.ErrRefused, "run aergo proposals show NUMBER to see its status"},
		{CodeNoRef, proposal.ErrNotFound, "run aergo proposals --all to list all proposals"},
		{
			CodeDenied, ErrDenied, "ask an administrator to run aergo directory grant NAME write; if you have the propose permission, run aergo propose",
		},
		{CodeDenied, repo.ErrNotPermitted, "ask an administrator to run aergo directory grant NAME write"},
		{CodeConflict, repo.ErrConflict, "push without --strict to merge now and resolve the conflicts later"},
		{CodeUnmergeable, merging.ErrKeyChanged, "run aergo pull to merge here first, then push again"},
		{CodeUnmergeable, merges.ErrSchemaConflict, "run aergo pull to merge here first, then push again"},
		{CodeUnmergeable, execution.ErrResolver, "run aergo pull to merge here first, then push again"},
		{CodeUnmergeable, renumber.ErrOtherRow, ""},
		{CodeForeign, branch.ErrForeign, "only clones of the same repository can exchange commits"},
		{CodeSignature, key.ErrBadSignature, ""},
		{CodeInvalid, branch.ErrInvalid, ""},
		{CodeSteps, branch.ErrSteps, "ask an administrator to raise the limit with aergo directory limit --block-steps STEPS"},
		{
			CodeNoRepository, repo.ErrNoRepository,
			"check the name; if the repository is private, send the output of aergo directory key to its administrator",
		},
		{
			CodeNoRepository, repo.ErrNoRemote,
			"check the name; if the repository is private, send the output of aergo directory key to its administrator",
		},
		{CodeNoKey, key.ErrNoKey, "the remote lacks the key that signs its commits; ask its operator to restore that key"},
		{CodeNoRef, ref.ErrNotFound, ""},
		{CodeNoRef, repo.ErrNoSubmission, ""},
		{CodeExists, ref.ErrExists, ""},
		{CodeBadName, ref.ErrBadName, ""},
		{CodeNoSpace, syscall.ENOSPC, "ask the remote's operator to free disk space; nothing was changed"},
		{CodeNoSpace, syscall.EDQUOT, "ask the remote's operator to free disk space; nothing was changed"},
		{CodeReadOnly, syscall.EROFS, "ask the remote's operator to check its disk; nothing was changed"},
		{CodeStale, branch.ErrStale, "the remote has uncommitted changes that conflict; ask its owner to commit or stash them"},
		{CodeBusy, lock.ErrBusy, "try again later"},
		{CodeDamaged, store.ErrCorrupt, hintDamaged},
		{CodeMalformed, object.ErrMalformed, hintDamaged},
		{CodeDamaged, state.ErrCorrupt, hintDamaged},
	}
}

// RemoteError is a refusal by the other side. It matches the errors that its code represents, such as
// repo.ErrConflict, and branch.FaultOf finds its fault.
type RemoteError struct {
	Code    Code
	Fault   branch.Fault // the rule that was broken; empty if the other side did not say
	Text    string
	Details *Details // nil if the other side sent none
}

// IsRemote tells package problem that the error was reported by the other side of a connection.
func (*RemoteError) IsRemote() {}

// Error returns the other side's message, or the code if there is no message.
func (e *RemoteError) Error() string {
	if e.Text == "" {
		return string(e.Code)
	}
	return e.Text
}

// Is reports whether target is one of the errors that the code represents, or a subkind of the error.
func (e *RemoteError) Is(target error) bool {
	for _, m := range codeMappings() {
		if m.code == e.Code && m.sentinel == target {
			return true
		}
	}
	return e.Details != nil && e.Details.hasSubkind(target)
}

// As lets errors.As extract the [branch.Fault] of an invalid block, or the [mempool.BusyError] that says how
// long to wait for a busy network.
func (e *RemoteError) As(target any) bool {
	switch target := target.(type) {
	case *branch.Fault:
		if e.Fault != "" {
			*target = e.Fault
			return true
		}
	case **mempool.BusyError:
		if d := e.Details; e.Code == CodeBusy && d != nil && d.RetryAfter > 0 {
			*target = &mempool.BusyError{Reason: d.BusyReason, RetryAfter: d.RetryAfter}
			return true
		}
	}
	return false
}

// Explain returns a summary and a hint for the fault that the other side of the connection has reported, if
// it has reported a fault.
func (e *RemoteError) Explain() (summary, hint string) { return e.Fault.Explain() }

// Hint returns advice for the user, or "" if there is none.
func (e *RemoteError) Hint() string {
	switch {
	case e.Is(ErrNoSeat):
		return "push to a delegate's node; run aergo network status on any node to see their addresses"
	case e.Is(governance.ErrOpenGovernor):
		return governance.HintOpenGovernor
	case e.Is(governance.ErrGovernorInput):
		return governance.HintGovernorInput
	case e.Is(governance.ErrNeedsVote):
		return governance.HintVote
	case e.Is(admin.ErrLastAdministrator):
		return admin.HintLastAdministrator
	}

	for _, m := range codeMappings() {
		if m.code == e.Code {
			return m.hint
		}
	}
	return ""
}

// refuse turns an error into a refusal. The text of an unexpected error is withheld, since it may reveal
// private details.
func refuse(err error) *refusal {
	if remote, ok := errors.AsType[*RemoteError](err); ok {
		return &refusal{Code: remote.Code, Fault: remote.Fault, Text: remote.Text, Details: remote.Details}
	}
	for _, m := range codeMappings() {
		if !errors.Is(err, m.sentinel) {
			continue
		}
		switch m.code { // these errors' texts would reveal file paths
		case CodeNoSpace:
			return &refusal{Code: m.code, Text: "the remote's disk is full"}
		case CodeReadOnly:
			return &refusal{Code: m.code, Text: "the remote's disk is not writable"}
		}
		return &refusal{Code: m.code, Fault: branch.FaultOf(err), Text: err.Error(), Details: detailsOf(err)}
	}
	return &refusal{Code: CodeInternal, Text: describeUncoded(err)}
}

// describeUncoded returns the text of a refusal for which the protocol has no code. If the request was
// declined, the text gives the reason in the fixed words of the sentinel error, which reveal no details.
func describeUncoded(err error) string {
	kind := problem.Of(context.Background(), err)
	isDeclined := kind.Exit == problem.ExitNo || kind.Exit == problem.ExitRejected
	if isDeclined && kind.Sentinel != nil {
		return "the remote refused: " + kind.Sentinel.Error()
	}
	return "internal error on the remote; its log has the details"
}

// refusalOf converts err to the [refusal] that a reply carries in its field Failed. A nil error gives the
// zero refusal.
func refusalOf(err error) refusal {
	if err == nil {
		return refusal{}
	}
	return *refuse(err)
}

// failure returns the error in the field Failed of an answer, and nil if there is none.
func (m *refusal) failure() error {
	if m.Code == "" {
		return nil
	}
	return m.err()
}

func (m *refusal) err() error {
	return &RemoteError{Code: m.Code, Fault: m.Fault, Text: m.Text, Details: m.Details}
}
