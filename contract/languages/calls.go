package languages

import (
	"strings"

	"aergo/contract/aergosql/syntax"
	"aergo/contract/builtin"
	"aergo/contract/lang"
)

// Calls is the built-in contract through which a contract calls a function whose name it gets at run time.
const Calls = syntax.Calls

// The cost of calling a function whose name is given at run time, in addition to the steps of that function.
const (
	stepsCallByName = 20
	bytesPerStep    = 8 // bytes of arguments
)

func callsContract(name string) *builtin.Contract {
	f := lang.Function{
		Name:    "call_by_name",
		Comment: "Calls a function for the calling contract, which that function sees as its caller, and returns its answer.",
		Parameters: []lang.Column{
			{Name: "contract", Type: "text"}, {Name: "function", Type: "text"}, {Name: "arguments", Type: "list"},
		},
		Reentrant: true,
		CallsAny:  true,
	}
	return builtin.New(name, "Calls functions by their names.", builtin.Part{Functions: []builtin.Function{{Function: f, Run: callByName}}})
}

func callByName(c *builtin.Call) (lang.Value, error) {
	target, function, list := c.Args[0], c.Args[1], c.Args[2]
	if err := c.Pay(stepsCallByName + (len(target.Text())+len(function.Text())+len(list.Text()))/bytesPerStep); err != nil {
		return lang.Value{}, err
	}
	caller, err := c.Caller()
	if err != nil {
		return lang.Value{}, err
	}

	contract := strings.TrimPrefix(target.Text(), "contract:")
	switch {
	case c.Depth == 0 || !strings.HasPrefix(caller.Text(), "contract:"):
		return lang.Value{}, lang.Refuse("only a contract calls by name")
	case contract == "" || function.Text() == "" || !list.HasElements():
		return lang.Value{}, lang.Refuse("a call by name needs a contract, a function and a list of arguments")
	case caller.Text() == "contract:"+contract: // a built-in contract would reach its private functions
		return lang.Value{}, lang.Refuse("a contract cannot call itself by name")
	}

	args, err := list.AllElements()
	if err != nil {
		return lang.Value{}, err
	}
	answer, steps, err := c.CallAs(caller.Text(), contract, function.Text(), args, c.StepsLeft())
	if unpaid := c.Pay(steps); unpaid != nil {
		return lang.Value{}, unpaid
	}
	return answer, err
}
