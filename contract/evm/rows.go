package evm

import (
	"cmp"

	"aergo/contract/builtin"
	"aergo/contract/evm/ipc"
	"aergo/contract/lang"
)

// ledger presents the EVM contract's rows as Ethereum accounts, during one running call. A table that does
// not exist yet counts as empty.
type ledger struct {
	*builtin.Call
	*machines
}

// cells holds the values of a row in column order, key first. It is nil if the row does not exist.
type cells []lang.Value

// at returns the value of a column, or NULL if the row does not exist.
func (c cells) at(column int) lang.Value {
	if c == nil {
		return lang.Value{}
	}
	return c[column]
}

// Indexes of the columns that are read.
const (
	accountBalance, accountNonce, accountCode, accountOwner = 1, 2, 3, 4
	codeBytes                                               = 1
	storageValue                                            = 2
	transactionStatus, transactionGas                       = 4, 5
	personAddress, personKey, personClaims                  = 1, 2, 3
)

func (l ledger) find(table string, key ...lang.Value) (*lang.Table, lang.Row, error) {
	t, err := l.Table(table)
	if err != nil || t == nil {
		return nil, nil, err
	}
	row, err := l.Row(t, key)
	return t, row, err
}

func (l ledger) get(table string, key ...lang.Value) (cells, error) {
	t, row, err := l.find(table, key...)
	if err != nil {
		return nil, err
	}
	return cellsOf(t, row, key...)
}

func cellsOf(t *lang.Table, row lang.Row, key ...lang.Value) (c cells, err error) {
	if row == nil {
		return nil, nil
	}
	c = make(cells, len(t.Columns))
	for i := copy(c, key); i < len(c) && err == nil; i++ {
		c[i], err = row.Value(i)
	}
	return c, err
}

// put stores the row with the values c. If all values except the key are NULL, it deletes the row.
func (l ledger) put(table string, c ...lang.Value) error {
	t, err := l.Open(table)
	if err != nil {
		return err
	}
	row, err := l.Row(t, c[:len(t.Key)])
	if err != nil {
		return err
	}
	return l.replace(t, row, c...)
}

// replace is like put, for a caller that has already looked up the existing row. row is nil if there is none.
func (l ledger) replace(t *lang.Table, row lang.Row, c ...lang.Value) error {
	keyed := len(t.Key)
	names, isEmpty := make([]string, len(c)), true
	for i := range c {
		names[i], isEmpty = t.Columns[i].Name, isEmpty && (i < keyed || c[i].Kind() == lang.Null)
	}
	switch {
	case isEmpty && row == nil:
		return nil
	case isEmpty:
		return l.Delete(t, row)
	case row == nil:
		return l.Insert(t, names, c)
	}
	return l.Update(t, row, names[keyed:], c[keyed:])
}

// account is the row of an account.
type account struct {
	ipc.Account
	owner lang.Value
}

func (l ledger) account(a ipc.Address) (account, error) {
	c, err := l.get(AccountTable, addressValue(a))
	if err != nil {
		return account{}, err
	}
	return accountOf(c)
}

func accountOf(c cells) (account, error) {
	var r valueReader
	read := ipc.Account{Balance: r.wei(c.at(accountBalance)), Nonce: r.uint(c.at(accountNonce)), CodeHash: r.word(c.at(accountCode))}
	return account{read, c.at(accountOwner)}, r.err
}

// editAccount applies change to an account. An empty account has no row, unless it has an owner.
func (l ledger) editAccount(a ipc.Address, change func(*account)) error {
	address := addressValue(a)
	t, err := l.Open(AccountTable)
	if err != nil {
		return err
	}
	row, err := l.Row(t, []lang.Value{address})
	if err != nil {
		return err
	}
	c, failed := cellsOf(t, row, address)
	edited, err := accountOf(c)
	if err := cmp.Or(failed, err); err != nil {
		return err
	}

	change(&edited)
	exists := edited.Account != ipc.Account{} || edited.owner.Kind() != lang.Null
	return l.replace(t, row, address, orNull(weiValue(edited.Balance), exists), orNull(uintValue(edited.Nonce), exists),
		orNull(hexValue(edited.CodeHash[:]), edited.CodeHash != ipc.Word{}), edited.owner)
}

// Account implements ipc.Host. It also reads the row of the account's code, even if the EVM process never
// requests that code. Such requests depend on the process's cache, but the set of rows that a call reads must
// be deterministic.
func (l ledger) Account(a ipc.Address) (ipc.Account, error) {
	found, err := l.account(a)
	if err == nil && found.CodeHash != (ipc.Word{}) {
		_, _, err = l.find(CodeTable, hexValue(found.CodeHash[:]))
	}
	return found.Account, err
}

// Code implements ipc.Host.
func (l ledger) Code(hash ipc.Word) ([]byte, error) {
	c, err := l.get(CodeTable, hexValue(hash[:]))
	return []byte(c.at(codeBytes).Text()), err
}

// Slot implements ipc.Host.
func (l ledger) Slot(a ipc.Address, key ipc.Word) (ipc.Word, error) {
	c, err := l.get(StorageTable, addressValue(a), quantityValue(key))
	if err != nil {
		return ipc.Word{}, err
	}
	var r valueReader
	return r.word(c.at(storageValue)), r.err
}

func (l ledger) putSlot(s ipc.Slot) error {
	return l.put(StorageTable, addressValue(s.Address), quantityValue(s.Key), orNull(quantityValue(s.Value), s.Value != ipc.Word{}))
}

// putCode stores code under its hash. Code is never deleted, since any number of accounts may share it.
func (l ledger) putCode(hash ipc.Word, code []byte) error {
	if len(code) == 0 {
		return nil
	}
	return l.put(CodeTable, hexValue(hash[:]), lang.OfBytes(string(code)))
}

// apply writes the changes of an EVM run to the contract's tables, and emits the run's logs as events.
func (l ledger) apply(c *ipc.Changes) error {
	for i := range c.Accounts {
		if err := l.putAccount(&c.Accounts[i]); err != nil {
			return err
		}
	}
	for _, s := range c.Slots {
		if err := l.putSlot(s); err != nil {
			return err
		}
	}

	for _, log := range c.Logs {
		topics := make([]lang.Value, len(log.Topics))
		for i := range topics {
			topics[i] = hexValue(log.Topics[i][:])
		}
		list, _ := lang.OfList(topics) // at most four texts always fit
		if err := l.Emit(LogEvent, []lang.Value{addressValue(log.Address), list, lang.OfBytes(string(log.Data))}); err != nil {
			return err
		}
	}
	return nil
}

func (l ledger) putAccount(c *ipc.AccountChange) error {
	if err := l.putCode(c.CodeHash, c.Code); err != nil {
		return err
	}
	if err := l.editAccount(c.Address, func(a *account) { a.Account = c.Account }); err != nil || !c.IsDestroyed {
		return err
	}

	t, err := l.Open(StorageTable)
	if err != nil {
		return err
	}
	var rows []lang.Row
	err = l.Rows(t, lang.Search{Key: []lang.Value{addressValue(c.Address)}}, func(row lang.Row) (bool, error) {
		rows = append(rows, row)
		return true, nil
	})
	for i := 0; i < len(rows) && err == nil; i++ {
		err = l.Delete(t, rows[i])
	}
	return err
}
