// Package minheap implements a priority queue. Unlike container/heap, it needs no methods on the type of its
// items, and does not allocate for each of them.
package minheap

// Heap is a binary min-heap. It is ready to use once Less is set.
type Heap[T any] struct {
	Items []T // in heap order; only Push and Pop may change them
	Less  func(a, b T) bool
}

// Push adds an item.
func (h *Heap[T]) Push(x T) {
	h.Items = append(h.Items, x)
	for i := len(h.Items) - 1; i > 0; {
		up := (i - 1) / 2
		if !h.Less(h.Items[i], h.Items[up]) {
			return
		}
		h.Items[i], h.Items[up] = h.Items[up], h.Items[i]
		i = up
	}
}

// Pop removes and returns the least item. The heap must not be empty.
func (h *Heap[T]) Pop() T {
	top, last := h.Items[0], len(h.Items)-1
	h.Items[0] = h.Items[last]
	h.Items = h.Items[:last]
	for i := 0; ; {
		least := i
		for c := 2*i + 1; c <= 2*i+2 && c < last; c++ {
			if h.Less(h.Items[c], h.Items[least]) {
				least = c
			}
		}
		if least == i {
			return top
		}
		h.Items[i], h.Items[least] = h.Items[least], h.Items[i]
		i = least
	}
}
