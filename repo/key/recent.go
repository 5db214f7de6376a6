package key

import "sync"

// recent keeps what was added or asked for lately. There are two generations: when the young one has as many
// as it holds, it becomes the old one, which is forgotten. It is safe for concurrent use.
type recent[K comparable, V any] struct {
	most       int // of a generation
	mu         sync.Mutex
	young, old map[K]V
}

func (r *recent[K, V]) get(k K) (V, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	v, known := r.young[k]
	if !known {
		if v, known = r.old[k]; known {
			r.put(k, v)
		}
	}
	return v, known
}

func (r *recent[K, V]) add(k K, v V) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.put(k, v)
}

// put is add for a caller that holds the lock.
func (r *recent[K, V]) put(k K, v V) {
	if r.young == nil || len(r.young) >= r.most {
		r.young, r.old = map[K]V{}, r.young
	}
	r.young[k] = v
}
