package consensus

// Outbox collects the outputs of an engine during one Step, and numbers its writes.
type Outbox struct {
	outputs []Output
	written uint64
}

// Emit appends a request or decision of the consensus engine to the outbox.
func (o *Outbox) Emit(out Output) { o.outputs = append(o.outputs, out) }

// Send queues a [Send] output, which tells the engine's driver to send m to the given peer.
func (o *Outbox) Send(to Peer, m Message) { o.Emit(Send{To: to, Message: m}) }

// Write emits a request to store r durably. The request, a [Write], gets the next sequence number.
func (o *Outbox) Write(r Record) {
	o.written++
	o.Emit(Write{Number: o.written, Record: r})
}

// Written returns the sequence number of the last [Write] request that o has emitted, or 0 if there has been
// none.
func (o *Outbox) Written() uint64 { return o.written }

// Take removes and returns the engine's requests and decisions, in the order in which they were added.
func (o *Outbox) Take() []Output {
	outputs := o.outputs
	o.outputs = nil
	return outputs
}
