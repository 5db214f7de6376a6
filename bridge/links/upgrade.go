package links

import (
	"fmt"
	"strings"

	"aergo/contract/link"
	"aergo/internal/hint"
)

// adviseUpgrade explains err if a call was refused because its proof has a schema of edition 3. The words of
// that refusal are frozen with edition 2, and blame the proof. err may be nil.
func adviseUpgrade(err error, calls []Call) error {
	if err == nil {
		return nil
	}
	for _, call := range calls {
		if call.Function != "quote" || len(call.Args) != 2 {
			continue
		}
		proof := []byte(call.Args[1].Text())
		name, now := openProof(link.Ledger{}, proof)
		_, refusal := openProof(link.Ledger{RefusesParts: true}, proof)
		if now == nil && refusal != nil && strings.Contains(err.Error(), refusal.Error()) {
			return hint.With(fmt.Errorf("%w: the schema of %s needs edition 3, but this repository uses an older edition", err, name),
				"this repository's owner, or each of its delegates, must run aergo upgrade")
		}
	}
	return err
}

// openProof checks the rows of an encoded proof against its own block, and returns the name of their table.
func openProof(kind link.Ledger, data []byte) (table string, err error) {
	p, err := kind.DecodeProof(data)
	if err != nil || len(p.Headers) == 0 {
		return "", err
	}
	block, err := headerOf(p.Headers[len(p.Headers)-1])
	if err == nil {
		_, err = p.Open(block.id, block.Header)
	}
	return p.Table, err
}
