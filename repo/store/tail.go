package store

import (
	"context"
	"fmt"

	"aergo/repo/object"
	"aergo/repo/store/packfile"
)

// Tail is the data after the last commit of the last pack. It may be an interrupted commit, the work of a
// running writer, or a damaged commit. Only the code that knows the references to objects can distinguish
// these.
type Tail struct {
	index       *packfile.LazyIndex
	slots       []*slot
	broken      *CorruptError // the first place at which the data is not a valid commit
	hidden      bool          // part of the tail is unreadable, and may hold more objects
	isCommitted func(object.Hash) bool
}

// Holds reports whether the object h is stored in the [Tail], the data after the last commit, and nowhere
// else.
func (t *Tail) Holds(h object.Hash) bool {
	_, ok := t.index.Find(h)
	return ok && !t.isCommitted(h)
}

// MayHold is like Holds, but also returns true if no commit has the object and some of the data after the
// last commit is unreadable.
func (t *Tail) MayHold(h object.Hash) bool { return t.Holds(h) || t.hidden && !t.isCommitted(h) }

// tail returns the data that the scan of a pack file found after the last committed write, or nil if there is
// none.
func (s *scanner) tail() *Tail {
	if s.broken == nil {
		return nil
	}
	t := &Tail{index: &packfile.LazyIndex{}, broken: s.broken, hidden: s.hidden}
	addFrames(t.index, &t.slots, s.tailFrames)
	return t
}

// markBroken records the offset at which the pack's [Tail] stops being a valid commit, unless such an offset
// is already recorded. hidden is set if the data at the offset is unreadable.
func (s *scanner) markBroken(offset int64, reason string, hidden bool) {
	if s.broken == nil {
		s.broken = &CorruptError{File: s.name, Offset: offset, Reason: reason}
	}
	s.hidden = s.hidden || hidden
}

// readTailFrames searches the rest of a pack for readable frames. It is used after a bad record, if no later
// commit follows the commit that contains the record.
func (s *scanner) readTailFrames() error {
	s.pos++
	for {
		var err error
		if s.pos, err = s.find(s.pos, packfile.FrameMagic); err != nil || s.pos == s.size {
			return err
		}
		bad, err := s.readRecord()
		if err != nil {
			return err
		}
		if bad != nil {
			s.pos++
		}
	}
}

// findTail looks up an object in the [Tail], the data after the last commit of the last pack. The object's
// bytes are verified on reading, like any other object's.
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

// checkTailUnreferenced returns a CorruptError if [Options].Named finds a reference to an object in t, the
// data after the store's last committed write. Such data is a committed write that was damaged, and must not
// be cut off.
func (d *Disk) checkTailUnreferenced(ctx context.Context, t *Tail, isCommitted func(object.Hash) bool) (*CorruptError, error) {
	if t == nil || d.opt.Named == nil {
		return nil, nil
	}
	t.isCommitted = isCommitted
	by, err := d.opt.Named(ctx, t)
	if err != nil || by == "" {
		return nil, err
	}
	damage := *t.broken
	damage.Reason = fmt.Sprintf("%s, in a commit that %s needs", damage.Reason, by)
	return &damage, nil
}
