// Package hiddenkey generates the keys of a table whose files have no key column. The keys are globally
// unique, and sort in the order of the file. Package format/keyless decides which rows keep their keys.
package hiddenkey
