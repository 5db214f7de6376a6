package daemon

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo/object"
)

// TestGatheredRequestsGiveEachValidLineItsOwnTransaction sends concurrent requests of one identity that
// change the same row, each together with an invalid line. Every valid line must become a transaction of its
// own.
func TestGatheredRequestsGiveEachValidLineItsOwnTransaction(t *testing.T) {
	t.Parallel()
	l := newCluster(t, 1)
	token, err := TokensOf(l.roots["d0"]).Add(object.Identity{Name: "d0", Key: repotest.Key("d0").Public()})
	must.Do(t, err)

	type line struct {
		State, Batch   string
		First, Applied int
	}
	post := func(query, lines string) (status int, items []line) {
		url := l.daemons["d0"].GatewayURL() + "/api/v1/repositories/stock/-/submit?branch=master&" + query
		req, _ := http.NewRequestWithContext(t.Context(), http.MethodPost, url, strings.NewReader(lines))
		req.Header = http.Header{"Content-Type": {"application/x-ndjson"}, "Authorization": {"Bearer " + token}}
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			return 0, nil
		}
		defer resp.Body.Close()

		var body struct{ Items []line }
		_ = json.NewDecoder(resp.Body).Decode(&body) // a failure leaves Items empty
		return resp.StatusCode, body.Items
	}
	l.submitFirst(l.daemons["d0"])

	var all sync.WaitGroup
	var places sync.Map
	for n := range 12 {
		all.Go(func() {
			status, items := post("each=true&wait=final", "{\n"+repotest.PutLine("same", n)+"\n")
			if len(items) != 2 || items[0].State != "refused" || items[1].State != "final" || items[1].Applied != 1 {
				t.Errorf("%d: %+v", status, items)
			} else if _, twice := places.LoadOrStore(fmt.Sprint(items[1].Batch, items[1].First), true); twice {
				t.Errorf("two lines are %+v", items[1])
			}
		})
	}
	all.Wait()

	for query, lines := range map[string]string{"each=perhaps": aRow, "each=true": strings.Repeat("\n", 5000)} {
		if status, _ := post(query, lines); status != http.StatusBadRequest {
			t.Errorf("%s: %d", query, status)
		}
	}
}
