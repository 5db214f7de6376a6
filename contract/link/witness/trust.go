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

// registrySteps is how many a contract may take to say who the witnesses are.
const registrySteps = 20_000

// Witness is somebody whose word has a weight.
type Witness struct {
	Name   string     `json:"name"`         // in the Directory, or else the key
	Key    key.Public `json:"key,omitzero"` // zero if there is none, so that this weight never says yes
	Weight *big.Int   `json:"weight"`
}

// Panel is the witnesses of a link.
type Panel []Witness

// Has reports whether a key belongs to a witness.
func (p Panel) Has(k key.Public) bool {
	return slices.ContainsFunc(p, func(w Witness) bool { return w.Key == k })
}

// Weight adds up the weights of those whose keys are among some. Each counts once.
func (p Panel) Weight(keys []key.Public) *big.Int {
	sum := new(big.Int)
	for _, w := range p {
		if slices.Contains(keys, w.Key) {
			sum.Add(sum, w.Weight)
		}
	}
	return sum
}

// Total returns the weight of all.
func (p Panel) Total() *big.Int {
	sum := new(big.Int)
	for _, w := range p {
		sum.Add(sum, w.Weight)
	}
	return sum
}

// Quorum returns the least weight that is more than two thirds.
func (p Panel) Quorum() *big.Int {
	q := p.Total()
	return q.Add(q.Div(q.Lsh(q, 1), big.NewInt(3)), big.NewInt(1))
}

// Trust is whom a link with witnesses believes.
type Trust struct {
	Witnesses Panel `json:"witnesses,omitempty"`
	// Registry is the contract whose function witnesses(link) says who they are; empty if an administrator
	// does.
	Registry string       `json:"registry,omitempty"`
	Struck   []key.Public `json:"struck,omitempty"` // who have signed both ways

	SinceMillis uint64          `json:"since,omitzero"`      // when the link was added or resumed; earlier statements are void
	Statements  uint64          `json:"statements,omitzero"` // the number of the last one
	Kind        json.RawMessage `json:"kind,omitempty"`      // what the kind of the link keeps besides
}

// NeedsWitnesses reports whether the link takes nothing without them.
func (t *Trust) NeedsWitnesses() bool { return len(t.Witnesses) > 0 || t.Registry != "" }

// IsActive reports whether k belongs to a witness that has not been struck off for double signing.
func (t *Trust) IsActive(k key.Public) bool {
	return t.Witnesses.Has(k) && !slices.Contains(t.Struck, k)
}

// String returns t as a link holds it.
func (t *Trust) String() string { return asJSON(t) }

// WithChain makes chain the trust's Kind, and returns the trust as a link holds it.
func (t *Trust) WithChain(chain any) string {
	t.Kind = json.RawMessage(asJSON(chain))
	return t.String()
}

// ChainOf returns the trust of a link to another chain, and the value that WithChain has put into it. Any
// other encoding is refused with the words that the link names no such thing as expected.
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
	text, _ := json.Marshal(v) // which fails for no value that this package stores
	return string(text)
}

// maxTrustBytes bounds a trust, and with it the digits of weights.
const maxTrustBytes = 32 << 10

// TrustOf returns the trust of a link. It refuses all that Trust.String has not written.
func TrustOf(l *link.Link) (*Trust, error) {
	t := &Trust{}
	if len(l.Trust) > maxTrustBytes || json.Unmarshal([]byte(l.Trust), t) != nil || t.String() != l.Trust {
		return nil, lang.Refuse("link %s has no witnesses", l.Name)
	}
	return t, nil
}

// Begin returns the trust of a link that is added or resumed, with the keys of its witnesses. All statements
// so far are void. The caller stores it in the link.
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

// assignKeys gives the witnesses that an administrator has named their keys, and refuses unless all differ.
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

// resolve looks up the keys that are missing, and refuses what is out of bounds.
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
		// A key comes first, so that nobody gets its weight by taking its digits for a name.
		if k, err := key.ParsePublic(strings.TrimPrefix(w.Name, "key:")); err == nil {
			p[i].Key = k
		} else {
			copy(p[i].Key[:], c.Member(w.Name).Key.Text())
		}
	}
	return c.Pay(len(p) * link.StepsRow)
}

// panelOf reads a list of witnesses, each a list of a name and a weight.
func panelOf(list lang.Value) (p Panel, err error) {
	malformed := lang.Refuse("witnesses must be a list like [['ada', 2], ['ben', 1]]")
	if !list.HasElements() {
		return nil, malformed
	}

	err = list.Elements(0, func(pair lang.Value) (bool, error) {
		var parts []lang.Value
		if pair.HasElements() && pair.Len() == 2 {
			_ = pair.Elements(0, func(v lang.Value) (bool, error) { parts = append(parts, v); return true, nil })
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

// refresh asks the registry, if there is one, who the witnesses are now.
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
	if t.Witnesses, err = panelOf(answer); err != nil {
		return err
	}
	return t.Witnesses.resolve(c)
}

// activeLink returns a link that is not frozen, and its trust with the witnesses of now.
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
	if l.Trust = t.String(); len(l.Trust) > maxTrustBytes {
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

	if t.Witnesses, t.Registry = nil, ""; c.Args[1].Kind() == lang.Text {
		t.Registry = c.Args[1].Text()
		err = t.refresh(c, l.Name)
	} else if t.Witnesses, err = panelOf(c.Args[1]); err == nil {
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
