// Package evm is the built-in contract aergo.evm: Ethereum's accounts as rows of closed tables, and its
// transactions as calls. SPEC.md says what each function does, and docs/ethereum.md how to use them.
//
// The package refuses to know what an instruction does. That is left to a program of its own, which package
// pipe reaches. Where it is missing, a call fails to execute and has no verdict.
package evm

import (
	"encoding/binary"
	"slices"
	"strings"

	"aergo/contract/aergosql/crypt"
	"aergo/contract/builtin"
	"aergo/contract/evm/ipc"
	"aergo/contract/lang"
)

// Name is the contract's name.
const Name = "aergo.evm"

// The tables of the contract.
const (
	AccountTable     = "evm_accounts"
	CodeTable        = "evm_code"
	StorageTable     = "evm_storage"
	TransactionTable = "evm_transactions"
	PeopleTable      = "evm_people"
	SettingsTable    = "evm_settings"
)

// The events of the contract.
const (
	LogEvent = "log"
	RanEvent = "ran"
)

// GasPerStep is how much gas counts as a step. The steps that a call has by default cover DefaultGasLimit.
const GasPerStep = 32

// ChainID returns the chain id of a repository whose administrators have set none. It has 52 bits, as wallets
// demand, and the first two are 01, which keeps it apart from those of public chains and below what MetaMask
// takes.
func ChainID(lineage [32]byte) uint64 {
	hash := crypt.Keccak256(lineage[:])
	return 1<<50 | binary.BigEndian.Uint64(hash[:])>>14
}

// receipt is the answer of the functions that run a transaction, and the values of RanEvent.
const receipt = "hash text, sender text, recipient text, nonce integer, status integer, gas_used integer, created text, output bytes, failure text"

// New returns the contract.
func New(name string) *builtin.Contract {
	tables := []*lang.Table{
		table(AccountTable, 1, "address text, balance integer, nonce integer, code_hash text, owner text"),
		table(CodeTable, 1, "hash text, code bytes"),
		table(StorageTable, 2, "address text, slot text, value text"),
		table(TransactionTable, 1, "hash text, block integer, sender text, nonce integer, status integer, gas_used integer, created text"),
		table(PeopleTable, 1, "name text, address text, key bytes, claims integer"),
		table(SettingsTable, 1, "contract text, fork text, chain_id integer, gas_limit integer, base_fee integer, coinbase text, time_offset integer"),
	}
	const about = "Ethereum's accounts and its machine. Bytes may be written as a text that begins with 0x."
	part, shared := builtin.Part{Tables: tables}, &machines{pool: ipc.NewPool()}
	for _, f := range slices.Concat(running(), naming(), administering()) {
		part.Functions = append(part.Functions, builtin.Function{Function: f.Function, Run: func(c *builtin.Call) (lang.Value, error) {
			if err := c.Pay(priceOf(c)); err != nil {
				return lang.Value{}, err
			}
			return f.run(ledger{c, shared})
		}})
	}
	return builtin.New(name, about, part)
}

// running returns the functions that run the machine.
func running() []function {
	const message = "(sender text, recipient any, data any, wei integer, gas integer) list"
	const invocation = "(address text, signature text, arguments list"
	return []function{
		runs(declare("send(transaction any) list", send, "Runs a signed transaction of Ethereum, and answers with its receipt.")),
		runs(declare("send_as"+message, sendAs, "Runs a transaction that its sender has not signed. For administrators.")),
		declare("simulate"+message, simulate, "Answers with the receipt that a transaction would have, and changes nothing."),
		runs(declare("deploy(code any, signature text, arguments list) text", deploy, "Creates a contract, and answers with its address.")),
		runs(declare("call"+invocation+") any", call, "Calls a function, such as transfer(address,uint256)(bool).")),
		runs(declare("pay"+invocation+", wei integer) any", call, "Calls a function with ether. With an empty signature it only pays.")),
		declare("read"+invocation+") any", read, "Answers as a function would, and changes nothing."),
	}
}

// naming returns the functions about whom addresses belong to.
func naming() []function {
	return []function{
		declare("address(name text) text", addressOfName, "Answers with the address of a person or a contract, named as by caller()."),
		declare("name(address text) text", nameOfAddress, "Answers with what caller() is when an address calls."),
		declare("statement() text", statement, "Answers with the text that the key of an address has to sign for claim."),
		writes(declare("claim(address text, signature any)", claim, "Makes an address the caller's."), AccountTable, PeopleTable),
		writes(declare("release()", release, "Gives up the address that the caller has claimed."), AccountTable, PeopleTable),
	}
}

// administering returns the functions for administrators, and the one that tells what they have set.
func administering() []function {
	return []function{
		declare("setting(name text) any", setting, "Answers with fork, chain_id, gas_limit, base_fee, coinbase or time_offset."),
		administers("configure(name text, value any)", configure, "Changes a setting; NULL puts its default back.", SettingsTable),
		administers("warp(timestamp integer)", warp, "Sets time_offset so that this block has that time.", SettingsTable),
		administers("fund(address text, wei integer)", fund, "Adds new ether to an account.", AccountTable),
		administers("set_balance(address text, wei integer)", setBalance, "Sets the ether of an account.", AccountTable),
		administers("set_nonce(address text, nonce integer)", setNonce, "Sets the nonce of an account.", AccountTable),
		administers("set_code(address text, code any)", setCode, "Sets the code of an account.", AccountTable, CodeTable),
		administers("set_storage(address text, slot text, value text)", setStorage, "Sets a word of an account's storage.", StorageTable),
	}
}

// stepsOfCall is what every function costs, besides its gas.
const stepsOfCall = 20

// priceOf returns what a call costs before it runs. A contract can pass the same long arguments again and
// again.
func priceOf(c *builtin.Call) int {
	size := 0
	if c.Depth > 0 {
		for _, a := range c.Args {
			size += len(a.Text())
		}
	}
	return stepsOfCall + size/bytesPerStep
}

// function is one of the contract's.
type function struct {
	lang.Function
	run func(ledger) (lang.Value, error)
}

// declare returns a function that is written as "name(parameter type, ...) type".
func declare(declared string, run func(ledger) (lang.Value, error), comment string) function {
	name, rest, _ := strings.Cut(declared, "(")
	parameters, returns, _ := strings.Cut(rest, ")")
	f := lang.Function{Name: name, Comment: comment, Parameters: columns(parameters), Returns: strings.TrimSpace(returns), Reentrant: true}
	return function{f, run}
}

func writes(f function, tables ...string) function {
	f.Writes = tables
	return f
}

// runs declares all that the machine may do.
func runs(f function) function {
	f.Tells, f.CallsAny = true, true
	f.Emits = []lang.Event{event(LogEvent, "address text, topics list, data bytes"), event(RanEvent, receipt)}
	return writes(f, AccountTable, CodeTable, StorageTable, TransactionTable)
}

// administers returns a function for administrators, which has no answer.
func administers(declared string, run func(ledger) error, comment string, tables ...string) function {
	return writes(declare(declared, func(l ledger) (lang.Value, error) {
		if err := l.mayAdminister(); err != nil {
			return lang.Value{}, err
		}
		return lang.Value{}, run(l)
	}, comment+" For administrators."), tables...)
}

func table(name string, keyColumns int, declared string) *lang.Table {
	t := &lang.Table{Name: name, Columns: columns(declared)}
	for _, c := range t.Columns[:keyColumns] {
		t.Key = append(t.Key, c.Name)
	}
	return t
}

func event(name, declared string) lang.Event {
	e := lang.Event{Name: name}
	for _, c := range columns(declared) {
		e.Values, e.Names, e.Types = e.Values+1, append(e.Names, c.Name), append(e.Types, c.Type)
	}
	return e
}

// columns reads "name type, ...".
func columns(declared string) (all []lang.Column) {
	for column := range strings.SplitSeq(declared, ", ") {
		if name, typ, ok := strings.Cut(column, " "); ok {
			all = append(all, lang.Column{Name: name, Type: typ})
		}
	}
	return all
}
