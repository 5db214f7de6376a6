package machine_test

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"testing"

	"github.com/ethereum/go-ethereum/accounts"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/crypto"

	"aergo/consensus/directory"
	"aergo/contract/evm"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
)

const bridge = "0x000000000000000000000000000000000000ae60"

// notes is the AERGOSQL contract of these tests. Most of its functions take the address of a Probe.
const notes = `CREATE TABLE notes (id INTEGER PRIMARY KEY, who TEXT, seen INTEGER CHECK (seen <> 13)) CLOSED;

CREATE REENTRANT FUNCTION note(seen INTEGER) RETURNS INTEGER AS
  LET id = (SELECT count(*) FROM notes) + 1;
  INSERT INTO notes (id, who, seen) VALUES (id, caller(), seen);
  RETURN id;
END;

CREATE REENTRANT FUNCTION back(probe TEXT) RETURNS INTEGER AS
  LET seen = CALL "aergo.evm"."call"(probe, 'bump()(uint256)', []);
  CALL note(seen);
  RETURN seen;
END;

CREATE FUNCTION refuse(probe TEXT) AS
  CALL back(probe);
  REQUIRE false ELSE 'no way';
END;

CREATE FUNCTION attempt(probe TEXT, f TEXT, args BYTES) RETURNS TEXT AS
  CALL note(0);
  TRY
    CALL "aergo.evm"."call"(probe, 'around(string,bytes)', [f, args]);
    CALL "aergo.evm"."call"(probe, 'regret(string,bytes)', [f, args]);
  CATCH (why)
    RETURN why;
  END TRY;
END;

CREATE FUNCTION peek(probe TEXT) RETURNS INTEGER AS
  LET lock = CALL "aergo.evm".read(probe, 'lock()(uint256)', []);
  RETURN lock;
END;

CREATE FUNCTION unlock(probe TEXT) AS
  CALL "aergo.evm"."call"(probe, 'setLock(uint256)', [0]);
END;

CREATE FUNCTION work(rounds INTEGER) AS
  FOR i IN 1..rounds LOOP LET x = i; END LOOP;
END;`

type probe struct {
	*chain
	address        string
	encodedAddress hexutil.Bytes // address, ABI-encoded as an argument for notes
}

func newProbe(t *testing.T) probe {
	c := newChain(t)
	c.set("notes", notes)
	address := c.do("aergo.evm.deploy", probeCode(t, 0), nil, nil)
	return probe{c, address, callData(t, "(address)", address)}
}

func (p probe) wantState(count, notes string) {
	p.t.Helper()
	p.wantResult(count, "aergo.evm.read", p.address, "count()(uint256)", nil)
	p.wantRows(notes, "SELECT seen FROM notes")
}

func word(n int) hexutil.Bytes { return hexutil.MustDecode(fmt.Sprintf("0x%064x", n)) }

func TestLanguagesCallEachOtherAndBack(t *testing.T) {
	p, ann := newProbe(t), walletOf("ann")

	// Solidity counts to 1 and calls AERGOSQL, which makes Solidity count to 2 and notes that value. Solidity
	// then counts to 3.
	sent := p.send(p.signed(ann, 0, p.address, callData(t, "around(string,bytes)", "notes.back(address)(uint256)", p.encodedAddress)))
	p.wantState("3", "2")
	p.wantRows("evm:"+p.address, "SELECT who FROM notes")
	var counted []byte
	for _, e := range sent.called.Events {
		if e.Name == evm.LogEvent {
			counted = append(counted, e.Values[2][len(e.Values[2])-1])
		}
	}
	if string(counted) != "\x01\x02\x03" {
		t.Errorf("the logs count %v", counted)
	}

	p.wantResult("2", "aergo.evm.read", p.address, "ask(string,bytes)(uint256)", list{"notes.note(uint8)(uint256)", word(5)})
	p.wantResult("2", "aergo.evm.call", p.address, "ask(string,bytes)(uint256)", list{"notes.note(uint8)(uint256)", word(5)})
	p.wantState("3", "2")
	repotest.Sound(t, p)
}

func TestFailedCallIsUndoneUpToItsCatch(t *testing.T) {
	p, ann := newProbe(t), walletOf("ann")
	const back, refuse = "notes.back(address)", "notes.refuse(address)"

	for nonce, inner := range [][2]string{{"around", refuse}, {"regret", back}} {
		sent := p.send(p.signed(ann, uint64(nonce), p.address, callData(t, inner[0]+"(string,bytes)", inner[1], p.encodedAddress)))
		if sent.status != "0" || len(sent.called.Events) != 1 {
			t.Errorf("receipt %+v", sent)
		}
	}
	p.wantRefusal("execution reverted: no way", "aergo.evm.call", p.address, "around(string,bytes)", list{refuse, p.encodedAddress})
	p.wantState("0", "")

	p.wantResult("no way", "aergo.evm.call", p.address, "catchRefusal(string,bytes)(string)", list{refuse, p.encodedAddress})
	p.wantState("2", "")
	p.wantResult("regret", "aergo.evm.call", p.address, "catchRegret(string,bytes)(string)", list{back, p.encodedAddress})
	p.wantState("4", "")
	p.wantResult("execution reverted: regret", "notes.attempt", p.address, back, []byte(p.encodedAddress))
	p.wantState("4", "0")

	for f, want := range map[string]string{
		"notes.note(uint8)": "13", "notes.none()": "no function none", "notes(": "is not a signature",
		"notes.work(uint8)(bool)": "NULL is not a valid bool",
	} {
		if why := p.do("aergo.evm.call", p.address, "catchRefusal(string,bytes)(string)", list{f, word(13)}); !strings.Contains(why, want) {
			t.Errorf("%s is caught as %q, want %q", f, why, want)
		}
	}
	p.wantState("12", "0")
	repotest.Sound(t, p)
}

func TestStepsAreCountedOnce(t *testing.T) {
	p, ann := newProbe(t), walletOf("ann")
	p.do("aergo.evm.call", p.address, "bump()", nil)
	var direct, bridged, gas [2]int
	for i, rounds := range []int{257, 5001} {
		called, err := p.try("notes.work", rounds)
		must.Do(t, err)
		sent := p.send(p.signed(ann, uint64(i), p.address, callData(t, "around(string,bytes)", "notes.work(uint256)", word(rounds))))
		direct[i], bridged[i] = int(called.Steps), int(sent.called.Steps)
		gas[i], _ = strconv.Atoi(sent.gas)
	}
	if more := direct[1] - direct[0]; more == 0 || bridged[1]-bridged[0] != more || gas[1]-gas[0] != more*evm.GasPerStep {
		t.Errorf("steps %v alone, and %v with gas %v through Solidity", direct, bridged, gas)
	}

	sent := p.send(p.signed(ann, 2, p.address, callData(t, "around(string,bytes)", "notes.work(uint256)", word(min(1<<40, math.MaxInt)))))
	if sent.status != "0" || sent.called.Steps > 100+3_000_000/evm.GasPerStep {
		t.Errorf("status %s after %d steps", sent.status, sent.called.Steps)
	}
}

func TestTheBridgeKeepsEthereumsGuarantees(t *testing.T) {
	p := newProbe(t)
	p.do("aergo.evm.fund", p.do("aergo.evm.address", "ada"), 1)
	p.wantResult("[false,false,false,false]", "aergo.evm.pay", p.address, "sneak(string,bytes)(bool[4])",
		list{"notes.note(uint8)", word(1)}, 1)
	p.wantState("0", "")

	// A reentrancy guard in transient storage is visible to a nested call, which cannot clear it.
	const withWords = "locked(string,bytes)(uint256,uint256,uint256,uint256)" // count; offset, length and content
	p.wantResult("[2,64,32,7]", "aergo.evm.call", p.address, withWords, list{"notes.peek(address)(uint256)", p.encodedAddress})
	p.wantRefusal("leave transient storage", "aergo.evm.call", p.address, "locked(string,bytes)",
		list{"notes.unlock(address)", p.encodedAddress})
}

func TestAnAddressBelongsToAPerson(t *testing.T) {
	p, ann, ben := newProbe(t), walletOf("ann"), walletOf("ben")
	p.world.Change(p, repotest.Added("bob"), repotest.Granted("bob", "*", directory.Write))
	bob := p.openAs("bob")
	signature, err := crypto.Sign(accounts.TextHash([]byte(bob.do("aergo.evm.statement"))), ann.key)
	must.Do(t, err)

	p.wantRefusal("has not signed", "aergo.evm.claim", ann, signature)
	bob.wantRefusal("has not signed", "aergo.evm.claim", ben, signature)
	bob.do("aergo.evm.claim", ann, signature)
	bob.wantResult(ann.String(), "aergo.evm.read", p.address, "context()(address)", nil)
	note := callData(t, "run(string,bytes)", "notes.note(uint8)", word(1))
	p.send(p.signed(ann, 0, bridge, note))

	// A claim expires when the key that made it is rotated.
	p.world.Change(p, directory.Change{Rotate: &directory.Rotation{Name: "bob", Key: repotest.Key("carol").Public()}})
	p.send(p.signed(ann, 1, bridge, note))
	p.wantRows("bob, evm:"+ann.String(), "SELECT who FROM notes")

	signature, err = crypto.Sign(accounts.TextHash([]byte(p.do("aergo.evm.statement"))), ann.key)
	must.Do(t, err)
	p.do("aergo.evm.claim", ann, signature)
	p.wantRows("ada", "SELECT name FROM evm_people WHERE address IS NOT NULL")
	p.wantResult("ada", "aergo.evm.name", ann)
	p.do("aergo.evm.release")
	p.wantResult("evm:"+ann.String(), "aergo.evm.name", ann)
	repotest.Sound(t, p)
}
