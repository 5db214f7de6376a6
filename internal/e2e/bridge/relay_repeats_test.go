package bridge_test

import (
	"testing"
	"time"

	"aergo/bridge/relay"
	"aergo/contract/link"
	"aergo/internal/test/must"
	"aergo/repo"
)

// sendTwice delivers a message, drops its block by force, and sends it again under another id.
func sendTwice(t *testing.T) (shop, acme *ledger, kept uint64) {
	_, shop, acme = pair(t)
	head, err := shop.Client.API.Resolve(t.Context(), "HEAD")
	must.Do(t, err)
	do(t, shop, "post.queue acme 4 5")
	carry(t, acme)

	_, err = shop.Client.API.Reset(t.Context(), repo.ResetRequest{To: head.ID.String(), Hard: true, Force: true})
	must.Do(t, err)
	do(t, shop, "post.queue acme 4 5")
	return shop, acme, head.Height
}

func TestRepeatNeitherRunsNorTimesOut(t *testing.T) {
	t.Parallel()
	shop, acme, kept := sendTwice(t)
	_, err := acme.Client.Resume(t.Context(), acme.Linked("shop"), kept, link.Trust{})
	must.Do(t, err)

	carry(t, shop, acme)
	pass(shop, 6*time.Minute)
	addBlocks(acme, 1)
	carry(t, shop, acme)
	want(t, log(acme), "shop:post 4")
	want(t, log(shop), "")
}

func TestNoTimeoutWhileTheTargetFollowsADroppedBlock(t *testing.T) {
	t.Parallel()
	shop, acme, _ := sendTwice(t)
	pass(shop, 6*time.Minute)
	addBlocks(acme, 1)
	wantText(t, carry(t, shop), relay.ErrFollowsDropped.Error())
	want(t, log(shop), "")
}

func TestResumeListsAnswersThatTheTargetHasDropped(t *testing.T) {
	t.Parallel()
	_, shop, acme := pair(t)
	do(t, shop, "post.queue acme 4 5")
	carry(t, shop, acme)
	_, err := acme.Client.API.Reset(t.Context(), repo.ResetRequest{To: "HEAD^", Hard: true, Force: true})
	must.Do(t, err)

	dropped, err := shop.Client.FindDropped(t.Context(), shop.Linked("acme"))
	if err != nil || len(dropped.Answers) != 1 || len(dropped.Deliveries) != 0 {
		t.Errorf("found %+v: %v", dropped, err)
	}
}
