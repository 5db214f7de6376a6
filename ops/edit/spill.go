package edit

import (
	"aergo/ops/spill"
	"aergo/repo/object"
	"aergo/repo/store"
)

// A large draft moves what it would keep in memory to a temporary file: the writes that it has recorded, its
// chunks, and the nodes of its states. It stays a draft in every other way. It takes no lock, and nothing of
// it is in the repository before WriteTo, so a rollback or a kill has nothing to clean up.

// Spilling says when a draft leaves memory. The zero Spilling keeps it there.
type Spilling struct {
	File *spill.File
	// AfterBytes is the size of the writes from which the draft uses File, as WriteBytes counts it.
	AfterBytes int64
	// MaxHeldBytes limits the writes that WriteTo has to reorder in memory, because they break references.
	MaxHeldBytes int64
}

// overflow is the state of a draft's Spilling.
type overflow struct {
	Spilling
	objects *spill.Store   // lies below the draft's own stores, and takes over their objects
	chunks  *store.Scratch // the draft's store of chunks and long values
	encoded []byte         // memory for the next part of a spool

	writtenBytes, movedBytes int64 // of all writes, and of those before the last moveObjects
}

// isActive reports whether the draft has outgrown memory. s may be nil.
func (s *overflow) isActive() bool { return s != nil && s.writtenBytes > s.AfterBytes }

// note counts a write. s may be nil.
func (s *overflow) note(sizeBytes int64) {
	if s != nil {
		s.writtenBytes += sizeBytes
	}
}

// moveObjects moves the draft's chunks and the nodes of m to the file, if enough has been written since the
// last time. States that share these nodes find them there too.
func (s *overflow) moveObjects(m *memoryState) error {
	if !s.isActive() || s.writtenBytes-s.movedBytes < s.AfterBytes/8 {
		return nil
	}
	s.movedBytes, m.kept = s.writtenBytes, 0
	for _, held := range [...]*store.Scratch{s.chunks, m.nodes} {
		if err := held.Flush(s.objects); err != nil {
			return err
		}
		_ = held.Rollback() // never fails
	}
	return nil
}

// PutLongValues writes the draft's long values to w, whether or not it has spilled.
func (d *Draft) PutLongValues(w store.Writer) error {
	if d.spill != nil {
		if err := d.spill.objects.CopyBlobs(w); err != nil {
			return err
		}
	}
	return d.scratch.Flush(blobFilter{w})
}

// blobFilter drops all objects but blobs.
type blobFilter struct{ store.Writer }

// PutSealed implements store.Writer.
func (w blobFilter) PutSealed(kind object.Kind, h object.Hash, data, seal []byte) error {
	if kind != object.KindBlob {
		return nil
	}
	return w.Writer.PutSealed(kind, h, data, seal)
}

// HasSpilled reports whether the draft has outgrown memory. WrittenKeys then lacks most keys.
func (d *Draft) HasSpilled() bool { return d.spill.isActive() }

func (d *Draft) spilling() Spilling {
	if d.spill == nil {
		return Spilling{}
	}
	return d.spill.Spilling
}
