package cases

import (
	"slices"

	"aergo/contract/aergosql/syntax"
	"aergo/contract/builtin"
	"aergo/contract/lang"
	"aergo/contract/languages"
	"aergo/contract/link"
)

// callBack is the function of the stand-in by which a case calls a handler.
const callBack = "call_back"

// fakeLinks returns what cases have in place of the contract for links, since there is no other ledger:
// sending, forwarding and rejecting are events, and a line that says "by aergo.links" calls a function as the
// outcome of a message does. Links to repositories are added and frozen as in a ledger.
func fakeLinks() languages.Builtin {
	function := func(name string, parameters int, run func(*builtin.Call) (lang.Value, error)) builtin.Function {
		untyped := slices.Repeat([]lang.Column{{Type: "any"}}, parameters)
		return builtin.Function{Function: lang.Function{Name: name, Parameters: untyped, Reentrant: true, Tells: true}, Run: run}
	}
	event := func(name string, parameters int) builtin.Function {
		return function(name, parameters, func(c *builtin.Call) (lang.Value, error) { return lang.Value{}, c.Emit(name, c.Args) })
	}

	part := builtin.Part{Functions: []builtin.Function{
		event("forward", 2), event("reject", 3),
		function("send", 11, func(c *builtin.Call) (lang.Value, error) {
			route, function, args := c.Args[0], c.Args[2], c.Args[3]
			return lang.Value{}, c.Emit("send", append([]lang.Value{route, function}, elementsOf(args)...))
		}),
		function(callBack, 3, func(c *builtin.Call) (lang.Value, error) {
			contract, function, args := c.Args[0].Text(), c.Args[1].Text(), c.Args[2]
			answer, _, err := c.CallAs("contract:"+contract, contract, function, elementsOf(args), c.StepsLeft())
			return answer, err
		}),
	}}
	kinds := link.Kinds{link.Aergo: link.Ledger{}}
	return languages.Builtin{Name: syntax.Links, New: func(name string) *builtin.Contract { return builtin.New(name, "", part, kinds.Part()) }}
}

// callbackCall returns the call of the stand-in that makes another one.
func callbackCall(c call) (call, error) {
	args, err := lang.OfList(c.args)
	return call{syntax.Links, callBack, []lang.Value{lang.OfText(c.contract), lang.OfText(c.name), args}}, err
}

func elementsOf(list lang.Value) (all []lang.Value) {
	if list.HasElements() {
		_ = list.Elements(0, func(v lang.Value) (bool, error) { // a record ends it
			all = append(all, v)
			return true, nil
		})
	}
	return all
}
