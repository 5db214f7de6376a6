package sqledit

const (
	// changeOverhead is the memory that a draft takes for each byte that counts towards WriteBytes.
	changeOverhead = 8
	// reserveStepBytes is reserved at a time. The first step is free.
	reserveStepBytes = 1 << 20
)

// memoryShare is what a Transaction has taken of its server's memory.
type memoryShare struct {
	reserve                   func(moreBytes int64) error // may be nil
	changeBytes, historyBytes int64
	reservedBytes             int64
}

// cover reserves as much as the changes and the history need by now.
func (m *memoryShare) cover() error {
	more := changeOverhead*m.changeBytes + m.historyBytes - m.reservedBytes
	if m.reserve == nil || more <= reserveStepBytes {
		return nil
	}
	if err := m.reserve(more); err != nil {
		return err
	}
	m.reservedBytes += more
	return nil
}

func (m *memoryShare) release() {
	if m.reservedBytes > 0 {
		_ = m.reserve(-m.reservedBytes) // which cannot fail
		m.reservedBytes = 0
	}
}
