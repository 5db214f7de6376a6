// Package document reads tables from YAML, TOML, and JSON with one object per id, and patches such files
// while preserving their comments and layout.
//
// Each syntax parses a file into the same kind of tree, whose nodes record their byte ranges (node.go). The
// rows are the entries of one list or mapping in that tree (rows.go). An edit specifies the rows that the
// file should have, and splices bytes until the file parses as exactly these rows, so a patch is never
// returned unchecked (patch.go). A template is a file with placeholders for its values, which such an edit
// fills in again (template.go). Rows move together with their comments (reorder.go).
//
// Files are held in memory, and must be in UTF-8. Several YAML documents in a file are a list.
package document
