package cases

import (
	"slices"

	"aergo/contract/aergosql/syntax"
	"aergo/contract/builtin"
	"aergo/contract/lang"
	"aergo/contract/languages"
	"aergo/contract/link"
)

// callBack names the function of the fake links contract (fakeLinks) through which a test case calls a
// contract's message handler.
const callBack = "call_back"

// fakeLinks returns the substitute for the contract aergo.links that is used in a contract's test cases,
// where no other ledger exists. Its functions send, forward and reject only emit events. A line of a test
// case with "by aergo.links" calls a function in the way that the outcome of a message would. Links to
// repositories are added and frozen as in a real ledger.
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

// callbackCall returns a call that makes the fake links contract (fakeLinks) perform the call c, through its
// function callBack.
func callbackCall(c call) (call, error) {
	args, err := lang.OfList(c.args)
	return call{syntax.Links, callBack, []lang.Value{lang.OfText(c.contract), lang.OfText(c.name), args}}, err
}

func elementsOf(list lang.Value) []lang.Value {
	all, _ := list.AllElements() // stops at the first record
	return all
}
