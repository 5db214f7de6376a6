/**
 * Calls the functions of contract coin, and reads its tables and events over HTTP.
 *
 * Coins with a price, for the tests of clients.
 *
 * aergo contract client has written this from the contract with hash eb855abf1a59eb37876b8571dbcddc6b855cc4a508a18549aa7a80dadc496dce.
 * Write it anew when the contract changes; do not edit it.
 */

/** A number, or the digits of one that a number of JavaScript would round or shorten: "1.10". BigInt takes both kinds of integer. */
export type Digits = number | string;

/** Bytes, in Base64. */
export interface Bytes { $bytes: string }

/** A file, with the hash and the size that the daemon has answered to its upload. */
export interface StoredFile { $bytes: { hash: string; size: number } }

/** A value whose type the contract does not declare. */
export type Value = Digits | boolean | Bytes | StoredFile | Value[] | null;

/** A number with these very digits, for a list or a parameter of type ANY, where "1.10" alone is a text. */
export class Exact {
  readonly digits: string;

  constructor(n: Digits | bigint) {
    this.digits = String(n);
    if (!/^-?\d+(\.\d+)?$/.test(this.digits)) throw new RangeError(this.digits + " is no number in plain digits");
    if (typeof n === "number" && Math.abs(n) > Number.MAX_SAFE_INTEGER) throw new RangeError(n + " may be rounded: pass a bigint, or its digits");
  }
}

/** The JSON of an argument, with every digit of its numbers. */
function $json(v: unknown): string {
  if (v instanceof Exact) return v.digits;
  if (typeof v === "number" || typeof v === "bigint") return new Exact(v).digits;
  if (v instanceof Uint8Array) return JSON.stringify({ $bytes: btoa(Array.from(v, (b) => String.fromCharCode(b)).join("")) });
  return Array.isArray(v) ? "[" + v.map($json).join(",") + "]" : JSON.stringify(v ?? null);
}

/** JSON in which numbers are texts that a number of JavaScript would round, or write otherwise. */
function exact(json: string): string {
  const fits = (t: string) => String(Number(t)) === t && Math.abs(Number(t)) <= Number.MAX_SAFE_INTEGER;
  return json.replace(/"(?:[^"\\]|\\.)*"|-?\d[\d.eE+-]*/g, (t) => (t.startsWith('"') || fits(t) ? t : '"' + t + '"'));
}

/** A call, as one line for "aergo apply -" and "aergo submit -", which sign it. T is the type of its answer. */
export type Call<T = unknown> = string & { readonly call: unique symbol; readonly answer?: T };

function call<T>(name: string, digest: string, args: unknown[]): Call<T> {
  return `{"call":${JSON.stringify(name)},"digest":"${digest}","args":${$json(args)}}` as Call<T>;
}

/** What a contract has told by EMIT. */
export interface Event {
  contract: string; event: string; values: unknown[];
  tx: string; author: string; block: string; height: number; time: string; place: string;
}

/**
 * mint(who text, n integer, cost decimal)
 *
 * Makes coins for somebody who has none.
 * The answer is their price; *\/ ends no comment.
 */
export function mint(who: string, n: Digits | bigint, cost: Digits | bigint): Call<Digits | null> {
  return call<Digits | null>("coin.mint", "7d66fafc798716819127734298d359b460aed9cc598507915b2739297ff4a34e", [who, new Exact(n), new Exact(cost)]);
}

/**
 * balance(who text)
 *
 * Tells how many coins somebody has.
 */
export function balance(who: string): Call<Digits | null> {
  return call<Digits | null>("coin.balance", "cf9c03ec420950b507b4ae2ed6ab75eb89eaad3f48714048b652088d6e6efbf3", [who]);
}

/** echo(items list) */
export function echo(items: unknown[]): Call<unknown[] | null> {
  return call<unknown[] | null>("coin.echo", "2b29fcca32591991c2246908e312c1da32637901364c1d5ad14a01e31ae2ef57", [items]);
}

/** keep(paper file, stamp bytes) */
export function keep(paper: StoredFile, stamp: Bytes | Uint8Array): Call<StoredFile | null> {
  return call<StoredFile | null>("coin.keep", "52f1bd715c2e5d43bdcb13b4f5026164fd09542ffaa6fd6846dfdd2d9a17829b", [paper, stamp]);
}

/** A row of table coins. */
export interface CoinsRow {
  "id": string;
  "amount": Digits;
  "price": Digits | null;
}

/** A row of table receipts. */
export interface ReceiptsRow {
  "id": string;
  "scan": StoredFile | null;
  "mark": Bytes | null;
}

/** Event minted. */
export interface MintedEvent extends Event {
  event: "minted";
  values: [who: string | null, n: Digits | null, cost: Digits | null];
}

/** A repository that a daemon serves: https://HOST/api/v1/repositories/NAME. */
export class Ledger {
  constructor(private readonly url: string, private readonly token = "") {}

  private async ask(verb: string, params: Record<string, string>): Promise<any> {
    const query = new URLSearchParams(Object.entries(params).filter(([, v]) => v !== ""));
    const headers: Record<string, string> = this.token ? { Authorization: "Bearer " + this.token } : {};
    const answer = await globalThis.fetch(this.url + "/-/" + verb + "?" + query, { headers });
    const body = JSON.parse(exact(await answer.text()));
    if (!answer.ok) throw new Error(body.error?.message ?? answer.statusText);
    return body;
  }

  /** What a call would do now or at a revision, without doing it: its result, events and changes. */
  preview<T>(c: Call<T>, at = ""): Promise<{ result: T; events: unknown[]; changes: unknown[]; steps: number }> {
    return this.ask("call", { line: c, at });
  }

  /** Events behind a place; the place of the last one leads to the next. */
  async events(after = "", event = ""): Promise<Event[]> {
    return (await this.ask("events", { after, event })).items;
  }

  protected async *$events<T>(contract: string, event: string, values: number, after: string): AsyncGenerator<T> {
    for (let more = true; more; ) {
      const page = await this.ask("events", { contract, event, after });
      for (const e of page.items) {
        if (e.values.length === values) yield e;
        after = e.place;
      }
      more = page.more;
    }
  }

  protected async *rows<T>(table: string, key: string[], columns: string[], at: string): AsyncGenerator<T> {
    for (let cursor = ""; ; ) {
      const page = await this.ask("rows", { table, at, cursor });
      for (const row of page.items) {
        const names: unknown[] = key.length > 1 ? row.key : [row.key];
        const fields = columns.map((c) => [c, row.fields[c] ?? null]);
        yield Object.fromEntries([...fields, ...key.map((k, i) => [k, names[i]])]) as T;
      }
      if (page.next === null) return;
      cursor = page.next;
    }
  }

  /** The rows of coins, by their keys, at a revision or as they are now. */
  coins(at = ""): AsyncGenerator<CoinsRow> {
    return this.rows("coins", ["id"], ["id","amount","price"], at);
  }

  /** The rows of receipts, by their keys, at a revision or as they are now. */
  receipts(at = ""): AsyncGenerator<ReceiptsRow> {
    return this.rows("receipts", ["id"], ["id","scan","mark"], at);
  }

  /**
   * The answer of balance(who text), at a revision or now.
   *
   * Tells how many coins somebody has.
   */
  async askBalance(who: string, at = ""): Promise<Digits | null> {
    return (await this.preview(call<Digits | null>("coin.balance", "cf9c03ec420950b507b4ae2ed6ab75eb89eaad3f48714048b652088d6e6efbf3", [who]), at)).result;
  }

  /** The answer of echo(items list), at a revision or now. */
  async askEcho(items: unknown[], at = ""): Promise<unknown[] | null> {
    return (await this.preview(call<unknown[] | null>("coin.echo", "2b29fcca32591991c2246908e312c1da32637901364c1d5ad14a01e31ae2ef57", [items]), at)).result;
  }

  /** All events minted with 3 values behind a place, the earliest first. */
  mintedEvents(after = ""): AsyncGenerator<MintedEvent> {
    return this.$events("coin", "minted", 3, after);
  }
}
