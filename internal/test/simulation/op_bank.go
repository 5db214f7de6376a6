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
		{"limit-call-steps", 1, (*actor).limitCallSteps},
		{"limit-block-steps", 1, (*actor).limitBlockSteps},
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

func (a *actor) payByCall() bool { return !a.avoids(undoneCall) && a.change(a.newPayment()) }

// newPayment returns a transfer, and the command that makes it by a call of the contract.
func (a *actor) newPayment() (line string, e edit) {
	e = a.newTransfer()
	e.isCall = true
	return fmt.Sprintf("call bank.pay %s %s %d", e.row, e.payee, e.amount), e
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
	if a.plan.uses(peopleFamily()) && a.avoids(laterAdministrator) {
		return false
	}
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
