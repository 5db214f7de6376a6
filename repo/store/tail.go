package store

import (
	"bytes"
	"context"
	"fmt"

	"aergo/repo/object"
	"aergo/repo/store/packfile"
)

// Tail is the data after the last commit of the last pack. It may be an interrupted commit, the work of a
// running writer, or a damaged commit. Only the code that refers to objects can tell which.
type Tail struct {
	index  *packfile.LazyIndex
	slots  []*slot
	broken *CorruptError // where it stops being a commit
	hidden bool          // part of it cannot be read, and may hold more objects
	kept   func(object.Hash) bool
}

// Holds reports whether an object lies in the tail and nowhere else.
func (t *Tail) Holds(h object.Hash) bool {
	_, ok := t.index.Find(h)
	return ok && !t.kept(h)
}

// MayHold is Holds, and says yes as well if the store lacks the object and part of the tail cannot be read.
func (t *Tail) MayHold(h object.Hash) bool { return t.Holds(h) || t.hidden && !t.kept(h) }

// tail returns what the scan has found behind the last commit, nil if there is nothing.
func (s *scanner) tail() *Tail {
	if s.broken == nil {
		return nil
	}
	t := &Tail{index: &packfile.LazyIndex{}, broken: s.broken, hidden: s.hidden}
	addFrames(t.index, &t.slots, s.behind)
	return t
}

// breakOff notes where the last commit stops being one.
func (s *scanner) breakOff(offset int64, reason string, hidden bool) {
	if s.broken == nil {
		s.broken = &CorruptError{File: s.name, Offset: offset, Reason: reason}
	}
	s.hidden = s.hidden || hidden
}

// laterFrames reads the frames behind a bad record that no later commit follows.
func (s *scanner) laterFrames() error {
	for at := s.pos + 1; at+packfile.FrameHeaderBytes <= s.size; {
		b, err := s.rest(at)
		if err != nil {
			return err
		}
		i := bytes.Index(b, []byte(packfile.FrameMagic))
		if i < 0 {
			at += int64(max(1, len(b)-len(packfile.FrameMagic)+1))
			continue
		}
		s.pos = at + int64(i)
		at = s.pos + 1
		bad, err := s.readRecord()
		if err != nil {
			return err
		}
		if bad == nil {
			at = s.pos
		}
	}
	return nil
}

// findTail finds an object behind the last commit. Its bytes are checked as those of all others are.
func (d *Disk) findTail(h object.Hash) (location, bool) {
	d.mu.RLock()
	defer d.mu.RUnlock()
	if len(d.packs) == 0 || d.writer != nil {
		return location{}, false
	}
	p := d.packs[len(d.packs)-1]
	if p.tail == nil {
		return location{}, false
	}
	e, ok := p.tail.index.Find(h)
	if !ok {
		return location{}, false
	}
	return location{p, p.tail.slots[e.Frame], e}, true
}

// checkTailUnreferenced returns a CorruptError if the store's owner refers to an object in the tail. Such a
// tail is a damaged commit, and must not be cut off.
func (d *Disk) checkTailUnreferenced(ctx context.Context, t *Tail, kept func(object.Hash) bool) (*CorruptError, error) {
	if t == nil || d.opt.Named == nil {
		return nil, nil
	}
	t.kept = kept
	by, err := d.opt.Named(ctx, t)
	if err != nil || by == "" {
		return nil, err
	}
	damage := *t.broken
	damage.Reason = fmt.Sprintf("%s, in a commit that %s needs", damage.Reason, by)
	return &damage, nil
}
