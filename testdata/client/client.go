// Package client uses the Go API and nothing else. internal/lint looks at what Go compiles for it.
package client

import "aergo/repo"

// Close closes a repository.
func Close(r *repo.Repo) error { return r.Close() }
