package message

import (
	"encoding/hex"
	"math"

	"aergo/contract/builtin"
	"aergo/contract/lang"
	"aergo/contract/link"
)

// Limits of messages.
const (
	MaxHops     = 4
	MaxUnderWay = 1000     // pending messages per link
	MaxBytes    = 32 << 10 // size of the arguments, of a result, and of each handler's arguments
	MaxDays     = 30       // the longest deadline
	// Steps is the step limit of the function that a message calls, regardless of the limit that the relay
	// has set.
	Steps = 250_000

	maxNameBytes   = 256
	maxReasonBytes = 1 << 10
)

// The functions that relays call.
const (
	Deliver = "deliver"
	Expire  = "expire"
	Settle  = "settle"
	Relay   = "relay"
)

// Part returns the tables and functions with which the built-in contract for links sends messages between
// ledgers.
func Part(kinds link.Kinds) builtin.Part {
	all := []string{Channels, Inbox, Outbox, Sent}
	function := func(name, parameters, comment string, byContracts bool, run func(call, Row) (string, error)) builtin.Function {
		f := lang.Function{
			Name: name, Parameters: parseColumns(parameters), Returns: "text", Comment: comment,
			Reentrant: byContracts, Writes: all, Tells: true, CallsAny: !byContracts,
		}
		return builtin.Function{Function: f, Run: func(c *builtin.Call) (lang.Value, error) {
			// Only a transaction may deliver a message. If a contract could, a relay could make the message's
			// function fail on purpose: by delivering the message while that function's contract is already
			// running, or by nesting calls too deeply.
			if !byContracts && c.Depth > 0 {
				return lang.Value{}, lang.Refuse("only a transaction can call %s", name)
			}

			args := Row{}
			for i, p := range f.Parameters {
				args[p.Name] = c.Args[i]
			}
			answer, err := run(call{c, kinds}, args)
			return text(answer), err
		}}
	}

	return builtin.Part{Tables: tables(), Functions: []builtin.Function{
		function("send", "route text, contract text, function text, arguments list, within integer, unit text, in_order bool, "+
			"fee integer, on_answer list, on_refusal list, on_timeout list",
			"Sends a message from the calling contract, as SEND does, and returns its ID.", true, call.send),
		function(Deliver, "link text, proof bytes",
			"Runs a message that is proven to be in the outbox of a linked ledger, and returns its state.", false, call.deliver),
		function(Expire, "envelope list",
			"Records in the inbox that a message's deadline has passed, and returns its state.", false, call.expire),
		function(Settle, "link text, number integer, id text, proof bytes",
			"Completes a message with a proof of its target's inbox, and returns its state.", false, call.finalize),
		function("give_up", "link text, number integer",
			"Abandons a message whose link is frozen or removed, without a proof. For administrators.", false, call.abandon),
		function(Relay, "link text, always bool",
			"Sets whether daemons relay the messages and outcomes of a link automatically.", false, call.setRelay),
		function("forward", "id text, decider text",
			"Forwards a received message. Only the contract hub may call it.", true, call.forward),
		function("reject", "id text, decider text, words text",
			"Refuses a received message. Only the contract hub may call it.", true, call.reject),
	}}
}

// now returns the height and the time of the call's block.
func (c call) now() (height, timeMillis int64) {
	h, t := c.Block()
	height, _ = h.Int64(0, math.MaxInt64)
	timeMillis, _ = t.Int64(0, math.MaxInt64)
	return height, timeMillis
}

func (c call) lineage() string {
	lineage := c.Lineage()
	return hex.EncodeToString(lineage[:])
}

// run calls a function on behalf of caller, and charges for its steps.
func (c call) run(caller, contract, function string, args []lang.Value, limit int) (lang.Value, error) {
	answer, steps, err := c.CallAs(caller, contract, function, args, limit)
	if unpaid := c.Pay(min(steps, limit)); err == nil {
		err = unpaid
	}
	return answer, err
}

// callBack calls a function of a contract with that contract as the caller, so that the function may be
// private.
func (c call) callBack(contract, function string, limit int, args ...lang.Value) error {
	_, err := c.run(contractPrefix+contract, contract, function, args, limit)
	return err
}

// contractPrefix is the prefix of caller() when the caller is a contract.
const contractPrefix = "contract:"
