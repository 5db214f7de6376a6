// Package lists has what the packages slices and maps lack.
package lists

import "slices"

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

// Filter returns the elements for which keep holds, in a new slice. It is nil if there are none.
func Filter[E any](all []E, keep func(E) bool) (kept []E) {
	for _, e := range all {
		if keep(e) {
			kept = append(kept, e)
		}
	}
	return kept
}

// Find returns the first element for which fn holds, and whether there is one.
func Find[E any](all []E, fn func(E) bool) (first E, ok bool) {
	if i := slices.IndexFunc(all, fn); i >= 0 {
		return all[i], true
	}
	return first, false
}

// First is [Find] for elements whose zero value means none.
func First[E any](all []E, fn func(E) bool) E {
	first, _ := Find(all, fn)
	return first
}

// Count returns the number of elements for which fn holds.
func Count[E any](all []E, fn func(E) bool) (n int) {
	for _, e := range all {
		if fn(e) {
			n++
		}
	}
	return n
}

// Sum adds up the results of fn for all elements.
func Sum[E any, N ~int | ~int64 | ~uint64](all []E, fn func(E) N) (sum N) {
	for _, e := range all {
		sum += fn(e)
	}
	return sum
}

// TryMap is [Map] for a function that can fail. It stops at the first error.
func TryMap[E, R any](all []E, fn func(E) (R, error)) (_ []R, err error) {
	results := make([]R, len(all))
	for i, e := range all {
		if results[i], err = fn(e); err != nil {
			return nil, err
		}
	}
	return results, nil
}

// Each calls fn for each element, and stops at the first error.
func Each[E any](all []E, fn func(E) error) error {
	for _, e := range all {
		if err := fn(e); err != nil {
			return err
		}
	}
	return nil
}

// Put sets a key of a map, which it makes first if it is nil.
func Put[M ~map[K]V, K comparable, V any](m *M, k K, v V) {
	if *m == nil {
		*m = M{}
	}
	(*m)[k] = v
}
