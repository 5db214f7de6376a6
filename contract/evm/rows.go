package evm

import (
	"cmp"

	"aergo/contract/builtin"
	"aergo/contract/evm/ipc"
	"aergo/contract/lang"
)

// ledger is a call under way, which sees rows as accounts. A table that is not made yet has no rows.
type ledger struct {
	*builtin.Call
	*machines
}

// cells is the values of a row in the order of its columns, the key first; nil for no row.
type cells []lang.Value

// at returns a value; NULL if there is no row.
func (c cells) at(column int) lang.Value {
	if c == nil {
		return lang.Value{}
	}
	return c[column]
}

// Places of columns that are read.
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

// put makes a row what the cells say. One that has nothing but its key goes.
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

// replace is put for a row that has just been looked for, and is nil if there is none.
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

// editAccount changes an account. An empty one has no row, unless it belongs to somebody.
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
	now, err := accountOf(c)
	if err := cmp.Or(failed, err); err != nil {
		return err
	}

	change(&now)
	isThere := now.Account != ipc.Account{} || now.owner.Kind() != lang.Null
	return l.replace(t, row, address, orNull(weiValue(now.Balance), isThere), orNull(uintValue(now.Nonce), isThere),
		orNull(hexValue(now.CodeHash[:]), now.CodeHash != ipc.Word{}), now.owner)
}

// Account implements ipc.Host. It reads the row of the code, too: whether the machine asks for that depends
// on what it has kept, and what a call touches must not.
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

// putCode keeps code for good, since any number of accounts may have it.
func (l ledger) putCode(hash ipc.Word, code []byte) error {
	if len(code) == 0 {
		return nil
	}
	return l.put(CodeTable, hexValue(hash[:]), lang.OfBytes(string(code)))
}

// apply makes the changes of a job, and emits its logs.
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
		list, _ := lang.OfList(topics) // which takes four texts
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
