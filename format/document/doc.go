// Package document reads tables from YAML, TOML, and JSON with one object per id, and patches such files
// so that comments and layout stay.
//
// Each syntax parses a file into the same tree, whose nodes know their bytes (node.go). The rows are the
// entries of one list or mapping in it (rows.go). An edit states the rows that the file is to have, and
// splices bytes until the file parses as those (patch.go): so a patch is never returned unchecked. A
// template is a file whose values are blanked, and which such an edit fills again (template.go). Rows
// move with their comments (reorder.go).
//
// Files are held in memory, and must be in UTF-8. A YAML file has one document.
package document
