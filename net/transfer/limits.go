package transfer

import (
	"cmp"
	"time"
)

// limits holds the resource limits and thresholds that the message format does not fix. Tests lower them.
type limits struct {
	requestBytes int // the largest message that a server accepts from a client
	answerBytes  int // the largest answer that a client accepts
	merges       int // merge outcomes that a server remembers for repeated requests
	mergeBytes   int // the largest merge outcome that a server remembers
	// bodyBytes limits prefetching. If a block's body is at most this large, a [gatherer] also requests the
	// objects that the body refers to. For a larger body they are requested later, when the repository needs
	// them.
	bodyBytes   int
	spoolFiles  int           // files that a spool reads; file numbers have 16 bits, and one is its own
	heartbeat   time.Duration // interval between keep-alives to a waiting client
	farTime     time.Duration // round-trip time from which a client uses several streams
	streamBytes int64         // a transfer gets one extra stream for each streamBytes of its size
}

func (l limits) withDefaults() limits {
	return limits{
		requestBytes: cmp.Or(l.requestBytes, 8<<20), answerBytes: cmp.Or(l.answerBytes, 64<<20),
		merges: cmp.Or(l.merges, 256), mergeBytes: cmp.Or(l.mergeBytes, 256<<10),
		bodyBytes: cmp.Or(l.bodyBytes, 64<<20), spoolFiles: cmp.Or(l.spoolFiles, 1<<15), heartbeat: cmp.Or(l.heartbeat, 5*time.Second),
		farTime: cmp.Or(l.farTime, 30*time.Millisecond), streamBytes: cmp.Or(l.streamBytes, 1<<20),
	}
}
