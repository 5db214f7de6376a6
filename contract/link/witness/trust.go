package witness

import (
	"encoding/json"
	"math/big"
	"slices"
	"strings"

	"aergo/contract/builtin"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/repo/key"
)

// MaxWitnesses bounds the witnesses of a link.
const MaxWitnesses = 64

// registrySteps is the step limit for the registry contract's function that lists the witnesses.
const registrySteps = 20_000

// Witness is a voter with a weight.
type Witness struct {
	Name   string     `json:"name"`         // a name in the Directory, or the key as text
	Key    key.Public `json:"key,omitzero"` // zero if unknown, so that this weight never votes yes
	Weight *big.Int   `json:"weight"`
}

// Panel lists the witnesses of a link.
type Panel []Witness

// Has reports whether a key belongs to a witness.
func (p Panel) Has(k key.Public) bool {
	return slices.ContainsFunc(p, func(w Witness) bool { return w.Key == k })
}

// Weight returns the total weight of the witnesses whose keys are in keys. Each witness counts once.
func (p Panel) Weight(keys []key.Public) *big.Int {
	sum := new(big.Int)
	for _, w := range p {
		if slices.Contains(keys, w.Key) {
			sum.Add(sum, w.Weight)
		}
	}
	return sum
}

// Total returns the total weight of all witnesses.
func (p Panel) Total() *big.Int {
	sum := new(big.Int)
	for _, w := range p {
		sum.Add(sum, w.Weight)
	}
	return sum
}

// Quorum returns the least weight that is more than two thirds of the total.
func (p Panel) Quorum() *big.Int {
	q := p.Total()
	return q.Add(q.Div(q.Lsh(q, 1), big.NewInt(3)), big.NewInt(1))
}

// Trust is the state that a link with witnesses stores in link.Link.Trust.
type Trust struct {
	Witnesses Panel `json:"witnesses,omitempty"`
	// Registry is the contract whose function witnesses(link) lists the witnesses. It is empty if an
	// administrator appoints them.
	Registry string       `json:"registry,omitempty"`
	Struck   []key.Public `json:"struck,omitempty"` // witnesses who have signed both yes and no

	SinceMillis uint64          `json:"since,omitzero"`      // when the link was added or resumed; earlier statements are void
	Statements  uint64          `json:"statements,omitzero"` // number of the latest statement
	Kind        json.RawMessage `json:"kind,omitempty"`      // additional state of the link's kind
}

// NeedsWitnesses reports whether the link accepts only facts that witnesses have certified.
func (t *Trust) NeedsWitnesses() bool { return len(t.Witnesses) > 0 || t.Registry != "" }

// IsActive reports whether k belongs to a witness that has not been struck off for double signing.
func (t *Trust) IsActive(k key.Public) bool {
	return t.Witnesses.Has(k) && !slices.Contains(t.Struck, k)
}

// String returns the form in which t is stored in a link.
func (t *Trust) String() string { return asJSON(t) }

// WithChain stores chain, the settings that are specific to the linked blockchain, as JSON in t.Kind. It
// returns t.String().
func (t *Trust) WithChain(chain any) string {
	t.Kind = json.RawMessage(asJSON(chain))
	return t.String()
}

// ChainOf decodes the [Trust] of a link to another chain, and the value that WithChain has stored in it. It
// refuses any other encoding; the argument expected describes the missing value in the refusal's message.
func ChainOf[Chain any](l *link.Link, expected string) (t *Trust, chain Chain, err error) {
	if t, err = TrustOf(l); err != nil {
		return nil, chain, err
	}
	if json.Unmarshal(t.Kind, &chain) != nil || asJSON(chain) != string(t.Kind) {
		return nil, chain, lang.Refuse("link %s names no %s", l.Name, expected)
	}
	return t, chain, nil
}

func asJSON(v any) string {
	text, _ := json.Marshal(v) // the types that this package stores always marshal
	return string(text)
}

// maxTrustBytes is the maximum size of an encoded [Trust]. It thereby also bounds the number of digits in the
// witnesses' weights.
const maxTrustBytes = 32 << 10

// TrustOf parses l.Trust, the stored text that lists the link's witnesses. It refuses any text that
// Trust.String would not produce.
func TrustOf(l *link.Link) (*Trust, error) {
	t := &Trust{}
	if len(l.Trust) > maxTrustBytes || json.Unmarshal([]byte(l.Trust), t) != nil || t.String() != l.Trust {
		return nil, lang.Refuse("link %s has no witnesses", l.Name)
	}
	return t, nil
}

// Begin returns the [Trust], which says who the witnesses are, for a link that is being added or resumed. The
// witnesses' keys are filled in. Under the new Trust, all earlier statements are void. The caller stores the
// Trust in the link.
func Begin(c *builtin.Call, l *link.Link) (*Trust, error) {
	t, err := TrustOf(l)
	if err != nil {
		return nil, err
	}
	if t.Registry != "" {
		err = t.refresh(c, l.Name)
	} else {
		err = t.Witnesses.assignKeys(c)
	}

	signed, _ := c.SignedAt().Number().Int64()
	t.SinceMillis, t.Statements = max(uint64(signed), t.SinceMillis+1), max(t.Statements, l.Height)
	return t, err
}

// assignKeys resolves the keys of witnesses that an administrator has named. It refuses unless every witness
// has a distinct key.
func (p Panel) assignKeys(c *builtin.Call) error {
	if err := p.resolve(c); err != nil {
		return err
	}
	for i, w := range p {
		if w.Key.IsZero() {
			return lang.Refuse("witness %.80s is neither in the Directory nor a key", w.Name)
		}
		if p[:i].Has(w.Key) {
			return lang.Refuse("witness %.80s is named twice", w.Name)
		}
	}
	return nil
}

// resolve looks up the missing keys of the witnesses in p. It refuses the call if there are too many
// witnesses, if a name is too long, or if a weight is out of range.
func (p Panel) resolve(c *builtin.Call) error {
	const maxNameBytes, maxWeightBits = 128, 256
	if len(p) > MaxWitnesses {
		return lang.Refuse("a link has at most %d witnesses", MaxWitnesses)
	}

	for i, w := range p {
		if len(w.Name) > maxNameBytes || w.Weight == nil || w.Weight.Sign() <= 0 || w.Weight.BitLen() > maxWeightBits {
			return lang.Refuse("a witness has a name of up to %d bytes, and a whole weight above zero", maxNameBytes)
		}
		if !w.Key.IsZero() {
			continue
		}
		// Try to parse the name as a public key first. Otherwise a member could take a key's hexadecimal
		// digits as their name, and so get that key's voting weight.
		if k, err := key.ParsePublic(strings.TrimPrefix(w.Name, "key:")); err == nil {
			p[i].Key = k
		} else {
			copy(p[i].Key[:], c.Member(w.Name).Key.Text())
		}
	}
	return c.Pay(len(p) * link.StepsRow)
}

// parsePanel parses a list of witnesses, each a list of a name and a weight.
func parsePanel(list lang.Value) (p Panel, err error) {
	malformed := lang.Refuse("witnesses must be a list like [['ada', 2], ['ben', 1]]")
	if !list.HasElements() {
		return nil, malformed
	}

	err = list.Elements(0, func(pair lang.Value) (bool, error) {
		var parts []lang.Value
		if pair.HasElements() && pair.Len() == 2 {
			parts, _ = pair.AllElements()
		}
		if len(parts) != 2 || parts[0].Kind() != lang.Text {
			return false, malformed
		}
		weight, isWhole := parts[1].Whole()
		if !isWhole {
			return false, malformed
		}
		p = append(p, Witness{Name: parts[0].Text(), Weight: weight.Number().Coefficient()})
		return len(p) <= MaxWitnesses, nil
	})
	return p, err
}

// refresh reloads the witnesses from the registry contract, if the link has one.
func (t *Trust) refresh(c *builtin.Call, name string) error {
	if t.Registry == "" {
		return nil
	}

	answer, steps, err := c.Call(t.Registry, "witnesses", []lang.Value{link.Text(name)}, min(c.StepsLeft(), registrySteps))
	if err != nil {
		return err
	}
	if err := c.Pay(steps); err != nil {
		return err
	}
	if err := link.CheckClosed(c, t.Registry); err != nil {
		return err
	}
	if t.Witnesses, err = parsePanel(answer); err != nil {
		return err
	}
	return t.Witnesses.resolve(c)
}

// activeLink returns the named link, and its [Trust] updated to the current witnesses. It refuses a frozen
// link.
func activeLink(c *builtin.Call, name string) (*link.Link, *Trust, error) {
	l, err := link.Get(c, name)
	if err != nil {
		return nil, nil, err
	}
	if l.Frozen != "" {
		return nil, nil, lang.Refuse("link %s %s: %s", name, link.IsFrozen, l.Frozen)
	}

	t, err := TrustOf(l)
	if err != nil {
		return nil, nil, err
	}
	return l, t, t.refresh(c, name)
}

func (t *Trust) store(c *builtin.Call, l *link.Link) error {
	l.Trust = t.String()
	if len(l.Trust) > maxTrustBytes {
		return lang.Refuse("link %s has no room for more witnesses", l.Name)
	}
	return link.Put(c, l)
}

func appoint(c *builtin.Call) error {
	l, err := link.GetManaged(c, c.Args[0].Text())
	if err != nil {
		return err
	}
	t, err := TrustOf(l)
	if err != nil {
		return err
	}

	t.Witnesses, t.Registry = nil, ""
	if c.Args[1].Kind() == lang.Text {
		t.Registry = c.Args[1].Text()
		err = t.refresh(c, l.Name)
	} else if t.Witnesses, err = parsePanel(c.Args[1]); err == nil {
		err = t.Witnesses.assignKeys(c)
	}
	if err != nil {
		return err
	}
	if !t.NeedsWitnesses() {
		return lang.Refuse("at least one witness is needed")
	}
	return t.store(c, l)
}
