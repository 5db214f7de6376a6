package problem

import "errors"

// sentinels maps the ID of a kind to its declared error. It is written only during package initialization.
// Keeping the errors themselves lets a client rebuild, from an ID on the wire, an error that is identical to
// the server's.
var sentinels = map[string]error{}

// New is like errors.New, for a sentinel that users may see. id names its Kind. Call New only to initialize a
// package variable.
func New(id, text string) error { return Register(id, errors.New(text)) }

// Register records err as the sentinel error with the given ID, and returns err. Use it instead of New for an
// error that wraps a more general error.
func Register(id string, err error) error {
	if sentinels[id] != nil {
		panic("problem: two errors have the ID " + id)
	}
	sentinels[id] = err
	return err
}
