package mempool

// Submitted is the name under which results embed a SubmitResult, because the name of the embedded field is
// part of the Go API. Use the alias for nothing else.
type Submitted = SubmitResult
