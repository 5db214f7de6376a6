package mailer

import (
	"errors"
	"net"
	"net/mail"
	"net/textproto"
	"strings"
	"testing"

	"aergo/internal/test/must"
)

func TestTemporaryAndPermanentFailures(t *testing.T) {
	for reply, isPermanent := range map[string]bool{
		"MAIL 451": false, "MAIL 530": false, "MAIL 553": true, "RCPT 450": false, "RCPT 552": false, "RCPT 550": true,
		"DATA 421": false, "DATA 552": true,
	} {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		must.Do(t, err)
		go func() {
			raw, err := l.Accept()
			l.Close()
			if err != nil {
				return
			}
			conn := textproto.NewConn(raw)
			defer conn.Close()
			conn.PrintfLine("220 ready")
			for line, err := conn.ReadLine(); err == nil; line, err = conn.ReadLine() {
				conn.PrintfLine("%s so", map[bool]string{true: reply[5:], false: "250"}[strings.HasPrefix(line, reply[:4])])
			}
		}()

		session, err := (&Server{URL: "smtp://" + l.Addr().String(), Clear: true}).Dial(t.Context())
		must.Do(t, err)
		err = session.Send(&Message{From: mail.Address{Address: "a@example.org"}, To: "b@example.org", ID: "1", Subject: "s", Text: "t"})
		session.Close()
		if err == nil || !strings.Contains(err.Error(), reply[5:]) || errors.Is(err, ErrRejected) != isPermanent {
			t.Errorf("%s: error is %v", reply, err)
		}
	}
}
