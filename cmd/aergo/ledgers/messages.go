package ledgers

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"aergo/bridge/links"
	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/contract/lang"
	"aergo/contract/link/message"
	"aergo/repo/words"
	"aergo/table/value"
)

// MessageJSON is a message between ledgers, as recorded by one ledger on its route.
type MessageJSON struct {
	ID         string          `json:"id"`
	Incoming   bool            `json:"incoming"`
	Link       string          `json:"link"`
	Number     int64           `json:"number"`
	From       string          `json:"from"`
	To         string          `json:"to"`
	Function   string          `json:"function"`
	Arguments  json.RawMessage `json:"arguments"`
	Time       time.Time       `json:"time,omitzero"`
	Deadline   time.Time       `json:"deadline"`
	LastHeight int64           `json:"last_height,omitempty"`
	State      string          `json:"state"`
	Answer     json.RawMessage `json:"answer,omitempty"`
	Words      string          `json:"words,omitempty"`
	Place      string          `json:"place,omitempty"`
	Decider    string          `json:"decider,omitempty"`
	Carrier    string          `json:"carrier,omitempty"`
}

// messageShape returns the JSON form of the message in row r, which is sent or received over the named link.
func messageShape(link string, r message.Row, isIncoming bool) MessageJSON {
	e := message.EnvelopeOf(r)
	m := MessageJSON{
		ID: r.Text("id"), Incoming: isIncoming, Link: link, Number: e.Number, From: e.Sender, To: e.Contract, Function: e.Function,
		Arguments: jsonOf(e.Row()["arguments"]), Time: timeFromMillis(uint64(r.Int("sent_at") + r.Int("received_at"))),
		Deadline: timeFromMillis(uint64(e.LastTime)), LastHeight: e.LastHeight, State: cmp.Or(r.Text("state"), "under way"),
		Words: r.Text("words"), Place: r.Text("place"), Decider: r.Text("decider"), Carrier: r.Text("carrier"),
	}
	if m.State == message.Answered {
		m.Answer = jsonOf(r["answer"])
	}

	origin, route := e.Origin, message.Path(link, e.Route)
	if isIncoming {
		origin, route = message.Path(cmp.Or(link, fmt.Sprintf("%.8s", e.Source)), e.Origin), e.Route
	}
	if origin != "" {
		m.From = origin + ":" + m.From
	}
	if route != "" {
		m.To = route + ":" + m.To
	}
	return m
}

func jsonOf(v lang.Value) json.RawMessage {
	enc, _ := v.Append(nil) // cannot fail: v came from a row
	return value.AppendJSON(nil, enc)
}

// shownBytes is the length at which a message's arguments and answer are truncated in a list.
const shownBytes = 40

func (m *MessageJSON) call() string {
	return fmt.Sprintf("%s.%s(%s)", m.To, m.Function, words.Cut(string(m.Arguments[1:len(m.Arguments)-1]), shownBytes))
}

func (m *MessageJSON) title() string { return fmt.Sprintf("%.8s %s -> %s", m.ID, m.From, m.call()) }

// outcome returns the state of the message, followed by its answer or else by where, by whom and why the
// message was decided.
func (m *MessageJSON) outcome() string {
	if m.State == message.Answered {
		return strings.TrimSuffix(m.State+" "+words.Cut(string(m.Answer), shownBytes), " null")
	}

	text := m.State
	if m.Place != "" {
		text += " at " + m.Place
	}
	if m.Decider != "" {
		text += " by " + m.Decider
	}
	if m.State == message.Refused {
		text += ": " + m.Words
	}
	return text
}

// Messages returns the command aergo messages.
func (a Commands) Messages() *cobra.Command {
	var isOpen bool
	c := &cobra.Command{
		Use:   "messages [ID]",
		Short: "List the messages to and from other ledgers",
		Long: `List the messages that this ledger has sent, received or forwarded, oldest
first. With ID, list only the messages whose IDs start with it. No other ledger
is contacted; aergo relay --dry-run shows what each message is waiting for.`,
		Example: "  aergo messages --open\n  aergo messages 3f2a9c1e --json",
		Args:    cli.ExpectArgs(0, 1),
		RunE: a.inClient(func(ctx context.Context, client *links.Client, args []string) error {
			all, err := messagesOf(ctx, client)
			if err != nil {
				return err
			}
			a.printMessages(slices.DeleteFunc(all, func(m MessageJSON) bool {
				return isOpen && message.HasEnded(m.State) || len(args) > 0 && !strings.HasPrefix(m.ID, args[0])
			}))
			return nil
		}),
	}
	c.Flags().BoolVar(&isOpen, "open", false, "list only unfinished messages")
	return c
}

func messagesOf(ctx context.Context, c *links.Client) (all []MessageJSON, err error) {
	for _, table := range []string{message.Inbox, message.Sent, message.Outbox} {
		rows, err := c.Records(ctx, table)
		if err != nil {
			return nil, err
		}
		for _, r := range rows {
			all = append(all, messageShape(r["link"].Text(), message.Row(r), table == message.Inbox))
		}
	}

	slices.SortStableFunc(all, func(a, b MessageJSON) int { return cmp.Or(a.Time.Compare(b.Time), cmp.Compare(a.Number, b.Number)) })
	return all, nil
}

func (a Commands) printMessages(all []MessageJSON) {
	if len(all) == 0 {
		a.UI.Note("no messages found")
	}

	t := a.UI.Table(ui.Column{Title: "id"}, ui.Column{Title: "time"},
		ui.Column{Title: "from"}, ui.Column{Title: "call"}, ui.Column{Title: "state"})
	for _, m := range all {
		t.Item(m, fmt.Sprintf("%.8s", m.ID), cli.FormatTime(m.Time), m.From, m.call(), m.outcome())
	}
	t.Close()
}
