// A program that uses the client of the coin, for the test of make interop SUITE=node. It prints a call, or
// what it sees at an address.
import { Exact, Ledger, keep, mint, type CoinsRow, type Digits, type MintedEvent } from "./coin.js";

declare const process: { argv: string[] };

const many = 10n ** 30n;

function complaint(work: () => unknown): string {
  try {
    return String(work());
  } catch (e) {
    return (e as Error).name;
  }
}

async function visit(ledger: Ledger) {
  const rows: CoinsRow[] = [];
  for await (const row of ledger.coins()) rows.push(row);
  const events: MintedEvent["values"][] = [];
  for await (const e of ledger.mintedEvents()) events.push(e.values);

  const balance: Digits | null = await ledger.askBalance("a");
  const paper = { $bytes: { hash: "ab".repeat(32), size: 3 } };
  return {
    rows, events, balance,
    before: await ledger.askBalance("a", "master~1"),
    tried: (await ledger.preview(mint("b", 1, "2.50"))).result,
    list: await ledger.askEcho([many, new Exact("1.10"), 1152921504606847000n, 1.5, "a", null]),
    size: (await ledger.preview(keep(paper, new Uint8Array([0, 255])))).result?.$bytes.size,
    rounded: complaint(() => mint("b", 2 ** 60, 1)),
  };
}

const address = process.argv[2];
console.log(address ? JSON.stringify(await visit(new Ledger(address))) : mint("a", many, "1.10"));
