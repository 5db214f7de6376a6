// Package evm implements the built-in contract aergo.evm, which stores Ethereum accounts as rows of closed
// tables and runs Ethereum transactions as calls. SPEC.md specifies its functions, and
// docs/reference/languages.md shows how to use them.
//
// EVM bytecode runs in a separate program, which package ipc starts. If that program is missing, a call fails
// to execute and gets no verdict.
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

// Name is the name of the built-in contract that runs the Ethereum Virtual Machine.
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

// The names of the events that the built-in EVM contract emits.
const (
	LogEvent = "log"
	RanEvent = "ran"
)

// GasPerStep is the amount of gas that counts as one step. A call's default step limit covers
// DefaultGasLimit.
const GasPerStep = 32

// ChainID returns the default chain ID of the repository with the given lineage. The ID fits in 52 bits, as
// wallets demand. Its top two bits are 01, which keeps it apart from the IDs of public chains and below
// MetaMask's limit.
func ChainID(lineage [32]byte) uint64 {
	hash := crypt.Keccak256(lineage[:])
	return 1<<50 | binary.BigEndian.Uint64(hash[:])>>14
}

// receipt lists the names and types of the values in the receipt of an Ethereum transaction. The contract
// functions that run such a transaction return its receipt, and RanEvent contains it.
const receipt = "hash text, sender text, recipient text, nonce integer, status integer, gas_used integer, created text, output bytes, failure text"

// New returns the built-in contract that provides Ethereum's accounts and virtual machine, under the given
// name.
func New(name string) *builtin.Contract {
	tables := []*lang.Table{
		defineTable(AccountTable, 1, "address text, balance integer, nonce integer, code_hash text, owner text"),
		defineTable(CodeTable, 1, "hash text, code bytes"),
		defineTable(StorageTable, 2, "address text, slot text, value text"),
		defineTable(TransactionTable, 1, "hash text, block integer, sender text, nonce integer, status integer, gas_used integer, created text"),
		defineTable(PeopleTable, 1, "name text, address text, key bytes, claims integer"),
		defineTable(SettingsTable, 1,
			"contract text, fork text, chain_id integer, gas_limit integer, base_fee integer, coinbase text, time_offset integer"),
	}
	const about = "Ethereum's accounts and virtual machine. Bytes may be written as text that begins with 0x."
	part, shared := builtin.Part{Tables: tables}, &machines{pool: ipc.NewPool()}
	for _, f := range slices.Concat(executionFunctions(), addressFunctions(), adminFunctions()) {
		part.Functions = append(part.Functions, builtin.Function{Function: f.Function, Run: func(c *builtin.Call) (lang.Value, error) {
			if err := c.Pay(priceOf(c)); err != nil {
				return lang.Value{}, err
			}
			return f.run(ledger{c, shared})
		}})
	}
	return builtin.New(name, about, part)
}

// executionFunctions returns the contract's functions that run the EVM.
func executionFunctions() []function {
	const message = "(sender text, recipient any, data any, wei integer, gas integer) list"
	const invocation = "(address text, signature text, arguments list"
	return []function{
		withMachineAccess(declare("send(transaction any) list", send, "Runs a signed Ethereum transaction, and returns its receipt.")),
		withMachineAccess(declare("send_as"+message, sendAs, "Runs a transaction that its sender has not signed. For administrators.")),
		declare("simulate"+message, simulate, "Returns the receipt that a transaction would have, and changes nothing."),
		withMachineAccess(declare("deploy(code any, signature text, arguments list) text",
			deploy, "Creates a contract, and returns its address.")),
		withMachineAccess(declare("call"+invocation+") any", call, "Calls a function, such as transfer(address,uint256)(bool).")),
		withMachineAccess(declare("pay"+invocation+", wei integer) any", call,
			"Calls a function with ether. With an empty signature, it only transfers the ether.")),
		declare("read"+invocation+") any", read, "Returns the result of a function, and changes nothing."),
	}
}

// addressFunctions returns the functions that map between addresses and their owners.
func addressFunctions() []function {
	return []function{
		declare("address(name text) text", addressOfName, "Returns the address of a person or a contract, given its name as in caller()."),
		declare("name(address text) text", nameOfAddress, "Returns the value of caller() for calls from an address."),
		declare("statement() text", claimStatement, "Returns the text that an address's key must sign for claim."),
		withWrites(declare("claim(address text, signature any)", claim, "Assigns an address to the caller."), AccountTable, PeopleTable),
		withWrites(declare("release()", release, "Releases the address that the caller has claimed."), AccountTable, PeopleTable),
	}
}

// adminFunctions returns the functions for administrators, and the function that reads their settings.
func adminFunctions() []function {
	return []function{
		declare("setting(name text) any", setting, "Returns fork, chain_id, gas_limit, base_fee, coinbase or time_offset."),
		adminFunction("configure(name text, value any)", configure, "Changes a setting; NULL restores its default.", SettingsTable),
		adminFunction("warp(timestamp integer)", warp, "Sets time_offset so that this block has that time.", SettingsTable),
		adminFunction("fund(address text, wei integer)", fund, "Adds new ether to an account.", AccountTable),
		adminFunction("set_balance(address text, wei integer)", setBalance, "Sets the ether of an account.", AccountTable),
		adminFunction("set_nonce(address text, nonce integer)", setNonce, "Sets the nonce of an account.", AccountTable),
		adminFunction("set_code(address text, code any)", setCode, "Sets the code of an account.", AccountTable, CodeTable),
		adminFunction("set_storage(address text, slot text, value text)", setStorage, "Sets a word of an account's storage.", StorageTable),
	}
}

// stepsPerCall is the base cost of every function, in addition to its gas.
const stepsPerCall = 20

// priceOf returns the steps that a call is charged before it runs. A call from another contract also pays for
// the size of its arguments, because a contract can pass the same long arguments repeatedly.
func priceOf(c *builtin.Call) int {
	size := 0
	if c.Depth > 0 {
		for _, a := range c.Args {
			size += len(a.Text())
		}
	}
	return stepsPerCall + size/bytesPerStep
}

// function pairs the declaration of one of the EVM contract's functions with the Go code that implements it.
type function struct {
	lang.Function
	run func(ledger) (lang.Value, error)
}

// declare returns a function from a declaration of the form "name(parameter type, ...) type".
func declare(declared string, run func(ledger) (lang.Value, error), comment string) function {
	name, rest, _ := strings.Cut(declared, "(")
	parameters, returns, _ := strings.Cut(rest, ")")
	f := lang.Function{
		Name: name, Comment: comment, Parameters: parseColumns(parameters), Returns: strings.TrimSpace(returns), Reentrant: true,
	}
	return function{f, run}
}

func withWrites(f function, tables ...string) function {
	f.Writes = tables
	return f
}

// withMachineAccess declares that f may have every effect of the EVM: events, calls of any contract, and
// writes to the EVM's tables.
func withMachineAccess(f function) function {
	f.Tells, f.CallsAny = true, true
	f.Emits = []lang.Event{defineEvent(LogEvent, "address text, topics list, data bytes"), defineEvent(RanEvent, receipt)}
	return withWrites(f, AccountTable, CodeTable, StorageTable, TransactionTable)
}

// adminFunction declares a function without a result that only administrators may call.
func adminFunction(declared string, run func(ledger) error, comment string, tables ...string) function {
	return withWrites(declare(declared, func(l ledger) (lang.Value, error) {
		if err := l.requireAdmin(); err != nil {
			return lang.Value{}, err
		}
		return lang.Value{}, run(l)
	}, comment+" For administrators."), tables...)
}

func defineTable(name string, keyColumns int, declared string) *lang.Table {
	t := &lang.Table{Name: name, Columns: parseColumns(declared)}
	for _, c := range t.Columns[:keyColumns] {
		t.Key = append(t.Key, c.Name)
	}
	return t
}

func defineEvent(name, declared string) lang.Event {
	e := lang.Event{Name: name}
	for _, c := range parseColumns(declared) {
		e.Values, e.Names, e.Types = e.Values+1, append(e.Names, c.Name), append(e.Types, c.Type)
	}
	return e
}

// parseColumns parses a list of the form "name type, ...".
func parseColumns(declared string) (all []lang.Column) {
	for column := range strings.SplitSeq(declared, ", ") {
		if name, typ, ok := strings.Cut(column, " "); ok {
			all = append(all, lang.Column{Name: name, Type: typ})
		}
	}
	return all
}
