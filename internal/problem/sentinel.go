package problem

import "errors"

// sentinels has the declared errors by the ID of their kind. It is written only while packages are
// initialized. Keeping the errors themselves lets a client rebuild, from an ID on the wire, an error that is
// identical to the server's.
var sentinels = map[string]error{}

// New is errors.New for an error that users meet. id names its Kind. Call it only to initialize a package
// variable.
func New(id, text string) error { return Register(id, errors.New(text)) }

// Register is New for an error that wraps a more general one. It returns err.
func Register(id string, err error) error {
	if sentinels[id] != nil {
		panic("problem: two errors have the ID " + id)
	}
	sentinels[id] = err
	return err
}
