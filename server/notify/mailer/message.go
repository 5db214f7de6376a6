// Package mailer composes plain-text email, and sends it to a mail server by SMTP.
//
// No input can add a header or be read as an encoded word. The package sends no password in the clear to
// another machine, and does not retry.
package mailer

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"mime/quotedprintable"
	"net/mail"
	"strings"
	"time"
	"unicode/utf8"

	"aergo/internal/hint"
)

const (
	maxSubjectRunes = 200
	maxAddressBytes = 254
	// wordBytes is the number of bytes of text in one encoded word, chosen so that its line has at most 76
	// characters.
	wordBytes = 39
)

// Message is a message to one person.
type Message struct {
	From    mail.Address
	To      string
	ID      string // letters, digits and _ . - only; the sender's domain is appended
	Thread  string // like ID, and the same in messages that belong together; may be empty
	Time    time.Time
	Subject string
	Text    string
}

// CheckAddress returns an error unless typed is a single ASCII mail address, without a display name or angle
// brackets.
func CheckAddress(typed string) error {
	a, err := mail.ParseAddress(typed)
	if err != nil || a.Address != typed || len(typed) > maxAddressBytes || !isPlain(typed) {
		return hint.With(fmt.Errorf("%.80q is not an address such as ben@example.org", typed),
			"correct the mail address: write it as NAME@DOMAIN, without a display name")
	}
	return nil
}

// Bytes returns the message in wire format. It fails if CheckAddress rejects the recipient.
func (l *Message) Bytes() ([]byte, error) {
	if err := CheckAddress(l.To); err != nil {
		return nil, err
	}

	var b bytes.Buffer
	header := func(name, value string) { fmt.Fprintf(&b, "%s: %s\r\n", name, value) }
	domain := l.From.Address[strings.LastIndexByte(l.From.Address, '@')+1:]

	header("From", l.From.String())
	header("To", "<"+l.To+">")
	header("Subject", encodeHeader(l.Subject))
	header("Date", l.Time.Format(time.RFC1123Z))
	header("Message-Id", "<"+l.ID+"@"+domain+">")
	if l.Thread != "" {
		header("References", "<"+l.Thread+"@"+domain+">")
	}
	header("Auto-Submitted", "auto-generated")
	header("MIME-Version", "1.0")
	header("Content-Type", "text/plain; charset=utf-8")
	header("Content-Transfer-Encoding", "quoted-printable")
	b.WriteString("\r\n")

	body := quotedprintable.NewWriter(&b)
	if _, err := body.Write([]byte(strings.ToValidUTF8(l.Text, "\ufffd"))); err != nil {
		return nil, err
	}
	err := body.Close()
	return b.Bytes(), err
}

// encodeHeader truncates text to maxSubjectRunes, and encodes it as a header value. Package mime is not used,
// because it would leave text that looks like an encoded word unchanged, and would not fold long text.
func encodeHeader(text string) string {
	if runes := []rune(text); len(runes) > maxSubjectRunes {
		text = string(runes[:maxSubjectRunes]) + "..."
	}
	text = strings.TrimSpace(strings.ToValidUTF8(text, "\ufffd"))
	if isPlain(text) && !strings.Contains(text, "=?") {
		return text
	}

	var words []string
	for text != "" {
		end := min(len(text), wordBytes)
		for end < len(text) && !utf8.RuneStart(text[end]) {
			end--
		}
		words = append(words, "=?utf-8?b?"+base64.StdEncoding.EncodeToString([]byte(text[:end]))+"?=")
		text = text[end:]
	}
	return strings.Join(words, "\r\n ")
}

func isPlain(text string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool { return r < ' ' || r > '~' })
}
