package native

import "syscall"

// IsSupported reports whether there is a compiler for this system.
const IsSupported = true

// enter loads the registers, and calls r.target. It updates r.frame, and returns the next instruction.
//
//go:noescape
func enter(r *registers) uint32

// mapExecutable returns an executable copy of text, or nil if the system refuses. The copy is never writable
// and executable at the same time.
func mapExecutable(text []byte) []byte {
	mapped, err := syscall.Mmap(-1, 0, len(text), syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_PRIVATE|syscall.MAP_ANON)
	if err != nil {
		return nil
	}

	copy(mapped, text)
	if syscall.Mprotect(mapped, syscall.PROT_READ|syscall.PROT_EXEC) != nil {
		unmap(mapped)
		return nil
	}
	return mapped
}

func unmap(mapped []byte) { _ = syscall.Munmap(mapped) } // a failure only leaves the pages mapped
