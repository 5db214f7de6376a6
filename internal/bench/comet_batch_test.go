package bench

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strconv"
)

// cometBatchRows limits a batch, as aergo's client limits a group.
const cometBatchRows = 256

// cometBatcher gathers concurrent calls as aergo's client does: a call is sent at once if no request is under
// way, and those that arrive meanwhile form the next JSON-RPC batch. A node takes batches only over HTTP.
type cometBatcher struct {
	at      string
	http    *http.Client
	waiting chan cometRow
}

type cometRow struct {
	networkRow
	done chan error
}

// DialShared returns a cometBatcher, which works until ctx is done.
func (c *comet) DialShared(ctx context.Context, validator int) (submitter, error) {
	b := &cometBatcher{at: c.nodes[validator].at, waiting: make(chan cometRow, cometBatchRows)}
	b.http = &http.Client{Transport: &http.Transport{}}
	go b.sendBatches(ctx)
	return b, nil
}

func (b *cometBatcher) Submit(ctx context.Context, rows []networkRow) error {
	for _, r := range rows {
		row := cometRow{r, make(chan error, 1)}
		select {
		case b.waiting <- row:
		case <-ctx.Done():
			return ctx.Err()
		}
		select {
		case err := <-row.done:
			if err != nil {
				return err
			}
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

func (b *cometBatcher) Close() error {
	b.http.CloseIdleConnections()
	return nil
}

func (b *cometBatcher) sendBatches(ctx context.Context) {
	for {
		var batch []cometRow
		select {
		case first := <-b.waiting:
			batch = append(batch, first)
		case <-ctx.Done():
			return
		}
		for len(b.waiting) > 0 && len(batch) < cometBatchRows {
			batch = append(batch, <-b.waiting)
		}

		replies, failed := b.post(ctx, batch)
		for i, row := range batch {
			var checked cometCheck
			err := failed
			if err == nil {
				err = replies[i].decode(&checked)
			}
			if err == nil {
				err = checked.failure(row.networkRow)
			}
			row.done <- err
		}
	}
}

// post sends a batch, and returns the reply to each of its rows.
func (b *cometBatcher) post(ctx context.Context, batch []cometRow) ([]cometReply, error) {
	calls := make([]cometCall, len(batch))
	for i, row := range batch {
		calls[i] = cometCall{Version: "2.0", ID: i, Method: cometSubmit, Params: cometParams(row.networkRow)}
	}
	text, err := json.Marshal(calls)
	if err != nil {
		return nil, err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+b.at, bytes.NewReader(text))
	if err != nil {
		return nil, err
	}
	resp, err := b.http.Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	if text, err = io.ReadAll(resp.Body); err != nil {
		return nil, err
	}

	if !bytes.HasPrefix(text, []byte("[")) { // a single reply comes without a list
		text = fmt.Appendf(nil, "[%s]", text)
	}
	var replies []cometReply
	if err := json.Unmarshal(text, &replies); err != nil {
		return nil, err
	}
	for i := range batch {
		if i >= len(replies) || string(replies[i].ID) != strconv.Itoa(i) {
			return nil, fmt.Errorf("no reply to call %d of %d: %.200s", i, len(batch), text)
		}
	}
	return replies, nil
}
