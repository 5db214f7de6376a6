package agent

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"net/mail"
	"net/textproto"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"aergo/bridge/sqlsource"
	"aergo/internal/test/accounts"
	"aergo/internal/test/loopback"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/server/notify/webhook"
	"aergo/table"
)

// These tests run the example settings of contrib/agent.toml against servers in this process.
// real_test.go runs them against real servers.

// loadExample configures the agent with a job of contrib/agent.toml. The jobs for signing in come together,
// with the address at which the agent listens. It prepends the settings in above, and applies the
// replacements in oldNew, which are pairs of old and new strings.
func (w *world) loadExample(job, above string, oldNew ...string) {
	w.t.Helper()
	file, err := os.ReadFile("../../contrib/agent.toml")
	must.Do(w.t, err)
	wanted := `\[job\.` + job + `\]`
	if job == "staff" {
		wanted = `listen = .*|\[job\.(staff|guests)\]`
	}
	paragraphs := regexp.MustCompile(`(?m)^(`+wanted+`)\n(.+\n)*`).FindAllString(string(file), -1)
	if len(paragraphs) == 0 {
		w.t.Fatalf("contrib/agent.toml has no job %s", job)
	}

	text := strings.NewReplacer(oldNew...).Replace(strings.Join(paragraphs, "\n"))
	if regexp.MustCompile(`://[^"/]*example\.org`).MatchString(text) {
		w.t.Fatalf("a server is not on this machine: %s", text)
	}
	w.settings("%s\n%s", above, text)
}

// ask submits questions to the oracle contract, runs the agent, and returns the answers or errors in the
// order of the questions.
func (w *world) ask(topic string, questions ...string) string {
	w.t.Helper()
	var calls [][]any
	first := len(w.eventValues("oracle", "Asked"))
	for i, q := range questions {
		calls = append(calls, []any{"oracle.ask", strconv.Itoa(first + i), topic, q})
	}
	w.call(w.shop, calls...)
	w.runOnce()

	var all []string
	for i := range questions {
		all = append(all, w.callOracle("result", "ada", strconv.Itoa(first+i)))
	}
	return strings.Join(all, "; ")
}

// callOracle calls a function of the oracle contract, and returns its result or the reason for its refusal.
func (w *world) callOracle(function string, words ...string) string {
	out, err := w.shop.Call(w.t.Context(), repo.CallRequest{Call: table.Call{Contract: "oracle", Function: function}, Words: words})
	if err != nil {
		return err.Error()[strings.LastIndex(err.Error(), ": ")+2:]
	}
	return textOf(valueOf(out.Result))
}

// wantNoSecrets checks that none of the secrets appears in the ledger, in the agent's state or in its
// reports.
func (w *world) wantNoSecrets(secrets ...string) {
	w.t.Helper()
	for _, secret := range secrets {
		if in := repotest.Holders(w.t, w.Paths["shop"], secret); len(in) > 0 {
			w.t.Errorf("%q is in %v", secret, in)
		}
		if strings.Contains(repotest.Snapshot(w.t, w.agent.State)+fmt.Sprint(w.reports), secret) {
			w.t.Errorf("%q is in the memory or the reports", secret)
		}
	}
}

func TestHTTPJobAnswersFromSourceWithoutLeakingSecrets(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	source := httptest.NewServer(http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		switch asked, _ := strings.CutPrefix(r.URL.Path, "/latest/"); {
		case asked == "USD":
			_, _ = io.WriteString(out, `{"rates":{"EUR":0.9250}}`)
		case asked == "echo":
			_, _ = fmt.Fprintf(out, `{"rates":{"EUR":%q}}`, r.Header.Get("Authorization"))
		case asked == "large":
			_, _ = out.Write(make([]byte, maxResultBytes+1))
		case asked == "moved":
			http.Redirect(out, r, "USD", http.StatusFound)
		case asked == "a?b=c#d é" && r.URL.RawQuery == "":
			_, _ = io.WriteString(out, `{"rates":{"EUR":"odd"}}`)
		default:
			http.NotFound(out, r)
		}
	}))
	defer source.Close()

	w.loadExample("rate", "", "https://rates.example.org", source.URL)
	w.wantEqual("the answers", w.ask("rate", "USD", "a?b=c#d é", "XXX", "../latest/USD", "", "echo", "large", "moved"),
		"0.9250; odd; the server answers 404 Not Found; question is empty, or would lead to another path; "+
			"question is empty, or would lead to another path; the answer has one of the agent's secrets in it; "+
			"the answer has more than 1048576 bytes; ")
	w.wantEqual("the event", w.eventValues("oracle", "Answered")[0], "ada,0,0.9250,"+source.URL)
	w.wantNoSecrets(token)

	w.loadExample("dollar", "", "https://rates.example.org", source.URL)
	w.runOnce()
	w.wantEqual("the reading", w.eventValues("oracle", "Published"), "[USD,0.9250,"+source.URL+",1893456000000]")
}

func TestWebhookJobPostsSignedAndEscapedBodies(t *testing.T) {
	t.Parallel()
	w, secret, got := newWorld(t), webhook.NewSecret(), make(chan string, 9)
	chat := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		at, _ := strconv.ParseInt(r.Header.Get("Webhook-Timestamp"), 10, 64)
		signature, _ := webhook.Sign(secret, r.Header.Get("Idempotency-Key"), time.Unix(at, 0), body)
		got <- fmt.Sprint(string(body), " ", signature == r.Header.Get("Webhook-Signature"), r.Header["X-Words"])
	}))
	defer chat.Close()

	w.write("chat-secret", secret+"\n")
	w.loadExample("chat", "", "https://chat.example.org", chat.URL)
	w.call(w.shop, []any{"oracle.ask", "a", "b", "c"}, []any{"oracle.answer", "ada", "a", `","x":"`, "me", "here"})
	w.wantEqual("the job", w.runOnce(), "done")
	w.wantEqual("the post", <-got, `{"text":"ada is told \",\"x\":\""} true []`)

	w.settings(`job.sms = {on = "tally.Rung", webhook = {url = %q, headers.X-Words = "{words}", form.Body = "{words}"}}`, chat.URL)
	w.call(w.shop, ring("a\r\nX-Words: b", 1), ring("a&To=b", 1))
	w.wantEqual("the job", w.runOnce(), "failed done")
	w.wantEqual("the form", <-got, "Body=a%26To%3Db false [a&To=b]")
}

func TestMailJobKeepsMessageIDOnRetryAndLimitsRecipients(t *testing.T) {
	t.Parallel()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must.Do(t, err)
	defer l.Close()
	letters := make(chan string, 9)
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			serveSMTP(textproto.NewConn(conn), letters)
		}
	}()

	checkMail(newWorld(t), "", "smtp://"+l.Addr().String()+"\"\nmail.clear = true #", func() (all []string) {
		for len(letters) > 0 {
			all = append(all, <-letters)
		}
		return all
	})
}

func serveSMTP(c *textproto.Conn, letters chan<- string) {
	defer c.Close()
	for line, err := "", c.PrintfLine("220 here"); err == nil && line != "QUIT"; {
		reply := "250 ok"
		if line, err = c.ReadLine(); strings.HasPrefix(line, "RCPT TO:<nobody@") {
			reply = "550 unknown"
		}
		if line == "DATA" && c.PrintfLine("354 go on") == nil {
			text, _ := c.ReadDotBytes()
			letters <- string(text)
		}
		_ = c.PrintfLine("%s", reply)
	}
}

// checkMail tests the mail example against a server that refuses nobody@example.org. The function arrived
// must return the messages that the server has received since its last call.
func checkMail(w *world, above, server string, arrived func() []string) {
	w.loadExample("notice", above, "smtp://mail.example.org", server)
	w.call(w.shop, []any{"oracle.ask", "first", "notice", "x\r\nBcc: eve@example.org"})
	w.injectCrashes().left = 1
	w.wantEqual("a death behind the letter", w.runUntilCrash(), "true")
	w.wantEqual("the job", w.runOnce()+w.runOnce(), "done written")

	letters := arrived()
	w.wantEqual("the letters", len(letters), "2")
	for _, text := range letters {
		m, err := mail.ReadMessage(strings.NewReader(text))
		must.Do(w.t, err)
		w.wantEqual("a letter", []string{m.Header.Get("Message-Id"), m.Header.Get("To"), m.Header.Get("Bcc")},
			"[<"+w.reports[0].ID+"@example.org> <ada@example.org> ]")
	}

	w.loadExample("notice", above, "smtp://mail.example.org", server, `"{asker}@example.org"`, "'{question}'\nmail.domains = ['example.org']")
	const none = "mail may not be sent to that address; "
	w.wantEqual("the answers", w.ask("notice",
		"a@example.com", "a%example.com@example.org", "a@example.org,b@example.org", "nobody@example.org", "b@example.org"),
		none+none+none+"the mail server rejects this message; sent")
	w.wantEqual("the letters", len(arrived()), "1")
}

func TestSQLJobExecutesOnceDespiteCrashAndBindsValues(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	checkDatabase(w, w.write("stock.db", ""))
}

const databasePassword = "the database's password"

func checkDatabase(w *world, address string) {
	db, err := sqlsource.Open(address, databasePassword)
	must.Do(w.t, err)
	defer db.Close()
	_, err = db.Exec(`CREATE TABLE agent_done (id TEXT PRIMARY KEY);
		CREATE TABLE parts (id TEXT PRIMARY KEY, stock INTEGER CHECK (stock >= 0), price NUMERIC, since DATE);
		INSERT INTO parts VALUES ('bolt', 2, 0.25, '2026-01-31')`)
	must.Do(w.t, err)

	const documented = "postgres://agent@db.example.org/stock?sslmode=verify-full"
	w.write("db-password", databasePassword)
	w.loadExample("take", "", documented, address)
	w.call(w.shop, []any{"oracle.ask", "first", "take", "bolt"})
	w.injectCrashes().left = 1
	w.wantEqual("a death behind the statement", w.runUntilCrash(), "true")
	w.wantEqual("the answers", w.ask("take", "x' OR 'a'='a", "bolt", "bolt"),
		"0; 1; the database refuses these values, or answers too much")
	w.wantEqual("the answer that was repeated", w.callOracle("result", "ada", "first"), "1")

	w.settings(`[job.look]
		on = "oracle.Asked"
		when.topic = "look"
		sql = {database = %q, password = "{file:db-password}", query = "SELECT * FROM parts WHERE id = {question}"}
		answer = "oracle.answer({asker}, {request}, {@result}, {@source}, {@place})"`, address)
	w.wantEqual("the answers", w.ask("look", "bolt", "x' OR 'a'='a"), `[{"id":"bolt","price":0.25,"since":"2026-01-31","stock":0}]; []`)
	w.wantNoSecrets(databasePassword)
}

func staff() (all []accounts.Entry) {
	for _, name := range []string{"search", "ben"} {
		all = append(all, accounts.Entry{
			"dn": {"cn=" + name + ",dc=example"}, "uid": {name}, "userPassword": {name + "'s password"}, "mail": {name + "@example.org"},
		})
	}
	return all
}

func TestDirectoryAndSignIn(t *testing.T) {
	t.Parallel()
	server, certificate := accounts.NewDirectory(t, staff()...)
	checkDirectory(newWorld(t), server, certificate)

	provider := accounts.NewProvider(t)
	provider.Say(accounts.Claims{"sub": "1", "preferred_username": "cyd", "groups": []string{}}, nil)
	checkSignIn(newWorld(t), servers{server, certificate, provider.URL, loopback.FreePort(t)}, (*http.Client).Get)
}

func checkDirectory(w *world, server, certificate string) {
	w.write("ldap-password", "search's password")
	w.loadExample("address", fmt.Sprintf("ca = %q", certificate), "ldap://ldap.example.org", server)
	w.wantEqual("the answers", w.ask("address", "ben", "*", "ben)(uid=*"), "ben@example.org; nothing is found; nothing is found")
	w.wantEqual("the event", w.eventValues("oracle", "Answered"), "[ada,0,ben@example.org,"+server+"]")
	w.wantNoSecrets("search's password")
}

// servers holds the servers and the certificate for a sign-in test, and the address on which the agent
// listens.
type servers struct{ directory, certificate, issuer, listen string }

// checkSignIn tests the sign-in example. The function visit must lead a browser through the provider's pages
// as the user cyd.
func checkSignIn(w *world, at servers, visit func(browser *http.Client, address string) (*http.Response, error)) {
	w.write("ldap-password", "search's password")
	w.write("oidc-secret", accounts.Secret)
	certificate, err := os.ReadFile(at.certificate)
	must.Do(w.t, err)
	w.write("ca.pem", string(certificate))
	w.loadExample("staff", `ca = "ca.pem"`, "ldap://ldap.example.org", at.directory,
		"https://id.example.org", at.issuer, "127.0.0.1:7850", at.listen)

	ctx, stop := context.WithCancel(w.t.Context())
	ended := make(chan error)
	go func() { ended <- w.agent.Run(ctx) }()
	must.Become(w.t, "the agent listens", func() bool {
		w.mu.Lock()
		defer w.mu.Unlock()
		return len(w.reports) > 0
	})

	var tokens []string
	holder := func(res *http.Response, err error) string {
		must.Do(w.t, err)
		defer res.Body.Close()
		var said struct{ Token string }
		must.Do(w.t, json.NewDecoder(res.Body).Decode(&said))
		if res.StatusCode != http.StatusOK {
			return strconv.Itoa(res.StatusCode)
		}
		tokens = append(tokens, said.Token)
		return w.callOracle("holder", said.Token)
	}
	by := func(name, password string) string {
		req, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+at.listen+"/staff", nil)
		must.Do(w.t, err)
		req.SetBasicAuth(name, password)
		return holder(http.DefaultClient.Do(req))
	}

	w.wantEqual("by a password",
		[]string{by("ben", "ben's password"), by("ben", "wrong"), by("ben", ""), by("*", "ben's password")}, "[ben 401 401 401]")
	for range 10 {
		by("search", "wrong")
	}
	w.wantEqual("after ten guesses", by("search", "search's password"), "429")

	jar, _ := cookiejar.New(nil)
	w.wantEqual("at the provider", holder(visit(&http.Client{Jar: jar}, "http://"+at.listen+"/guests")), "cyd")
	w.wantEqual("without an attempt", holder(http.Get("http://"+at.listen+"/guests/callback?state=&code=x")), "403")
	w.wantEqual("the events", w.eventValues("oracle", "Admitted"), "[ben,"+at.directory+" cyd,"+at.issuer+"]")

	w.call(w.shop, []any{"oracle.appoint", "bob"})
	w.wantEqual("when the contract refuses", by("ben", "ben's password"), "403")
	stop()
	must.Do(w.t, <-ended)
	w.wantNoSecrets(append(tokens, "ben's password", "search's password", accounts.Secret)...)
}
