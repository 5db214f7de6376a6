package format

import "bytes"

// rewrite collects a new version of a text. Most files are written only to find that they stay as they are,
// so data shares the memory of old until the two differ. It never changes old.
type rewrite struct {
	old, data []byte
	differs   bool
}

func (r *rewrite) add(part []byte) {
	end := len(r.data) + len(part)
	switch {
	case r.differs:
		r.data = append(r.data, part...)
	case bytes.HasPrefix(r.old[len(r.data):], part):
		r.data = r.old[:end:end]
	default:
		const room = 16 // a text that grows by less than this fraction is not copied again
		own := make([]byte, 0, len(r.old)+len(r.old)/room)
		r.data, r.differs = append(append(own, r.data...), part...), true
	}
}
