// Package lists has what package slices lacks.
package lists

// Map returns the result of fn for each element. It is never nil, so JSON shows no elements as [].
func Map[E, R any](all []E, fn func(E) R) []R {
	results := make([]R, len(all))
	for i, e := range all {
		results[i] = fn(e)
	}
	return results
}
