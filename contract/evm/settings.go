package evm

import (
	"cmp"
	"math/big"
	"slices"
	"strings"

	"aergo/contract/aergosql/crypt"
	"aergo/contract/evm/ipc"
	"aergo/contract/lang"
)

// Default settings, which apply until an administrator changes them. The results of blocks depend on both
// constants.
const (
	DefaultFork     = "prague"
	DefaultGasLimit = 30_000_000 // per transaction
)

// Bounds of settings.
const (
	minGasLimit = 21_000
	maxGasLimit = 3_000_000_000 // lang.MaxSteps covers this much gas
	maxChainID  = 1<<52 - 1
	maxSeconds  = 1 << 48
	maxCodeSize = 256 << 10 // for set_code
)

// Column indexes of the settings, which are stored in a single row.
const (
	settingFork = iota + 1
	settingChainID
	settingGasLimit
	settingBaseFee
	settingCoinbase
	settingTimeOffset
)

// settingIndex returns the index of a setting.
func settingIndex(name lang.Value) (int, error) {
	names := []string{"fork", "chain_id", "gas_limit", "base_fee", "coinbase", "time_offset"}
	if at := slices.Index(names, name.Text()); at >= 0 {
		return at + 1, nil
	}
	return 0, lang.Refuse("%.80s is not one of the settings %s", name, strings.Join(names, ", "))
}

// storedSettings returns the stored settings, with NULL for each that no administrator has set.
func (l ledger) storedSettings() (cells, error) {
	c, err := l.get(SettingsTable, lang.OfText(Name))
	if c == nil {
		c = append(cells{lang.OfText(Name)}, make(cells, settingTimeOffset)...)
	}
	return c, err
}

// settings returns the effective settings: the stored values, or their defaults.
func (l ledger) settings() (cells, error) {
	c, err := l.storedSettings()
	defaults := cells{
		settingFork: lang.OfText(DefaultFork), settingChainID: uintValue(ChainID(l.Lineage())),
		settingGasLimit: lang.OfInt(DefaultGasLimit), settingCoinbase: addressValue(ipc.Address{}), settingTimeOffset: lang.OfInt(0),
	}
	for i := range c {
		if c[i].Kind() == lang.Null {
			c[i] = defaults[i]
		}
	}
	return c, err
}

// chain returns the chain parameters and the block context in which the EVM runs a message.
func (l ledger) chain() (ipc.Chain, error) {
	c, err := l.settings()
	if err != nil {
		return ipc.Chain{}, err
	}

	var r valueReader
	height, _ := l.Block()
	offset, _ := c[settingTimeOffset].Number().Int64()
	return ipc.Chain{
		Fork: c[settingFork].Text(), ID: r.uint(c[settingChainID]), GasLimit: r.uint(c[settingGasLimit]),
		HasFees: c[settingBaseFee].Kind() != lang.Null, BaseFee: r.uint(c[settingBaseFee]), Coinbase: r.address(c[settingCoinbase]),
		Number: r.uint(height), Seconds: uint64(max(0, l.blockSeconds()+offset)), Parent: l.Parent(),
	}, r.err
}

// blockSeconds returns the time of the block in seconds since the Unix epoch.
func (l ledger) blockSeconds() int64 {
	_, time := l.Block()
	millis, _ := time.Number().Int64()
	return millis / 1000
}

func setting(l ledger) (lang.Value, error) {
	at, err := settingIndex(l.Args[0])
	if err != nil {
		return lang.Value{}, err
	}
	c, err := l.settings()
	return c[at], err
}

func (l ledger) requireAdmin() error {
	if !l.Administers() {
		return lang.Refuse("only an administrator can call this function")
	}
	return nil
}

func configure(l ledger) error {
	at, err := settingIndex(l.Args[0])
	if err != nil {
		return err
	}
	return l.changeSetting(at, l.Args[1])
}

func warp(l ledger) error {
	var r valueReader
	to := r.natural(l.Args[0], 48, "time in seconds since 1970").Int64()
	if r.err != nil {
		return r.err
	}
	return l.changeSetting(settingTimeOffset, lang.OfInt(to-l.blockSeconds()))
}

// changeSetting validates v and stores it as the setting with the index at. NULL restores the default.
func (l ledger) changeSetting(at int, v lang.Value) error {
	var r valueReader
	within := func(least, most int64) bool {
		whole, isWhole := v.Whole()
		n, fits := whole.Number().Int64()
		return isWhole && fits && least <= n && n <= most
	}
	switch {
	case v.Kind() == lang.Null:
	case at == settingFork:
		r.require(v.Kind() == lang.Text && slices.Contains([]string{"cancun", "prague", "osaka"}, v.Text()), v, "fork: cancun, prague or osaka")
	case at == settingChainID:
		r.require(within(1, maxChainID), v, "chain id from 1 to 2^52 - 1")
	case at == settingGasLimit:
		r.require(within(minGasLimit, maxGasLimit), v, "gas limit from 21000 to 3000000000")
	case at == settingBaseFee:
		r.uint(v)
	case at == settingCoinbase:
		v = addressValue(r.address(v))
	default:
		r.require(within(-maxSeconds, maxSeconds), v, "number of seconds within 2^48")
	}

	c, err := l.storedSettings()
	if err := cmp.Or(err, r.err); err != nil {
		return err
	}
	c[at] = v
	return l.put(SettingsTable, c...)
}

func fund(l ledger) error {
	var r valueReader
	address, wei := r.address(l.Args[0]), r.wei(l.Args[1])
	had, err := l.account(address)
	if err := cmp.Or(err, r.err); err != nil {
		return err
	}

	sum := new(big.Int).SetBytes(wei[:])
	if sum.Add(sum, new(big.Int).SetBytes(had.Balance[:])).BitLen() > 8*len(wei) {
		return lang.Refuse("a balance must be less than 2^256 wei")
	}
	return l.editAccount(address, func(a *account) { sum.FillBytes(a.Balance[:]) })
}

func setBalance(l ledger) error {
	var r valueReader
	address, wei := r.address(l.Args[0]), r.wei(l.Args[1])
	if r.err != nil {
		return r.err
	}
	return l.editAccount(address, func(a *account) { a.Balance = wei })
}

func setNonce(l ledger) error {
	var r valueReader
	address, nonce := r.address(l.Args[0]), r.uint(l.Args[1])
	if r.err != nil {
		return r.err
	}
	return l.editAccount(address, func(a *account) { a.Nonce = nonce })
}

func setCode(l ledger) error {
	var r valueReader
	address, code := r.address(l.Args[0]), r.bytes(l.Args[1])
	if len(code) > maxCodeSize {
		return lang.Refuse("code has at most %d bytes", maxCodeSize)
	}
	if err := cmp.Or(r.err, l.Pay(len(code)/bytesPerStep)); err != nil {
		return err
	}

	var hash ipc.Word
	if len(code) > 0 {
		hash = crypt.Keccak256(code)
	}
	if err := l.putCode(hash, code); err != nil {
		return err
	}
	return l.editAccount(address, func(a *account) { a.CodeHash = hash })
}

func setStorage(l ledger) error {
	var r valueReader
	slot := ipc.Slot{Address: r.address(l.Args[0]), Key: r.word(l.Args[1]), Value: r.word(l.Args[2])}
	if r.err != nil {
		return r.err
	}
	return l.putSlot(slot)
}
