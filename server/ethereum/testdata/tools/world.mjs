// The processes of these scripts: anvil, aergo's daemon and the tools. All stay on this machine.
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import fs from "node:fs";
import os from "node:os";
import path from "node:path";
import { promisify } from "node:util";

export const home = fs.mkdtempSync(path.join(os.tmpdir(), "aergo-tools-"));
const env = { ...process.env, HOME: home, AERGO_HOME: home, AERGO_IDENTITY: "ada", CI: "true", NO_COLOR: "1" };
const started = [];

// run returns what a program prints. Those of Foundry and Hardhat are npm's, and aergo is on the PATH.
export async function run(program, args, options = {}) {
  try {
    return (await promisify(execFile)(locate(program), args, { ...options, env: { ...env, ...options.env } })).stdout.trim();
  } catch (failure) {
    throw new Error(`${failure.message}\n${failure.stdout}`);
  }
}

function locate(program) {
  const system = `${process.platform}-${process.arch === "x64" ? "amd64" : process.arch}`;
  const places = [`node_modules/@foundry-rs/${program}-${system}/bin/${program}`, `node_modules/.bin/${program}`];
  return places.map((place) => path.resolve(place)).find(fs.existsSync) ?? program;
}

// serve starts a server, and returns the address that it prints.
export function serve(program, args, address) {
  const server = spawn(locate(program), args, { env, cwd: home });
  started.push(server);

  return new Promise((resolve, reject) => {
    let said = "";
    const hear = (more) => {
      const found = (said = (said + more).slice(-10_000)).match(address);
      if (found) resolve(`http://${found[1]}`);
    };
    server.stdout.on("data", hear);
    server.stderr.on("data", hear);
    server.on("exit", () => reject(new Error(`${program} has ended:\n${said}`)));
  });
}

// daemon serves a new repository, shop, with a development branch.
export async function daemon() {
  await run("aergo", ["init", "shop"], { cwd: home });
  const options = ["--listen", "127.0.0.1:0", "--ethereum", "127.0.0.1:0", "--ethereum-dev", "shop", "--json"];
  return serve("aergo", ["daemon", ...options], /"ethereum": ?"http:\/\/([^"]+)"/);
}

export async function end() {
  await Promise.all(started.map((server) => server.kill() && once(server, "exit")));
  fs.rmSync(home, { recursive: true });
}

// post returns the whole answer to a request, and ask its result.
export async function post(url, request) {
  const answer = await fetch(url, { method: "POST", headers: { "content-type": "application/json" }, body: JSON.stringify(request) });
  return answer.json();
}

export async function ask(url, method, ...params) {
  const { result, error } = await post(url, { jsonrpc: "2.0", id: 1, method, params });
  if (error) throw new Error(`${method}: ${error.message}`);
  return result;
}
