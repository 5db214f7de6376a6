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

// Merge appends b to a, so that the result is sorted if both are. b must not share memory with a.
func Merge[E any](a, b []E, compare func(x, y E) int) []E {
	i := len(a) - 1
	a = append(a, b...)
	for j := len(b) - 1; j >= 0; j-- {
		for ; i >= 0 && compare(a[i], b[j]) > 0; i-- {
			a[i+j+1] = a[i]
		}
		a[i+j+1] = b[j]
	}
	return a
}

// Set returns the results of key for all elements, as a set.
func Set[E any, K comparable](all []E, key func(E) K) map[K]bool {
	set := make(map[K]bool, len(all))
	for _, e := range all {
		set[key(e)] = true
	}
	return set
}

// SetOf returns the elements as a set.
func SetOf[E comparable](all []E) map[E]bool { return Set(all, func(e E) E { return e }) }
