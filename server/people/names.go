package people

import (
	"cmp"
	"fmt"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"aergo/repo/personname"
)

const (
	maxLoginBytes = 256
	maxStemBytes  = 56 // leaves room for a number
)

// anonymousStem is the name for a login that has no Latin letter or digit.
const anonymousStem = "person"

// foldLogin returns the form in which the names that providers use are compared.
func foldLogin(login string) string { return strings.ToLower(norm.NFC.String(login)) }

// plainName spells a provider's name with the characters that a Directory accepts: "Zoë O'Neill" becomes
// "Zoe_ONeill". A name in another script is encoded; see package personname. It leaves a text that is
// nobody's name as it is, for checkName to refuse.
func plainName(login string) string {
	isOdd := func(c rune) bool { return strings.ContainsRune(`/<>"`, c) || !unicode.IsGraphic(c) }
	if checkName(login) == nil || login == "" || login[0] == '@' || len(login) > maxLoginBytes || strings.ContainsFunc(login, isOdd) {
		return login
	}

	if encoded := personname.Identity(login); encoded != login {
		return encoded
	}

	name := strings.Map(func(c rune) rune {
		if c < unicode.MaxASCII && (unicode.IsLetter(c) || unicode.IsDigit(c) || strings.ContainsRune(".-@", c)) {
			return c
		}
		return '_'
	}, withoutAccents(login))
	return cmp.Or(strings.Trim(name[:min(len(name), maxStemBytes)], "_.-@"), anonymousStem)
}

// withoutAccents spells the Latin letters of a name in ASCII, as far as it can, and drops apostrophes.
func withoutAccents(name string) string {
	spelled := strings.NewReplacer("'", "", "’", "", "ß", "ss", "æ", "ae", "Æ", "Ae",
		"ø", "o", "Ø", "O", "ł", "l", "Ł", "L", "đ", "d", "ı", "i")
	return strings.Join(strings.FieldsFunc(spelled.Replace(norm.NFD.String(name)), unicode.IsMark), "")
}

// recordSpelling notes how the name of a person, who is added or invited, was typed. It must read like the
// name: with a letter that plainName has dropped, or without the name's number, it could pass for another.
func (s *state) recordSpelling(name, typed string) {
	delete(s.spellings, name)
	isLost := func(c rune) bool { return c >= unicode.MaxASCII }
	if typed != name && plainName(typed) == name && name != anonymousStem && !strings.ContainsFunc(withoutAccents(typed), isLost) {
		s.spellings[name] = typed
	}
}

// ShowName returns a name or a sentence with each person as they were typed, such as "Zoë Müller" for
// Zoe_Muller. It does not read new journal entries.
func (r *Registry) ShowName(text string) string {
	r.mu.RLock()
	defer r.mu.RUnlock()
	words := strings.Split(text, " ")
	for i, word := range words {
		name := strings.TrimRight(word, ",.:;")
		words[i] = cmp.Or(r.state.spellings[name], personname.Show(name)) + word[len(name):]
	}
	return strings.Join(words, " ")
}

// newPerson returns a person with an unused name, for a login that ByUserName does not know. Two logins never
// become one person because they are spelled alike: the second name gets a number.
func (r *Registry) newPerson(login string) (*Person, error) {
	stem := plainName(login)
	if err := checkName(stem); err != nil {
		return nil, err
	}
	return viewState(r, func(s *state) *Person {
		p := &Person{Name: stem}
		for n := 2; s.person(p.Name) != nil; n++ {
			p.Name = fmt.Sprintf("%.*s-%d", maxStemBytes, stem, n)
		}
		if p.Name != login {
			p.Login = login
		}
		return p
	})
}
