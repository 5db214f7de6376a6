// A program that submits calls with the client of the coin, for the test of make interop SUITE=node. It
// prints what has become of them.
import { Failure, Ledger, Submitter, mint } from "./coin.js";

declare const process: { argv: string[] };

const [address, token] = process.argv.slice(2);
const submitter = new Submitter(address, token, "master");

// Who has coins gets no more, so the third call is refused.
const calls = ["a", "b", "a", "c"].map((who) => submitter.submit(mint(who, 10n ** 30n, "1.10"), "block"));
const outcomes = (await Promise.allSettled(calls)).map((s) => {
  if (s.status === "rejected") return s.reason instanceof Failure ? s.reason.code : String(s.reason);
  return `${s.value.state} ${s.value.first} ${s.value.applied} ${s.value.changed}`;
});

console.log(outcomes.join(", "), await new Ledger(address, token).askBalance("c"));
