package query

// TrackedFilesTable has a row for each working file, keyed by path. The row names the file's table in
// TrackedTableField, and holds its form (see package form).
const (
	TrackedFilesTable = "aergo-files"
	TrackedTableField = "table"
)
