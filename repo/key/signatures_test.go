package key

import (
	"encoding/binary"
	"testing"
)

// A signatureSet matches a signature only together with its key, domain, lineage and record, and retains only
// the newest entries.
func TestSignatureSetMatchesExactlyAndForgetsOldEntries(t *testing.T) {
	var set signatureSet
	first := signedMessage{domain: DomainBatch}
	set.add(first)
	for name, change := range map[string]func(*signedMessage){
		"key":       func(s *signedMessage) { s.pub[0]++ },
		"domain":    func(s *signedMessage) { s.domain = DomainBlock },
		"lineage":   func(s *signedMessage) { s.lineage[0]++ },
		"record":    func(s *signedMessage) { s.id[0]++ },
		"signature": func(s *signedMessage) { s.sig[0]++ },
	} {
		other := first
		change(&other)
		if set.has(&other) {
			t.Errorf("it is known with another %s", name)
		}
	}

	for i := range uint32(2 * maxGood) {
		if i <= maxGood && !set.has(&first) {
			t.Fatalf("it is forgotten after %d others", i)
		}
		next := first
		binary.BigEndian.PutUint32(next.id[:], i+1)
		set.add(next)
	}
	if set.has(&first) {
		t.Error("it is never forgotten")
	}
}
