package wasm

import (
	"encoding/binary"
	"slices"

	"aergo/contract/lang"
)

// response is the result of an entry point that may change state.
type response struct {
	Messages   []submessage `json:"messages"`
	Attributes []attribute  `json:"attributes"`
	Events     []event      `json:"events"`
	Data       []byte       `json:"data"`
}

// submessage is a message that a contract sends. ReplyOn says after which outcomes of the message the
// contract wants a reply.
type submessage struct {
	ID       uint64  `json:"id"`
	Message  request `json:"msg"`
	Payload  []byte  `json:"payload"`
	GasLimit *uint64 `json:"gas_limit"` // in steps
	ReplyOn  string  `json:"reply_on"`
}

// maxReplies limits how deeply calls of a module's reply entry point, which receives the results of the
// module's messages, may be nested.
const maxReplies = 32

// runAndDispatch runs an entry point that may change state, then emits its events and sends its messages. It
// returns the data of the last reply that has data, or otherwise the entry point's own data.
func (c *call) runAndDispatch(entry string, inputs ...[]byte) ([]byte, error) {
	var r response
	if err := c.callEntryPoint(entry, inputs, &r); err != nil {
		return nil, err
	}
	if err := c.emit(&r); err != nil {
		return nil, err
	}

	for i := range r.Messages {
		data, err := c.dispatch(&r.Messages[i])
		if err != nil {
			return nil, err
		}
		if data != nil {
			r.Data = data
		}
	}
	return r.Data, nil
}

// dispatch sends a CosmWasm submessage. If m.ReplyOn asks for it, dispatch then passes the result to the
// module's reply entry point, and returns the data of that call.
func (c *call) dispatch(m *submessage) ([]byte, error) {
	if !slices.Contains([]string{"never", "success", "error", "always"}, m.ReplyOn) {
		return nil, lang.Refuse("%+.40q is not a valid reply_on", m.ReplyOn)
	}
	if m.ReplyOn == "never" {
		_, err := c.sendWithGasLimit(m)
		return nil, err
	}

	mark, before := c.Mark(), c.stepsLeft()
	data, err := c.sendWithGasLimit(m)
	emitted := c.Emitted(mark)
	if err == nil {
		err = c.commitMark(mark)
	} else {
		c.Revert(mark)
	}

	switch refusal := asRefusal(err); {
	case err == nil && m.ReplyOn != "error":
		return c.reply(m, before, object{"ok": successResult(m.Message, data, eventsOf(emitted))})
	case refusal != nil && m.ReplyOn != "success":
		if err := c.charge(refusal.ShownBytes / 8); err != nil {
			return nil, err
		}
		return c.reply(m, before, object{"error": refusal.Words})
	}
	return nil, err
}

// commitMark keeps the changes made since the savepoint mark, and charges for checking them against the
// tables' rules. It reverts the changes if they break a rule, and returns engine.ErrFuel if the fuel runs
// out.
func (c *call) commitMark(mark lang.Mark) error {
	steps, err := c.Keep(mark)
	if err != nil {
		c.Revert(mark)
	}
	if unpaid := c.charge(steps); unpaid != nil {
		return unpaid
	}
	return err
}

// successResult returns the result that is passed to a module's reply entry point after a message has
// succeeded. The data that a called contract returns is wrapped in a Protocol Buffers message, as the library
// cw-utils expects.
func successResult(sent request, data []byte, events []event) object {
	payload := object{"events": events, "data": nil, "msg_responses": []object{}}
	if sent["wasm"] == nil {
		return payload
	}

	wrapped := []byte{}
	if len(data) > 0 {
		const firstFieldOfBytes = 0x0a
		wrapped = append(binary.AppendUvarint([]byte{firstFieldOfBytes}, uint64(len(data))), data...)
		payload["data"] = wrapped
	}
	payload["msg_responses"] = []object{{"type_url": "/cosmwasm.wasm.v1.MsgExecuteContractResponse", "value": wrapped}}
	return payload
}

// reply calls the module's reply function with the result of m, a message that the module has sent. The
// parameter before is the number of steps that were left when the message was sent.
func (c *call) reply(m *submessage, before int, result object) ([]byte, error) {
	if _, has := c.module.Exports[reply]; !has {
		return nil, lang.Refuse("a message asks for a reply, and the module does not export one")
	}
	if c.replies == maxReplies {
		return nil, lang.Refuse("replies send messages more than %d deep", maxReplies)
	}
	c.replies++
	defer func() { c.replies-- }()

	payload := object{"id": m.ID, "gas_used": before - c.stepsLeft(), "result": result}
	if len(m.Payload) > 0 {
		payload["payload"] = m.Payload
	}
	return c.runAndDispatch(reply, encode(payload))
}

// sendWithGasLimit sends a message under its gas limit. A message that exceeds the limit is refused, and
// costs exactly the limit.
func (c *call) sendWithGasLimit(m *submessage) ([]byte, error) {
	if m.GasLimit == nil || *m.GasLimit >= uint64(c.stepsLeft()) {
		return c.send(m.Message)
	}

	spared := c.fuel - int64(*m.GasLimit)*StepFuel
	c.fuel -= spared
	data, err := c.send(m.Message)
	if c.fuel < 0 && isDeterministic(err) {
		c.fuel, err = 0, lang.Refuse("a message takes more than its gas limit of %d steps", *m.GasLimit)
	}
	c.fuel += spared
	return data, err
}

// send sends a message and returns the data that the receiving contract answers with.
func (c *call) send(r request) ([]byte, error) {
	if err := c.charge(stepsMessage); err != nil {
		return nil, err
	}

	kind, f := r.parse()
	switch kind {
	case malformed:
		return nil, lang.Refuse("a message is not in CosmWasm's format")
	case "wasm.execute":
		return c.execute(f)
	case "bank.send":
		return nil, c.transferCoins(f.Amount, "transfer", f.Receiver)
	case "bank.burn":
		return nil, c.transferCoins(f.Amount, "burn")
	}
	return nil, lang.Refuse("a message of the kind %+.40q is not supported: only wasm.execute, bank.send and bank.burn are", kind)
}

// execute sends a message, and any funds, to a contract. If the receiving contract has a function named
// "execute" with the single parameter msg, as a WebAssembly module does, the receiver is authorized to
// collect the funds in its function named "pay". Otherwise the funds are transferred before the call.
func (c *call) execute(f requestFields) ([]byte, error) {
	to, err := c.contractAt(f.Contract)
	switch {
	case err != nil:
		return nil, err
	case to.Interface == nil:
		return nil, lang.Refuse("there is no contract at the address %+.80q", f.Contract)
	case len(f.Funds) == 0 || !to.takesMessages(execute):
		if err := c.transferCoins(f.Funds, "transfer", f.Contract); err != nil {
			return nil, err
		}
		return c.deliver(to, execute, f.Message)
	}

	if err := c.transferCoins(f.Funds, "approve", f.Contract); err != nil {
		return nil, err
	}
	return c.dataOf(c.invoke(to.name, pay, valueOf(f.Message), lang.OfText(formatCoins(f.Funds))))
}
