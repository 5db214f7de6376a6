// Package client uses the Go API and nothing else.
package client

import "aergo/repo"

// Close closes a repository.
func Close(r *repo.Repo) error { return r.Close() }
