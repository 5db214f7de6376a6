package simulation

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"aergo/ops/exchange"
	"aergo/repo"
	"aergo/table"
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
	return family{weight: 6, hasCalls: true, setup: (*actor).createBank, operations: []operation{
		{"call", 3, (*actor).payByCall},
		{"transaction", 2, (*actor).payByTransaction},
		{"clash-of-payments", 6, (*actor).collidePayments},
		{"revert-offset-payment", 3, func(a *actor) bool {
			first, _ := a.newRivalPayments()
			return a.collideBy((*actor).collideWithRevert, clash{first.stage, first.offset(a).stage})
		}},
		{"revert-beside-refund", 2, (*actor).revertBesideRefund},
		{"revert-lost-payment", 3, (*actor).revertLostPayment},
		{"lose-race", 8, (*actor).loseRace},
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

// payment moves an amount from one account to another.
type payment struct {
	payer, payee string
	amount       int64
}

// newPayment returns a payment of a usual amount, two of which overdraw an account.
func (a *actor) newPayment() payment {
	order := a.random.Perm(3)
	return payment{string(rune('a' + order[0])), string(rune('a' + order[1])), pick[int64](a.random, 60, 60, 60, 70)}
}

func (p payment) reversed() payment { return payment{p.payee, p.payer, p.amount} }

// third returns the account that p does not concern.
func (p payment) third() string {
	return string(rune('a' + 'b' + 'c' - int(p.payer[0]) - int(p.payee[0])))
}

func (p payment) edit(isCall bool) edit {
	return edit{kind: transfer, cell: cell{accounts, p.payer, "balance"}, payee: p.payee, amount: p.amount, dependent: true, isCall: isCall}
}

// stageCall makes the payment by a call of the contract.
func (p payment) stageCall(a *actor) bool {
	return a.run(fmt.Sprintf("call bank.pay %s %s %d", p.payer, p.payee, p.amount), a.stage(p.edit(true)))
}

// stageTransaction makes the payment by two additions.
func (p payment) stageTransaction(a *actor) bool {
	const incr = `{"op":"incr","table":"accounts","key":%q,"fields":{"balance":%d}}`
	a.writeFile("../change.jsonl", fmt.Sprintf(`{"tx":[`+incr+","+incr+"]}", p.payer, -p.amount, p.payee, p.amount))
	return a.run("apply ../change.jsonl", a.stage(p.edit(false)))
}

// stage makes the payment in either way.
func (p payment) stage(a *actor) bool {
	return pick(a.random, p.stageCall, p.stageCall, p.stageTransaction)(a)
}

func (a *actor) payByCall() bool { return a.newPayment().stageCall(a) && a.oftenCommit() }

func (a *actor) payByTransaction() bool {
	return a.newPayment().stageTransaction(a) && a.oftenCommit()
}

// newRivalPayments returns two payments from the richest account, which it can afford only one at a time.
func (a *actor) newRivalPayments() (first, second payment) {
	balance := func(key string) int64 { return a.view.number(cell{accounts, key, "balance"}) }
	keys := []string{"a", "b", "c"}
	slices.SortStableFunc(keys, func(x, y string) int { return cmp.Compare(balance(y), balance(x)) })
	amount := balance(keys[0])/20*10 + 10
	return payment{keys[0], keys[1], amount}, payment{keys[0], a.oneOf(keys[1:]...), amount}
}

// offset returns a payment that gives the payer or the payee of p their old balance, by coincidence.
func (p payment) offset(a *actor) payment {
	return pick(a.random, payment{p.third(), p.payer, p.amount}, payment{p.payee, p.third(), p.amount})
}

func (a *actor) collidePayments() bool {
	first, rival := a.newRivalPayments()
	return a.collide(clash{first.stage, pick(a.random, rival, rival, first.offset(a)).stage})
}

// revertBesideRefund reverts a payment while a colleague makes the opposite one, so that both reach the same
// balances by different changes.
func (a *actor) revertBesideRefund() bool {
	other := a.meetColleague()
	p, _ := a.newRivalPayments()
	if other == nil || !p.stageCall(a) || !a.sync() || !other.sync() || !p.reversed().stageCall(other) || !a.revertCommits(0, 1, false) {
		return false
	}
	if a.chance(2) {
		return a.syncAsAdvised() && other.syncAsAdvised()
	}
	return other.syncAsAdvised() && pick(a.random, a.syncAsAdvised, a.pushAsAdvised)()
}

// revertLostPayment reverts a payment that the hub cannot afford, and perhaps spends the money again. A
// colleague may have discarded the payment meanwhile.
func (a *actor) revertLostPayment() bool {
	other := a.meetColleague()
	first, second := a.newRivalPayments()
	if other == nil || !first.stage(other) || !other.sync() || !second.stageTransaction(a) || !a.commit() {
		return false
	}
	if a.chance(2) && other.pullBranchOf(a, "../"+a.folder) {
		_ = other.resolveAsAdvised(false) && other.sync()
	}
	if !a.revertCommits(0, 1, false) {
		return false
	}
	second.amount += 10
	if a.chance(2) && second.stage(a) {
		a.commit()
	}
	return pick(a.random, a.syncAsAdvised, a.pushAsAdvised, a.pullFromPeer)() && other.syncAsAdvised()
}

// loseRace has the hub refuse the actor's payment, because a colleague's came first. The colleague may then
// refill the account, so that the payment could run. The actor gives way, insists, or just goes on, perhaps
// with a branch that still has the payment.
func (a *actor) loseRace() bool {
	other := a.meetColleague()
	first, second := a.newRivalPayments()
	if other == nil || !first.stageCall(other) || !other.sync() || !second.stageCall(a) || !a.commit() {
		return false
	}
	hasCopy := a.chance(2) && a.createBranch("")
	pick(a.random, a.sync, a.push, a.push, a.pull)()
	if !a.chance(3) && first.reversed().stageCall(other) {
		other.sync()
	}
	if hasCopy {
		_ = a.pull() && a.merge()
	}
	switch a.random.IntN(5) {
	case 0:
		a.giveWay()
	case 1:
		a.resolveAsAdvised(true)
	case 2:
		a.commitWrite()
	case 3:
		_ = a.pull() && a.pushAsAdvised()
	}
	return a.syncAsAdvised()
}

// paymentOf returns the payment that the operations of a transaction make.
func paymentOf(ops []exchange.Operation) (p payment, ok bool) {
	for _, op := range ops {
		switch {
		case op.Call != nil && op.Call.Function == "pay":
			p.payer, p.payee = plain(op.Call.Args[0]), plain(op.Call.Args[1])
			p.amount, _ = strconv.ParseInt(plain(op.Call.Args[2]), 10, 64)
		case op.Code == table.Incr && op.Table == accounts:
			if n, _ := strconv.ParseInt(plain(op.Fields[0].Enc), 10, 64); n < 0 {
				p.payer = rowOf(op.Table, op.Key).row
			} else {
				p.payee, p.amount = rowOf(op.Table, op.Key).row, n
			}
		}
	}
	return p, p.amount > 0
}

// balances holds the balances of the accounts a, b and c.
type balances [3]int64

func (b balances) after(p payment) balances {
	b[p.payer[0]-'a'] -= p.amount
	b[p.payee[0]-'a'] += p.amount
	return b
}

// checkAccounts checks that no account is overdrawn, and that the balances result from whole payments, each
// counted once. That conserves their sum.
func checkAccounts(a audit) *violation {
	t := a.table(accounts)
	if len(t.rows) == 0 {
		return nil
	}
	var got balances
	for i, key := range t.keys() {
		balance, err := strconv.ParseInt(t.rows[key]["balance"], 10, 64)
		if err != nil || balance < 0 {
			probe := fmt.Sprintf(`[ "$(%s get %s %s balance)" -ge 0 ]`, a.site.name, accounts, key)
			return violationf("rule", probe, "account %s has the balance %q", key, t.rows[key]["balance"])
		}
		got[i] = balance
	}
	if want := a.possibleBalances(); !want[got] {
		return violationf("sum", "", "the balances are %v, and the payments come to one of %v", got, slices.Collect(maps.Keys(want)))
	}
	return nil
}

// possibleBalances returns the balances that the branch may show. Equal payments cannot be told apart, so a
// waiting one stands for any of them. The revert of a payment waits as the opposite payment, and that of a
// call as a put of the old balances.
func (a audit) possibleBalances() map[balances]bool {
	waiting := map[payment]int{}
	for _, p := range a.waitingPayments {
		waiting[p]++
	}
	transfers := a.edits.filter(func(e *edit) bool { return e.kind == transfer })
	paymentIn := func(e *edit) payment { return payment{e.row, e.payee, e.amount} }
	isReverted := func(e *edit) bool { return a.edits.any(func(other *edit) bool { return other.cancels.has(e) }) }
	isCertain := func(e *edit) bool { return !isReverted(e) && a.edits.fateOf(e) == due }

	all, left := map[balances]bool{{openingBalance, openingBalance, openingBalance}: true}, maps.Clone(waiting)
	for _, e := range transfers {
		p, f := paymentIn(e), a.edits.fateOf(e)
		switch {
		case isReverted(e) && (waiting[p]+waiting[p.reversed()] > 0 || e.isCall && a.waitingPuts[e.wholeRow()]):
			f = optional
		case isCertain(e) && left[p] > 0:
			left[p]--
			f = void
			if transfers.any(func(other *edit) bool {
				return !isCertain(other) && (paymentIn(other) == p || paymentIn(other) == p.reversed())
			}) {
				f = optional
			}
		}

		next := map[balances]bool{}
		for b := range all {
			if f != due {
				next[b] = true
			}
			if f != void {
				next[b.after(p)] = true
			}
		}
		all = next
	}
	return all
}

// extendContract adds a function to the contract, while other people keep calling the old version.
func (a *actor) extendContract(throughAPI bool) bool {
	source := bankSource + fmt.Sprintf(" CREATE FUNCTION %s() AS DELETE FROM accounts; END;", a.newWord("close"))
	a.writeFile("../bank.sql", source)

	const line = "contract set bank ../bank.sql"
	stage := a.stage(edit{kind: remark, cell: bankContract})
	if !throughAPI {
		return a.run(line, stage)
	}
	return a.call(line, func(r repo.API) error {
		_, err := r.SetContract(a.ctx, "bank", []byte(source))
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
	a.setVariable("key", a.assignments(writer)+" aergo directory key", a.executeAs(writer, "directory key").output)
	if !a.must("directory add " + writer + " --key $key --grant write --of .") {
		return false
	}
	a.runAs(writer, "contract open bank") // changes nothing if the contract is open
	if isRefused := strings.Contains(a.last.problem.Message, "is closed"); isRefused != (verb == "close") {
		a.report(violationf("closed", "", "%s: after contract %s, a writer gets the error %q", a.name, verb, a.last.problem.Message))
	}
	return a.violation == nil
}
