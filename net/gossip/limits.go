package gossip

import "time"

// Limits bounds the resources that members can use. A zero field selects the default.
type Limits struct {
	// MessageBytes bounds a message or answer. Default: 16 MiB.
	MessageBytes int
	// GossipBytes bounds messages that members forward for each other. Larger ones are sent directly to
	// each member. All members must use the same value. Default: 48 KiB.
	GossipBytes int
	// RequestBytes bounds a request. Default: 1 MiB.
	RequestBytes int
	// QueueBytes and QueueMessages bound the messages that wait for one member. The oldest are dropped
	// first. Defaults: 32 MiB and 1,024.
	QueueBytes, QueueMessages int
	// MessageTTL is the time after which a message to a disconnected member is dropped. Default: 10
	// seconds.
	MessageTTL time.Duration
	// MessagesPerSecond and BytesPerSecond limit the rate at which this node reads from a member, with
	// bursts of four seconds' worth. Defaults: 2,000 and 32 MiB.
	MessagesPerSecond, BytesPerSecond int
	// Requests bounds the concurrent requests of a member. Default: 8.
	Requests int
}

func (l Limits) withDefaults() Limits {
	or := func(n *int, otherwise int) {
		if *n <= 0 {
			*n = otherwise
		}
	}
	or(&l.MessageBytes, 16<<20)
	or(&l.GossipBytes, 48<<10)
	or(&l.RequestBytes, 1<<20)
	or(&l.QueueBytes, 32<<20)
	or(&l.QueueMessages, 1024)
	or(&l.MessagesPerSecond, 2000)
	or(&l.BytesPerSecond, 32<<20)
	or(&l.Requests, 8)
	if l.MessageTTL <= 0 {
		l.MessageTTL = 10 * time.Second
	}
	return l
}
