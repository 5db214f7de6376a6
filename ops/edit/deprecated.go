package edit

// Results embed these types under their names from aergo 0.3, because the names of embedded fields are part
// of the Go API. Do not use the aliases for anything else.
type (
	// Prepared is an alias under which results embed PendingSummary, so that the embedded field is named
	// Prepared.
	Prepared = PendingSummary
	// Committed is the field name under which results embed a CommitResult.
	Committed = CommitResult
)
