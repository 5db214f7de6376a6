package evm

import (
	"cmp"
	"fmt"
	"strings"

	"aergo/contract/aergosql/crypt"
	"aergo/contract/evm/ipc"
	"aergo/contract/lang"
)

// Every caller has a name and an address. A person who has claimed an address uses it for as long as they
// keep the key that signed the claim. Every other caller has an address that is derived from their name, and
// for which no private key is known.

// namePrefix begins the name by which contracts know an Ethereum address that no person has claimed.
const namePrefix = "evm:"

// stepsPerSignature is the cost of recovering the signer from a signature.
const stepsPerSignature = 3000

// claimedAddress returns the address that the named person has claimed. It returns NULL if there is no claim,
// or if the person's key has changed since.
func (l ledger) claimedAddress(name lang.Value) (lang.Value, error) {
	c, err := l.get(PeopleTable, name)
	if c == nil || err != nil {
		return lang.Value{}, err
	}
	return orNull(c[personAddress], lang.Compare(c[personKey], l.Member(name.Text()).Key) == 0), nil
}

func (l ledger) addressOf(name lang.Value) (ipc.Address, error) {
	var r valueReader
	if address, ok := strings.CutPrefix(name.Text(), namePrefix); ok {
		return r.address(lang.OfText(address)), r.err
	}
	claimed, err := l.claimedAddress(name)
	if err != nil || claimed.Kind() != lang.Null {
		return r.address(claimed), err
	}
	return hashToAddress([]byte(Name + "/" + name.Text())), nil
}

// hashToAddress returns the last 20 bytes of the Keccak-256 hash of data.
func hashToAddress(data []byte) ipc.Address {
	hash := crypt.Keccak256(data)
	return ipc.Address(hash[12:])
}

func (l ledger) nameOf(address ipc.Address) (string, error) {
	a, err := l.account(address)
	if err == nil && a.owner.Kind() != lang.Null {
		var claimed lang.Value
		if claimed, err = l.claimedAddress(a.owner); claimed.Kind() != lang.Null {
			return a.owner.Text(), nil
		}
	}
	return namePrefix + addressValue(address).Text(), err
}

func addressOfName(l ledger) (lang.Value, error) {
	if l.Args[0].Kind() == lang.Null {
		return lang.Value{}, nil
	}
	address, err := l.addressOf(l.Args[0])
	return addressValue(address), cmp.Or(err, l.Pay(len(l.Args[0].Text())/bytesPerStep))
}

func nameOfAddress(l ledger) (lang.Value, error) {
	var r valueReader
	address := r.address(l.Args[0])
	if r.err != nil {
		return lang.Value{}, r.err
	}
	name, err := l.nameOf(address)
	return lang.OfText(name), err
}

// signerName returns the name of the transaction's signer. It refuses if the caller is a contract.
func (l ledger) signerName() (lang.Value, error) {
	if l.Depth > 0 {
		return lang.Value{}, lang.Refuse("only a transaction can call this function, not a contract")
	}
	return l.Caller()
}

func claimStatement(l ledger) (lang.Value, error) {
	name, number, err := l.nextClaim()
	if err != nil {
		return lang.Value{}, err
	}

	who := name.Text()
	if key := l.Member(who).Key; key.Kind() != lang.Null {
		who = fmt.Sprintf("%s (key %x)", who, key.Text())
	}
	const form = "This address belongs to %s, who may spend from it in the repository %x. Claim %d in %s."
	return lang.OfText(fmt.Sprintf(form, who, l.Lineage(), number, Name)), nil
}

// nextClaim returns the caller's name and the sequence number of their next claim, a signature by which they
// prove that they own an Ethereum address. The number makes each signature single-use, so that an old claim
// cannot be replayed after the address has been transferred.
func (l ledger) nextClaim() (name lang.Value, number uint64, err error) {
	if name, err = l.signerName(); err != nil {
		return name, 0, err
	}
	c, err := l.get(PeopleTable, name)
	return name, new(valueReader).uint(c.at(personClaims)) + 1, err
}

func claim(l ledger) (none lang.Value, err error) {
	var r valueReader
	address, signature := r.address(l.Args[0]), r.bytes(l.Args[1])
	text, err := claimStatement(l)
	if err := cmp.Or(err, r.err, l.Pay(stepsPerSignature)); err != nil {
		return none, err
	}
	if l.IsKeyReplaced() { // the claim would last as long as the new key
		return none, lang.Refuse("the key that has signed the call has been replaced and cannot claim an address")
	}
	hash := crypt.Keccak256(fmt.Appendf(nil, "\x19Ethereum Signed Message:\n%d%s", len(text.Text()), text.Text()))
	if key := crypt.RecoverSecp256k1(hash[:], signature); key == nil || hashToAddress(key) != address {
		return none, lang.Refuse("the key of %s has not signed the text that %s.statement returns", addressValue(address).Text(), Name)
	}

	name, number, failed := l.nextClaim()
	had, err := l.account(address)
	if err := cmp.Or(failed, err); err != nil {
		return none, err
	}
	if had.owner.Kind() != lang.Null { // the holder of the address's key is transferring it
		if err := l.dropClaim(had.owner); err != nil {
			return none, err
		}
	}
	if err := l.dropClaim(name); err != nil {
		return none, err
	}
	if err := l.put(PeopleTable, name, addressValue(address), l.Member(name.Text()).Key, uintValue(number)); err != nil {
		return none, err
	}
	return none, l.editAccount(address, func(a *account) { a.owner = name })
}

func release(l ledger) (none lang.Value, err error) {
	name, err := l.signerName()
	if err != nil {
		return none, err
	}
	return none, l.dropClaim(name)
}

// dropClaim removes the tie between the named person and the Ethereum address that they have claimed, if they
// have claimed any.
func (l ledger) dropClaim(name lang.Value) error {
	c, err := l.get(PeopleTable, name)
	if err != nil || c.at(personAddress).Kind() == lang.Null {
		return err
	}
	var r valueReader
	if err := l.editAccount(r.address(c[personAddress]), func(a *account) { a.owner = lang.Value{} }); err != nil {
		return err
	}
	return l.put(PeopleTable, name, lang.Value{}, lang.Value{}, c[personClaims])
}
