#!/usr/bin/env node
// The compiler of npm with the command line that forge uses, so that forge downloads none.
const solc = require("solc");

if (process.argv.includes("--version")) {
  console.log(`solc, the solidity compiler commandline interface\nVersion: ${solc.version()}`);
} else {
  const parts = [];
  process.stdin.on("data", (part) => parts.push(part));
  process.stdin.on("end", () => console.log(solc.compile(Buffer.concat(parts).toString())));
}
