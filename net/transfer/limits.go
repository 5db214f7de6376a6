package transfer

import (
	"cmp"
	"time"
)

// limits bounds what one side holds of the other, beside what the messages themselves may be. Tests set
// them low.
type limits struct {
	askedBytes  int // of a message that a server takes from a client
	answerBytes int // of the largest answer that a client takes
	merges      int // that a server remembers, for clients that ask again
	mergeBytes  int // of the largest account of one that it remembers
	// The largest body that is looked into. The objects that a larger body names are requested when the
	// repository reaches them.
	bodyBytes   int
	spoolFiles  int           // that a spool reads; their numbers have 16 bits, and one is its own
	heartbeat   time.Duration // between two words to a client that waits for a merge
	fastBytes   int           // that come over a fast connection in fastTime
	fastTime    time.Duration
	farTime     time.Duration // of a round trip, from which a client uses several streams
	streamBytes int64         // of a transfer, for each further stream
}

func (l limits) withDefaults() limits {
	return limits{
		askedBytes: cmp.Or(l.askedBytes, 8<<20), answerBytes: cmp.Or(l.answerBytes, 64<<20),
		merges: cmp.Or(l.merges, 256), mergeBytes: cmp.Or(l.mergeBytes, 256<<10),
		bodyBytes: cmp.Or(l.bodyBytes, 64<<20), spoolFiles: cmp.Or(l.spoolFiles, 1<<15), heartbeat: cmp.Or(l.heartbeat, 5*time.Second),
		fastBytes: cmp.Or(l.fastBytes, fastBytes), fastTime: cmp.Or(l.fastTime, fastTime),
		farTime: cmp.Or(l.farTime, 30*time.Millisecond), streamBytes: cmp.Or(l.streamBytes, 1<<20),
	}
}
