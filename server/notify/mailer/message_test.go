package mailer

import (
	"bytes"
	"mime"
	"net/mail"
	"strings"
	"testing"
	"unicode/utf8"

	"aergo/internal/test/must"
)

func FuzzSubjectStaysText(f *testing.F) {
	for _, subject := range []string{"plain", "a\r\nBcc: eve@example.org\r\n\r\nb", "=?utf-8?q?x?=", strings.Repeat("größer ", 25), "\xff"} {
		f.Add(subject)
	}

	f.Fuzz(func(t *testing.T, subject string) {
		l := Message{From: mail.Address{Address: "aergo@example.org"}, To: "ben@example.org", ID: "msg_1", Subject: subject, Text: subject}
		sent, err := l.Bytes()
		must.Do(t, err)
		m, err := mail.ReadMessage(bytes.NewReader(sent))
		must.Do(t, err)
		got, err := new(mime.WordDecoder).DecodeHeader(m.Header.Get("Subject"))
		must.Do(t, err)

		isWhole := utf8.ValidString(subject) && utf8.RuneCountInString(subject) <= maxSubjectRunes
		if len(m.Header) != 9 || m.Header.Get("Message-Id") != "<msg_1@example.org>" || isWhole && got != strings.TrimSpace(subject) {
			t.Errorf("%q arrives as %q in %v", subject, got, m.Header)
		}
	})
}

func TestCheckAddressRefusesAnythingButOnePlainAddress(t *testing.T) {
	for _, bad := range []string{"", "ben", "Ben <ben@example.org>", "a@example.org, b@example.org", "a@example.org\r\nBcc: b@example.org"} {
		if CheckAddress(bad) == nil {
			t.Errorf("%q is taken", bad)
		}
	}
}
