package exchange

// Merged is the name under which results embed a MergeResult, because the name of the embedded field is
// part of the Go API. Use the alias for nothing else.
type Merged = MergeResult
