package consensus

// Outbox collects the outputs of an engine during one Step, and numbers its writes.
type Outbox struct {
	outputs []Output
	written uint64
}

// Emit adds an output.
func (o *Outbox) Emit(out Output) { o.outputs = append(o.outputs, out) }

// Send adds a Send.
func (o *Outbox) Send(to Peer, m Message) { o.Emit(Send{To: to, Message: m}) }

// Write adds a Write with the next number.
func (o *Outbox) Write(r Record) {
	o.written++
	o.Emit(Write{Number: o.written, Record: r})
}

// Written returns the number of the last Write, and 0 before the first.
func (o *Outbox) Written() uint64 { return o.written }

// Take removes and returns the outputs, in the order in which they were added.
func (o *Outbox) Take() []Output {
	outputs := o.outputs
	o.outputs = nil
	return outputs
}
