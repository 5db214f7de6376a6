package simulation

import (
	"fmt"
	"strings"

	"aergo/repo"
)

const (
	contracts      = "aergo.contracts"
	accounts       = "accounts"
	openingBalance = 100
)

// bankContract is the row that holds the contract.
var bankContract = cell{table: contracts, row: "bank"}

// bankSource is a contract whose rule refuses overdrafts.
const bankSource = "CREATE TABLE accounts (id TEXT PRIMARY KEY, balance INTEGER CHECK (balance >= 0)); " +
	"CREATE FUNCTION pay(payer TEXT, payee TEXT, amount INTEGER) AS " +
	"UPDATE accounts SET balance = balance - amount WHERE id = payer; " +
	"UPDATE accounts SET balance = balance + amount WHERE id = payee; END;"

// bankFamily returns the group of operations that move money, by calls of a contract and by transactions that
// change two rows.
func bankFamily() family {
	return family{setup: (*actor).createBank, operations: []operation{
		{"call", 6, (*actor).payByCall},
		{"transaction", 4, (*actor).payByTransaction},
		{"contract", 1, func(a *actor) bool { return a.extendContract(false) }},
		{"contract-with-message", 1, func(a *actor) bool { return a.extendContract(true) }},
		{"close-contract", 1, (*actor).closeOrOpenContract},
		{"limit-steps", 1, (*actor).limitSteps},
	}}
}

func (a *actor) createBank() {
	a.writeFile("../bank.sql", bankSource)
	a.prepare("contract set bank ../bank.sql")
	a.prepare(fmt.Sprintf(`sql "INSERT INTO %s VALUES ('a', %[2]d), ('b', %[2]d), ('c', %[2]d)"`, accounts, openingBalance))
}

// newTransfer returns a transfer that is so large that two such transfers overdraw an account. Its amount is
// even, so that it differs from the amount of every addition.
func (a *actor) newTransfer() edit {
	order := a.random.Perm(3)
	count := len(branchEdits(a.model.edits).filter(func(e *edit) bool { return e.kind == transfer }))
	return edit{
		kind: transfer, cell: cell{accounts, string(rune('a' + order[0])), "balance"}, payee: string(rune('a' + order[1])),
		amount: int64(50 + 2*count), dependent: true,
	}
}

func (a *actor) payByCall() bool {
	if a.avoids(undoneCall) {
		return false
	}
	e := a.newTransfer()
	e.isCall = true
	return a.change(fmt.Sprintf("call bank.pay %s %s %d", e.row, e.payee, e.amount), e)
}

func (a *actor) payByTransaction() bool {
	e := a.newTransfer()
	const incr = `{"op":"incr","table":"accounts","key":%q,"fields":{"balance":%d}}`
	a.writeFile("../change.jsonl", fmt.Sprintf(`{"tx":[`+incr+","+incr+"]}", e.row, -e.amount, e.payee, e.amount))
	return a.change("apply ../change.jsonl", e)
}

// extendContract adds a function to the contract, while other people keep calling the old version.
func (a *actor) extendContract(withMessage bool) bool {
	source := bankSource + fmt.Sprintf(" CREATE FUNCTION %s() AS DELETE FROM accounts; END;", a.newWord("close"))
	a.writeFile("../bank.sql", source)

	const line = "contract set bank ../bank.sql"
	stage := a.stage(edit{kind: remark, cell: bankContract})
	if !withMessage {
		return a.run(line, stage)
	}
	return a.call(line, func(r repo.API) error {
		_, err := r.SetContractWith(a.ctx, "bank", []byte(source), "")
		return err
	}, stage)
}

// closeOrOpenContract closes or opens the contract. A writer who is no administrator must then be refused if
// and only if the contract is closed.
func (a *actor) closeOrOpenContract() bool {
	verb := a.oneOf("close", "close", "open")
	if !a.change("contract "+verb+" bank", edit{kind: remark, cell: bankContract}) {
		return false
	}

	defer a.suspendCrash()()
	writer := a.newWord("writer")
	a.setVariable("key", "AERGO_IDENTITY="+writer+" aergo directory key", a.executeAs(writer, "directory key").output)
	if !a.must("directory add " + writer + " --key $key --grant write") {
		return false
	}
	a.runAs(writer, "contract open bank") // changes nothing if the contract is open
	if isRefused := strings.Contains(a.last.problem.Message, "is closed"); isRefused != (verb == "close") {
		a.report(violationf("closed", "", "%s: after contract %s, a writer gets the error %q", a.name, verb, a.last.problem.Message))
	}
	return a.violation == nil
}

// limitSteps lowers the limit of a call until no call fits, in the actor's clone or in the hub, and then
// resets it. Meanwhile a new call must be refused, and the earlier calls must still verify.
func (a *actor) limitSteps() bool {
	if a.view.pending > 0 || a.avoids(undoneCall) {
		return false
	}
	defer a.suspendCrash()()
	where := a.oneOf("", " --of origin")
	setLimit := func(steps string) bool {
		return a.must("directory limit --call-steps "+steps+where) && (where == "" || a.must("fetch origin:"+master))
	}
	if where != "" && !a.run("fetch origin:"+master) || !setLimit("1") {
		return false
	}

	const refusal = "more than 1 steps"
	if a.payByCall() || !strings.Contains(a.last.problem.Message, refusal) {
		a.report(violationf("step limit", "", "%s: a call over the limit gets the error %q", a.name, a.last.problem.Message))
	}
	a.must("verify")
	if setLimit("0") && !a.payByCall() && strings.Contains(a.last.problem.Message, refusal) {
		a.report(violationf("step limit", "", "%s has reset the limit, which still refuses a call", a.name))
	}
	return a.violation == nil
}
