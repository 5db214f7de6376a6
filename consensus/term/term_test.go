package term

import (
	"crypto/rand"
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"

	"aergo/consensus"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/tier"
	"aergo/repo/key"
	"aergo/repo/object"
)

// keysOf returns the keys of the delegates in letters. Each delegate is named by one letter.

func keysOf(letters string) []key.Public {
	var keys []key.Public
	for i := range len(letters) {
		keys = append(keys, key.Public{letters[i]})
	}
	return keys
}

func lettersOf(keys []key.Public) string {
	var letters []byte
	for _, k := range keys {
		letters = append(letters, k[0])
	}
	return string(letters)
}

const everybody = "abcdefgwxyz"

func newElection(votes, ranking string, maxSeats int) *Election {
	e := &Election{Candidates: map[string]key.Public{}, Votes: strings.Split(votes, ""), MaxSeats: maxSeats}
	for _, k := range keysOf(everybody) {
		e.Candidates[string(k[:1])] = k
	}
	e.Ranking = e.Rank(strings.Split(ranking, ""))
	return e
}

func TestElectionSeatsBestRankedPresentCandidates(t *testing.T) {
	for _, c := range []struct {
		name                                       string
		seated, votes, ranking, present, convicted string
		maxSeats, seats                            int
		unseated, want                             string
	}{
		{name: "the best four", seated: "abcd", ranking: "zyxwa", present: everybody, maxSeats: 4, want: "wxyz"},
		{name: "fewer seats than the setting", seated: "abcd", ranking: "zyxwab", present: everybody, maxSeats: 7, seats: 5, want: "awxyz"},
		{name: "never fewer than four", seated: "abcd", ranking: "zyxwab", present: everybody, maxSeats: 7, seats: 1, want: "wxyz"},
		{name: "a backup for an absent candidate", seated: "abcd", ranking: "zabcy", present: "abcdy", maxSeats: 4, want: "abcy"},
		{name: "only absent candidates", seated: "abcd", ranking: "wxyz", present: "abcd", maxSeats: 4, want: "abcd"},
		{name: "absent candidates leave their seats", seated: "abcdef", ranking: "wxyzga", present: "abcdefg", maxSeats: 6, want: "abcdeg"},
		{name: "a list of one", seated: "abcdefg", ranking: "z", present: "bcdefgz", maxSeats: 7, want: "bcdz"},
		{name: "duplicates and strangers", seated: "abcd", ranking: "z?zz!y", present: everybody, maxSeats: 4, want: "abyz"},
		{name: "only strangers", seated: "abcd", votes: "abcz", ranking: "?!", present: everybody, maxSeats: 4, want: "abcz"},
		{name: "no quorum of the new set", seated: "abcdefg", ranking: "abcd", present: "cdefg", maxSeats: 7, want: "abcdefg"},
		{name: "a delegate stays without a presence", seated: "abcd", ranking: "abczy", present: "bcyz", maxSeats: 4, want: "abcz"},
		{name: "a backup for a convict", seated: "abcd", ranking: "abcdz", present: everybody, convicted: "b", maxSeats: 4, want: "acdz"},
		{name: "no backup for a convict", seated: "abcd", ranking: "abcd", present: everybody, convicted: "b", maxSeats: 4, want: "acd"},
		{name: "an unseated delegate", seated: "abcd", ranking: "abcdyz", present: everybody, unseated: "b", maxSeats: 4, want: "acdy"},
		{name: "too few backups", seated: "abcd", ranking: "abcdyz", present: "abcdz", unseated: "abcd", maxSeats: 4, want: "abcz"},
		{name: "an unseated backup", seated: "abcd", ranking: "abcdyz", present: everybody, unseated: "by", maxSeats: 4, want: "acdz"},
		{name: "the Directory's few votes", seated: "abcd", votes: "ab", present: everybody, maxSeats: 4, want: "ab"},
		{name: "the Directory's absent founder", seated: "wxyz", votes: "a", present: "wxyz", maxSeats: 4, want: "wxyz"},
		{name: "no ranking at all", seated: "abcde", present: everybody, convicted: "a", maxSeats: 7, want: "bcde"},
		{name: "a vote for fewer seats", seated: "abcd", ranking: "abcd", present: "bcd", maxSeats: 1, want: "b"},
	} {
		e := newElection(c.votes, c.ranking, c.maxSeats)
		e.Seats = c.seats
		r := &Roll{Seated: keysOf(c.seated)}
		o := Outcome{Election: e, Unseated: strings.Split(c.unseated, "")}
		after := r.Apply(o, Claims{Present: keysOf(c.present), Convicted: keysOf(c.convicted)})
		if got := lettersOf(after.Seated); got != c.want {
			t.Errorf("%s: %s sit, want %s", c.name, got, c.want)
		}
	}
}

// TestElectionSeatsPresentQuorumAndThenStopsChanging checks, for any ranking, that a quorum of a new set is
// present, that validators need only the presences of the set's members, and that the seats then stop
// changing.
func TestElectionSeatsPresentQuorumAndThenStopsChanging(t *testing.T) {
	rng := random.New(t)
	some := func() string {
		letters := []byte(everybody)
		rng.Shuffle(len(letters), func(i, j int) { letters[i], letters[j] = letters[j], letters[i] })
		return string(letters[:rng.IntN(len(letters)+1)])
	}

	for range tier.Rounds(t, 20_000) {
		seated := keysOf(some() + "a")
		slices.SortFunc(seated, consensus.CompareKeys)
		r := &Roll{Seated: slices.Compact(seated)}
		o := Outcome{Election: newElection(some(), some(), 1+rng.IntN(len(everybody)))}
		o.Election.Seats = rng.IntN(o.Election.MaxSeats + 1)
		o.Unseated = strings.Split(some(), "")
		claims := Claims{Present: keysOf(some()), Convicted: keysOf(some() + "zz")[:rng.IntN(3)]}

		after := r.Apply(o, claims)
		if slices.Equal(after.Seated, r.Seated) {
			continue
		}
		members := slices.DeleteFunc(slices.Clone(claims.Present), func(k key.Public) bool { return !slices.Contains(after.Seated, k) })
		if len(members) < consensus.Quorum(len(after.Seated)) || len(after.Seated) > o.Election.MaxSeats ||
			slices.ContainsFunc(after.Seated, after.IsConvicted) {
			t.Fatalf("%s sit, and %s are present", lettersOf(after.Seated), lettersOf(claims.Present))
		}
		if checked := r.Apply(o, Claims{members, claims.Convicted}); !slices.Equal(checked.Seated, after.Seated) {
			t.Fatalf("the producer seats %s, and validators seat %s", lettersOf(after.Seated), lettersOf(checked.Seated))
		}
		again := after.Apply(o, claims)
		if last := again.Apply(o, claims); !slices.Equal(last.Seated, again.Seated) {
			t.Fatalf("the seats keep changing: %s, %s, %s", lettersOf(after.Seated), lettersOf(again.Seated), lettersOf(last.Seated))
		}
	}
}

// countBlock counts a block in r. The chain's delegates are a and b, and the block's height equals its slot.
func countBlock(r *Roll, slot uint64, producer byte, missed ...consensus.Miss) *Roll {
	h := &consensus.Header{Slot: slot, Height: slot, Parent: object.Hash{byte(slot)}, Producer: key.Public{producer}}
	return r.Count(h, consensus.Turn{Delegates: keysOf("ab"), Elected: keysOf("ab"), Missed: missed})
}

func TestTermReportCountsBlocksAndStaysDueUntilGovernorIsCalled(t *testing.T) {
	a, b, e := key.Public{'a'}, key.Public{'b'}, newElection("ab", "", 2)
	r := Begin(Schedule{Length: 10, BySlot: true}, &consensus.Header{Slot: 11}, nil)
	r = countBlock(r, 11, 'a').Apply(Outcome{Election: e, Called: true, Originated: map[key.Public]uint64{b: 3, {'z'}: 9}}, Claims{})
	r = countBlock(r, 19, 'a')
	if r.Term != 2 || r.Due().EndTerm != nil {
		t.Fatalf("in term %d, %+v is due", r.Term, r.Due())
	}

	// Slot 20 is the last of term 2, and slot 21 the first of term 3.
	r = countBlock(r, 22, 'a', consensus.Miss{Delegate: b, Slot: 20}, consensus.Miss{Delegate: b, Slot: 21})
	want := Report{Term: 2, Seed: object.Hash{22}, Records: []Record{{Key: a, Made: 2}, {Key: b, Missed: 1, Originated: 3}}}
	if got := r.Due().EndTerm; !reflect.DeepEqual(got, &want) {
		t.Errorf("got %+v, want %+v", got, want)
	}

	// The report stays due until a block calls the governor, and idle terms are folded into it.
	r = countBlock(r.Apply(Outcome{Election: e}, Claims{}), 200, 'b')
	want = Report{Term: 19, Seed: object.Hash{200}, Records: []Record{{Key: a, Made: 3}, {Key: b, Missed: 2, Originated: 3}}}
	if got := r.Due().EndTerm; !reflect.DeepEqual(got, &want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
	r = r.Apply(Outcome{Election: e, Called: true}, Claims{})
	if r.Due().EndTerm != nil || r.Term != 20 || r.End != 200 {
		t.Errorf("after the call: %+v", r)
	}

	// The next epoch measures terms in blocks, starting after its opening block at height 201.
	r = r.Reopen(Schedule{Length: 5}, object.Hash{1}, 200)
	if last, next := countBlock(r, 206, 'a'), countBlock(r, 207, 'a'); r.Due().EndTerm.Term != 20 || last.Term != 21 || next.Term != 22 {
		t.Errorf("terms %d, %d and %d", r.Due().EndTerm.Term, last.Term, next.Term)
	}
}

func TestRankingLastsForATerm(t *testing.T) {
	present := Claims{Present: keysOf(everybody)}
	r := Begin(Schedule{Length: 10}, &consensus.Header{Height: 1}, nil)
	r = countBlock(r, 1, 'a').Apply(Outcome{Election: newElection("", "ab", 2), Called: true}, present)

	other := Outcome{Election: newElection("", "yz", 2), Called: true}
	for height, want := range map[uint64]string{10: "ab", 11: "yz"} {
		if got := lettersOf(countBlock(r, height, 'a').Apply(other, present).Seated); got != want {
			t.Errorf("after block %d, %s sit, want %s", height, got, want)
		}
	}
	other.Closing = true
	if got := lettersOf(countBlock(r, 2, 'a').Apply(other, present).Seated); got != "yz" {
		t.Errorf("after an amendment, %s sit", got)
	}
}

func TestUnseatingLastsForATerm(t *testing.T) {
	present, o := Claims{Present: keysOf(everybody)}, Outcome{Election: newElection("", "abz", 2), Called: true}
	r := countBlock(Begin(Schedule{Length: 10}, &consensus.Header{Height: 1}, nil), 1, 'a').Apply(o, present)
	r = countBlock(r, 2, 'a').Apply(Outcome{Election: o.Election, Unseated: []string{"b"}}, present)

	for height, want := range map[uint64]string{10: "az", 11: "ab"} {
		if got := lettersOf(countBlock(r, height, 'a').Apply(o, present).Seated); got != want {
			t.Errorf("after block %d, %s sit, want %s", height, got, want)
		}
	}
}

func TestConvictionsAreToldOnce(t *testing.T) {
	o := Outcome{Election: newElection("ab", "", 2), Called: true}
	r := countBlock(Begin(Schedule{Length: 10}, &consensus.Header{Height: 1}, nil), 1, 'a')
	r = r.Apply(o, Claims{Convicted: keysOf("b?b")})
	r = r.Count(&consensus.Header{Height: 2, Producer: key.Public{'a'}}, consensus.Turn{Elected: r.Seated, Jailed: keysOf("bz")})
	if got := lettersOf(r.Due().Convict); got != "bz" {
		t.Errorf("the governor is told of %s", got)
	}

	r = countBlock(r.Apply(o, Claims{Convicted: keysOf("b")}), 11, 'a')
	if due := r.Due(); len(due.Convict) > 0 || !due.EndTerm.Records[1].Convicted || due.EndTerm.Records[0].Convicted {
		t.Errorf("%v and %+v are due", due.Convict, due.EndTerm)
	}
}

func TestRollRoundTripsAndAffectsCommitment(t *testing.T) {
	r := countBlock(countBlock(Begin(Schedule{Length: 10, BySlot: true}, &consensus.Header{Slot: 1}, nil), 1, 'a'), 11, 'b')
	e := newElection("", "ba", 2)
	e.Seats = 2
	r = r.Apply(Outcome{Election: e}, Claims{Convicted: keysOf("z")})
	got, err := DecodeRoll(r.Encode())
	if err != nil || !reflect.DeepEqual(got, r) {
		t.Errorf("got %+v, want %+v: %v", got, r, err)
	}
	if Commit(nil, r) == Commit(nil, countBlock(r, 12, 'a')) || Commit([]byte("state"), nil) != object.Sum([]byte("state")) {
		t.Error("the commitment does not follow the roll")
	}
	if _, err := DecodeRoll((&Roll{}).Encode()); !errors.Is(err, object.ErrMalformed) {
		t.Errorf("terms without a length: %v", err)
	}
}

// fakeProtocol has slots of 100 ms. It accepts any two different headers as evidence against the delegate
// that the first header's first byte names.
type fakeProtocol struct{ consensus.Protocol }

func (fakeProtocol) Genesis() consensus.Genesis {
	return consensus.Genesis{Lineage: object.Hash{1}, SlotMillis: 100}
}

func (fakeProtocol) VerifyEvidence(e consensus.Evidence) (key.Public, error) {
	if slices.Equal(e.A.Raw, e.B.Raw) {
		return key.Public{}, consensus.ErrInvalid
	}
	return key.Public{e.A.Raw[0]}, nil
}

func evidence(a, b string) consensus.Evidence {
	return consensus.Evidence{A: consensus.SealedHeader{Raw: []byte(a)}, B: consensus.SealedHeader{Raw: []byte(b)}}
}

func TestPoolAndRider(t *testing.T) {
	signer, err := key.Generate(rand.Reader)
	must.Do(t, err)
	const now = 10_000
	lineage, verifier := fakeProtocol{}.Genesis().Lineage, key.NewCache(8)
	presence, stale := SignPresence(signer, lineage, now), SignPresence(signer, lineage, now-freshSlots*100-1)
	forged := stale
	forged.TimeMillis = now

	e := newElection("s", "", 1)
	pool := NewPool(fakeProtocol{}, verifier)
	if pool.AddPresence(presence, e, now) {
		t.Error("the pool takes the presence of a stranger")
	}
	e.Candidates["s"] = signer.Public()
	h := &consensus.Header{Height: 1, TimeMillis: now, Producer: key.Public{'a'}}
	r := Begin(Schedule{Length: 10}, h, nil).Count(h, consensus.Turn{Elected: keysOf("a")})
	if pool.AddPresence(stale, e, now) || pool.AddPresence(forged, e, now) || pool.HasWork(r, e, now) {
		t.Error("the pool takes an outdated or forged presence")
	}
	if !pool.AddPresence(presence, e, now) || !pool.HasWork(r, e, now) || pool.HasWork(r, e, now+freshSlots*100+1) {
		t.Error("a presence is not work for exactly as long as it is fresh")
	}

	pool.AddEvidence(evidence("a1", "a2"))
	o := Outcome{Election: e, Called: true}
	after, rider := pool.Propose(r, h, o)
	claims, err := ReadRider(rider, h, fakeProtocol{}, verifier)
	if err != nil || !reflect.DeepEqual(r.Apply(o, claims), after) || after.Seated[0] != signer.Public() ||
		lettersOf(after.Unreported) != "a" {
		t.Errorf("the producer has %+v, and a validator %+v: %v", after, r.Apply(o, claims), err)
	}
	after, rider = pool.Propose(after, h, o)
	if rider != nil || pool.HasWork(after, e, now) {
		t.Errorf("the next block has the rider %x, or leaves work", rider)
	}

	for name, rider := range map[string][]byte{
		"outdated": encodeRider([]Presence{stale}, nil), "forged": encodeRider([]Presence{forged}, nil),
		"no contradiction": encodeRider(nil, []consensus.Evidence{evidence("a", "a")}), "malformed": {1},
	} {
		if _, err := ReadRider(rider, h, fakeProtocol{}, verifier); !errors.Is(err, consensus.ErrInvalid) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
