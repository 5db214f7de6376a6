package sqledit

const (
	// changeOverhead is how many bytes of memory a transaction's pending changes take for each byte that
	// counts towards Options.WriteBytes.
	changeOverhead = 8
	// reserveStepBytes is how far the memory in use may exceed the reservation before more is reserved.
	reserveStepBytes = 1 << 20
)

// A Reservation is a part of a server's memory, which grows in steps. The first step is free.
type Reservation struct {
	Reserve       func(moreBytes int64) error // see Options.Reserve; may be nil
	reservedBytes int64
}

// Cover reserves more memory, if the reservation is more than a step short of sizeBytes.
func (r *Reservation) Cover(sizeBytes int64) error {
	more := sizeBytes - r.reservedBytes
	if r.Reserve == nil || more <= reserveStepBytes {
		return nil
	}
	if err := r.Reserve(more); err != nil {
		return err
	}
	r.reservedBytes += more
	return nil
}

// Release returns the reserved memory to the server.
func (r *Reservation) Release() {
	if r.reservedBytes > 0 {
		_ = r.Reserve(-r.reservedBytes) // releasing memory cannot fail
		r.reservedBytes = 0
	}
}

// memoryShare tracks the server memory that a Transaction has reserved.
type memoryShare struct {
	Reservation
	changeBytes, historyBytes int64
	maxChangeBytes            int64 // further changes take no memory
}

// grow reserves more memory, so that the reserved amount covers the transaction's changes and its recorded
// statements.
func (m *memoryShare) grow() error { return m.Cover(changeOverhead*m.changeBytes + m.historyBytes) }
