// Package lint holds the tests that check the module as a whole: its layers, the links between its pages, and
// the conventions that golangci-lint has no rule for. It has no code of its own.
package lint
