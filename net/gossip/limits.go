package gossip

import (
	"cmp"
	"time"
)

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
	l.MessageBytes = cmp.Or(l.MessageBytes, 16<<20)
	l.GossipBytes = cmp.Or(l.GossipBytes, 48<<10)
	l.RequestBytes = cmp.Or(l.RequestBytes, 1<<20)
	l.QueueBytes = cmp.Or(l.QueueBytes, 32<<20)
	l.QueueMessages = cmp.Or(l.QueueMessages, 1024)
	l.MessageTTL = cmp.Or(l.MessageTTL, 10*time.Second)
	l.MessagesPerSecond = cmp.Or(l.MessagesPerSecond, 2000)
	l.BytesPerSecond = cmp.Or(l.BytesPerSecond, 32<<20)
	l.Requests = cmp.Or(l.Requests, 8)
	return l
}
