package edit

// Results embed these types under their names from aergo 0.3, because the names of embedded fields are part
// of the Go API. Do not use the aliases for anything else.
type (
	// Prepared is the name of an embedded PendingSummary.
	Prepared = PendingSummary
	// Committed is the name of an embedded CommitResult.
	Committed = CommitResult
)
