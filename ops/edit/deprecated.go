package edit

// Results embed these types under their names of aergo 0.3, because the names of the embedded fields are part
// of the Go API. Use the aliases for nothing else.
type (
	// Prepared is the name of an embedded PendingSummary.
	Prepared = PendingSummary
	// Committed is the name of an embedded CommitResult.
	Committed = CommitResult
)
