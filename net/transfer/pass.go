package transfer

import (
	"errors"
	"io"
	"maps"
)

// pass calls fn, and then discards the objects that were added to the temporary file during the call. If fn
// fails, these objects are kept for the next transfer.
func (s *spool) pass(fn func() error) error {
	s.mu.Lock()
	if s.own == nil {
		if err := s.createFile(); err != nil {
			s.mu.Unlock()
			return err
		}
	}
	mark, bytes := s.start+int64(len(s.buf)), s.bytes
	s.mu.Unlock()
	if err := fn(); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	own := uint64(len(s.files)-1) << 48
	maps.DeleteFunc(s.index, func(_, location uint64) bool { return location >= own+uint64(mark) })
	s.bytes = bytes
	if mark >= s.start {
		s.buf = s.buf[:mark-s.start]
		return nil
	}
	s.buf, s.start = s.buf[:0], mark
	_, seekErr := s.own.Seek(mark, io.SeekStart)
	return errors.Join(s.own.Truncate(mark), seekErr)
}
