package transfer

import (
	"strings"
	"time"
)

// oldTexts lists the phrases by which a refusal from before versionDetails shows its subkind. They are the
// words of releases, and do not change with today's messages.
var oldTexts = [...]struct {
	code            Code
	phrase, subkind string
}{
	{CodeConflict, "was refused here earlier, and would run now", "merge.needs-holds"},
	{CodeConflict, "would undo a change that is not applied", "merge.needs-holds"},
	{CodeConflict, "the result would break a constraint", "merge.needs-holds"},
	{CodeUnmergeable, "would have no effect, because other changes happen to leave the same values", "merge.needs-holds"},
	{CodeConflict, "a drop meets an earlier conflict", "merge.needs-holds"},
	{CodeUnmergeable, "would reach another row than its author meant", "merge.needs-holds"},
	{CodeUnmergeable, "cannot merge: ", "merge.wrong-result"},
	{CodeInvalid, "is unknown to this version", "branch.unknown-extension"},
	{CodeDenied, "has no seat among the delegates", "transfer.no-seat"},
	{CodeDenied, "a governor has to be closed", "governance.open-governor"},
	{CodeDenied, "only an administrator changes a governor and its tables", "governance.governor-input"},
}

// parseOldText returns the details of a refusal from a peer that sends none.
func parseOldText(code Code, text string) *Details {
	d := &Details{}
	for _, old := range oldTexts {
		if old.code == code && strings.Contains(text, old.phrase) {
			d.Subkinds = append(d.Subkinds, old.subkind)
		}
	}

	if code == CodeBusy {
		_, rest, _ := strings.Cut(text, "the network is busy: ")
		reason, wait, _ := strings.Cut(rest, "; try again in ")
		after, err := time.ParseDuration(wait)
		if err == nil && after >= time.Millisecond && after <= maxRetryAfter {
			d.RetryAfter, d.BusyReason = after, reason
		}
	}
	return d
}
